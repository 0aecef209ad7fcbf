"""Compares groups of users by the runs' metrics of each phase, for the public `users()` and the JSON's `groups`.

Only programs read these. The verdict and the gate rest on windows of time instead
(`experiments/compare/users/user_tests.py`).

users.py       the groups, and the metrics that each is judged by
groups.py      tests which of them changed
user_table.py  the table of their values: which metrics it shows in each phase
user_rows.py   which groups share a row, and its title
user_cells.py  a row's value on each side, and whether that is better or worse
"""

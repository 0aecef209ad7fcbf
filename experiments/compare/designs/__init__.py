"""The table of three or more designs.

of_group.py       compares the designs of one group
table.py          the table as data (values.py: its values and columns; notes.py: the lines below it)
rows.py           a row for each design (cases.py: its runs under each failure)
columns.py        the columns for programs (case_values.py: the value of one case; worst_case.py: of a row's worst)
shown_columns.py  the columns that people see (time_served.py: one for closed loops)
worst_seed.py     when a median is not enough
best.py           the best values of a column (fewer_answers.py: the designs that merely look fast)
order.py          sorts the table (criteria.py: by what)
screen.py         all that a view shows: the blocks (blocks.py), the table (whole_runs.py), and absent_harms.py
"""

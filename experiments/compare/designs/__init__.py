"""The table of three or more designs.

of_group.py       compares the designs of one group
table.py          the table as data (rows.py, columns.py, values.py; best.py: the best value of a column)
shown_columns.py  the columns that people see (time_served.py: one for closed loops)
worst_seed.py     when a median is not enough
order.py          sorts the table (criteria.py: by what)
screen.py         the blocks (blocks.py), the table (whole_runs.py) and its notes (spared_harms.py)
"""

"""Tests what each group of users got in each period, against the baseline.

user_tests.py   the entry point (user_changes.py: its results; kept_tests.py: as the store's cache keeps them)
cells.py        the tables of users of all sides (periods.py: their times; stored_tables.py: from a run's evidence)
lateness.py     one limit for a late answer on all sides
faults.py       cuts unequal faults to one length
measures.py     what is judged in a cell (places.py: in which cells)
marks.py        the cells in which a side is better or worse (noise.py: beyond chance)
new_harms.py    a harm that one side lacks (final_outages.py and mean_latency.py also have rules of their own)
machine_lag.py  counts only the changes that are there with and without the lag of a busy machine
sections.py     arranges the cells for display
"""

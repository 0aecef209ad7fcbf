"""Tests what each group of users got in each period, against the baseline. Start with user_tests.py.

The table of users
    measures.py       what is judged, and the levels in which changes are compared
    periods.py        the times that all runs share
    cell_values.py    a cell, and its value in one run (final_outages.py, mean_latency.py: two with rules of their own)
    cells.py          the cells of all sides
    stored_tables.py  reads a run's table from its evidence
    lateness.py       one limit for a late answer on all sides
    faults.py         finds unequal faults (cut_tables.py: cuts them to one length)

The tests
    user_tests.py     tests all sides (user_changes.py: the results; kept_tests.py: as the store's cache keeps them)
    side_tests.py     the cells in which one side is better or worse (undecided.py: the measures that stay open)
    samples.py        the cells that are tested, with a value for each seed
    least_changes.py  whether a change is large enough to matter
    certainty.py      whether it is sure, probable or possible (noise.py: the chance that noise made it)
    machine_lag.py    counts only the changes that are there with and without the lag of a busy machine
    new_harms.py      a harm that only one side has
    sections.py       arranges the cells for display (crowds.py: who shares a row; cell_metrics.py: for the JSON)
"""

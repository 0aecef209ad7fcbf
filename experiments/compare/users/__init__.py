"""Tests what each group of users got in each period, against the baseline. Start with user_tests.py.

Terms
    pair     the runs of the baseline (`a`) and of one side (`b`) that have a partner on the other side (`Matched`)
    part     the comparison at one scenario, variant or matrix point; in it, a letter names each side
    group    the users of one region, workload and function, such as the reads from eu-west-1
    crowd    one or more groups of a workload, whose requests are counted together
    measure  what is judged, such as the downtime or the latency p50
    window   a time between begins or ends of faults; a period is one window, or several joined
    cell     one measure of one crowd in one period; it has a value in each run
    sample   a cell's value for each seed of the baseline and of one side
    level    the unit in which changes of all measures are compared; a p50 from 100 to 150 ms is one level worse
    loop     in a closed one, a client waits for each answer before it sends again; in an open one it does not
    lag      the delay that a busy machine adds to a run in real time

The table of users
    measures.py       what is judged, and the levels in which changes are compared
    periods.py        the times that all runs share
    cell_values.py    a cell, and its value in one run (answered_latency.py: the latency of only the answers)
    cells.py          the cells of all sides
    stored_tables.py  reads a run's table from its evidence
    one_side.py       the table of runs that are compared with nothing
    lateness.py       one limit for a late answer on all sides
    faults.py         finds unequal faults (cut_tables.py: compares only the time in which they agree)

The tests
    user_tests.py     tests all sides (user_changes.py: the results; kept_tests.py: as the store's cache keeps them)
    side_tests.py     the cells in which one side is better or worse (undecided.py: the measures that stay open)
    samples.py        the cells that are tested, with a value for each seed
    least_changes.py  whether a change is large enough to matter
    certainty.py      whether it is sure, probable or possible (noise.py: the chance that noise made it)
    machine_lag.py    counts only the changes that are there with and without the lag of a busy machine
    new_harms.py      a kind of harm that only one side has (one_sided_cells.py: the certainty of such a cell)
    sections.py       arranges the cells for display (crowds.py: who shares a row)
"""

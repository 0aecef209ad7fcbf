"""The table of three or more designs. Start with table.py.

Terms
    design       a side of the comparison; it has one row, or one for each point if the sides share several
    failure      a scenario with faults, such as `machine down`, or a variant that differs only in its faults
    place        where a failure was tried, such as the leader or a region
    case         the runs of one row under one failure at one place, one for each seed; a *calm* case has no fault
    value        what a row shows in a column: the median over the seeds of a case, usually of its worst case
    cell         the harms of a case in some time, with medians over its seeds (a `DesignCell`)
    block        a small table with a row for each design, as a view draws it (a `Block`)
    closed loop  clients that wait for each answer before they send again; an *open loop* sends at a fixed rate
    lag          delay that the machine which ran the experiment added, and that is not the design's

Files
    of_group.py       compares the designs of one group
    table.py          the table as data (values.py: its values and columns)
    notes.py          the lines below it (setting_notes.py: those that complete the names of designs)
    rows.py           a row for each design (cases.py: its runs under each failure)
    columns.py        its columns (by_users.py: those that tell users apart)
    case_values.py    the value of a case (worst_case.py: of a row's worst case)
    worst_seed.py     when a median is not enough
    best.py           the best values of a column (fewer_answers.py: the designs that merely look fast)

`experiments/views/designs` draws and sorts it.
"""

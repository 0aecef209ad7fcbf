"""Draws a table for many designs: each of its rows becomes a block, with a row for each design. Start with builder.py.

    5-10 s: n1 killed                   <- the title
            failed  no answers          <- two groups
                    EU     US           <- the heads of the second group's columns
    w1      12      2.1 s  0            <- a design and its entries
    w2, w3  not tested                  <- words in place of entries
    - w1: too few replicas              <- a remark

Terms
    stacked  the rows of all blocks as one, by which their columns are chosen and fitted
    entry    what a column shows for one design: a plain measure of the same users in every row
    group    the columns under one title, such as `total outage`; a `UserGroup` is another thing
    form     one way to draw a group; a narrower form has fewer columns
    remark   a phrase on one design that no column shows, such as a cause
    band     groups that stand side by side; those of a block that is too wide continue in a further one

The data
    block.py         blocks, groups, columns and entries
    builder.py       makes the blocks of a table
    failures.py      the groups for failed and refused requests, and the time without answers
    answers.py       those for latencies, stale reads and throughput
    cluster.py       those for losses, doubles, checks and the leader
    worst_run.py     that for a seed which is far worse than the medians
    by_users.py      gives a group its forms
    splits.py        the ways to divide users among columns

Drawing them
    arranged.py      merges equal designs, and joins remarks
    bands.py         measures the groups, and chooses their forms for a width
    lines.py         for a terminal
    markdown.py      for a pull request

To add a column

A number is counted once for each period. It is shown as a phrase for one or two designs, and as a column for more. The
terminal, Markdown, the report and the JSON all draw those two forms, so they need no change.

1. Count it in `experiments/results/periods/cell.py`, from `RunPeriod.requests`. Give `Cell` a field with the median
   over the seeds. Fill it in `_with_failures`, which under a scenario covers all time since the first fault, or in
   `_of_answers`, which leaves out the healed time. If it shows an impact on clients, count it in `is_as_usual`, because
   a block without impact has no columns.
2. Put it into words in `experiments/views/periods/phrases.py`, as a `Statement` with an `Aspect`. Without `has_column`,
   a block repeats it as a remark. State it only where it differs from the run without faults, because any phrase counts
   as an impact, and only designs with equal phrases share a line.
3. Write a function that yields its `Group` in `failures.py` or `answers.py`, and call it from `block_of` in
   `builder.py`. `single_column` makes a group from each design's `Cell`. To split the column by client groups, also add
   the number to `RunMeasures`, and call `split`.
4. Explain its title in `experiments/views/reference/column_terms.py`, for `splitbrain explain`.
5. Test it on a small fixed input in `tests/experiments/periods`. Test it against SQL in
   `tests/support/laws/period_phrases.py` and `tests/support/laws/period_entries.py`, which refuse an unknown column.
"""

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
"""

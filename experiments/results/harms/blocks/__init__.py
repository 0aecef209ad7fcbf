"""Draws the table of harms for many designs: each of its rows becomes a block, with a row for each design.

A block says all that the cells of its row say: numbers in columns, and the rest in remarks. Start with builder.py.

    kill leader                         <- the title
            failed  no answers          <- two groups
                    eu     ap, us       <- the heads of the second group's columns
    w1      12      2.1 s  0            <- a design and its entries
    w2, w3  no harm                     <- words in place of entries
    - w1: too few replicas              <- a remark

Terms
    entry    what a column shows for one design
    group    the columns under one title, such as `no answers`; a `UserGroup` is another thing, a group of users
    form     one way to draw a group; a narrower form has fewer or shorter columns, and says the rest in remarks
    clause   the part of a cell's text that is about one harm, such as `no answers 2 s in eu`; as data, that `Harm`
    remark   a phrase on one design that no column shows, such as a cause
    band     groups that stand side by side; those of a block that is too wide continue in a further one

The data
    block.py         blocks, groups, columns and entries
    builder.py       makes the blocks of a table
    cell.py          what a group reads of a design
    worst_places.py  one block for all the places of a failure
    failures.py      the groups for failed and refused requests, and for the time without answers
    answers.py       those for less throughput, slow answers and stale reads
    cluster.py       those for losses, doubles, checks and the leader
    usual.py         those for the latency and the throughput without a fault
    during.py        those for the metrics of a fault's time
    commands.py      that for the outcomes of an operator's commands
    worst_run.py     that for the worst seed
    by_users.py      splits a column where users fare differently
    user_sets.py     which users share a column

Drawing them
    arranged.py      merges equal rows, and joins remarks
    bands.py         fits the groups to a width
    widths.py        how wide they are
    lines.py         for a terminal
    markdown.py      for a pull request
"""

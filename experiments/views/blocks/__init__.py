"""Draws a table for many designs: each of its rows becomes a block, with a row for each design. Start with builder.py.

    5-10 s: n1 killed                   <- the title
            failed  no answers          <- two groups
                    eu     ap, us       <- the heads of the second group's columns
    w1      12      2.1 s  0            <- a design and its entries
    w2, w3  not tested                  <- words in place of entries
    - w1: too few replicas              <- a remark

Terms
    entry    what a column shows for one design: a plain measure of the same users in every row
    group    the columns under one title, such as `no answers`; a `UserGroup` is another thing, a group of users
    form     one way to draw a group; a narrower form has fewer columns
    remark   a phrase on one design that no column shows, such as a cause
    band     groups that stand side by side; those of a block that is too wide continue in a further one

The data
    block.py         blocks, groups, columns and entries
    builder.py       makes the block of a row or of all the places of a failure
    failures.py      the groups for failed and refused requests, and the time without answers
    answers.py       those for latencies, stale reads and throughput
    cluster.py       those for losses, doubles, checks, the leader and the worst seed
    by_users.py      splits a group where users fare differently
    user_sets.py     which users share a column

Drawing them
    arranged.py      merges equal rows, and joins remarks
    bands.py         measures the groups, and chooses their forms for a width
    lines.py         for a terminal
    markdown.py      for a pull request
"""

"""The table of scenarios in words. `experiments/results/survival` has its runs, and `results/periods` its numbers.

                     raft                                dynamo
    without a fault  answers take 180 ms                 answers take 2 ms
    process killed   outage for 2 s (74 failed)          no impact

A *failure* is a scenario with faults. It may be tried at several *places*, such as each region.

table.py         arranges the cells in rows. Start here
cells.py         the words for one design at one place
rows.py          which places are shown, and which rows are joined
words.py         the texts around the table
markdown.py      all of it, for a pull request
lines.py         for a terminal: in words, or if it is long, in the layout below

A long table has a line for each failure, with a *strip* that charts each cell's harm over time, and a *caption*.
strip_layout.py  its lines
row_strips.py    the strips
captions.py      a cell's one or two worst facts (chart_captions.py: those under a page's chart)
alike_places.py  which places of a failure share a line
"""

"""The one layout of all tables in a terminal, and the kinds of table that several views share.

layout.py        wraps, measures and aligns the cells of every table, also those of blocks and of periods. Start here
markdown.py      writes every table for a pull request
text_table.py    a plain table of texts and numbers, as most commands print
grid.py          the table of metrics by variant

The tables of periods and of scenarios are *in words*: rows of statements, with a column for each design.
table.py         their rows and cells
lines.py         their lines in a terminal
summary.py       the line below them, on lost writes and on the machine's lag (lag_words.py)
worst_cell.py    sums up a design's column in one cell
"""

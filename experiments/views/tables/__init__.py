"""What the tables of periods and of scenarios share: rows of cells in words, with a column for each design.

table.py         the rows and cells
summary.py       the line below them, on lost writes and on the machine's lag (lag_words.py)
cached_cells.py  keeps their words for the next command
layout.py        their lines in a terminal
markdown.py      the same for a pull request
worst_cell.py    sums up a design's column in one cell
"""

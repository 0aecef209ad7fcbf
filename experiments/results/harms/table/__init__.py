"""Builds and prints the table of harms.

Building it
  harm_table.py      a row for each failure, and a column for each design
  harm_cells.py      makes its cells
  schedule_table.py  the table of a schedule, with a row for each step
  step_titles.py     the titles of those rows
  worst_cell.py      sums up a design's column in one cell

Printing it
  lines.py           for a terminal, in one of two layouts
  layout.py          that in words
  strip_layout.py    that of a long table, with one line for each failure
  alike_places.py    which places of a failure share such a line
  markdown.py        for a pull request

A *strip* is a few characters that chart a cell's harm over time
  series.py          a run's requests by class over time
  shares.py          the harmed share of them, which is the height of a strip or a chart
  marks.py           the characters of a strip
  row_strips.py      the strips of a table, and the time that they cover
"""

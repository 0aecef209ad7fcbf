"""Builds and prints the table of harms.

                     raft                              dynamo
    without a fault  answers in 70 to 180 ms           answers in 2 ms
    n1 crashed       no answers for 2 s (74 failed)    no harm
    at the end       no write lost                     3 writes lost

A *failure* is what a row tries: a step of a schedule, or a scenario. A scenario may be tried at several *places*, such
as each region. The package `cells` defines the statements, topics and captions of a cell.

Building it
  harm_table.py      a row for each failure, and a column for each design
  harm_cells.py      makes its cells
  schedule_table.py  the table of a schedule, with a row for each step
  step_titles.py     the titles of those rows
  worst_cell.py      sums up a design's column in one cell

Printing it
  lines.py           for a terminal, in one of two layouts
  layout.py          the layout in words
  strip_layout.py    the layout of a long table, with one line for each failure
  alike_places.py    which places of a failure share such a line
  markdown.py        for a pull request

A *strip* is a few characters that chart a cell's harm over time. Each is a *mark* for one *time step*.
  series.py          a run's requests by class over time
  shares.py          the harmed share of them, which is the height of a strip or a chart
  marks.py           the characters of a strip
  row_strips.py      the strips of a table, and the time that they cover
"""

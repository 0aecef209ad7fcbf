"""Builds and prints the table of harms.

harm_table.py   a row for each failure, and a column for each design (schedule_table.py: that of a schedule)
step_titles.py  the title of a row of steps
answer.py       a design's worst cell (`experiments/compare` judges designs)
layout.py       the table as lines of a terminal (markdown.py: for a pull request)
lines.py        a long table with one line for each failure (alike_places.py: which places share a line)
row_strips.py   each cell's *strip*, a small chart of its harm over time (marks.py: its characters)
series.py       the classes of requests over time (shares.py: as the heights of strips and charts)
"""

"""The forms in which a comparison is shown.

view.py         for a terminal (details.py: what `--full` adds; picture.py: the shift of the latencies)
markdown.py     for a pull request
junit.py        for CI
document.py     as JSON
harm_tables.py  the tables of harms of all sides (tables.py: those that are shown; screen.py: the texts around them)
"""

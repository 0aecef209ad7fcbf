"""What the terminal, Markdown, the page and the JSON show of a comparison. `experiments/compare` has its data.

sides.py         the tables of periods or scenarios with a column for each side (usual_numbers.py: the rows below them)
texts.py         the texts around them
screen.py        all that is shown of three or more designs:
blocks.py          their blocks
whole_runs.py      the table of designs (order.py sorts it; criteria.py: by what)
absent_harms.py    the line on what no run had
document.py      the JSON
"""

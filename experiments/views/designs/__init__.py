"""What the terminal, Markdown, the page and the JSON show of a comparison. `experiments/compare` has its data.

sides.py         which tables of periods or scenarios are shown, and the rows below them (usual_numbers.py)
texts.py         the texts around them
screen.py        all that is shown of three or more designs:
blocks.py          their blocks
whole_runs.py      the table of designs (order.py sorts it; criteria.py: by what)
absent_harms.py    the line on what no run had
document.py      the JSON
"""

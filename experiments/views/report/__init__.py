"""Reports: one self-contained HTML page of a run, a group of runs, or a comparison.

Start with `run_page.py` and `comparison_page.py`; both begin with `first_screen.py`. Three or more sides open
with `design_view.py` and `design_charts.py`. A page with a decision opens with `decision_view.py` and `tradeoff/`.

Charts show the table of users in bins (`series.py`), so the page of a million
operations is as small as that of a thousand; the rest of a recording is queried by SQL. Only `markup.py`
turns texts into HTML, and `elements.py` has the parts that recur. The scripts in `page/` draw the charts, and
`splitbrain ui` shares them. They need no build step: the scripts of a page are concatenated, and so share one scope.
"""

"""Reports: one self-contained HTML page of a run, a group of runs, or a comparison.

Start with `run_page.py`; `group_page.py` and `comparison_page.py` build the other two pages, and `bundle.py` puts the
pages of a group's runs into its file. A run's recording is queried by SQL (`source.py`) and binned, so the page of a
million operations is as small as that of a thousand. Only `markup.py` turns texts into HTML. The scripts in `page/`
draw the charts.
"""

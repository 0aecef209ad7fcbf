"""Runs in a notebook: `frames.py` returns tables, and `plots.py` draws SVG pictures.

`design_frame.py` and `design_plot.py` do the same for designs, which have the names and the order of a comparison.
`tradeoff_plot.py` has the trade-off chart of a page.
Users reach all through `Run` and `Runs` in `splitbrain/__init__.py`; start there.
"""

"""Runs in a notebook: `frames.py` returns tables, and `plots.py` draws SVG pictures.

Users reach both through `Run` and `Runs` in `splitbrain/__init__.py`; start there.
"""

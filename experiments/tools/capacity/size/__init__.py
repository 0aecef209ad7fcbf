"""Sizing: evaluates the formulas (sums) under `size:` in a file, and compares them with a scaled-down run.

Start with `sizing.py`. `section.py` reads the section, `sums.py` evaluates the formulas, `units.py` handles units.
"""

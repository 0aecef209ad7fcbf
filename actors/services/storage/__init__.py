"""A store whose write rate is limited by its layout of rows on disk, and ways for callers to raise that rate.

Read `row_store.py` first, with its engines `pages.py` and `runs.py`; then `intake.py`, the callers.
"""

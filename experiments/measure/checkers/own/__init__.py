"""The user's own checks and metrics.

Read `run.py` first, which is what such a function sees. `functions.py` loads and calls it.
"""

"""The user's own checks and metrics: `run.py` is what such a function sees, and `functions.py` loads and calls it."""

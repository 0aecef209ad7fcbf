"""Sequential consistency of registers. Read `checker.py` first; `steps.py` prepares a history for `search.py`."""

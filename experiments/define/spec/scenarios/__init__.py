"""Scenarios: what happens to a file's designs. `rows.py` reads the key, and `cases.py` fits each row to each design."""

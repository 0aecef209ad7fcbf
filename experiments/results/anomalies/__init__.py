"""A failed check as the operations that show it, for the terminal and the pages. Start with `anomaly.py`."""

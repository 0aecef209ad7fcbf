"""The table of runs. `listing.py` turns an address into rows; `controls.py`, `best.py` and `cells.py` draw them."""

"""The table of runs. Read `listing.py` first, which turns an address into rows; `cells.py` draws them."""

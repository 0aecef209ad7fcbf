"""Makes the harms that a run's summary stores.

harm.py     a harm's share, length and cause (main_cause.py; severity.py: how bad it is)
sums.py     all of a cell's harms of one kind, measured together
unknown.py  where requests are too few to tell
checks.py   failed checks
doubles.py  repeated effects
"""

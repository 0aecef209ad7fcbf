"""Makes the harms that a run's summary stores.

harm.py                a harm's share, length, cause and waits
main_cause.py          the cause of a harm, from those of its requests
severity.py            how bad a harm is
sums.py                all of a cell's harms of one kind, measured together
unknown.py             where requests are too few to tell
checks_and_doubles.py  failed checks, and repeated effects
"""

"""Searches a run's requests for fragments, and completes and joins them.

fragment.py       what the search finds
criteria.py       what it looks for
scan.py           the search itself
remainder.py      the requests that are in no fragment yet
significance.py   whether a time is worse than usual
stretches.py      the statistics for that
spared.py         which users were hit, and which were spared
total_outages.py  the times without any answer, and whose they are
arrivals.py       which pauses between answers are such outages
throughput.py     the rate of a closed loop's answers
shortfalls.py     when that was lower than usual
machine_lag.py    sets aside the fragments that the machine's lag explains

Once the fragments have their rows:
hung_clients.py   the throughput that a closed loop lost between its other harms
long_pauses.py    the times without any answer that span several fragments
joining.py        makes one fragment of those that repeat each other
"""

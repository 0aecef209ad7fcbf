"""Searches a run's requests for fragments, and completes and joins them.

  baseline.py       the usual requests and waits (throughput.py: the usual rate of a closed loop)
  criteria.py       what the search looks for
  scan.py           finds fragments (fragment.py) among the requests that are in none yet (remainder.py)
  significance.py   whether a time is worse than usual (stretches.py: the statistics; spared.py: for which users)
  total_outages.py  the times without any answer
  machine_lag.py    sets aside the fragments that lag explains (`experiments/results/store/lag.py`: for metrics)

Once the fragments have their rows:
  hung_clients.py   the throughput that a closed loop lost between its other harms (shortfalls.py: when it was low)
  long_pauses.py    the times without any answer that span several fragments
  joining.py        makes one fragment of those that repeat each other
"""

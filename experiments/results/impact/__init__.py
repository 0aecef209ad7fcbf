"""Makes a run's *impact*, which its summary stores: the harms that follow from its periods, its losses and its checks.

`periods` has the terms for times and users, and `harms` those for a harm. Start with run_impact.py.
A harm to requests exists exactly if the cell of a period states it. Nothing here measures the requests again.

  stated.py              the harms in one cell: its shares, raised latencies and lowered rates
  outages.py             the times without answers, which may last through several cells
  machine_lag.py         sets aside the harms that a busy machine explains
  unknown.py             where requests are too few to show that there was no harm
  request_harms.py       all harms of requests, each with its step
  checks_and_doubles.py  the harms that need no requests
  run_impact.py          all harms of one run
  runs.py                gives new and stored runs their harms
"""

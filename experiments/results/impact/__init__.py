"""Makes a run's *impact*, which its summary stores: the harms that follow from its periods, its losses and its checks.

`periods` has the terms for times and users, and `harms` those for a harm. Start with run_impact.py.
A *part* of a harm is some users and one span in which their requests failed, were refused, stale or slow (its *slot*).
Those requests are *marked*. A part is *felt* from when its users first noticed it, and *usual* if they fare as badly
without faults. The parts that are not usual are joined into harms.

  slow_limits.py         from which wait an answer is slow
  part.py                the part of a harm that lies in one period, and whether it exceeds the usual
  period_parts.py        the parts of each period
  outage_parts.py        those of the times without answers
  machine_lag.py         sets aside the parts that a busy machine explains
  joining.py             joins the parts of one harm, and gives it its step
  measure.py             the share, the cause and the waits of a harm (throughput.py: the rate of a closed loop)
  unknown.py             where requests are too few to show that there was no harm
  request_harms.py       all harms of requests, by the time in which they began
  checks_and_doubles.py  the harms that need no requests
  run_impact.py          all harms of one run
  runs.py                gives new and stored runs their harms
"""

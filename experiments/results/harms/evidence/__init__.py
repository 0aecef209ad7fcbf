"""The evidence of a run: all that its periods and harms need of its recording. It depends on no other run.

Terms:
  due          a request is due when its user wants to send it. Its wait counts from then.
  served       a request is served if it got its answer in time, or if the run ended too soon to tell.
  closed loop  a workload whose clients wait for each answer before they send again.
  lag          how late a host on Ray ran its work because the machine was busy. It is no fault of the design.

evidence.py       its types: the requests, and the facts beside them
file.py           keeps it in the run's folder
stored.py         loads it, once for all stages of a command
classes.py        whether each request failed, was refused, stale, slow or fine
turns.py          the rows of a run's steps, and their turns
gather.py         makes the evidence from a recording
  replies.py      what HTTP servers answered
  exits.py        real servers that ended by themselves
  request_lag.py  how much of each request's wait the machine's lag can explain
  lag_effect.py   how much of each metric it can explain
"""

"""What periods and harms are made from, and how harms are summed up. `results/impact` makes the harms.

Terms:
  recording  all that a run has recorded: its events, its history and its faults.
  evidence   what periods need of that: the users' *requests*, and *facts* such as faults and outages.
  users      groups of clients. A group is one region, workload and function, such as the writers in `eu`.
  harm       one way in which some users fared worse than without faults: `40% of writes in eu failed for 3 s`.
  slot       the kind of a harm, with refusals apart from other failures: failed, refused, stale, slow, lost and so on.
  outage     a *total outage* is a time in which some users got no answer at all. An `Outage` is a time in which a
             service could not work, as without a leader, whatever its users saw.
  row        a step of the fault schedule, or some steps that begin together.

Each line imports only those above it. `experiments/results/store/harms.py` has the stored types.
  chance.py      whether two shares of requests differ by more than chance
  severity.py    how bad a harm is (main_cause.py: which of its requests' causes are alike)
  causes/        what the cluster lacked at each time, and why each request waited or failed
  losses/        the writes that were lost
  evidence/      all that later stages need of a run's recording
  runs.py        a run with its summary, and its calm run
  cells/         the harms of one design over its seeds, and the words that views share
  series.py      a run's requests by class over time, for strips and charts (shares.py: the harmed share of them)
"""

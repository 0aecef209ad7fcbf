"""Who a run's faults harmed, how, for how long, and why. `experiments/store/harms.py` has the data.

Start with impact.py.

Finding harms:
  runs.py           gives new and stored runs their harms, and measures a scenario against its calm run
  evidence.py       what that needs of a run (evidence_file.py keeps it in the run's folder)
  classes.py        whether each request failed, was refused, stale, slow or fine
  outages.py        the cluster's own time
  states.py         what a service lacked at each time (conditions.py: who was down; leaders.py and replicas.py)
  causes.py         the recorded fact that held for each request (silences.py and saturation.py find two of them)
  losses.py         lost writes (items.py: what can be lost; missing_writes.py: what the last reads prove)
  remnants.py       removed values that all final reads still show
  deliveries.py     messages on their way to a consumer
  replies.py        what HTTP servers answered
  exits.py          servers that ended by themselves, and were restarted
  checks.py         failed checks
  impact.py         the harms of some evidence (periods.py: under faults, and without)
  baseline.py       what users get without faults (throughput.py: in a closed loop)
  criteria.py       what the search looks for
  search.py         finds the times (stretches.py: its statistics) and the users (spared.py)
  total_outages.py  the times without any answer
  measure.py        a harm's share, length and cause (severity.py: how bad it is)
  joining.py        makes one harm of those that repeat each other
  unknown.py        where requests are too few to tell

Showing them, in all views:
  words.py          the phrase for a harm, a cause or an outage (user_names.py: for some users)
  result.py         the harms of a design over its seeds (joined_outages.py: which share a phrase)
  table.py          a row for each failure, and a column for each design (rows.py chooses places, and joins rows)
  answer.py         a design's worst cell (`experiments/compare` judges designs)
  layout.py         the table as lines of a terminal (markdown.py: for a pull request)
  lines.py          a long table with one line for each failure
  series.py         the classes over time (shares.py: as the heights of strips and charts)
"""

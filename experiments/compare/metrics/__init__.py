"""Tests the change of each metric, checker and expectation between two sides.

rows.py          compares each metric (shown_metrics.py: which; medians.py: the values that are shown)
estimate.py      a change with its interval, from one value for each seed (seeds.py, student.py)
classification.py  whether that is better, worse or neither (unconfirmed.py: with too few seeds)
ceilings.py      when less of a user's own metric is better
verdicts.py      compares each checker and expectation
anomaly_rows.py  compares the counts of anomalies (anomalies.py: which; one_sided.py: if one side has none)
shift.py         the change at each percentile of the latency
"""

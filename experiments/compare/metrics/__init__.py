"""Tests the change of each metric, checker and expectation between two sides.

Terms
    side     a set of runs, named by a letter. `a` is the baseline, and `b` stands for the side that is compared with it
    matched  the runs of those two that have a partner; they are *paired* if partners have the same seed
    word     what a test says of a change, such as `worse`; `looks` is what a large, unconfirmed change seems to be
    least    the smallest change that matters
    spread   a side's median over its seeds, with their range; a *bound* is a value whose true size may be larger

Metrics
    rows.py            the entry point: a row for each metric
    shown_metrics.py   which of them are shown, and which count towards the verdict
    measuring.py       one metric's values on both sides, and its change
    medians.py         the values that are shown
    own_bounds.py      when less or more of a user's own metric is better
    classification.py  whether a change is better, worse or neither
    unconfirmed.py     large changes that too few seeds leave unconfirmed
    unanswered.py      latencies that look better because fewer operations were answered
    of_users.py        the metrics of each group of users, for the public API
    shift.py           the change at each percentile of the latency

Checks and anomalies
    verdicts.py        a row for each checker and expectation
    anomalies.py       the kinds of anomaly, such as lost writes, and their count in a run
    anomaly_rows.py    a row for each of them
    one_sided.py       when an anomaly of one side alone counts without a test

Statistics
    seeds.py           reduces a side's runs to one value for each seed
    estimate.py        a change with its interval, from those values
    student.py         Student's t distribution
"""

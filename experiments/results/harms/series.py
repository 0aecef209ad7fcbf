"""Counts a run's requests over time, for strips and charts.

A span of the run is cut into equal *steps* of time, such as one for each character of a strip. Each step counts how
many requests of each group of users failed, were refused, stale, slow or fine. Those are the *classes* of requests.
"""

from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column
from splitbrain.experiments.measure.users.spans import clipped
from splitbrain.experiments.results.harms.evidence.classes import Classes, classify
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts
from splitbrain.experiments.results.store.harms import Impact


class ClassCounts(NamedTuple):
    """Counts in equal steps of a span. Each array is (groups, steps), with a row for each of `facts.users`."""

    facts: Facts
    span: Span
    due: Classes  # the requests by class; each counts in the step in which it was due to be sent
    answers: Column  # each counts in the step in which it arrived: the throughput of a closed loop
    measured_groups: list[int]  # the rows of the groups that were active in the measured time


def series_in(evidence: Evidence, impact: Impact, steps: int, span: Span | None = None) -> ClassCounts:
    """The counts in so many steps of a span, by default of the measured time. Requests outside that time don't count.

    `evidence` has the run's requests, and `impact` says which answers its cells state as slow.
    """
    facts, requests = evidence
    span = span or facts.span
    counted = clipped(span, facts.span)
    classes = classify(evidence, impact.slow_answers)

    def binned(counts: Column, at_ns: Column) -> Column:
        """(groups, steps): the sums of `counts` by the group and the time step of each request."""
        is_inside = (counted.begin_ns <= at_ns) & (at_ns < counted.end_ns)
        step_indexes = (at_ns[is_inside] - span.begin_ns) * steps // max(1, span.length_ns)
        flat_indexes = requests.users[is_inside] * steps + step_indexes
        totals = np.bincount(flat_indexes, weights=counts[is_inside], minlength=len(facts.users) * steps)
        return totals.astype(np.int64).reshape(-1, steps)

    due = Classes._make(binned(counts, requests.due_ns) for counts in classes)
    answers = binned(classes.answered, requests.ended_ns)
    return ClassCounts(facts, span, due, answers, evidence.measured_groups())

"""A run's requests by class over time, which every strip and chart draws.

The *classes* of requests are failed, refused, stale, slow and fine. `steps` is the number of equal time steps.
"""

from pathlib import Path
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.classes import Classes, classify
from splitbrain.experiments.results.harms.evidence.evidence import Column, Evidence, Facts
from splitbrain.experiments.results.harms.runs import stored_evidence
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Impact


class ClassCounts(NamedTuple):
    """Counts in equal steps of a span. Each array is (groups, steps), with a row for each of `facts.users`."""

    facts: Facts
    span: Span
    due: Classes  # the requests by class; each counts in the step in which it was due to be sent
    answers: Column  # each counts in the step in which it arrived: the throughput of a closed loop
    measured_groups: list[int]  # see `Evidence.measured_groups`


def series_of(summary: Summary, steps: int, span: Span | None = None) -> ClassCounts | None:
    """The requests after the warm-up, by default over the whole measured time. None if the run can't be read."""
    if (impact := summary.impact) is None or (evidence := stored_evidence(Path(summary.dir))) is None:
        return None
    return series_in(evidence, impact, steps, span)


def series_in(evidence: Evidence, impact: Impact, steps: int, span: Span | None = None) -> ClassCounts:
    """The same as `series_of`, for a run whose evidence has been read. The run need not have finished."""
    facts, requests = evidence
    span = span or facts.span
    begin_ns, end_ns = span
    # Usual harms that come from the calm run have the times of that run, not of this one.
    usual_harms = () if impact.is_against_calm else impact.usual_harms
    classes = classify(evidence, (*impact.start_harms, *usual_harms, *impact.harms))

    def binned(counts: Column, at_ns: Column) -> Column:
        """(groups, steps): the sums of `counts` by the group and the time step of each request."""
        is_inside = (max(begin_ns, facts.span.begin_ns) <= at_ns) & (at_ns < min(end_ns, facts.span.end_ns))
        step_indexes = (at_ns[is_inside] - begin_ns) * steps // max(1, end_ns - begin_ns)
        flat_indexes = requests.users[is_inside] * steps + step_indexes
        totals = np.bincount(flat_indexes, weights=counts[is_inside], minlength=len(facts.users) * steps)
        return totals.astype(np.int64).reshape(-1, steps)

    classes_by_step = Classes._make(binned(counts, requests.due_ns) for counts in classes)
    return ClassCounts(
        facts, span, classes_by_step, binned(classes.answered, requests.ended_ns), evidence.measured_groups()
    )

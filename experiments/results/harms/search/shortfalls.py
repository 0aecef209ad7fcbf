"""The times at which a closed loop had less than its usual throughput.

In a *closed loop*, clients wait for each answer before they send again, so any harm costs them throughput.
"""

from collections.abc import Sequence
from itertools import pairwise

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, UserSet
from splitbrain.experiments.results.harms.evidence.spans import length_ns, union
from splitbrain.experiments.results.harms.search.throughput import Throughput
from splitbrain.experiments.results.store.harms import LESS_THROUGHPUT

CLEARLY_LESS = 0.8  # so small a share of the usual throughput is no chance; `LESS_THROUGHPUT` is a milder limit
LEAST_WINDOW_NS = 500_000_000  # throughput is measured over windows of at least this length
LEAST_ANSWERS = 25  # and long enough for so many answers at the usual rate
MOST_WINDOWS = 200  # a long span gets longer windows instead of more, which limits the work


class Shortfalls:
    """When a run's closed loops got fewer answers than they do without faults."""

    def __init__(self, evidence: Evidence, usual: Evidence) -> None:
        self.actual = Throughput(evidence)
        self.usual = Throughput(usual)

    def within(self, users: UserSet, spans: Sequence[Span]) -> list[Span]:
        """The parts of some spans in which the throughput was low: their windows that are below `LESS_THROUGHPUT`.

        Among many windows, some are a little low by chance. So they count only if the spans are low as a whole, or if
        those windows together are below `CLEARLY_LESS`.
        """
        usual_ops_s = self.usual.overall_ops_s(users)
        if not usual_ops_s:
            return []

        def kept_share(times: Sequence[Span]) -> float:
            return self.actual.ops_s(users, times) / usual_ops_s

        window_ns = max(LEAST_WINDOW_NS, LEAST_ANSWERS * 1e9 / usual_ops_s)
        all_windows = (window for span in spans for window in windows(span, window_ns))
        low = union(window for window in all_windows if kept_share([window]) < LESS_THROUGHPUT)
        return low if kept_share(spans) < LESS_THROUGHPUT or kept_share(low) < CLEARLY_LESS else []


def windows(span: Span, least_ns: float) -> list[Span]:
    """Divides a span into equal parts of at least some length, if it is that long."""
    count = int(np.clip(length_ns([span]) // least_ns, 1, MOST_WINDOWS))
    edges_ns = (span.begin_ns + length_ns([span]) * index // count for index in range(count + 1))
    return list(map(Span._make, pairwise(edges_ns)))

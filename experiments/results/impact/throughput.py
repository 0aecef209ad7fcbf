"""The answers and the time of clients in a closed loop, who send nothing while they wait.

Spans are in order of time, and don't overlap.
"""

from collections.abc import Sequence

import numpy as np

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, UserSet
from splitbrain.experiments.results.harms.spans import length_ns
from splitbrain.experiments.results.periods.requests import Requests


def ops_s(evidence: Evidence, users: UserSet, spans: Sequence[Span]) -> float:
    """The answers a second that arrived within some spans. A refusal does not count."""
    indexes = evidence.requests.of(users)
    ended_ns, served = evidence.requests.ended_ns[indexes], (evidence.requests.answered - evidence.refusals())[indexes]
    answers = served[np.ravel(spans).searchsorted(ended_ns, "right") % 2 == 1].sum()
    return float(answers * SECOND / max(1, length_ns(spans)))


def overall_ops_s(evidence: Evidence, users: UserSet) -> float | None:
    """The throughput from their first request until their last one ended; None without an answer."""
    sent = evidence.requests.where(evidence.requests.of(users))
    if not sent.answered.any():
        return None
    return ops_s(evidence, users, [Span(int(sent.due_ns[0]), int(sent.ended_ns.max()) + evidence.facts.step_ns)])


def waited_ns(requests: Requests, spans: Sequence[Span]) -> float:
    """How long some requests waited within some spans, all together."""
    edges_ns = np.ravel(spans)
    covered_ns = np.r_[0, np.diff(edges_ns) * (np.arange(1, len(edges_ns)) % 2)].cumsum()  # until each edge
    until_end_ns = np.interp(requests.due_ns + requests.waits_ns, edges_ns, covered_ns)
    return float((until_end_ns - np.interp(requests.due_ns, edges_ns, covered_ns)) @ requests.due)

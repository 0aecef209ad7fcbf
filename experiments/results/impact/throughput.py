"""The throughput of clients in a closed loop, who send nothing while they wait."""

from collections.abc import Sequence

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import UserSet
from splitbrain.experiments.measure.users.spans import covers, length_ns
from splitbrain.experiments.results.harms.evidence.evidence import Evidence


def ops_s(evidence: Evidence, users: UserSet, spans: Sequence[Span]) -> float:
    """The answers a second that arrived within some spans, which are in order and apart. A refusal does not count."""
    indexes = evidence.requests.of(users)
    ended_ns, served = evidence.requests.ended_ns[indexes], (evidence.requests.answered - evidence.refusals())[indexes]
    return float(served[covers(spans, ended_ns)].sum() * SECOND / max(1, length_ns(spans)))


def overall_ops_s(evidence: Evidence, users: UserSet) -> float | None:
    """The throughput from their first request until their last one ended; None without an answer."""
    sent = evidence.requests.where(evidence.requests.of(users))
    if not sent.answered.any():
        return None
    return ops_s(evidence, users, [Span(int(sent.due_ns[0]), int(sent.ended_ns.max()) + evidence.facts.step_ns)])

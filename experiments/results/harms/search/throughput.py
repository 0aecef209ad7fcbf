"""The answers and the time of clients in a closed loop, who send nothing while they wait."""

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import Column, Evidence, Indexes, RequestColumns, UserSet


class Throughput:
    """Measures the throughput of some users in one run. A refusal does not count as an answer here."""

    def __init__(self, evidence: Evidence) -> None:
        self._requests = evidence.requests
        self._step_ns = evidence.facts.step_ns
        self._served = evidence.requests.answered - evidence.refusals()
        self._all_ended_ns = np.maximum.accumulate(evidence.requests.ended_ns)  # of each request, with those before it
        self._overall_ops_s: dict[UserSet, float | None] = {}

    def overall_ops_s(self, users: UserSet) -> float | None:
        """The throughput from their first request until their last one ended; None without an answer."""
        if users not in self._overall_ops_s:
            requests = self._requests
            sent = requests.of(users)
            self._overall_ops_s[users] = None
            if requests.answered[sent].any():
                length_ns = max(1, requests.ended_ns[sent].max() + self._step_ns - requests.due_ns[sent[0]])
                self._overall_ops_s[users] = float(self._served[sent].sum() * 1e9 / length_ns)
        return self._overall_ops_s[users]

    def ops_s(self, users: UserSet, spans: Sequence[Span]) -> float:
        """The answers a second that arrived within some spans, whenever their requests were due."""
        answers = 0
        for span in spans:
            open_indexes = self._open_in(users, span)
            ended_ns = self._requests.ended_ns[open_indexes]
            ended_in_span = (span.begin_ns <= ended_ns) & (ended_ns < span.end_ns)
            answers += int(self._served[open_indexes][ended_in_span].sum())
        return answers * 1e9 / max(1, sum(end_ns - begin_ns for begin_ns, end_ns in spans))

    def share_of_time(self, users: UserSet, spans: Sequence[Span], counts: Column) -> float:
        """The share of the users' time in some spans in which they waited for the requests that `counts` counts.

        If every other request fails after 30 ms and the rest take 10 ms, the failures have 75% of the time.
        """
        counted_ns = all_ns = 0.0
        for span in spans:
            open_indexes = self._open_in(users, span)
            waited_ns = _waited_ns(self._requests.where(open_indexes), span)
            counted_ns += float(waited_ns @ counts[open_indexes])
            all_ns += float(waited_ns @ self._requests.sizes[open_indexes])
        return counted_ns / max(1.0, all_ns)

    def _open_in(self, users: UserSet, span: Span) -> Indexes:
        """The requests that were waiting at some time in a span, and a few that had ended before it."""
        first = int(self._all_ended_ns.searchsorted(span.begin_ns))
        since_ns = int(self._requests.due_ns[first]) if first < len(self._all_ended_ns) else span.end_ns
        return self._requests.of(users, Span(min(since_ns, span.end_ns), span.end_ns))


def _waited_ns(requests: RequestColumns, span: Span) -> NDArray[np.float64]:
    return np.asarray(requests.ended_ns.clip(*span) - requests.due_ns.clip(*span), np.float64)

"""The answers and the time of clients in a closed loop, who send nothing while they wait."""

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.gather import Column, Evidence, Indexes, RequestRows, UserSet


class Throughput:
    """Measures the throughput of some users in one run. A refusal does not count as an answer here."""

    def __init__(self, evidence: Evidence) -> None:
        self._rows = evidence.rows
        self._step_ns = evidence.facts.step_ns
        self._served = evidence.rows.answered - evidence.refusals()
        self._all_ended_ns = np.maximum.accumulate(evidence.rows.ended_ns)  # for each row, with those before it
        self._overall_ops_s: dict[UserSet, float | None] = {}

    def overall_ops_s(self, users: UserSet) -> float | None:
        """The throughput from their first request until their last one ended; None without an answer."""
        if users not in self._overall_ops_s:
            rows = self._rows
            sent = rows.of(users)
            self._overall_ops_s[users] = None
            if rows.answered[sent].any():
                length_ns = max(1, rows.ended_ns[sent].max() + self._step_ns - rows.due_ns[sent[0]])
                self._overall_ops_s[users] = float(self._served[sent].sum() * 1e9 / length_ns)
        return self._overall_ops_s[users]

    def ops_s(self, users: UserSet, spans: Sequence[Span]) -> float:
        """The throughput within some spans."""
        answers = 0
        for span in spans:
            open_rows = self._open_in(users, span)
            ended_ns = self._rows.ended_ns[open_rows]
            ended_in_span = (span.begin_ns <= ended_ns) & (ended_ns < span.end_ns)
            answers += int(self._served[open_rows][ended_in_span].sum())
        return answers * 1e9 / max(1, sum(end_ns - begin_ns for begin_ns, end_ns in spans))

    def share_of_time(self, users: UserSet, spans: Sequence[Span], counts: Column) -> float:
        """The share of the users' time in some spans in which they waited for so many of each row's requests."""
        counted_ns = all_ns = 0.0
        for span in spans:
            open_rows = self._open_in(users, span)
            waited_ns = _waited_ns(self._rows.where(open_rows), span)
            counted_ns += float(waited_ns @ counts[open_rows])
            all_ns += float(waited_ns @ self._rows.sizes[open_rows])
        return counted_ns / max(1.0, all_ns)

    def _open_in(self, users: UserSet, span: Span) -> Indexes:
        """The rows that were open at some time in a span, and a few more."""
        first = int(self._all_ended_ns.searchsorted(span.begin_ns))
        since_ns = int(self._rows.due_ns[first]) if first < len(self._all_ended_ns) else span.end_ns
        return self._rows.of(users, Span(min(since_ns, span.end_ns), span.end_ns))


def _waited_ns(rows: RequestRows, span: Span) -> NDArray[np.float64]:
    return np.asarray(rows.ended_ns.clip(*span) - rows.due_ns.clip(*span), np.float64)

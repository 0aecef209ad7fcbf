"""What metrics say of operations, computed one after another: the product computes the same by columns."""

from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from itertools import groupby, pairwise
from operator import itemgetter

import numpy as np

from splitbrain.actors.errors import is_answered
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.metrics import outages
from splitbrain.experiments.metrics.columns import NEVER, is_rejection
from splitbrain.experiments.metrics.outages import OperationTimes, Outage, Span
from splitbrain.experiments.metrics.percentiles import percentile, sorted_ns
from splitbrain.experiments.recording import Unsent


def asked_of(operation: Operation) -> OperationTimes:
    """What matters of an operation for outages."""
    answered, ok = is_answered(operation), operation.outcome == "ok"
    return OperationTimes(operation.node, operation.intended_ns, operation.ended_ns, answered, ok)


class CountedList:
    """The figures of operations in memory."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._operations = operations

    @property
    def total(self) -> int:
        """See `Counted.total`."""
        return len(self._operations)

    def count(self, outcome: str) -> int:
        """See `Counted.count`."""
        return sum(operation.outcome == outcome for operation in self._operations)

    @property
    def answered(self) -> int:
        """See `Counted.answered`."""
        return sum(map(is_answered, self._operations))

    @property
    def rejected(self) -> int:
        """See `Counted.rejected`."""
        return sum(one.outcome == "fail" and is_rejection(one.error) for one in self._operations)

    @property
    def in_flight_max(self) -> int:
        """See `Counted.in_flight_max`."""
        begun = sorted_ns(one.invoke_ns for one in self._operations)
        ended = sorted_ns(one.ended_ns for one in self._operations if one.ended_ns is not None)
        over = np.searchsorted(ended, begun, side="right")  # when each of them began
        return int((np.arange(1, len(begun) + 1) - over).max(initial=0))

    @property
    def open_ns(self) -> int:
        """See `Counted.open_ns`."""
        return sum(one.ended_ns - one.invoke_ns for one in self._operations if one.ended_ns is not None)

    @cached_property
    def _latencies_ns(self) -> "np.ndarray":
        return sorted_ns(
            one.return_ns - one.intended_ns
            for one in self._operations
            if one.return_ns is not None and is_answered(one)
        )

    def latency_ns(self, per_mille: int, *, at_least: int = 1) -> int | None:
        """See `Counted.latency_ns`."""
        return percentile(self._latencies_ns, per_mille, at_least=at_least)


class ServedList:
    """`Served` for operations in memory."""

    def __init__(self, asked: Iterable[OperationTimes]) -> None:
        self._asked = list(asked)

    def oks(self, span: Span) -> int:
        """See `Served.oks`."""
        return sum(one.ok and span.begin_ns <= (one.ended_ns or 0) < span.end_ns for one in self._asked)

    def last_begun_ns(self, span: Span) -> int | None:
        """See `Served.last_begun_ns`."""
        return max((one.intended_ns for one in self._asked if one.intended_ns < span.end_ns), default=None)

    def longest_ns(self, span: Span) -> int | None:
        """See `Served.longest_ns`."""
        found = _without(_gaps(self._asked, span.end_ns), _lulls(self._asked, span.end_ns))
        return max((span.cut(*gap) for gap in found), default=0) if self._asked else None

    def outages(self, span: Span) -> list[Outage]:
        """See `Served.outages`."""
        found = [
            Outage(node, *gap)
            for node, asked in _by_node(self._asked).items()
            for gap in _without(_gaps(asked, span.end_ns), _lulls(asked, span.end_ns))
        ]
        return sorted((one for one in found if one.end_ns - one.begin_ns >= outages.LONG_NS), key=itemgetter(1, 0))

    def unasked(self, span: Span) -> list[Span]:
        """See `Served.unasked`."""
        found, until_ns = [], span.begin_ns
        waits = sorted((one.intended_ns, NEVER if one.ended_ns is None else one.ended_ns) for one in self._asked)
        for intended_ns, ended_ns in (*waits, (span.end_ns, span.end_ns)):
            if intended_ns <= span.end_ns and intended_ns - until_ns >= outages.LONG_NS:
                found.append(Span(until_ns, intended_ns))
            until_ns = max(until_ns, ended_ns)
        return found

    def failing(self, span: Span) -> list[Outage]:
        """See `Served.failing`."""
        found: list[Outage] = []
        for node, asked in _by_node(self._asked).items():
            began = sorted((one.intended_ns, one.answered) for one in asked if one.intended_ns < span.end_ns)
            for at_ns in _bad(began):
                if found and found[-1].node == node and at_ns - found[-1].end_ns <= outages.LONG_NS:
                    found[-1] = found[-1]._replace(end_ns=at_ns)
                else:
                    found.append(Outage(node, at_ns, at_ns))
        return sorted(found, key=itemgetter(1, 0))

    def uptime(self, unsent: Sequence[Unsent], span: Span) -> float | None:
        """See `Served.uptime`."""
        asked = [
            *self._asked,
            *(OperationTimes(one.node, one.intended_ns, one.intended_ns, answered=False) for one in unsent),
        ]
        by_node = _by_node(self._asked).items()
        lulls = [Outage(node, *lull) for node, those in by_node for lull in _lulls(those, span.end_ns)]
        silent = defaultdict(list)
        for outage in sorted((*self.outages(span), *lulls), key=itemgetter(1)):
            silent[outage.node].append(outage)
        served_ns, whole_ns = 0, -sum(span.cut(one.begin_ns, one.end_ns) for one in lulls)
        for node, those in _by_node(asked).items():
            moments = [(one.intended_ns, "answered", one.answered) for one in those]
            for outage in silent[node]:
                moments += [(outage.begin_ns, "silent", True), (outage.end_ns, "silent", False)]
            moments.sort(key=itemgetter(0))
            now = {"answered": False, "silent": False}
            for (from_ns, what, value), (to_ns, _, _) in pairwise((*moments, (span.end_ns, "", False))):
                now[what] = value
                whole_ns += span.cut(from_ns, to_ns)
                served_ns += span.cut(from_ns, to_ns) if now["answered"] and not now["silent"] else 0
        return served_ns / whole_ns if whole_ns else None


def _by_node(asked: Iterable[OperationTimes]) -> dict[NodeId, list[OperationTimes]]:
    found: dict[NodeId, list[OperationTimes]] = defaultdict(list)
    for one in asked:
        found[one.node].append(one)
    return found


def _gaps(asked: Iterable[OperationTimes], stop_ns: int) -> Iterator[tuple[int, int]]:
    """The outages between two answers, however short, from the last to the first."""
    ends = sorted((NEVER if one.ended_ns is None else one.ended_ns, one.answered, one.intended_ns) for one in asked)
    next_ns, waits_ns = stop_ns, NEVER  # the next answer; the earliest intended start of operations that end later
    for ended_ns, answered, intended_ns in reversed(ends):
        if answered:
            begin_ns = max(ended_ns, waits_ns)
            if begin_ns < next_ns:
                yield begin_ns, next_ns
            next_ns = min(ended_ns, stop_ns)
        waits_ns = min(waits_ns, intended_ns)
    if waits_ns < next_ns:
        yield waits_ns, next_ns


def _lulls(asked: Iterable[OperationTimes], stop_ns: int) -> Iterator[tuple[int, int]]:
    """The long lulls, as the module's docstring defines them, from the last to the first."""
    ends: dict[int, tuple[bool, int]] = {}  # when any ended -> whether one was answered, and when the first began
    for one in asked:
        ended_ns = NEVER if one.ended_ns is None else one.ended_ns
        answered, intended_ns = ends.get(ended_ns, (False, NEVER))
        ends[ended_ns] = answered or one.answered, min(intended_ns, one.intended_ns)
    next_answered, waits_ns = True, stop_ns
    for ended_ns, (answered, intended_ns) in sorted(ends.items(), reverse=True):
        if next_answered and not answered and waits_ns - ended_ns >= outages.LONG_NS:
            yield ended_ns, waits_ns
        next_answered, waits_ns = answered, min(waits_ns, intended_ns)


def _without(gaps: Iterable[tuple[int, int]], lulls: Iterable[tuple[int, int]]) -> Iterator[tuple[int, int]]:
    """The gaps without the lulls inside them. All lists go from the last to the first."""
    coming = deque(lulls)
    for begin_ns, gap_end_ns in gaps:
        end_ns = gap_end_ns
        while coming and coming[0][0] >= begin_ns:
            lull_ns, over_ns = coming.popleft()
            if over_ns < end_ns:
                yield over_ns, end_ns
            end_ns = lull_ns
        if begin_ns < end_ns:
            yield begin_ns, end_ns


def _bad(began: Sequence[tuple[int, bool]]) -> Iterator[int]:
    """The starts of unanswered operations, where half or more of at least MANY in the second before got no answer."""
    recent: deque[tuple[int, bool]] = deque()
    answered = 0
    for at_ns, those in groupby(began, key=itemgetter(0)):
        now = list(those)
        recent += now
        answered += sum(one for _, one in now)
        while at_ns - recent[0][0] > outages.LONG_NS:
            answered -= recent.popleft()[1]
        if 2 * answered <= len(recent) >= outages.MANY and not all(one for _, one in now):
            yield at_ns

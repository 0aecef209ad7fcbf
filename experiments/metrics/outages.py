"""Outages as the clients see them. Uptime, the longest outage and recovery are all computed from these.

An outage lies between two answers. It begins at the first of them, or at the intended start of the first operation that
ends after it, if that is later. So the outage is the same whether clients wait for long, give up soon, or get no answer
at all before they stop asking.

A lull is a time without open operations, from an operation without an answer to an answered one, or until clients
stopped asking. It is unknown when the service came back, so a lull counts neither as an outage nor as uptime.
"""

from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from itertools import chain
from operator import itemgetter
from typing import TYPE_CHECKING, NamedTuple, Protocol

from splitbrain.actors.message import NodeId
from splitbrain.experiments.metrics.columns import NEVER, OUTCOMES, Columns
from splitbrain.experiments.recording import Recording, Unsent

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

LONG_NS = 1_000_000_000
"""Shorter outages do not count as downtime: they may be slow answers, from another continent or after a sync."""


MANY = 10
"""Operations within a second; with fewer, it means little that half of them got no answer."""


class Span(NamedTuple):
    """The measured time; what lies outside is cut off."""

    begin_ns: int
    end_ns: int

    def cut(self, begin_ns: int, end_ns: int) -> int:
        """How much of an interval lies inside."""
        return max(0, min(end_ns, self.end_ns) - max(begin_ns, self.begin_ns))


def measured(recording: Recording) -> Span:
    """From the end of the warm-up until clients stopped asking."""
    return Span(recording.warm_up_ns, recording.asked_until_ns)


class Asked(NamedTuple):
    """The fields of an operation that matter for outages."""

    node: NodeId  # the client node
    intended_ns: int
    ended_ns: int | None
    answered: bool
    ok: bool = False


class Outage(NamedTuple):
    """A time in which the clients of one node wanted answers and got none."""

    node: NodeId
    begin_ns: int
    end_ns: int


class Served(Protocol):
    """Whether operations were answered, over time. It also needs the operations from before the span."""

    def oks(self, span: Span) -> int:
        """How many operations ended with ok in that time, whenever they began."""

    def last_begun_ns(self, span: Span) -> int | None:
        """When the last operation before the end was meant to start; None if there was none."""

    def longest_ns(self, span: Span) -> int | None:
        """The longest time in which no client at all was answered; None without operations."""

    def outages(self, span: Span) -> list[Outage]:
        """The long outages of each client node, sorted by start."""

    def unasked(self, span: Span) -> list[Span]:
        """The long times in which no client at all waited for an answer, in order."""

    def failing(self, span: Span) -> list[Outage]:
        """The times in which half or more of a client node's operations within a second got no answer.

        Only seconds with MANY operations count. Sorted by begin; each lasts from its first unanswered one to its last.
        """

    def uptime(self, unsent: Sequence[Unsent], span: Span) -> float | None:
        """The share of time in which operations were answered; None if there was no time.

        An operation stands for the time from its intended start to that of the next one of its client node, or until
        clients stop asking. A long outage in that time counts as down, though the operation was answered in the end.

        Args:
            unsent: operations that no client was free to send; they count as unanswered.
        """


class Ends(NamedTuple):
    """Each moment at which operations ended, in order, with the data that outages are computed from."""

    at_ns: "NDArray[np.int64]"
    answered: "NDArray[np.bool_]"  # whether one of them was answered
    waits_ns: "NDArray[np.int64]"  # the earliest intended start of those that end later


class ServedColumns:
    """`Served` for operations in memory, as columns.

    `tests/support/histories/one_by_one.py` has a reference implementation that takes one operation at a time.
    """

    def __init__(self, asked: Iterable[Asked]) -> None:
        import numpy as np

        rows = list(asked)
        self._node = np.array([one.node for one in rows], dtype=np.int32)
        self._intended_ns = np.array([one.intended_ns for one in rows], dtype=np.int64)
        self._ended_ns = np.array([NEVER if one.ended_ns is None else one.ended_ns for one in rows], dtype=np.int64)
        self._answered = np.array([one.answered for one in rows], dtype=np.bool_)
        self._ok = np.array([one.ok for one in rows], dtype=np.bool_)

    @classmethod
    def of(cls, operations: Columns) -> "ServedColumns":
        """Build it from the columns of these operations."""
        made = cls(())
        made._node, made._intended_ns, made._ended_ns = operations.node, operations.intended_ns, operations.ended_ns
        made._answered, made._ok = operations.answered, operations.outcome == OUTCOMES.index("ok")
        return made

    @cached_property
    def _of_node(self) -> dict[NodeId, "ServedColumns"]:
        """The operations of each client node."""
        nodes = sorted(set(self._node.tolist()))  # np.unique imports numpy.ma, which takes longer than a short run
        return {nodes[0]: self} if len(nodes) == 1 else {node: self._where(self._node == node) for node in nodes}

    def _where(self, chosen: "NDArray[np.bool_]") -> "ServedColumns":
        part = ServedColumns(())
        part._node, part._answered, part._ok = self._node[chosen], self._answered[chosen], self._ok[chosen]
        part._intended_ns, part._ended_ns = self._intended_ns[chosen], self._ended_ns[chosen]
        return part

    def oks(self, span: Span) -> int:
        """See `Served.oks`."""
        return int((self._ok & (self._ended_ns >= span.begin_ns) & (self._ended_ns < span.end_ns)).sum())

    def last_begun_ns(self, span: Span) -> int | None:
        """See `Served.last_begun_ns`."""
        before_ns = self._intended_ns[self._intended_ns < span.end_ns]
        return int(before_ns.max()) if len(before_ns) else None

    def longest_ns(self, span: Span) -> int | None:
        """See `Served.longest_ns`."""
        import numpy as np

        begin_ns, end_ns = self._gaps(span.end_ns)
        short = end_ns - begin_ns < LONG_NS
        inside_ns = np.minimum(end_ns[short], span.end_ns) - np.maximum(begin_ns[short], span.begin_ns)
        long_ns = (span.cut(*gap) for gap in self._long(span.end_ns))
        return max(int(inside_ns.max(initial=0)), *long_ns, 0) if len(self._node) else None

    def outages(self, span: Span) -> list[Outage]:
        """See `Served.outages`."""
        found = [Outage(node, *gap) for node, its in self._of_node.items() for gap in its._long(span.end_ns)]
        return sorted((one for one in found if one.end_ns - one.begin_ns >= LONG_NS), key=itemgetter(1, 0))

    def unasked(self, span: Span) -> list[Span]:
        """See `Served.unasked`."""
        import numpy as np

        order = np.argsort(self._intended_ns, kind="stable")
        intended_ns = np.append(self._intended_ns[order], span.end_ns)
        until_ns = np.maximum.accumulate(np.concatenate(([span.begin_ns], self._ended_ns[order])))
        found = (intended_ns <= span.end_ns) & (intended_ns - until_ns >= LONG_NS)
        return list(map(Span, until_ns[found].tolist(), intended_ns[found].tolist()))

    def failing(self, span: Span) -> list[Outage]:
        """See `Served.failing`."""
        found: list[Outage] = []
        for node, its in self._of_node.items():
            for at_ns in its._bad(span.end_ns):
                if found and found[-1].node == node and at_ns - found[-1].end_ns <= LONG_NS:
                    found[-1] = found[-1]._replace(end_ns=at_ns)
                else:
                    found.append(Outage(node, at_ns, at_ns))
        return sorted(found, key=itemgetter(1, 0))

    def uptime(self, unsent: Sequence[Unsent], span: Span) -> float | None:
        """See `Served.uptime`."""
        in_vain: dict[NodeId, list[int]] = defaultdict(list)
        for one in unsent:
            in_vain[one.node].append(one.intended_ns)
        served_ns = whole_ns = 0
        for node in sorted({*self._of_node, *in_vain}):
            its = self._of_node.get(node) or ServedColumns(())
            of_node = its._served_ns(in_vain[node], span)
            served_ns, whole_ns = served_ns + of_node[0], whole_ns + of_node[1]
        return served_ns / whole_ns if whole_ns else None

    def _served_ns(self, unsent_ns: Sequence[int], span: Span) -> tuple[int, int]:
        """For one client node: the time that counts as up, and the time that counts at all (without lulls)."""
        import numpy as np

        lulls = self._lulls(span.end_ns)
        silent = [*(gap for gap in self._long(span.end_ns) if gap[1] - gap[0] >= LONG_NS), *lulls]
        silent.sort(key=itemgetter(0))
        at_ns = np.concatenate((self._intended_ns, np.array([*unsent_ns, *chain(*silent)], dtype=np.int64)))
        asked, edges = len(self._node) + len(unsent_ns), 2 * len(silent)
        answers = np.concatenate((self._answered, np.zeros(len(unsent_ns) + edges, dtype=np.bool_)))
        silences = np.zeros(asked + edges, dtype=np.bool_)
        silences[asked::2] = True
        order = np.argsort(at_ns, kind="stable")
        at_ns, is_operation = at_ns[order], order < asked  # else it is the start or end of a silence
        now = _last(answers[order], is_operation) & ~_last(silences[order], ~is_operation)
        until_ns = np.minimum(np.append(at_ns[1:], span.end_ns), span.end_ns)
        lasts_ns = np.maximum(until_ns - np.maximum(at_ns, span.begin_ns), 0)
        return int(lasts_ns[now].sum()), int(lasts_ns.sum()) - sum(span.cut(*lull) for lull in lulls)

    @cached_property
    def _ends(self) -> Ends:
        import numpy as np

        order = np.argsort(self._ended_ns, kind="stable")
        at_ns = self._ended_ns[order]
        first = np.flatnonzero(np.diff(at_ns, prepend=-1))
        if not len(first):
            return Ends(at_ns, self._answered, at_ns)
        begun_ns = np.minimum.reduceat(self._intended_ns[order], first)
        later_ns = np.minimum.accumulate(np.append(begun_ns[1:], NEVER)[::-1])[::-1]
        return Ends(at_ns[first], np.logical_or.reduceat(self._answered[order], first), later_ns)

    def _gaps(self, stop_ns: int) -> "tuple[NDArray[np.int64], NDArray[np.int64]]":
        """When the outages between two answers begin and end, however short."""
        import numpy as np

        ends = self._ends
        answers_ns = ends.at_ns[ends.answered]
        first_ns = self._intended_ns.min(initial=NEVER)  # before the first answer
        begin_ns = np.append(first_ns, np.maximum(answers_ns, ends.waits_ns[ends.answered]))
        end_ns = np.minimum(np.append(answers_ns, stop_ns), stop_ns)
        found = begin_ns < end_ns
        return begin_ns[found], end_ns[found]

    def _lulls(self, stop_ns: int) -> list[tuple[int, int]]:
        """The long lulls, as the module's docstring defines them."""
        import numpy as np

        ends = self._ends
        waits_ns = np.minimum(ends.waits_ns, stop_ns)
        found = ~ends.answered & np.append(ends.answered[1:], True) & (waits_ns - ends.at_ns >= LONG_NS)
        return list(zip(ends.at_ns[found].tolist(), waits_ns[found].tolist(), strict=True))

    def _long(self, stop_ns: int) -> list[tuple[int, int]]:
        """The long gaps, with the lulls cut out; each lull lies inside a gap. A run has only a few."""
        begin_ns, end_ns = self._gaps(stop_ns)
        long = end_ns - begin_ns >= LONG_NS
        gaps = zip(begin_ns[long].tolist(), end_ns[long].tolist(), strict=True)
        return list(without(reversed(list(gaps)), reversed(self._lulls(stop_ns))))

    def _bad(self, stop_ns: int) -> list[int]:
        """The starts of unanswered operations, where half or more of MANY in the second before got no answer."""
        import numpy as np

        order = np.argsort(self._intended_ns, kind="stable")
        at_ns, answered = self._intended_ns[order], self._answered[order]
        begins, ends = np.searchsorted(at_ns, at_ns - LONG_NS), np.searchsorted(at_ns, at_ns, side="right")
        good = np.append(0, np.cumsum(answered))
        every, answers = ends - begins, good[ends] - good[begins]
        bad = ~answered & (2 * answers <= every) & (every >= MANY) & (at_ns < stop_ns)
        found: list[int] = np.unique(at_ns[bad]).tolist()
        return found


def _last(values: "NDArray[np.bool_]", known: "NDArray[np.bool_]") -> "NDArray[np.bool_]":
    """For each position, the last known value up to there; false before the first."""
    import numpy as np

    places = np.maximum.accumulate(np.where(known, np.arange(len(known)), -1))
    return (places >= 0) & values[places]


def without(gaps: Iterable[tuple[int, int]], lulls: Iterable[tuple[int, int]]) -> Iterator[tuple[int, int]]:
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

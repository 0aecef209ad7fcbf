"""Finds the sessions whose reads no order of the writes explains, without a pass over the history for each.

An outage leaves hundreds of short sessions. This applies the rules of `causal_order.contradiction` to a session's own
reads alone. A set of writes is an integer, whose bits are in an order that respects the causal one.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from itertools import accumulate, pairwise
from operator import and_, or_
from typing import TypeAlias

from splitbrain.experiments.measure.checkers.components import in_order
from splitbrain.experiments.measure.checkers.history.causal_order import Order

WRITES_PER_SESSION = 500  # with more, these sets need more memory than vector clocks

Read: TypeAlias = tuple[int, int | None]  # as in `Order.reads`


def suspect_sessions(order: Order, base: Mapping[int, list[int]]) -> list[int]:
    """The sessions for which `contradiction(order, session, base)` may find something."""
    reads: dict[int, list[Read]] = defaultdict(list)
    for read, write in order.reads():
        reads[order.nodes[read].session].append((read, write))
    if len(order.writer) > WRITES_PER_SESSION * order.sessions:
        return list(reads)
    before = [(*earlier, *base.get(node, ())) for node, earlier in enumerate(order.before)]
    pairs = [(other, node) for node, earlier in enumerate(before) for other in earlier]
    if (nodes := in_order(pairs, range(len(before)))) is None:
        return list(reads)
    pasts = _Pasts(order, before, nodes)
    return [session for session, own in reads.items() if not pasts.explain(own)]


class _Pasts:
    """The writes that precede each node in every session's view."""

    def __init__(self, order: Order, before: Sequence[Sequence[int]], nodes: Sequence[int]) -> None:
        self.order = order
        self.writes = [node for node in nodes if order.nodes[node].step.writes]  # by bit
        self.bit = {write: 1 << index for index, write in enumerate(self.writes)}
        self.of_key: dict[str, int] = defaultdict(int)
        self.past = [0] * len(nodes)  # a write is in its own
        for node in nodes:
            self.past[node] = self.bit.get(node, 0)
            self.of_key[order.nodes[node].step.version[0]] |= self.past[node]
            for other in before[node]:
                self.past[node] |= self.past[other]
        self.next_writes: dict[int, list[int]] = defaultdict(list)  # those that directly follow a node in its process
        for write in self.writes:
            for other in order.before[write]:
                self.next_writes[other].append(write)

    def explain(self, reads: Sequence[Read]) -> bool:
        """Whether some order of the writes explains the reads of one session."""
        pasts = (self.past[read] | (0 if write is None else self.past[write]) for read, write in reads)
        seen = list(accumulate(pasts, or_))  # the writes before each read
        earlier: dict[int, int] = {}  # write -> the writes before it, in this session's view
        previous = None
        while seen != previous:
            previous = list(seen)
            for write, others in self._rules(reads, seen):
                earlier[write] = self._joined(earlier.get(write, self.past[write] ^ self.bit[write]), others)
                index = bisect_left(seen, 1, key=partial(and_, self.bit[write]))
                while index < len(seen) and earlier[write] & ~seen[index]:
                    seen[index] |= earlier[write]
                    index += 1
        return not any(map(self._misses_write, reads, seen)) and not self._has_cycle(earlier)

    def _rules(self, reads: Sequence[Read], seen: Sequence[int]) -> Iterator[tuple[int, int]]:
        """(write, the writes that must precede it). The last read comes first, since rules add to earlier reads."""
        for index, (read, write) in reversed(list(enumerate(reads))):
            for own in self.next_writes.get(read, ()):
                yield own, seen[index]
            if write is not None:
                yield write, seen[index] & self.of_key[self.order.nodes[read].step.version[0]] & ~self.bit[write]
            for later, former in pairwise(reversed(self.order.items.get(read, ()))):
                yield later, self.bit[former]

    def _joined(self, known: int, writes: int) -> int:
        """`known` with these writes and their pasts."""
        while writes := writes & ~known:
            known |= self.past[self.writes[writes.bit_length() - 1]]
        return known

    def _misses_write(self, read: Read, seen: int) -> bool:
        """Whether a read of the initial value or of a list has fewer items than there are writes before it."""
        node, write = read
        step = self.order.nodes[node].step
        count = (seen & self.of_key[step.version[0]]).bit_count()
        if write is None:
            return count > 0
        return 0 < len(step.items or ()) < count

    def _has_cycle(self, earlier: Mapping[int, int]) -> bool:
        """Search depth first among the writes that rules apply to; any cycle goes through those."""
        left = sum(self.bit[write] for write in earlier)
        path: list[int] = []
        on_path = 0
        while left:
            following = left & earlier[path[-1]] if path else left
            if following & on_path:
                return True
            if following:
                path.append(self.writes[following.bit_length() - 1])
                on_path |= self.bit[path[-1]]
            else:
                done = self.bit[path.pop()]
                left, on_path = left ^ done, on_path ^ done
        return False

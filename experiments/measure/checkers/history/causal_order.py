"""The partial order of steps that sessions and reads define, as vector clocks."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named
from splitbrain.experiments.measure.checkers.components import in_order
from splitbrain.experiments.measure.checkers.history.versions import (
    Accesses,
    Step,
    by_session,
    forked,
    never_written,
    new_items,
)


class Node(NamedTuple):
    """A step in its session."""

    step: Step
    session: int
    place: int  # position within the session, from 1


class Order:
    """A partial order of steps: sessions, and edges between them. A clock counts the earlier steps of each session."""

    def __init__(self, accessed: Accesses) -> None:
        self.nodes: list[Node] = []
        self.before: list[list[int]] = []  # nodes directly before each
        self.writer: dict[Any, int] = {}
        node_of: dict[int, int] = {}
        sessions = by_session(accessed.steps)
        for number, session in enumerate(sessions):
            for position, step in enumerate(session, 1):
                node_of[id(step)] = self._add(
                    Node(step, number, position), [len(self.nodes) - 1] if position > 1 else []
                )
        for step, former in forked(accessed.steps):
            self._add(Node(step, len(sessions), 1), [] if former is None else [node_of[id(former)]])
            sessions.append([step])
        self.sessions = len(sessions)
        self.of_key: dict[str, dict[int, list[int]]] = defaultdict(lambda: defaultdict(list))  # key, session -> writes
        for number, node in enumerate(self.nodes):
            if node.step.writes:
                self.of_key[node.step.version[0]][node.session].append(number)
        self.items = self._items()

    def _items(self) -> dict[int, list[int]]:
        """For each list read, the appends of the items that are new to its session, and of the item before them."""
        appends, last = {}, dict[tuple[int, str], Step]()
        for number, (step, session, _) in enumerate(self.nodes):
            if step.items:
                key = step.version[0]
                count = len(new_items(step, last.get((session, key))))
                appends[number] = [self.writer[key, item] for item in step.items[-count - 1 :]]
                last[session, key] = step
        return appends

    def _add(self, node: Node, before: list[int]) -> int:
        self.nodes.append(node)
        self.before.append(before)
        if node.step.writes:
            self.writer[node.step.version] = len(self.nodes) - 1
        return len(self.nodes) - 1

    def reads(self) -> Iterable[tuple[int, int | None]]:
        """(read, the write that it saw; None for the initial value)."""
        for number, node in enumerate(self.nodes):
            if not node.step.writes:
                yield number, self.writer.get(node.step.version)

    def has_one_view(self) -> bool:
        """Whether one order of all steps explains every session, so that no session needs a view of its own.

        Only one order of each key's versions is tried: by causal order, else by the start of their zones, as in a
        linearizable history (Gibbons and Korach, 1997). So False proves nothing. Lists are not tried. O(n log n).
        """
        if self.items:
            return False
        steps_of: dict[Any, list[Step]] = defaultdict(list)
        for node in self.nodes:
            steps_of[node.step.version].append(node.step)
        starts_ns = {version: _zone_start_ns(steps) for version, steps in steps_of.items()}
        earliest_ns = min(starts_ns.values(), default=0) - 1
        priority = [starts_ns[step.version] if step.writes else earliest_ns for step, _, _ in self.nodes]
        pairs = [(earlier, number) for number, before in enumerate(self.before) for earlier in before]
        pairs += [(write, read) for read, write in self.reads() if write is not None]
        order = in_order(pairs, priority)
        return order is not None and in_order([*pairs, *self._overwrites(order)], priority) is not None

    def _overwrites(self, order: Iterable[int]) -> Iterable[tuple[int, int]]:
        """(write or read of a version, the write that replaces it), if writes take effect in this order."""
        following: dict[Any, int] = {}
        last: dict[str, Any] = {}
        for number in order:
            if (step := self.nodes[number].step).writes:
                key = step.version[0]
                following[last.get(key, (key, None))], last[key] = number, step.version
        replaced = ((number, following.get(node.step.version)) for number, node in enumerate(self.nodes))
        return ((number, write) for number, write in replaced if write is not None)

    def clocks(self, more: dict[int, list[int]]) -> list[dict[int, int]] | list[int]:
        """The vector clock of each node: how many steps of each session precede it or are it. Or the nodes of a cycle.

        Args:
            more: node -> its predecessors, in addition to session order.
        """
        waiting = [0] * len(self.nodes)
        after: dict[int, list[int]] = defaultdict(list)
        for number, before in enumerate(self.before):
            for other in (*before, *more.get(number, ())):
                waiting[number] += 1
                after[other].append(number)
        ready = [number for number, count in enumerate(waiting) if not count]
        clocks: list[dict[int, int]] = [{} for _ in self.nodes]
        for number in ready:
            clock = clocks[number]
            for other in (*self.before[number], *more.get(number, ())):
                for session, count in clocks[other].items():
                    if clock.get(session, 0) < count:
                        clock[session] = count
            node = self.nodes[number]
            clock[node.session] = node.place
            for following in after[number]:
                waiting[following] -= 1
                if not waiting[following]:
                    ready.append(following)
        return clocks if len(ready) == len(self.nodes) else [number for number, count in enumerate(waiting) if count]

    def is_before(self, one: int, clock: dict[int, int]) -> bool:
        """Whether node `one` precedes or equals the node that has this clock."""
        node = self.nodes[one]
        return clock.get(node.session, 0) >= node.place

    def missing_item(self, read: int, clock: dict[int, int]) -> int | None:
        """An append that precedes a list read but is missing from it. Assumes the appends of its items precede it."""
        step = self.nodes[read].step
        if not step.items:
            return None
        counts = [
            (writes, bisect_right(writes, clock.get(session, 0), key=lambda number: self.nodes[number].place))
            for session, writes in self.of_key[step.version[0]].items()
        ]
        if sum(count for _, count in counts) <= len(step.items):
            return None
        items, before = set(step.items), (write for writes, count in counts for write in writes[:count])
        return next(write for write in before if self.nodes[write].step.version[1] not in items)

    def last_writes(self, key: str, clock: dict[int, int], *, but: int) -> Iterable[int]:
        """Each session's last write to a key, other than `but`, that precedes or equals the node with this clock."""
        for session, writes in self.of_key[key].items():
            upto = bisect_right(writes, clock.get(session, 0), key=lambda number: self.nodes[number].place)
            while upto and writes[upto - 1] == but:
                upto -= 1
            if upto:
                yield writes[upto - 1]


def _zone_start_ns(steps: Sequence[Step]) -> int:
    """The first return or the last invoke of a version's write and reads, whichever is earlier."""
    returns_ns = (step.return_ns for step in steps if step.return_ns is not None)
    return min([max(step.invoke_ns for step in steps), *returns_ns])


def contradiction(order: Order, session: int, base: Mapping[int, list[int]]) -> list[int] | None:
    """The nodes of a cycle in the order that one process must have seen; None if some order explains all its reads.

    A write that precedes a read of another value must also precede that value's write. This rule is applied until it
    adds no edge. A list shows the order of its items, and must have every item whose append precedes the read.

    Args:
        base: node -> its predecessors, in addition to session order and this process's reads.
    """
    mine = [(read, write) for read, write in order.reads() if order.nodes[read].session == session]
    more = {number: list(others) for number, others in base.items()}
    for read, write in mine:
        if write is not None and read not in base:
            more.setdefault(read, []).append(write)
        for earlier, later in pairwise(order.items.get(read, ())):
            more.setdefault(later, []).append(earlier)
    while True:
        clocks = order.clocks(more)
        if is_cycle(clocks):
            return clocks  # type: ignore[return-value]
        added = False
        for read, write in mine:
            key = order.nodes[read].step.version[0]
            for other in order.last_writes(key, clocks[read], but=-1 if write is None else write):  # type: ignore[arg-type]
                if write is None:
                    return [other, read]
                if not order.is_before(other, clocks[write]):  # type: ignore[arg-type]
                    more.setdefault(write, []).append(other)
                    added = True
        if not added:
            lacking = ((order.missing_item(read, clocks[read]), read) for read, _ in mine)  # type: ignore[arg-type]
            return next(([append, read] for append, read in lacking if append is not None), None)


def is_cycle(clocks: list[dict[int, int]] | list[int]) -> bool:
    return bool(clocks) and isinstance(clocks[0], int)


def case_of(order: Order, numbers: Sequence[int], history: Sequence[Operation], words: str = "") -> dict[str, Any]:
    indices = [order.nodes[number].step.place for number in numbers]
    parts = []
    for number in numbers:
        step = order.nodes[number].step
        value = "the initial value" if step.version[1] is None else repr(step.version[1])
        value = f"a list that ends with {value}" if step.items else value
        did = "wrote" if step.writes else "read"
        where = f" in {step.version[0]}" if step.version[0] else ""
        parts.append(f"{named(history[step.place], step.place)} {did} {value}{where}")
    words = words or "a read misses a write that causally precedes it: "
    return {"operations": sorted(set(indices)), "what": words + ", ".join(parts)}


def unwritten(accessed: Accesses, history: Sequence[Operation] = ()) -> list[dict[str, Any]]:
    """The evidence for reads of values that nobody wrote; with the history it names writes that failed."""
    return never_written([(step.place, step.version[1]) for step in accessed.unwritten], history)

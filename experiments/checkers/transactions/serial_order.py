"""Searches for an order of all transactions, in real time, in which every read returns the last value written.

It is a topological sort of the known dependencies with backtracking. It compares values, so it needs no read's writer.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any

from splitbrain.experiments.checkers.columns import FAIL, NEVER_NS, OK
from splitbrain.experiments.checkers.transactions.graph import Edges, together
from splitbrain.experiments.checkers.transactions.registers import AT_FIRST, Registers
from splitbrain.experiments.checkers.transactions.time_order import process_order, realtime_order

STEPS, STEPS_A_TRANSACTION = 100_000, 30  # the budget
Version = tuple[Any, int]  # a value and its writer


def has_serial_order(registers: Registers, edges: tuple[Edges, int], clock_bound_ns: int = 0) -> bool:
    """Whether the search found an order that shows a history without other anomalies to be strictly serializable.

    Args:
        edges: between transactions by what they read and wrote, and the number of nodes.
    """
    search = _Search(registers, edges, clock_bound_ns)
    options, visited = [search.options()], set()
    for _ in range(STEPS + STEPS_A_TRANSACTION * len(registers.acts.history)):
        if not search.left:
            return True
        node = next(options[-1], None)
        if node is None:
            options.pop()
            if not options:
                break
            search.undo()
            continue
        search.run(node)
        options.append(iter(()) if search.state in visited else search.options())
        visited.add(search.state)
    return False


class _Search:
    """The transactions that have run so far, and the registers after them."""

    def __init__(self, registers: Registers, edges: tuple[Edges, int], clock_bound_ns: int) -> None:
        history = registers.acts.history
        in_time, nodes = realtime_order(history, edges[1], clock_bound_ns)
        graph = together((edges[0], process_order(history), in_time))
        self.following: list[list[int]] = [[] for _ in range(nodes)]
        self.waits = [0] * nodes
        for one, other in zip(graph.source.tolist(), graph.target.tolist(), strict=True):
            self.following[one].append(other)
            self.waits[other] += 1
        self.ends, self.outcome = history.return_ns.tolist(), history.outcome.tolist()
        self.reads: dict[int, dict[int, Any]] = defaultdict(dict)
        self.sources: dict[int, list[tuple[int, int]]] = defaultdict(list)  # the key and writer of its certain reads
        for read in registers.reads:
            self.reads[read.node][read.key] = read.value
            self.sources[read.node].append((read.key, read.writer))
        for read, *_ in (one.reads for one in registers.ambiguous):
            self.reads[read.node][read.key] = read.value
        self.readers = Counter(source for sources in self.sources.values() for source in sources)  # yet to run
        self.writes: dict[int, dict[int, Any]] = defaultdict(dict)
        for write in registers.writes:
            self.writes[write.node][write.key] = write.value
        self.now: list[Version] = [(registers.at_first.get(key), AT_FIRST) for key in range(registers.acts.keys)]
        self.left, self.state = self.outcome.count(OK), 0  # equal states have equal numbers
        self.ready: set[int] = set()
        self.log: list[tuple[int, list[int], dict[int, Version], int]] = []
        free = [node for node in range(nodes) if not self.waits[node]]
        self.ready.update(filter(self._acts, free))
        self._release([node for node in free if not self._acts(node)])

    def _acts(self, node: int) -> bool:
        return node < len(self.outcome) and self.outcome[node] != FAIL

    def _release(self, done: list[int]) -> list[int]:
        """Remove the edges of these nodes, and of the passages that this frees. Returns all of them."""
        for node in done:  # it grows while it is read
            for other in self.following[node]:
                self.waits[other] -= 1
                if not self.waits[other]:
                    (self.ready.add if self._acts(other) else done.append)(other)
        return done

    def options(self) -> Iterator[int]:
        """The transactions that can run now, the most urgent first. One that only reads is never a wrong choice."""
        able = sorted((self.ends[node], node) for node in self.ready if self._can_run(node))
        reader = next((node for _, node in able if not self.writes[node]), None)
        if reader is not None:
            return iter((reader,))
        return (node for end, node in able if end != NEVER_NS or self._is_wanted(node))

    def _can_run(self, node: int) -> bool:
        """Whether it finds what it read, and overwrites no version that another transaction has yet to read."""
        if any(self.now[key][0] != value for key, value in self.reads[node].items()):
            return False
        versions = ((key, self.now[key][1]) for key in self.writes[node])
        return all(self.readers[version] == self.sources[node].count(version) for version in versions)

    def _is_wanted(self, node: int) -> bool:
        """Whether a transaction of unknown outcome was read from, or wrote what a ready one needs to find."""
        changes = [(key, value) for key, value in self.writes[node].items() if self.now[key][0] != value]
        waiting = (self.reads[other] for other in self.ready)
        return bool(self.following[node]) or any(pair in reads.items() for reads in waiting for pair in changes)

    def run(self, node: int) -> None:
        """Make a transaction the next."""
        before = {key: self.now[key] for key in self.writes[node]}
        self.ready.remove(node)
        self.log.append((node, self._release([node]), before, self.state))
        self.state ^= hash((node,))
        for key, value in self.writes[node].items():
            self.state ^= self._number(key)
            self.now[key] = value, node
            self.state ^= self._number(key)
        self.readers.subtract(self.sources[node])
        self.left -= self.outcome[node] == OK

    def _number(self, key: int) -> int:
        """A number for a register's state; hashes of integers are the same in every process."""
        value, writer = self.now[key]
        return hash((key, -2 if value is None else writer + 1))

    def undo(self) -> None:
        """Take back the last transaction."""
        node, released, before, self.state = self.log.pop()
        for other in (other for one in released for other in self.following[one]):
            self.waits[other] += 1
            self.ready.discard(other)
        self.ready.add(node)
        for key, version in before.items():
            self.now[key] = version
        self.readers.update(self.sources[node])
        self.left += self.outcome[node] == OK

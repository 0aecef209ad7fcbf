"""Searches for a serial order that respects real time and in which every read returns the last value written.

It is a topological sort of the known dependencies with backtracking. It compares values, so writers may be unknown.
For snapshot isolation each writer is split into its start and its commit, and holds its keys locked between the two
(Biswas and Enea, OOPSLA 2019, section 4.3).
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from heapq import nlargest
from typing import Any, NamedTuple

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import FAIL, NEVER_NS
from splitbrain.experiments.measure.checkers.transactions.graph import FORCED, RW, THROUGH, Edges, edges, only, together
from splitbrain.experiments.measure.checkers.transactions.registers import INITIAL, Registers
from splitbrain.experiments.measure.checkers.transactions.time_order import process_order, realtime_order

STEPS, STEPS_A_TRANSACTION = 100_000, 30  # the search budget: a base, plus steps per transaction
SPARES = 3  # transactions of unknown outcome tried per step
Version = tuple[Any, int]  # a value and its writer


class _Task(NamedTuple):
    """A transaction that did not fail, or half of one."""

    end_ns: int  # NEVER_NS: its outcome is unknown, so it need not run
    reads: dict[int, Any]  # key -> value
    sources: list[tuple[int, int]]  # the key and the writer of each read whose writer is known
    writes: dict[int, Any]
    name: int  # the transaction


def has_serial_order(
    registers: Registers, known: tuple[Edges, int], clock_bound_ns: int, *, snapshots: bool = False
) -> bool:
    """Whether the search finds a strictly serializable order. The history must have no anomalies other than cycles.

    Args:
        known: the data dependencies between transactions, and the number of nodes.
        snapshots: look for an order that shows strong snapshot isolation instead.
    """
    history = registers.acts.history
    in_time, nodes = realtime_order(history, known[1], clock_bound_ns)
    graph = together((known[0], process_order(history), in_time))
    tasks = _tasks(registers)
    if snapshots:
        graph, nodes = _split(tasks, graph, nodes, known[1])
    search = _Search(tasks, graph, nodes, registers.at_first)
    options, visited = [search.options()], set()
    for _ in range(STEPS + STEPS_A_TRANSACTION * len(tasks)):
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


def _tasks(registers: Registers) -> dict[int, _Task]:
    history = registers.acts.history
    rows = np.flatnonzero(history.outcome != FAIL)
    ends = zip(rows.tolist(), history.return_ns[rows].tolist(), strict=True)
    tasks = {node: _Task(end_ns, {}, [], {}, node) for node, end_ns in ends}
    for read in registers.reads:
        tasks[read.node].sources.append((read.key, read.writer))
    for read in (*registers.reads, *(ambiguous.reads[0] for ambiguous in registers.ambiguous)):
        tasks[read.node].reads[read.key] = read.value
    for write in registers.writes:
        tasks[write.node].writes[write.key] = write.value
    return tasks


def _split(tasks: dict[int, _Task], graph: Edges, nodes: int, in_time: int) -> tuple[Edges, int]:
    """Give each writer a second node, its start, with its reads. The lock of key k is the register -1 - k.

    Args:
        in_time: the first auxiliary node of the real-time order; lower ones belong to read-write edges.

    Returns: the edges between the halves, and the new number of nodes.
    """
    start = np.arange(nodes)
    for node, task in list(tasks.items()):
        locks = dict.fromkeys(-1 - key for key in task.writes)
        if locks and task.end_ns != NEVER_NS:
            start[node] = nodes + node
            tasks[nodes + node] = task._replace(reads=task.reads | locks, writes=dict.fromkeys(locks, node))
            tasks[node] = task._replace(reads={}, sources=[], writes=task.writes | locks)
        else:
            task.reads.update(locks)
    graph = only(graph, graph.kind != FORCED)
    from_auxiliary = (graph.kind == THROUGH) & (graph.source < in_time)
    source = np.where(graph.kind == RW, start[graph.source], graph.source)
    target = np.where((graph.kind == RW) | from_auxiliary, graph.target, start[graph.target])
    halves = edges(start, np.arange(nodes), RW)
    return together((graph._replace(source=source, target=target), halves)), 2 * nodes


class _Search:
    """The tasks that have run so far, and the registers after them. Nodes without a task are released at once."""

    def __init__(self, tasks: Mapping[int, _Task], graph: Edges, nodes: int, at_first: Mapping[int, Any]) -> None:
        self.tasks = tasks
        self.following: list[list[int]] = [[] for _ in range(nodes)]
        self.waits = [0] * nodes
        for predecessor, successor in zip(graph.source.tolist(), graph.target.tolist(), strict=True):
            self.following[predecessor].append(successor)
            self.waits[successor] += 1
        self.readers = Counter(source for task in tasks.values() for source in task.sources)  # those yet to run
        self.now: dict[int, Version] = defaultdict(lambda: (None, INITIAL))
        self.now.update({key: (value, INITIAL) for key, value in at_first.items()})
        self.left = sum(task.end_ns != NEVER_NS for task in tasks.values())
        self.state = 0  # a hash of the state; hashes of integers are the same in every process
        self.ready: set[int] = set()
        self.spare: set[int] = set()  # ready as well, but of unknown outcome and not known to be read from
        self.log: list[tuple[int, list[int], dict[int, Version], int]] = []
        free = [node for node in range(nodes) if not self.waits[node]]
        for node in filter(tasks.__contains__, free):
            self._pool(node).add(node)
        self._release([node for node in free if node not in tasks])

    def _pool(self, node: int) -> set[int]:
        return self.ready if self.tasks[node].end_ns != NEVER_NS or self.following[node] else self.spare

    def _release(self, done: list[int]) -> list[int]:
        """Remove the outgoing edges of these nodes, and of the auxiliary nodes that this frees. Returns both."""
        for node in done:  # grows during iteration
            for other in self.following[node]:
                self.waits[other] -= 1
                if not self.waits[other]:
                    (self._pool(other).add if other in self.tasks else done.append)(other)
        return done

    def options(self) -> Iterator[int]:
        """The tasks that can run now, earliest end first; then a few spare ones (of unknown outcome).

        The spare ones are the latest that write a value that a ready task needs, and the latest overall. A read-only
        task is never a wrong choice, so it is offered alone.
        """
        runnable = sorted((self.tasks[node].end_ns, node) for node in self.ready if self._can_run(node))
        reader = next((node for _, node in runnable if not self.tasks[node].writes), None)
        if reader is not None:
            yield reader
            return
        yield from (node for _, node in runnable)
        reads = (pair for node in self.ready for pair in self.tasks[node].reads.items())
        wanted = {(key, value) for key, value in reads if self.now[key][0] != value}
        helpful = (node for node in self.spare if not wanted.isdisjoint(self.tasks[node].writes.items()))
        first = sorted(filter(self._can_run, helpful), reverse=True)[:SPARES]
        yield from dict.fromkeys((*first, *filter(self._can_run, nlargest(SPARES, self.spare))))

    def _can_run(self, node: int) -> bool:
        """Whether the registers hold what the task read, and it overwrites no version that another has yet to read."""
        task = self.tasks[node]
        if any(self.now[key][0] != value for key, value in task.reads.items()):
            return False
        versions = ((key, self.now[key][1]) for key in task.writes)
        return all(self.readers[version] == task.sources.count(version) for version in versions)

    def run(self, node: int) -> None:
        """Append a task to the order."""
        task, pool = self.tasks[node], self._pool(node)
        pool.remove(node)
        self.log.append((node, self._release([node]), {key: self.now[key] for key in task.writes}, self.state))
        self.state ^= hash((node,)) if pool is self.ready else 0
        self.readers.subtract(task.sources)
        for key, value in task.writes.items():
            self.state ^= self._number(key)
            self.now[key] = value, task.name
            self.state ^= self._number(key)
        self.left -= task.end_ns != NEVER_NS

    def _number(self, key: int) -> int:
        """Hash a register's state. All deletes hash alike, and so do all writes of spare tasks."""
        value, writer = self.now[key]
        is_spare = writer != INITIAL and self._pool(writer) is self.spare
        return hash((2 * key, 0 if value is None else 1 if is_spare else writer + 3))

    def undo(self) -> None:
        """Undo the last `run`."""
        node, released, before, self.state = self.log.pop()
        for other in (other for freed in released for other in self.following[freed]):
            self.waits[other] += 1
            self.ready.discard(other)
            self.spare.discard(other)
        self._pool(node).add(node)
        self.now.update(before)
        self.readers.update(self.tasks[node].sources)
        self.left += self.tasks[node].end_ns != NEVER_NS

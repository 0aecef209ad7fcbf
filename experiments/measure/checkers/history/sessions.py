"""Session guarantees: what each process can rely on, independent of the others.

Source: Terry, Demers, Petersen, Spreitzer, Theimer and Welch, "Session guarantees for weakly consistent replicated
data", PDIS 1994.

Each process has a view of its own: an order of the versions of a key in which the writes of every session are in that
session's order (and the items of a list in the list's). A guarantee is violated iff some process has no view in which
the versions that it saw only go forward; a list must also keep every item. Causal consistency implies all four
guarantees, and PRAM all but writes follow reads. A store may order concurrent writes of different sessions in any way,
and the times of operations play no part (`staleness` is about those).
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from heapq import heapify, heappop, heappush
from itertools import chain
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import VALUES, Checker
from splitbrain.experiments.measure.checkers.components import components, has_cycle_with
from splitbrain.experiments.measure.checkers.history.causal_order import unwritten as unwritten_reads
from splitbrain.experiments.measure.checkers.history.session_causes import Causes
from splitbrain.experiments.measure.checkers.history.versions import Accesses, Step, Version, accesses, by_session
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.text.plurals import counted

METHOD = "cycles in what each process met of a key"


class Edge(NamedTuple):
    """A constraint that `older` is not newer than `newer`, because a session saw them in this order."""

    older: Version
    newer: Version
    first: int  # history index of the operation that saw `older`
    second: int
    guarantee: str
    lacks: bool = False  # whether the second operation read a list without `older`: a violation in any view
    through: int = -1  # history index of a write that followed the first operation and that the reader saw


def read_your_writes(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """A process that reads a key finds its own last write to it, or something newer.

    Sound and complete for keys whose written values are unique; with others unknown. Each process may see its own
    order of the versions, if that keeps every session's order of writes. A write of unknown outcome need not be found.
    """
    return _judge(history, Guarantee("read-your-writes", own_writes, ()), initial)


def monotonic_reads(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """A process never reads something older than what it read before.

    Sound and complete in the sense of `read-your-writes`.
    """
    return _judge(history, Guarantee("monotonic-reads", successive_reads, ()), initial)


def monotonic_writes(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """The writes of a process become visible in their order.

    Only reads show it: a violation is a reader that sees a write, and then misses an earlier write of the same process,
    to any key. Sound and complete in the sense of `read-your-writes`.

    Corner cases:

    On one key, it is also reported as a violation of monotonic reads, because the history can't show whether the writes
    or the reads went wrong.
    """
    return _judge(history, Guarantee("monotonic-writes", successive_reads, (successive_writes,)), initial)


def writes_follow_reads(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """A process that sees a write also sees what the writer had read before it.

    That is the writer's last read of each key; `causal` follows longer chains. Sound and complete in the sense of
    `monotonic-writes`.
    """
    return _judge(history, Guarantee("writes-follow-reads", successive_reads, (reads_before_writes,)), initial)


Edges = Callable[[list[Step]], Iterator[Edge]]


def own_writes(session: list[Step]) -> Iterator[Edge]:
    """Edges from a process's last write of a key to its next reads of that key."""
    own: dict[str, list[Step]] = defaultdict(list)
    for step in session:
        writes = own[step.version[0]]
        if step.writes:
            writes.append(step)
        elif writes:
            items = frozenset(step.items or ())
            missed = (write for write in writes if write.version[1] not in items) if items else ()
            yield _edge(next(iter(missed), writes[-1]), step, "read-your-writes")


def successive_reads(session: list[Step]) -> Iterator[Edge]:
    """Edges from each read of a process to its next read of the same key."""
    yield from _successive([step for step in session if not step.writes], "monotonic-reads")


def successive_writes(session: list[Step]) -> Iterator[Edge]:
    """Edges from each write of a process to its next write of the same key."""
    yield from _successive([step for step in session if step.writes], "monotonic-writes")


def reads_before_writes(session: list[Step]) -> Iterator[Edge]:
    """Edges from a process's last read of a key to its next writes of that key."""
    last: dict[str, Step] = {}
    for step in session:
        key = step.version[0]
        if not step.writes:
            last[key] = step
        elif key in last:
            yield _edge(last[key], step, "writes-follow-reads")


def _successive(steps: Sequence[Step], guarantee: str) -> Iterator[Edge]:
    last: dict[str, Step] = {}
    for step in steps:
        key = step.version[0]
        if key in last:
            yield _edge(last[key], step, guarantee)
        last[key] = step


def _edge(first: Step, second: Step, guarantee: str) -> Edge:
    edge = Edge(first.version, second.version, first.place, second.place, guarantee)
    if not second.items:
        return edge
    had = (first.version[1],) if first.writes else first.items or ()
    kept = edge._replace(newer=edge.older)  # the list itself shows that, whatever order other readers' lists have
    if second.items[: len(had)] == had:
        return kept
    items = second.items if len(had) == 1 else frozenset(second.items)
    missing = [item for item in had if item not in items]
    if missing:
        return edge._replace(older=(first.version[0], missing[0]), lacks=True)
    return kept if first.writes else edge


GUARANTEES = {
    "read-your-writes": read_your_writes,
    "monotonic-reads": monotonic_reads,
    "monotonic-writes": monotonic_writes,
    "writes-follow-reads": writes_follow_reads,
}


class Guarantee(NamedTuple):
    """A session guarantee: `met` yields the edges of the reading session, and `done` those of the writers."""

    name: str
    met: Edges
    done: tuple[Edges, ...]  # if not empty, a violation contains at least one of these


def _judge(history: Sequence[Operation], wanted: Guarantee, initial: Any) -> Verdict:
    accessed = accesses(history, initial=initial)
    sessions = by_session(accessed.steps)
    violations = [describe(cycle, history) for cycle in violations_of(wanted, accessed, sessions)]
    unwritten = unwritten_reads(accessed, history)
    tested = _is_tested(wanted, accessed, sessions)
    unknown = why_unknown(accessed, tested, f"no process ran the operations that {wanted.name} constrains")
    return verdict_of(
        {wanted.name: violations, "never-written": unwritten},
        history=history,
        checked=len(accessed.steps),
        method=METHOD,
        unknown=f"{unwritten[0]['what']}, so that read can't be checked" if unwritten else unknown,
        harmless=("never-written",) if wanted.name != "read-your-writes" else (),
        keys=len({step.version[0] for step in accessed.steps}),
    )


def _is_tested(wanted: Guarantee, accessed: Accesses, sessions: Sequence[list[Step]]) -> bool:
    """Whether some read could have violated the guarantee by returning another version."""
    met = (edge.older[0] for session in sessions for edge in wanted.met(session))
    if wanted.met is own_writes:
        return any(True for _ in met)
    if not wanted.done:
        written = {key for key, _ in accessed.writers}
        return any(key in written for key in met)
    causes = _causes(wanted, accessed)
    if any(True for session in sessions for _ in causes.owed(session)):
        return True
    ordered = {key for (key, _), write in accessed.writers.items() if causes.last(write)}
    return any(key in ordered for key in met)


def _causes(wanted: Guarantee, accessed: Accesses) -> Causes:
    return Causes(accessed, writes=reads_before_writes not in wanted.done)


def why_unknown(accessed: Accesses, tested: bool, nothing: str) -> str:
    """Why a history without violations still gets unknown; empty if it is valid."""
    if accessed.unclear:
        key, why = next(iter(sorted(accessed.unclear.items())))
        return f"{counted(len(accessed.unclear), 'key')} can't be checked; {key or 'the only one'}: {why}"
    return "" if tested else nothing


Graph = dict[Version, dict[Version, Edge]]


def violations_of(wanted: Guarantee, accessed: Accesses, sessions: Sequence[list[Step]]) -> Iterator[list[Edge]]:
    """A cycle for each process and key that has one, and for each key whose writes alone form one."""
    base = _base(wanted, accessed, sessions)
    if wanted.done:
        yield from (cycle for graph in base.values() for cycle in _cycles_through(wanted.name, graph))
    position = {version: number for number, version in enumerate(_topological(base, accessed))}
    causes = _causes(wanted, accessed) if wanted.done else None
    for session in sessions:
        by_key: dict[str, list[Edge]] = defaultdict(list)
        found: Iterable[Edge] = wanted.met(session)
        if causes:
            required_edges = (
                _edge(required.cause, required.read, wanted.name)._replace(through=required.effect.place)
                for required in causes.owed(session)
            )
            found = chain(found, required_edges)
        for edge in found:
            if edge.older != edge.newer and edge.older[1] is not None:
                by_key[edge.older[0]].append(edge)
        for key, edges in by_key.items():
            if _may_conflict(edges, base[key], position) and (cycle := _cycle(edges, base[key], wanted)) is not None:
                yield cycle


def _may_conflict(edges: Sequence[Edge], base: Graph, position: dict[Version, int]) -> bool:
    """False if a session's edges fit the order of a key's versions; `_cycle` would take a pass over all versions."""
    if any(edge.lacks or edge.older not in position or edge.newer not in position for edge in edges):
        return True
    return has_cycle_with(base, [(edge.older, edge.newer) for edge in edges], position)


def _base(wanted: Guarantee, accessed: Accesses, sessions: Sequence[list[Step]]) -> dict[str, Graph]:
    """The edges that every view must respect, by key: each session's writes, the items of lists, and `wanted.done`."""
    base: dict[str, Graph] = defaultdict(lambda: defaultdict(dict))
    unanswered = [step for step in accessed.writers.values() if step.return_ns is None]
    # Of parallel edges the first is kept, so those of the wanted guarantee come first.
    for edges in dict.fromkeys((*wanted.done, successive_writes)):
        ordered = [edge for session in sessions for edge in edges(session)]
        if unanswered:  # they are in no session, but follow the earlier steps of their process
            writes = edges is successive_writes
            causes, name = Causes(accessed, writes=writes), "monotonic-writes" if writes else wanted.name
            ordered += [_edge(cause, step, name) for step in unanswered if (cause := causes.last(step))]
        for edge in ordered:
            if edge.older != edge.newer and edge.older[1] is not None:
                base[edge.older[0]][edge.older].setdefault(edge.newer, edge)
    for older, newer in accessed.orders:
        base[older[0]][older].setdefault(newer, Edge(older, newer, -1, -1, "list-order"))
    return base


def _topological(base: dict[str, Graph], accessed: Accesses) -> list[Version]:
    """The versions in one order that the base allows, by the time of their writes where it leaves a choice.

    Versions on a cycle of the base itself are left out.
    """
    waiting: dict[Version, int] = defaultdict(int)
    for graph in base.values():
        for following in graph.values():
            for version in following:
                waiting[version] += 1
    writers = accessed.writers.items()
    ready = [(step.invoke_ns, step.place, version) for version, step in writers if not waiting[version]]
    heapify(ready)
    order = []
    while ready:
        version = heappop(ready)[2]
        order.append(version)
        for newer in base[version[0]].get(version, ()):
            waiting[newer] -= 1
            if not waiting[newer]:
                step = accessed.writers[newer]
                heappush(ready, (step.invoke_ns, step.place, newer))
    return order


def _cycles_through(guarantee: str, graph: Graph) -> Iterator[list[Edge]]:
    """A cycle with an edge of this guarantee, for each component of versions that has one."""
    part_of, reported = components(graph), set()
    for older, part in part_of.items():
        for newer, edge in graph[older].items():
            if edge.guarantee == guarantee and part_of.get(newer) == part and part not in reported:
                reported.add(part)
                yield [edge, *_path(graph, newer, older)]


def _cycle(edges: Sequence[Edge], base: Graph, wanted: Guarantee) -> list[Edge] | None:
    """A cycle that contains a step of this process and an edge of the guarantee; None if there is none."""
    for edge in edges:
        if edge.guarantee == wanted.name and (edge.lacks or edge.newer[1] is None):
            return [edge]
    graph: Graph = {version: dict(following) for version, following in base.items()}
    for edge in edges:
        following = graph.setdefault(edge.older, {})
        existing = following.get(edge.newer)
        if edge.newer[1] is not None and (existing is None or existing.guarantee != wanted.name == edge.guarantee):
            following[edge.newer] = edge
    mine = set(edges)
    return next((cycle for cycle in _cycles_through(wanted.name, graph) if not mine.isdisjoint(cycle)), None)


def _path(graph: Graph, begin: Version, end: Version) -> list[Edge]:
    """A shortest path between two versions of one component."""
    parents: dict[Version, Edge] = {}
    queue = [begin]
    for version in queue:
        if end in parents:
            break
        for following, edge in graph.get(version, {}).items():
            if following not in parents and following != begin:
                parents[following] = edge
                queue.append(following)
    path, at = [], end
    while at != begin:
        path.append(parents[at])
        at = parents[at].older
    return path[::-1]


def describe(cycle: Sequence[Edge], history: Sequence[Operation]) -> dict[str, Any]:
    """A cycle in words."""
    parts = []
    for edge in cycle:
        key, older = edge.older
        newer = edge.newer[1]
        where = f" in {key}" if key else ""
        if edge.first < 0:
            parts.append(f"{older!r} precedes {newer!r}{where}")
            continue
        first, second = history[edge.first], history[edge.second]
        did = f"{named(first, edge.first)} {_verb(first)} {_shown(older)}{where}"
        if edge.through >= 0:
            did += f" before {named(history[edge.through], edge.through)}, which process {second.process} saw,"
        observed = "a list without it" if edge.lacks else _shown(newer)
        parts.append(f"{did} and then {named(second, edge.second)} {_verb(second)} {observed}")
    return {
        "key": cycle[0].older[0],
        "operations": sorted({index for edge in cycle for index in (edge.first, edge.second, edge.through)} - {-1}),
        "what": ", but ".join(parts),
    }


def _verb(operation: Operation) -> str:
    return {"write": "wrote", "append": "appended"}.get(operation.function, "saw")


def _shown(value: Any) -> str:
    return "the initial value" if value is None else repr(value)


MONOTONIC_READS = Checker(
    "monotonic-reads",
    monotonic_reads,
    models=VALUES,
    names_servers=True,
    bytes_an_operation=700,
    finds=("non-monotonic-read",),
    properties=("monotonic reads",),
    any_order=True,
)

MONOTONIC_WRITES = Checker(
    "monotonic-writes",
    monotonic_writes,
    models=VALUES,
    names_servers=True,
    bytes_an_operation=700,
    finds=("writes-reordered",),
    any_order=True,
)

READ_YOUR_WRITES = Checker(
    "read-your-writes",
    read_your_writes,
    models=VALUES,
    names_servers=True,
    bytes_an_operation=700,
    finds=("own-write-missed",),
    any_order=True,
)

WRITES_FOLLOW_READS = Checker(
    "writes-follow-reads",
    writes_follow_reads,
    models=VALUES,
    names_servers=True,
    bytes_an_operation=700,
    finds=("cause-missed",),
    any_order=True,
)

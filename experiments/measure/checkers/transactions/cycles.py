"""Finds short dependency cycles of each kind, the most severe kinds first.

Each kind is a rule for the edges of a cycle. Strongly connected components under the rule show whether a cycle exists;
breadth-first searches from the edges that the kind requires then find short ones. The searches are limited in steps,
not in time, so that a history always gets the same verdict.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.transactions.graph import (
    DATA,
    FORCED,
    PROCESS,
    RANGES,
    REALTIME,
    RW,
    SESSIONS,
    THROUGH,
    TIME,
    WR,
    WW,
    Edges,
    components,
    only,
    together,
)
from splitbrain.experiments.measure.checkers.transactions.levels import SUFFIXES, broken_by
from splitbrain.experiments.measure.checkers.transactions.store import Ints

STEPS = 500_000  # edges that the searches for one kind may follow
MANY = 100_000  # with more edges than this on cycles, skip kinds that would violate no further level
ANY, ONE, APART = "any", "one", "apart"
"""How many read-write edges a cycle may have: any number, exactly one, or any number but no two adjacent."""


class Rule(NamedTuple):
    """A kind of cycle: the edges that it allows, those that it needs, and how many are read-write edges."""

    kind: str
    allowed: tuple[int, ...]
    needs: tuple[int, ...]  # the cycle must have an edge of one of these kinds
    reads: str
    rests_on: int  # DATA, RANGES, SESSIONS or TIME: the highest `rests_on` among the cycle's edges


SUFFIX = dict(zip((DATA, SESSIONS, TIME), SUFFIXES, strict=True))
BY_RANGES = {
    "G-single": "predicate-many-preceders",
    "G-nonadjacent": "predicate-G-nonadjacent",
    "G2-item": "predicate-G2",
}
"""Names of the cycles that only range reads reveal. Each has a read-write edge."""


def named(kind: str, rests_on: int) -> str:
    """The anomaly name for a kind of cycle, given the highest `rests_on` of its edges."""
    return BY_RANGES[kind] if rests_on == RANGES else kind + SUFFIX[rests_on]


RULES = tuple(
    Rule(named(kind, rests_on), allowed, needs, reads, rests_on)
    for rests_on in (DATA, RANGES, SESSIONS, TIME)
    for kind, allowed, needs, reads in (
        ("G0", (WW,), (WW,), ANY),
        ("G1c", (WW, WR), (WR,), ANY),
        ("G-single", (WW, WR, RW), (RW,), ONE),
        ("G-nonadjacent", (WW, WR, RW), (RW,), APART),
        ("G2-item", (WW, WR, RW, FORCED), (RW, FORCED), ANY),
    )
    if rests_on != RANGES or kind in BY_RANGES
)


class Hop(NamedTuple):
    """A step of a cycle, from one transaction to another."""

    source: int
    target: int
    kind: int
    rests_on: int
    row: int  # the micro-operation that witnesses the edge, or -1


def kind_of(cycle: Sequence[Hop]) -> str:
    """Classify a cycle: return its anomaly name."""
    kinds = [hop.kind for hop in cycle]
    rests_on = max(hop.rests_on for hop in cycle)
    reads = kinds.count(RW)
    if FORCED in kinds:
        return named("G2-item", rests_on)
    if not reads:
        return named("G1c" if WR in kinds else "G0", rests_on)
    if reads == 1:
        return named("G-single", rests_on)
    apart = all((kind, next_kind) != (RW, RW) for kind, next_kind in zip(kinds, kinds[1:] + kinds[:1], strict=True))
    return named("G-nonadjacent" if apart else "G2-item", rests_on)


class Cycles(NamedTuple):
    """Cycles by kind, and what is known of kinds whose search ran out of budget."""

    cycles: dict[str, list[list[Hop]]]
    proven: dict[
        str, int
    ]  # kind -> size of a component known to hold such a cycle or a worse one, though none was found
    unfinished: tuple[str, ...]  # kinds for which it is unknown whether such cycles exist


class Times(NamedTuple):
    """When each node began and ended. An unknown writer began before everything else and never ended."""

    began: Ints
    ended: Ints


def find_cycles(graph: Edges, nodes: int, times: Times) -> Cycles:
    """Find one short cycle of each kind in each strongly connected component.

    Args:
        graph: all edges.
        times: covers the lowest-numbered nodes; all others are auxiliary nodes.
    """
    result = Cycles({}, {}, ())
    core = components(graph, nodes)
    graph = only(graph, (core[graph.source] == core[graph.target]) & (core[graph.source] >= 0))
    if not len(graph.source):
        return result
    unfinished = []
    for rule in RULES:
        if rule.rests_on and not (graph.rests_on == rule.rests_on).any():
            continue
        # Cycles that rest on ranges are always searched for, because no other count covers them.
        breaks_more = rule.rests_on == RANGES or not broken_by([rule.kind]) <= broken_by(result.cycles)
        if len(graph.source) > MANY and not breaks_more:
            continue
        allowed = np.isin(graph.kind, (*rule.allowed, PROCESS, REALTIME, THROUGH))
        part = only(graph, allowed & (graph.rests_on <= rule.rests_on))
        group = _groups(part, nodes, rule)
        if not (group >= 0).any():
            continue
        search = Search(only(part, group >= 0), group[group >= 0], rule, times)
        for number, cycle in search.best.items():
            if cycle is not None and kind_of(cycle) == rule.kind:
                result.cycles.setdefault(rule.kind, []).append(cycle)
            elif cycle is None and search.is_cut_off and rule.reads == ONE:
                unfinished.append(rule.kind)
            elif cycle is None and search.is_cut_off:
                result.proven[rule.kind] = len(np.unique(part.source[group == number]))
    return result._replace(unfinished=tuple(unfinished))


def _groups(part: Edges, nodes: int, rule: Rule) -> Ints:
    """For each edge, the component in which it lies on a closed walk that obeys the rule, or -1.

    If read-write edges must not be adjacent, each node has two copies: one reached by a read-write edge, and one
    reached by any other. No read-write edge leaves the former. An edge out of an auxiliary node stays in its copy.
    """
    if rule.reads == ANY:
        component = components(part, nodes)
        return np.where(component[part.source] == component[part.target], component[part.source], -1)
    reads = part.kind == RW
    double = together(
        (
            part._replace(target=np.where(reads, part.target + nodes, part.target)),
            part._replace(
                source=np.where(reads, 0, part.source + nodes),  # a self-loop marks an edge that does not exist
                target=np.where(reads, 0, np.where(part.kind == THROUGH, part.target + nodes, part.target)),
            ),
        )
    )
    component = components(only(double, double.source != double.target), 2 * nodes)
    group = np.where(component[double.source] == component[double.target], component[double.source], -1)
    group[double.source == double.target] = -1
    return np.maximum(group[: len(reads)], group[len(reads) :])


class Search:
    """Breadth-first searches under one rule."""

    def __init__(self, part: Edges, group: Ints, rule: Rule, times: Times) -> None:
        self._rule = rule
        self._steps = STEPS
        order = np.argsort(part.source, kind="stable")
        part, group = only(part, order), group[order]
        self._names = np.unique(np.concatenate((part.source, part.target)))
        source, target = np.searchsorted(self._names, part.source), np.searchsorted(self._names, part.target)
        self._begin = np.searchsorted(source, np.arange(len(self._names) + 1)).tolist()
        self._source, self._target = source.tolist(), target.tolist()
        self._kind, self._rests_on, self._row = part.kind.tolist(), part.rests_on.tolist(), part.row.tolist()
        clamped = np.minimum(self._names, len(times.began) - 1)  # auxiliary nodes are last; their times are unused
        self._began, self._ended = times.began[clamped], times.ended[clamped]
        self._is_auxiliary = np.isin(self._names, part.source[part.kind == THROUGH]).tolist()
        needed = np.isin(part.kind, rule.needs)
        starts = np.flatnonzero(part.rests_on == rule.rests_on if rule.rests_on else needed)
        self.best: dict[int, list[Hop] | None] = dict.fromkeys(np.unique(group[starts]).tolist())
        if rule.rests_on == TIME:
            self._back_in_time(np.flatnonzero(needed), group, source, target)
        nodes = len(self._names)
        back = np.isin(target * nodes + source, source * nodes + target)
        self._try(starts[back[starts]], group, 2)
        self._try(starts, group, 4)
        self._try(starts, group, nodes + 1)

    @property
    def is_cut_off(self) -> bool:
        """Whether the budget ran out, so that cycles may have been missed."""
        return self._steps <= 0

    def _back_in_time(self, starts: Ints, group: Ints, source: Ints, target: Ints) -> None:
        """Search for paths to a transaction that ended before the first one began, the largest step back first."""
        starts = starts[~np.array(self._is_auxiliary)[target[starts]]]
        apart = self._ended[target[starts]].astype(float) - self._began[source[starts]]
        starts = starts[np.argsort(apart, kind="stable")]
        self._try(starts, group, 4, in_time=True)

    def _try(self, starts: Ints, group: Ints, longest: int, *, in_time: bool = False) -> None:
        """Search from each of `starts` for a cycle of at most `longest` edges, shorter than the best so far."""
        for edge, number in zip(starts.tolist(), group[starts].tolist(), strict=True):
            best = self.best.get(number)
            limit = longest if best is None else min(longest, len(best) - 1)
            if self._steps <= 0:
                return
            if limit > 1 and number in self.best:
                self.best[number] = self._from(edge, limit, in_time) or best

    def _from(self, start: int, limit: int, in_time: bool) -> list[Hop] | None:
        """The shortest cycle of at most `limit` edges through `start`, or None if there is none or the budget ends.

        A position is 2 * node + state. State 1 means that the next edge must not be a read-write edge.

        Args:
            in_time: close the cycle with a real-time edge back to the origin.
        """
        origin, begin, target = self._source[start], self._begin, self._target
        first = 2 * target[start] + (self._rule.reads != ANY and self._kind[start] == RW)
        parents: dict[int, tuple[int, int]] = {first: (-1, start)}  # position -> previous position and edge
        layer = [first]
        for _ in range(limit - in_time):
            frontier: list[int] = []
            auxiliary = [position for position in layer if self._is_auxiliary[position >> 1]]
            for position in auxiliary:  # grows during iteration
                node = position >> 1
                self._steps -= begin[node + 1] - begin[node]
                for edge in range(begin[node], begin[node + 1]):
                    other = 2 * target[edge] + (position & 1)
                    if other not in parents:
                        parents[other] = (position, edge)
                        (auxiliary if self._is_auxiliary[other >> 1] else frontier).append(other)
            frontier += [position for position in layer if not self._is_auxiliary[position >> 1]]
            layer = []
            for position in frontier:
                if self._closes_cycle(position, origin, start, in_time):
                    return self._cycle(parents, position, origin if in_time else None)
                self._follow(position, parents, layer)
            if self._steps < 0 or not layer:
                break
        return None

    def _follow(self, position: int, parents: dict[int, tuple[int, int]], layer: list[int]) -> None:
        """Add to `layer` the unvisited successors that the rule allows from this position."""
        reads, node, state = self._rule.reads, position >> 1, position & 1
        self._steps -= self._begin[node + 1] - self._begin[node]
        for edge in range(self._begin[node], self._begin[node + 1]):
            is_read = self._kind[edge] == RW and reads != ANY
            if is_read and state:
                continue
            other = 2 * self._target[edge] + (is_read or (state and reads == ONE))
            if other not in parents:
                parents[other] = (position, edge)
                layer.append(other)

    def _closes_cycle(self, position: int, origin: int, start: int, in_time: bool) -> bool:
        """Whether the walk can close at this position and obey the rule."""
        node, state = position >> 1, position & 1
        if in_time:
            return bool(self._ended[node] < self._began[origin]) and (self._rule.reads != ONE or state == 1)
        if node != origin:
            return False
        if self._rule.reads == ONE:
            return state == 1
        return self._rule.reads == ANY or not (state and self._kind[start] == RW)

    def _cycle(self, parents: dict[int, tuple[int, int]], position: int, origin: int | None) -> list[Hop]:
        """Reconstruct the cycle without auxiliary nodes. If `origin` is given, close it with a real-time edge."""
        path, last = [], position >> 1
        while position >= 0:
            position, edge = parents[position]
            path.append(edge)
        path.reverse()
        hops: list[Hop] = []
        for edge in path:
            target, row = int(self._names[self._target[edge]]), self._row[edge]
            if self._kind[edge] == THROUGH:
                hops[-1] = hops[-1]._replace(target=target, row=row)
            else:
                source = int(self._names[self._source[edge]])
                hops.append(Hop(source, target, self._kind[edge], self._rests_on[edge], row))
        if origin is not None:
            hops.append(Hop(int(self._names[last]), int(self._names[origin]), REALTIME, TIME, -1))
        return _simple(hops, self._rule)


def _simple(cycle: list[Hop], rule: Rule) -> list[Hop]:
    """Reduce a closed walk to a simple cycle that still obeys the rule."""
    seen: dict[int, int] = {}
    for index, hop in enumerate(cycle):
        if hop.source in seen:
            first = seen[hop.source]
            inner, outer = cycle[first:index], cycle[:first] + cycle[index:]
            kept = next((part for part in (outer, inner) if rule.reads != APART or "G2" not in kind_of(part)), inner)
            return _simple(kept, rule)
        seen[hop.source] = index
    return cycle

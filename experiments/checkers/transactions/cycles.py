"""The shortest cycle of each kind, the worst kinds first.

Each kind is a rule for the edges of a cycle. Strongly connected components under the rule say whether there is one;
breadth-first searches from edges that the kind needs find short ones. The searches have a budget of steps, not of time,
so that a history always gets the same verdict.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.transactions.graph import (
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
from splitbrain.experiments.checkers.transactions.levels import SUFFIXES, broken_by
from splitbrain.experiments.checkers.transactions.store import Ints

STEPS = 500_000  # edges that the searches for one kind may follow
MANY = 100_000  # with more edges on cycles, skip kinds that would break no further level
ANY, ONE, APART = "any", "one", "apart"
"""How many read-write edges a cycle has: any number, one, or none next to another one."""


class Rule(NamedTuple):
    """A kind of cycle: the edges that it allows, those that it needs, and how many are read-write edges."""

    kind: str
    allowed: tuple[int, ...]
    needs: tuple[int, ...]  # one of these
    reads: str
    rests_on: int  # DATA, RANGES, SESSIONS or TIME: what at least one edge rests on, and none on more


SUFFIX = dict(zip((DATA, SESSIONS, TIME), SUFFIXES, strict=True))
BY_RANGES = {
    "G-single": "predicate-many-preceders",
    "G-nonadjacent": "predicate-G-nonadjacent",
    "G2-item": "predicate-G2",
}
"""The names of cycles that only ranges show. Each has a read-write edge."""


def named(kind: str, rests_on: int) -> str:
    """The name of a kind of cycle, by what its edges rest on."""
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
    row: int  # the micro-operation that shows it; -1: none does


def kind_of(cycle: Sequence[Hop]) -> str:
    """The name of a cycle."""
    kinds = [hop.kind for hop in cycle]
    rests_on = max(hop.rests_on for hop in cycle)
    reads = kinds.count(RW)
    if FORCED in kinds:
        return named("G2-item", rests_on)
    if not reads:
        return named("G1c" if WR in kinds else "G0", rests_on)
    if reads == 1:
        return named("G-single", rests_on)
    apart = all((one, two) != (RW, RW) for one, two in zip(kinds, kinds[1:] + kinds[:1], strict=True))
    return named("G-nonadjacent" if apart else "G2-item", rests_on)


class Found(NamedTuple):
    """Cycles by kind, and what is known of kinds whose search ran out of budget."""

    cycles: dict[str, list[list[Hop]]]
    proven: dict[str, int]  # kind -> transactions of a component that holds such a cycle or a worse one, not shown
    unfinished: tuple[str, ...]  # kinds for which it is unknown whether such cycles exist


class Times(NamedTuple):
    """When each node began and ended; unknown ones began before all and never ended."""

    began: Ints
    ended: Ints


def find_cycles(graph: Edges, nodes: int, times: Times) -> Found:
    """One short cycle of each kind in each component.

    Args:
        graph: all edges.
        times: of the first nodes; all others are passages.
    """
    found = Found({}, {}, ())
    core = components(graph, nodes)
    graph = only(graph, (core[graph.source] == core[graph.target]) & (core[graph.source] >= 0))
    if not len(graph.source):
        return found
    unfinished = []
    for rule in RULES:
        if rule.rests_on and not (graph.rests_on == rule.rests_on).any():
            continue
        # Cycles that rest on ranges are always searched for, because no other count covers them.
        breaks_more = rule.rests_on == RANGES or not broken_by([rule.kind]) <= broken_by(found.cycles)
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
                found.cycles.setdefault(rule.kind, []).append(cycle)
            elif cycle is None and search.is_cut_off and rule.reads == ONE:
                unfinished.append(rule.kind)
            elif cycle is None and search.is_cut_off:
                found.proven[rule.kind] = len(np.unique(part.source[group == number]))
    return found._replace(unfinished=tuple(unfinished))


def _groups(part: Edges, nodes: int, rule: Rule) -> Ints:
    """For each edge the component in which it lies on a closed walk of the rule; -1 if there is none.

    If read-write edges must not be adjacent, each node has two copies: reached by a read-write edge, or not. From the
    first copy only other edges continue. Passages keep the copy.
    """
    if rule.reads == ANY:
        found = components(part, nodes)
        return np.where(found[part.source] == found[part.target], found[part.source], -1)
    reads = part.kind == RW
    double = together(
        (
            part._replace(target=np.where(reads, part.target + nodes, part.target)),
            part._replace(
                source=np.where(reads, 0, part.source + nodes),  # no such edge: one from a node to itself
                target=np.where(reads, 0, np.where(part.kind == THROUGH, part.target + nodes, part.target)),
            ),
        )
    )
    found = components(only(double, double.source != double.target), 2 * nodes)
    group = np.where(found[double.source] == found[double.target], found[double.source], -1)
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
        shown = np.minimum(self._names, len(times.began) - 1)  # passages are last, and never asked for
        self._began, self._ended = times.began[shown], times.ended[shown]
        self._is_passage = np.isin(self._names, part.source[part.kind == THROUGH]).tolist()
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
        starts = starts[~np.array(self._is_passage)[target[starts]]]
        apart = self._ended[target[starts]].astype(float) - self._began[source[starts]]
        starts = starts[np.argsort(apart, kind="stable")]
        self._try(starts, group, 4, in_time=True)

    def _try(self, starts: Ints, group: Ints, longest: int, *, in_time: bool = False) -> None:
        """Search from some edges for cycles of at most so many edges, and shorter than those known."""
        for edge, number in zip(starts.tolist(), group[starts].tolist(), strict=True):
            known = self.best.get(number)
            limit = longest if known is None else min(longest, len(known) - 1)
            if self._steps <= 0:
                return
            if limit > 1 and number in self.best:
                self.best[number] = self._from(edge, limit, in_time) or known

    def _from(self, start: int, limit: int, in_time: bool) -> list[Hop] | None:
        """The shortest cycle of at most `limit` edges through an edge; None if there is none, or the budget ends.

        Args:
            in_time: whether the last edge is one of real time, to where the search began.
        """
        home, begin, target = self._source[start], self._begin, self._target
        first = 2 * target[start] + (self._rule.reads != ANY and self._kind[start] == RW)
        came: dict[int, tuple[int, int]] = {first: (-1, start)}  # node and state -> the one before, and the edge
        layer = [first]
        for _ in range(limit - in_time):
            places: list[int] = []
            passages = [place for place in layer if self._is_passage[place >> 1]]
            for place in passages:  # it grows by what they lead to
                node = place >> 1
                self._steps -= begin[node + 1] - begin[node]
                for edge in range(begin[node], begin[node + 1]):
                    other = 2 * target[edge] + (place & 1)
                    if other not in came:
                        came[other] = (place, edge)
                        (passages if self._is_passage[other >> 1] else places).append(other)
            places += [place for place in layer if not self._is_passage[place >> 1]]
            layer = []
            for place in places:
                if self._is_home(place, home, start, in_time):
                    return self._cycle(came, place, home if in_time else None)
                self._follow(place, came, layer)
            if self._steps < 0 or not layer:
                break
        return None

    def _follow(self, place: int, came: dict[int, tuple[int, int]], layer: list[int]) -> None:
        """Go on from a transaction along all edges that the rule allows in its state."""
        reads, node, state = self._rule.reads, place >> 1, place & 1
        self._steps -= self._begin[node + 1] - self._begin[node]
        for edge in range(self._begin[node], self._begin[node + 1]):
            is_read = self._kind[edge] == RW and reads != ANY
            if is_read and state:
                continue
            other = 2 * self._target[edge] + (is_read or (state and reads == ONE))
            if other not in came:
                came[other] = (place, edge)
                layer.append(other)

    def _is_home(self, place: int, home: int, start: int, in_time: bool) -> bool:
        """Whether a walk closes here, and keeps the rule."""
        node, state = place >> 1, place & 1
        if in_time:
            return bool(self._ended[node] < self._began[home]) and (self._rule.reads != ONE or state == 1)
        if node != home:
            return False
        if self._rule.reads == ONE:
            return state == 1
        return self._rule.reads == ANY or not (state and self._kind[start] == RW)

    def _cycle(self, came: dict[int, tuple[int, int]], place: int, home: int | None) -> list[Hop]:
        """The way back to the first edge, without passages; closed by time if `home` is given."""
        path, last = [], place >> 1
        while place >= 0:
            place, edge = came[place]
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
        if home is not None:
            hops.append(Hop(int(self._names[last]), int(self._names[home]), REALTIME, TIME, -1))
        return _simple(hops, self._rule)


def _simple(cycle: list[Hop], rule: Rule) -> list[Hop]:
    """A part of a closed walk that visits no transaction twice, and still keeps the rule."""
    seen: dict[int, int] = {}
    for place, hop in enumerate(cycle):
        if hop.source in seen:
            first = seen[hop.source]
            inner, outer = cycle[first:place], cycle[:first] + cycle[place:]
            kept = next((part for part in (outer, inner) if rule.reads != APART or "G2" not in kind_of(part)), inner)
            return _simple(kept, rule)
        seen[hop.source] = place
    return cycle

"""What is known of unknown times: a bound on the difference of each pair.

Source: Dill's difference-bound matrices, as model checkers of timed automata use them.
"""

from collections.abc import Iterable, Mapping
from math import inf
from typing import NamedTuple, TypeAlias

Variable: TypeAlias = tuple[int, int]
"""An unknown time. (node, n) is that of a node's nth step; other times have a negative number in place of the node."""

ZERO: Variable = -1, 0  # the start of the run
NEXT: Variable = -1, 1  # the next step


class Guard(NamedTuple):
    """The constraint `left - right <= most_ns`."""

    left: Variable
    right: Variable
    most_ns: int

    def negated(self) -> Guard:
        return Guard(self.right, self.left, -self.most_ns - 1)

    def renamed(self, names: Mapping[Variable, Variable]) -> Guard:
        return Guard(names.get(self.left, self.left), names.get(self.right, self.right), self.most_ns)


class Zone:
    """Guards that can all hold, with all that follows from them. It is immutable."""

    def __init__(self, bounds_ns: Mapping[tuple[Variable, Variable], int]) -> None:
        self.bounds_ns = bounds_ns  # (left, right) -> the most of left - right

    def key(self) -> frozenset[tuple[tuple[Variable, Variable], int]]:
        """Equal for zones that allow the same times."""
        return frozenset(self.bounds_ns.items())

    def implies(self, guard: Guard) -> bool:
        left, right, most_ns = guard
        return (0 if left == right else self.bounds_ns.get((left, right), inf)) <= most_ns

    def where(self, guards: Iterable[Guard]) -> Zone | None:
        """The part in which all guards hold; None if there is none."""
        zone = self
        for guard in guards:
            if zone.implies(guard.negated()):
                return None
            zone = zone.assuming(guard)
        return zone

    def assuming(self, guard: Guard) -> Zone:
        """The part in which a guard holds. There must be one."""
        if self.implies(guard):
            return self
        bounds_ns = dict(self.bounds_ns)
        lefts = [(guard.left, 0), *((left, ns) for (left, right), ns in bounds_ns.items() if right == guard.left)]
        rights = [(guard.right, 0), *((right, ns) for (left, right), ns in bounds_ns.items() if left == guard.right)]
        for left, left_ns in lefts:
            for right, right_ns in rights:
                most_ns = left_ns + guard.most_ns + right_ns
                if left != right and most_ns < bounds_ns.get((left, right), inf):
                    bounds_ns[left, right] = most_ns
        return Zone(bounds_ns)

    def variables(self) -> set[Variable]:
        return {variable for pair in self.bounds_ns for variable in pair}

    def only(self, kept: Iterable[Variable]) -> Zone:
        """What it says of these variables, ZERO and NEXT."""
        known = {ZERO, NEXT, *kept}
        return Zone({pair: ns for pair, ns in self.bounds_ns.items() if known.issuperset(pair)})

    def renamed(self, names: Mapping[Variable, Variable]) -> Zone:
        name = names.get
        return Zone({(name(left, left), name(right, right)): ns for (left, right), ns in self.bounds_ns.items()})


class Pace(NamedTuple):
    """How time may pass between steps."""

    step_ns: int  # the least that a step takes
    longest_ns: int  # no step is later
    start_ns: int = 0  # nor earlier

    def begin(self, zone: Zone, now: Variable, guards: Iterable[Guard]) -> Zone | None:
        """The zone in which the next step happens at `now`; None if its guards can't hold."""
        within = Guard(ZERO, now, -self.start_ns - self.step_ns), Guard(now, ZERO, self.longest_ns)
        return zone.renamed({NEXT: now}).where((*within, *guards))

    def end(self, zone: Zone, now: Variable) -> Zone:
        """The zone in which any time may pass after the step at `now`."""
        later = zone.assuming(Guard(now, NEXT, -self.step_ns))
        return later.assuming(Guard(NEXT, ZERO, self.longest_ns + self.step_ns))

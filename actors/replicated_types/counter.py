"""A counter: each replica counts by itself, and the value is the sum.

A replica's totals only grow, so the larger one is the later one. That is why decrements are counted separately from
increments, and not subtracted.

Source: Shapiro, Preguiça, Baquero, Zawirski, "A comprehensive study of convergent and commutative replicated data
types", 2011 (PN-Counter).
"""

from typing import ClassVar

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Message, Value


class Counter(Message, frozen=True):
    """A replicated counter. It holds (replica, sum of increments, sum of decrements) for each replica, sorted."""

    operations: ClassVar = ("add",)

    rows: tuple[tuple[int, int, int], ...] = ()

    @property
    def value(self) -> int:
        """The sum over all replicas."""
        return sum(added - subtracted for _, added, subtracted in self.rows)

    @property
    def entries(self) -> int:
        """How many replicas have counted."""
        return len(self.rows)

    def join(self, other: Counter) -> Counter:
        """Merge two counters."""
        rows = {replica: (added, subtracted) for replica, added, subtracted in self.rows}
        for replica, added, subtracted in other.rows:
            mine = rows.get(replica, (0, 0))
            rows[replica] = max(mine[0], added), max(mine[1], subtracted)
        return Counter(tuple((replica, *rows[replica]) for replica in sorted(rows)))

    def add(self, at: Stamp, amount: Value) -> Counter:
        """The delta that adds `amount`, which may be negative. Raises ValueError if it is not an integer."""
        if type(amount) is not int:
            raise ValueError(f"a counter counts whole numbers, and not {amount!r}")
        rows = {replica: (added, subtracted) for replica, added, subtracted in self.rows}
        added, subtracted = rows.get(at.node, (0, 0))
        return Counter(((at.node, added + max(amount, 0), subtracted + max(-amount, 0)),))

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
    """What each replica has added and taken away so far, sorted by replica."""

    operations: ClassVar = ("add",)

    rows: tuple[tuple[int, int, int], ...] = ()

    @property
    def value(self) -> int:
        """The sum over all replicas."""
        return sum(added - taken for _, added, taken in self.rows)

    @property
    def entries(self) -> int:
        """How many replicas have counted."""
        return len(self.rows)

    def join(self, other: "Counter") -> "Counter":
        """Merge two counters."""
        rows = {replica: (added, taken) for replica, added, taken in self.rows}
        for replica, added, taken in other.rows:
            known = rows.get(replica, (0, 0))
            rows[replica] = max(known[0], added), max(known[1], taken)
        return Counter(tuple((replica, *rows[replica]) for replica in sorted(rows)))

    def add(self, at: Stamp, amount: Value) -> "Counter":
        """Count up, or down if the amount is below 0. Raises ValueError if it is no whole number."""
        if type(amount) is not int:
            raise ValueError(f"a counter counts whole numbers, and not {amount!r}")
        rows = {replica: (added, taken) for replica, added, taken in self.rows}
        added, taken = rows.get(at.node, (0, 0))
        return Counter(((at.node, added + max(amount, 0), taken + max(-amount, 0)),))

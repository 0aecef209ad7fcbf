"""A register that keeps all concurrently written values, as siblings.

Two writes are concurrent if neither replica knew the other's. Stamps don't decide that; they only order the siblings,
for readers that want the last one.

Source: Shapiro and others 2011 (MV-Register), with the dots of Almeida and others 2018.
"""

from collections.abc import Iterable
from typing import Any, ClassVar

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Value
from splitbrain.actors.replicated_types.dotted import Dotted
from splitbrain.actors.versions.vector import Dot


class MultiValue(Dotted, frozen=True):
    """A register that keeps all concurrent writes. It holds pairs of a timestamp and a value."""

    operations: ClassVar = ("write",)

    @property
    def siblings(self) -> list[tuple[Dot, Value]]:
        """The concurrent values under their events, in order of their stamps."""
        pairs: Any = self.there
        return [(dot, value) for dot, (_, value) in sorted(pairs, key=lambda pair: pair[1][0])]

    @property
    def value(self) -> tuple[Value, ...]:
        """All siblings; one value if there were no concurrent writes."""
        return tuple(value for _, value in self.siblings)

    def write(self, at: Stamp, value: Value) -> MultiValue:
        """Write a value that replaces all siblings."""
        return self.write_over(at, (dot for dot, _ in self.there), value)

    def write_over(self, at: Stamp, old: Iterable[Dot], *values: Value) -> MultiValue:
        """Write values that replace some siblings."""
        return self.replaced(at.node, old, *((at, value) for value in values))

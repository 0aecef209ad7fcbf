"""A set in which an add wins over a concurrent remove of the same element.

A remove cancels only the adds that its replica knew, so a concurrent add survives.

Source: Shapiro and others 2011 (OR-Set), without its tombstones as in Almeida and others 2018.
"""

from typing import ClassVar

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Value
from splitbrain.actors.replicated_types.dotted import Dotted, order
from splitbrain.actors.versions.vector import Dot


class AddWinsSet(Dotted, frozen=True):
    """A set in which an add wins over a concurrent remove. Each element has the dots of its remaining adds."""

    operations: ClassVar = ("add", "remove")

    @property
    def value(self) -> tuple[Value, ...]:
        """The elements, sorted."""
        elements = {order(element): element for _, element in self.there}
        return tuple(elements[key] for key in sorted(elements))

    def adds_of(self, element: Value) -> list[Dot]:
        """The events that added an element."""
        wanted = order(element)
        return [dot for dot, other in self.there if order(other) == wanted]

    def add(self, at: Stamp, element: Value) -> AddWinsSet:
        """Add an element. One event is enough, so this one replaces the element's earlier adds."""
        return self.replaced(at.node, self.adds_of(element), element)

    def remove(self, at: Stamp, element: Value) -> AddWinsSet:
        """Remove the known adds of an element."""
        return self.replaced(at.node, self.adds_of(element))

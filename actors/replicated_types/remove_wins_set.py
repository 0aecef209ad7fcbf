"""A set in which a remove wins over a concurrent add of the same element: for permissions, say.

A remove is stored as an item of its own, until an add that has seen it replaces it.

Source: Almeida and others 2018 (remove-wins set).
"""

from typing import Any, ClassVar

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Value
from splitbrain.actors.replicated_types.dotted import Dotted, order
from splitbrain.actors.versions.vector import Dot


class RemoveWinsSet(Dotted, frozen=True):
    """A set in which a remove wins over a concurrent add.

    It holds pairs of an element and a flag: True for an add, False for a remove.
    """

    operations: ClassVar = ("add", "remove")

    @property
    def value(self) -> tuple[Value, ...]:
        """The elements that were added, and not removed later or concurrently, sorted."""
        pairs: Any = [pair for _, pair in self.there]
        removed = {order(element) for element, added in pairs if not added}
        elements = {order(element): element for element, _ in pairs}
        return tuple(elements[key] for key in sorted(elements) if key not in removed)

    def events_of(self, element: Value) -> list[Dot]:
        """The events of an element's adds and removes that are not superseded."""
        pairs: Any = self.there
        return [dot for dot, (other, _) in pairs if order(other) == order(element)]

    def add(self, at: Stamp, element: Value) -> RemoveWinsSet:
        """Add an element, replacing its known adds and removes."""
        return self.replaced(at.node, self.events_of(element), (element, True))

    def remove(self, at: Stamp, element: Value) -> RemoveWinsSet:
        """Remove an element; this also cancels concurrent adds."""
        return self.replaced(at.node, self.events_of(element), (element, False))

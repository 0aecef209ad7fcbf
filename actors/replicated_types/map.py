"""A map from names to sets, registers and maps.

The values under all names share the map's events. So a remove drops everything that its replica knew under the name,
and concurrent changes of other replicas bring the name back. A map can't hold a counter: its totals are not events, so
after a remove it is unknown which of them are gone (Baquero, Almeida, Lerche, "The problem with embedded CRDT counters
and a solution", 2016).

Source: Almeida and others 2018 (a map of causal CRDTs).
"""

from collections.abc import Iterator
from typing import Any, ClassVar

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Value
from splitbrain.actors.replicated_types.add_wins_set import AddWinsSet
from splitbrain.actors.replicated_types.dotted import Dotted, order, with_events
from splitbrain.actors.replicated_types.multi_value import MultiValue
from splitbrain.actors.versions.vector import NOTHING_SEEN, Dot


class Map(Dotted, frozen=True):
    """A map from names to replicated values.

    It holds triples of a name, a type, and an item of that type, so a name has a separate value for each type.
    """

    operations: ClassVar = ("change", "remove")

    def things(self) -> Iterator[tuple[Dot, str, str, Value]]:
        """All items with their dots, names and types."""
        items: Any = self.there
        return ((dot, *triple) for dot, triple in items)

    @property
    def value(self) -> tuple[Value, ...]:
        """Pairs of a name and the value there, sorted."""
        entries = sorted({(name, kind) for _, name, kind, _ in self.things()})
        return tuple((name, self.at(name, kind).value) for name, kind in entries)

    def at(self, name: str, kind: Any) -> Any:
        """The value of this type under a name."""
        items = tuple((dot, item) for dot, *entry, item in self.things() if entry == [name, kind])
        return PARTS[kind](items, self.known)

    def change(self, at: Stamp, given: Value) -> Map:
        """Change the value under a name: (name, type, operation, its value). Raises ValueError."""
        if not isinstance(given, tuple) or len(given) != 4:
            raise ValueError(f"a change in a map is (name, type, operation, value), and not {given!r}")
        fields: Any = given
        name, kind, operation, value = fields
        if not isinstance(name, str) or kind not in PARTS or operation not in PARTS[kind].operations:
            raise ValueError(f"a map has no {kind!r} under {name!r} with an operation {operation!r}")
        before = self.at(name, kind)
        part = getattr(before, operation)(at, value)
        events = [dot for dot, _ in (*before.there, *part.there) if part.known.covers(dot)]  # this name's events only
        items = tuple((dot, (name, kind, item)) for dot, item in part.there)
        return Map(items, with_events(NOTHING_SEEN, events))

    def remove(self, at: Stamp, name: Value) -> Map:
        """Remove all known items under a name."""
        return self.replaced(at.node, [dot for dot, other, *_ in self.things() if order(other) == order(name)])


PARTS: dict[Any, Any] = {"set": AddWinsSet, "register": MultiValue, "map": Map}

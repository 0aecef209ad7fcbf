"""The common base of sets, registers and maps: items, each tagged with the event that added it.

An event is a dot: the n-th of its replica. If a replica knows an event but lacks its item, the item was removed. If it
does not know the event, the item has not arrived yet. That is enough to merge two replicas without tombstones.

Source: Almeida, Shoker, Baquero, "Delta state replicated data types", 2018 (causal CRDTs).
"""

from collections.abc import Iterable
from operator import itemgetter
from typing import Any, Self

import msgspec

from splitbrain.actors.message import Message, Value
from splitbrain.actors.versions.vector import NOTHING_SEEN, Context, Dot, counter

order = msgspec.msgpack.Encoder().encode
"""A key to sort and compare values by: 1, 1.0 and True are three values, though Python calls them equal."""


class Dotted(Message, frozen=True):
    """Items sorted by their dots, and all known events."""

    there: tuple[tuple[Dot, Value], ...] = ()
    known: Context = NOTHING_SEEN

    @property
    def entries(self) -> int:
        """How many events it tracks: its size without the items."""
        return len(self.known.vector) + len(self.known.dots) + len(self.there)

    def join(self, other: Self) -> Self:
        """Keep the items that both have, and those that one has and whose event the other does not know."""
        mine, theirs = dict(self.there), dict(other.there)
        removed, seen = other.known.among(mine) - theirs.keys(), self.known.among(theirs)
        kept = [item for item in self.there if item[0] not in removed]
        kept += [item for item in other.there if item[0] not in seen]
        return type(self)(tuple(sorted(kept, key=itemgetter(0))), self.known.join(other.known))

    def replaced(self, replica: int, old: Iterable[Dot], *new: Any) -> Self:
        """The delta that replaces old items by new ones.

        Its context covers only these events. But if it replaces every item, it covers all known events: then it may
        overtake the deltas that it builds on, and the items that those replaced are removed as well.
        """
        ahead = [n for actor, n in self.known.dots if actor == replica]
        last = max([counter(self.known.vector, replica), *ahead])
        items = tuple(((replica, last + offset), item) for offset, item in enumerate(new, 1))
        removed = set(old)
        known = self.known if all(dot in removed for dot, _ in self.there) else NOTHING_SEEN
        return type(self)(items, with_events(known, (*removed, *(dot for dot, _ in items))))


def with_events(known: Context, dots: Iterable[Dot]) -> Context:
    """The context `known` with these events added."""
    for dot in sorted(dots):
        known = known.plus(dot)
    return known

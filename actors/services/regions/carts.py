"""Shopping carts in several regions, and ways to resolve concurrent changes to a cart.

A cart is either a value that is read, changed and written back as a whole, or a set with operations to add and remove.
For a user-defined merge, write a subclass:

    class Carts(splitbrain.nodes.Carts):
        def merge(self, carts):
            return max(carts, key=len)
"""

from typing import Any, ClassVar, Literal, TypeAlias

from splitbrain.actors.message import Value
from splitbrain.actors.replicated_types import State
from splitbrain.actors.replicated_types.add_wins_set import AddWinsSet
from splitbrain.actors.replicated_types.last_writer import LastWriter
from splitbrain.actors.replicated_types.multi_value import MultiValue
from splitbrain.actors.services.regions.replica import Replica, ReplicaSettings
from splitbrain.actors.versions.vector import Dot

Cart: TypeAlias = tuple[Value, ...]
Conflicts: TypeAlias = Literal["last-writer", "last-of-concurrent", "siblings", "merge", "add-wins-set"]

KINDS: dict[str, type[State]] = {"last-writer": LastWriter, "add-wins-set": AddWinsSet}
"""The types of carts that resolve conflicts by themselves."""


class CartSettings(ReplicaSettings, frozen=True):
    """The settings of carts."""

    conflicts: Conflicts = "add-wins-set"  # how concurrent changes to a cart are resolved


class Carts(Replica):
    """One server of the system `carts`.

    `add` and `remove` change a cart by one item, and `read` returns the cart or all its versions.
    """

    settings_type = CartSettings
    settings: CartSettings
    calls_model: ClassVar = "carts"

    def start(self) -> None:
        self.kind = KINDS.get(self.settings.conflicts, MultiValue)
        super().start()

    def merge(self, carts: list[Cart]) -> Cart:
        """Merge concurrently written carts, given oldest first: the union of their items."""
        return tuple(dict.fromkeys(item for cart in carts for item in cart))

    def carts(self, key: str) -> list[tuple[list[Dot], Cart]]:
        """The versions of a cart, each with the dots of the writes that it covers. The last one is the latest."""
        value = self.value_of(key)
        if isinstance(value, AddWinsSet):
            return [([], value.value)]
        if isinstance(value, LastWriter):
            cart: Any = value.value
            return [([], cart or ())]
        dots, carts = [dot for dot, _ in value.siblings], [cart for _, cart in value.siblings]
        if not carts:
            return [([], ())]
        if self.settings.conflicts == "merge":
            return [(dots, self.merge(carts))]
        if self.settings.conflicts == "last-of-concurrent":
            return [(dots, carts[-1])]
        return [([dot], cart) for dot, cart in value.siblings]

    def write(self, key: str, old: list[Dot], *carts: Cart) -> None:
        """Write carts that supersede the versions with the dots `old`."""
        if self.kind is LastWriter:
            self.change(key, lambda value, now: value.write(now, carts[0]))
        else:
            self.change(key, lambda value, now: value.write_over(now, old, *carts))

    async def on_add(self, key: str, item: Value) -> Value:
        """Add an item to a cart, or to the latest of its siblings. Returns the item."""
        if self.kind is AddWinsSet:
            self.change(key, lambda value, now: value.add(now, item))
        else:
            old, cart = self.carts(key)[-1]
            self.write(key, old, (*cart, item))
        await self.confirmed()
        return item

    async def on_remove(self, key: str, item: Value) -> bool:
        """Take an item out of all versions of a cart. Returns whether it was there."""
        having = [(old, cart) for old, cart in self.carts(key) if item in cart]
        if not having:
            return False
        if self.kind is AddWinsSet:
            self.change(key, lambda value, now: value.remove(now, item))
        else:
            without = [tuple(other for other in cart if other != item) for _, cart in having]
            self.write(key, [dot for old, _ in having for dot in old], *without)
        await self.confirmed()
        return True

    def on_read(self, key: str) -> tuple[Cart, ...]:
        """All versions of a cart: one, unless conflicts are left to the reader."""
        return tuple(cart for _, cart in self.carts(key))

"""Replicated data types (CRDTs): values that replicas change independently, and that merge without a conflict.

Each is a frozen value with a `join`, which is commutative, associative and idempotent: changes may arrive late, twice
and in any order. An operation returns a change (a delta): a value of the same type that holds only what is new. Joined
to the old value it gives the new one, and a replica may send either of them to the others.

The stamp of a change has its time and its replica. A replica's number is never reused, and a replica must never forget
a change that it has sent.

Read `counter.py` first, then `dotted.py`. To add one: its file here, and its line in TYPES and TypeName.
"""

from typing import ClassVar, Literal, Protocol, Self, TypeAlias

from splitbrain.actors.message import Value
from splitbrain.actors.replicated_types.add_wins_set import AddWinsSet
from splitbrain.actors.replicated_types.counter import Counter
from splitbrain.actors.replicated_types.dotted import order
from splitbrain.actors.replicated_types.last_writer import LastWriter
from splitbrain.actors.replicated_types.map import Map
from splitbrain.actors.replicated_types.multi_value import MultiValue
from splitbrain.actors.replicated_types.remove_wins_set import RemoveWinsSet
from splitbrain.actors.replicated_types.text import Text


class Replicated(Protocol):
    """The interface of every replicated type."""

    operations: ClassVar[tuple[str, ...]]
    """Methods that take a stamp and a value, and return the change. They raise ValueError for an invalid value."""

    @property
    def value(self) -> Value:
        """The value that users see."""

    @property
    def entries(self) -> int:
        """How many events it tracks for merging."""

    def join(self, other: Self) -> Self:
        """Merge two values."""


State: TypeAlias = Counter | AddWinsSet | RemoveWinsSet | Map | LastWriter | MultiValue | Text
"""The union of these types, for fields of messages."""

TypeName: TypeAlias = Literal["counter", "add-wins-set", "remove-wins-set", "map", "last-writer", "multi-value", "text"]

TYPES: dict[TypeName, type[State]] = {
    "counter": Counter,
    "add-wins-set": AddWinsSet,
    "remove-wins-set": RemoveWinsSet,
    "map": Map,
    "last-writer": LastWriter,
    "multi-value": MultiValue,
    "text": Text,
}


def overhead_bytes(state: State) -> int:
    """The size of a value's metadata for merging: its encoded size, less that of the value that users see."""
    return len(order(state)) - len(order(state.value))

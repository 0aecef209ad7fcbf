"""The base classes of messages and events: frozen values, the same in memory, on the wire and in a journal.

A message needs no separate wire format: msgspec encodes it as a MessagePack array whose first item is the class name.
Fields hold immutable values only (numbers, strings, tuples of them, other messages), so that a fabric may pass
them by reference and a receiver can't change a sender's values.
"""

from typing import Annotated, TypeAlias

import msgspec

NodeId: TypeAlias = Annotated[int, "node"]
"""A node's id. The servers are 0..n-1 (`n1`.. in files and output), and the client nodes follow (`c1`..)."""

Atom: TypeAlias = int | float | str | bool | None
_Inmost: TypeAlias = tuple[Atom, ...]
_Inner: TypeAlias = tuple[Atom | _Inmost, ...]
_Middle: TypeAlias = tuple[Atom | _Inner, ...]
_Outer: TypeAlias = tuple[Atom | _Middle, ...]
Value: TypeAlias = Atom | tuple[Atom | _Outer, ...]
"""A value that an operation reads or writes: a scalar, or nested tuples such as (("r", "x", None), ("w", "y", 3)).

The deepest nesting is that of a transaction that reads a range of lists:
(("range", ("a", "c"), (("a", (1, 2)), ("b", (3,)))),).
"""


class Message(msgspec.Struct, frozen=True, gc=False, array_like=True, tag=True):
    """A message between nodes. Subclass it with `frozen=True`; every field must be immutable."""


class Event(msgspec.Struct, frozen=True, gc=False, array_like=True, tag=True):
    """An event for observers, emitted by actors: a change of role, a commit, an operation's start."""

"""The deterministic state machine to which a replicated log's commands are applied.

Raft passes it the committed commands, in order, on every replica. `Raft(node, settings, machine)` accepts any such
machine; the default is in `key_value.py`.
"""

from collections.abc import Iterable
from typing import TypeAlias

import msgspec

from splitbrain.actors.message import Value
from splitbrain.actors.request import Command
from splitbrain.actors.state.snapshot import Item

Answer: TypeAlias = tuple[str | None, Value]
"""(error or None, value)"""


class StateMachine(msgspec.Struct):
    """A deterministic state machine, which may use only its state and the command.

    It must not depend on a clock, on random numbers or on the order of hashes.
    """

    def apply(self, command: Command, at: int = 0) -> Answer:
        """Apply a command, and return its result. The same command may be in the log twice.

        Args:
            at: the index of its entry.
        """
        raise NotImplementedError

    def items(self) -> tuple[Item, ...]:
        """A snapshot: all of the state, in an order that is the same on every replica. Items are sent in chunks."""
        raise NotImplementedError

    def load(self, items: Iterable[Item]) -> None:
        """Replace the state by a snapshot that `items` has made; without items, by the initial state."""
        raise NotImplementedError

    def peek(self, key: str) -> Value:
        """Read outside the log; changes nothing."""
        raise NotImplementedError

    def expire(self, used_before: int) -> None:
        """Drop the client sessions, if it keeps any, that no entry from this index on has used."""

"""The way of a hint through its holder: it is buffered, flushed to an open file, and handed over from a closed file.

A round of handoffs sends an owner that is up its closed files, and only then closes its open one. So an owner gets its
hints one to two rounds after their flush or its return, whichever is later. A crash loses the buffer, and closes all
files.

Source: Cassandra's `HintsService` and `HintsDispatchTrigger`.
"""

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.versions import Clock


class BufferedHint(msgspec.Struct, frozen=True):
    owner: NodeId
    key: str
    clock: Clock
    since_ns: int  # by `hint_clock_ns`


class HintFiles(msgspec.Struct):
    """The hints that can't be handed over yet."""

    buffer: list[BufferedHint] = []
    open_keys: dict[NodeId, set[str]] = {}  # by owner: the keys whose only hint is in its open file

    def flush(self) -> list[BufferedHint]:
        """Empty the buffer. Returns: its hints, which the caller must save."""
        flushed, self.buffer = self.buffer, []
        return flushed

    def is_closed(self, owner: NodeId, key: str) -> bool:
        return key not in self.open_keys.get(owner, ())

    def close(self, owner: NodeId) -> None:
        self.open_keys.pop(owner, None)

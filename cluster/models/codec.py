"""Frames: all messages of one host to another in one turn of its loop, as one MessagePack value.

A frame is a list of (due ns, source, target, message). Decoding checks every value against the message types of the
run, and refuses a frame if any of it is malformed or no message of this run.
"""

from collections.abc import Iterable
from functools import reduce
from operator import or_
from typing import Annotated, Any, TypeAlias

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Actor
from splitbrain.cluster.models.corrupted import Corrupted

MAX_FRAME_BYTES = 16 * 1024 * 1024
_ENCODE = msgspec.msgpack.Encoder(order="deterministic").encode

Letter: TypeAlias = tuple[int, NodeId, NodeId, Message]
"""(due ns since the start of the run, source, target, message)"""


def size_bytes(message: Message) -> int:
    """The size of a message on the wire, without the frame around it."""
    return len(_ENCODE(message))


class MalformedFrame(ValueError):
    """Bytes that are no frame of this run."""


class Codec:
    """Frames of the messages that these actors handle, between this many nodes."""

    def __init__(self, kinds: Iterable[type[Actor]], nodes: int) -> None:
        """Args:
        kinds: what each node runs, in order of ids.
        """
        self._kinds = tuple(kinds)
        handled = (message for actor in self._kinds for message in actor.handlers)
        every: dict[type[Message], None] = dict.fromkeys((Corrupted, *handled))
        self._encode = msgspec.msgpack.Encoder(order="deterministic").encode
        due_ns: Any = Annotated[int, msgspec.Meta(ge=0, lt=1 << 62)]  # the compiled heap compares times as C integers
        node: Any = Annotated[int, msgspec.Meta(ge=0, lt=nodes)]
        by_name = {message.__name__: message for message in every}
        self._decoders: dict[type[Actor], Any] = {}  # of several systems two may have a message of the same name
        if len(by_name) < len(every):
            for actor in dict.fromkeys(self._kinds):
                own = {message.__name__: message for message in actor.handlers}
                self._decoders[actor] = msgspec.msgpack.Decoder(_union((by_name | own).values())).decode
        message: Any = msgspec.Raw if self._decoders else _union(every)
        self._decode = msgspec.msgpack.Decoder(list[tuple[due_ns, node, node, message]]).decode

    def encode(self, letters: list[Letter]) -> bytes:
        """Encode letters as a frame."""
        return self._encode(letters)

    def decode(self, frame: bytes | memoryview) -> list[Letter]:
        """Decode a frame to letters. Raises MalformedFrame."""
        try:
            letters: list[Letter] = self._decode(frame)
            if self._decoders:
                letters = [
                    (due_ns, source, target, self._decoders[self._kinds[target]](raw))
                    for due_ns, source, target, raw in letters
                ]
        except (ValueError, RecursionError) as error:  # msgspec's own errors, and a name that is no UTF-8
            raise MalformedFrame(str(error)) from error
        return letters


def _union(kinds: Iterable[type[Message]]) -> Any:
    """A type that is any of these."""
    return reduce(or_, kinds)

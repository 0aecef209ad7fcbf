"""Writes messages and states for the debugger: short for a label, or whole."""

from collections.abc import Iterator
from itertools import islice
from typing import Any

import msgspec

from splitbrain.actors.client import StartOperation
from splitbrain.actors.message import Message
from splitbrain.actors.programs import lines
from splitbrain.actors.real.container import Packet
from splitbrain.actors.request import Command, Reply, Request
from splitbrain.cluster.models.disk import PLAIN
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.tools.debug.debugger.packet_text import packet_fields, packet_label
from splitbrain.experiments.tools.search.counterexample.state_changes import Long, Printed, Unseen
from splitbrain.experiments.tools.search.counterexample.story_subject import content_of
from splitbrain.experiments.tools.search.counterexample.value_words import DEEPEST, ValueWords, fields_of, part_hints

LONGEST_LABEL = 200  # characters
LONGEST_ITEM = 2_000
ONE_LINE = 72  # a longer container is listed item by item
MOST_VALUES = 200  # that are written of one item, which fill about as many characters as it may have
MOST_NESTED = 50  # items of a container inside an item


class Field(msgspec.Struct, frozen=True, array_like=True):
    """A named value."""

    name: str
    text: str  # the value, or a summary if it has `items`
    items: tuple[str, ...] = ()


class ValueText(ValueWords):
    """Unlike a story, it rounds nothing and leaves out no default."""

    def __init__(self, topology: Topology) -> None:
        super().__init__(topology)
        self._left = 0  # of the values inside the current one

    def value(self, value: Any, hint: Any = None, depth: int = 0) -> str:
        self._left = self._left - 1 if depth else MOST_VALUES
        if hint is None and type(value) in PLAIN:
            return repr(value)
        if self._left < 0:
            return "..."
        match value:
            case Long():
                return f"<{counted(value.length, 'item')}>"
            case Unseen():
                return "<not recorded>"
            case Printed():
                return " ".join(value.split())
            case str() | bytes() if type(value) in (str, bytes):
                return repr(value)
            case list() | tuple() if len(value) > MOST_NESTED:
                return f"{self.value(list(value[:MOST_NESTED]), hint, depth)[:-1]}, ... ({len(value):,} in all)]"
            case dict() if len(value) > MOST_NESTED and type(value) is dict:
                first = dict(islice(value.items(), MOST_NESTED))
                return f"{self.value(first, hint, depth)[:-1]}, ... ({len(value):,} in all)}}"
            case tuple() if type(value) is tuple and depth <= DEEPEST:
                return f"({super().value(value, hint, depth)[1:-1]})"
            case Command():
                return f"{super().value(value, hint, depth)} #{value.process}.{value.serial}"
        text = super().value(value, hint, depth)
        return repr(value) if text == f"<{type(value).__name__}>" else text  # a key or a member of a set

    def fields(self, struct: msgspec.Struct, depth: int = 0) -> str:
        fields = fields_of(type(struct))
        return ", ".join(self.field(field.name, getattr(struct, field.name), field.type, depth) for field in fields)

    def named(self, name: str, value: Any, hint: Any = None, depth: int = 0) -> str:
        return f"{value:_}" if name.endswith("_ns") and type(value) is int else self.value(value, hint, depth)

    def _joined(self, texts: list[str], items: list[Any]) -> str:
        return ", ".join(texts)

    def whole(self, name: str, value: Any, hint: Any = None) -> Field:
        """A value in one line if that is short, else item by item."""
        is_container = isinstance(value, dict | list | tuple | frozenset) and not hasattr(value, "_fields")
        if isinstance(value, Long):
            text = f"{value.length:,} items, of which the last {len(value.last)} are recorded"
            return Field(name, text, tuple(self._items(value.last, hint, first=value.length - len(value.last))))
        text = "" if is_container and len(value) > ONE_LINE // 3 else self.named(name, value, hint)
        if not is_container or 0 < len(text) <= ONE_LINE:
            return Field(name, cut(text, LONGEST_ITEM))
        return Field(name, counted(len(value), "item"), tuple(self._items(value, hint)))

    def _items(self, value: Any, hint: Any, first: int = 0) -> Iterator[str]:
        keys, items = part_hints(hint)
        if isinstance(value, dict):
            texts = [f"{self.value(key, keys)}: {self.value(item, items)}" for key, item in value.items()]
        elif isinstance(value, frozenset):
            texts = sorted((self.value(item, items) for item in value), key=lambda text: (len(text), text))
        else:
            texts = [f"[{index}] {self.value(item, items)}" for index, item in enumerate(value, first)]
        return (cut(text, LONGEST_ITEM) for text in texts)

    def contents(self, message: Message) -> list[Field]:
        """All fields of a message."""
        if isinstance(message, lines.Line):
            envelope = lines.ENVELOPE.decode(message.text)
            body = [("src", envelope.src), ("dest", envelope.dest), *lines.BODY.decode(envelope.body).items()]
            return [Field(cut(name), cut(msgspec.json.encode(item).decode(), LONGEST_ITEM)) for name, item in body]
        if isinstance(message, Packet):
            return [Field(name, cut(text, LONGEST_ITEM)) for name, text in packet_fields(message).items()]
        return [self.whole(field.name, getattr(message, field.name), field.type) for field in fields_of(type(message))]


def label_of(message: Message, words: ValueWords) -> tuple[str, str]:
    """A message's type and its main contents."""
    name = type(message).__name__
    match message:
        case lines.Line():
            body = content_of(message)
            name = str(body.pop("type", ""))
            text = ", ".join(f"{key}={msgspec.json.encode(item).decode()}" for key, item in body.items())
        case Packet():
            name, text = packet_label(message)
        case StartOperation(server):
            name, text = "request", f"to {words.node(server)}"
        case Request(command):
            text = words.value(command)
        case Reply():
            text = message.error or f"ok, value={words.value(message.value)}"
        case _:
            text = words.fields(message)
    return cut(name), cut(text)


def cut(text: str, longest: int = LONGEST_LABEL) -> str:
    """A text as one printable line of limited length."""
    return one_line(text if len(text) <= longest else f"{text[:longest]}...")

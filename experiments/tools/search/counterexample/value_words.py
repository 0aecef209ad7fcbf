"""Writes the values in messages, writes and states as short text, with names for nodes and units for times."""

from collections.abc import Collection, Iterator, Sequence
from enum import Enum
from functools import cache
from itertools import islice
from types import NoneType
from typing import Any, Union, get_args, get_origin

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.request import Command
from splitbrain.cluster.engine.drive import WALL_CLOCK_AT_START_NS
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.tools.search.counterexample.state_changes import Attributes, Long
from splitbrain.experiments.tools.search.counterexample.steps import Execution

MS = 1_000_000
MOST_ITEMS = 4  # of a list, unless its text is short
SHORT, LONGEST = 40, 60  # characters: a list that is not cut; a text
LONGEST_VALUE = 160  # characters
DEEPEST = 6
FEWEST_CLOCK_NS, MOST_AHEAD_NS = 10 * MS, 3_600_000 * MS


class ValueWords:
    """Writes the values of one run."""

    def __init__(self, topology: Topology, wanted: Sequence[Any] = (), times: Collection[int] = ()) -> None:
        """Args:
        wanted: values that a shortened list must still show.
        times: numbers that are written as times; see `clock_values`.
        """
        self._topology = topology
        self._wanted = wanted
        self._times = times

    def node(self, node: NodeId) -> str:
        """A node's name."""
        return self._topology.name(node) if node in range(len(self._topology.regions)) else "nobody"

    def value(self, value: Any, hint: Any = None, depth: int = 0) -> str:
        """A value in one line. `hint` is its declared type, which tells a node's id from other numbers."""
        hint = _without_none(hint)
        match value:
            case Enum():
                return str(value.value)
            case int() if hint == NodeId:
                return self.node(value)
            case int() if value in self._times:
                return f"{(value % WALL_CLOCK_AT_START_NS) / MS:.1f} ms"
            case float() | int() | None:
                return str(value)
            case bytes():
                return f"<{len(value)} bytes>"
            case str():
                return _text(value)
            case _ if depth > DEEPEST:
                return "..."
            case Long():
                return "..."
            case Command():
                return self.call(value.function, value.key, value.value, min(depth, 1))
            case msgspec.Struct():
                return f"{'' if hint is type(value) else type(value).__name__}({self.fields(value, depth + 1)})"
            case Attributes():
                return f"({', '.join(self.field(name, item, None, depth + 1) for name, item in value.items())})"
            case dict() | list() | tuple() | set() | frozenset():
                return self._container(value, hint, depth + 1)
        return f"<{type(value).__name__}>"

    def call(self, function: str, key: str, value: Any, depth: int = 0) -> str:
        """An operation or a call: "write(k1, 5)"."""
        arguments = (_text(key) if key else "", "" if value is None else self.value(value, None, depth))
        return f"{one_line(function)}({', '.join(filter(None, arguments))})"

    def fields(self, struct: msgspec.Struct, depth: int = 0) -> str:
        """A struct's fields, except those that have their default."""
        return ", ".join(
            self.field(field.name, value, field.type, depth)
            for field in fields_of(type(struct))
            if (value := getattr(struct, field.name)) != field.default
        )

    def field(self, name: str, value: Any, hint: Any = None, depth: int = 0) -> str:
        """A named value: "term=3"."""
        return f"{name}={self.named(name, value, hint, depth)}"

    def named(self, name: str, value: Any, hint: Any = None, depth: int = 0) -> str:
        """A value whose name may give its unit."""
        if name.endswith("_ns") and type(value) is int:
            return f"{(value - WALL_CLOCK_AT_START_NS if _is_date(value) else value) / MS:.1f} ms"
        return self.value(value, hint, depth)

    def short(self, text: str) -> str:
        """The text of a value, cut if it is long."""
        return text if len(text) <= LONGEST_VALUE else f"{text[:LONGEST_VALUE]}..."

    def is_wanted(self, name: str) -> bool:
        """Whether a word of a fact's name is a wanted value: "key k1"."""
        return any(word in self._wanted for word in name.split())

    def _container(self, value: Any, hint: Any, depth: int) -> str:
        if isinstance(value, dict):
            keys, items = part_hints(hint)
            texts = [f"{self.value(key, keys, 1)}: {self.value(item, items, depth)}" for key, item in value.items()]
            return f"{{{self._joined(texts, list(value.items()))}}}"
        if hasattr(value, "_fields"):
            named = zip(value._fields, value, strict=True)
            return f"({', '.join(self.field(name, item, None, depth) for name, item in named)})"
        hints = get_args(hint)
        if get_origin(hint) is not tuple or Ellipsis in hints or len(hints) != len(value):
            hints = (part_hints(hint)[1],) * len(value)
        pairs = [(self.value(item, kind, depth), item) for item, kind in zip(value, hints, strict=True)]
        if isinstance(value, set | frozenset):
            pairs.sort(key=lambda pair: (len(pair[0]), pair[0]))
        inside = self._joined([text for text, _ in pairs], [item for _, item in pairs])
        return f"{{{inside}}}" if isinstance(value, set | frozenset) else f"[{inside}]"

    def _joined(self, texts: list[str], items: list[Any]) -> str:
        """Items with commas. Of many only the first, the last and the wanted ones are shown."""
        if len(texts) <= MOST_ITEMS or len(", ".join(texts[:SHORT])) <= SHORT:
            return ", ".join(texts)
        wanted = (index for index, item in enumerate(items) if any(atom in self._wanted for atom in atoms(item)))
        shown = {0, *islice(wanted, 2), len(texts) - 1}
        marked = (text if index in shown else "..." for index, text in enumerate(texts) if {index, index - 1} & shown)
        return f"{', '.join(marked)} ({len(texts)} in all)"


def part_hints(hint: Any) -> tuple[Any, Any]:
    """The declared types of a container's keys and items; None where there is none."""
    hint = _without_none(hint)
    origin, arguments = get_origin(hint), get_args(hint)
    if origin is dict:
        return arguments[0], arguments[1]
    is_uniform = origin in (list, set, frozenset) or (origin is tuple and Ellipsis in arguments)
    return None, arguments[0] if is_uniform else None


def parts(value: Any, depth: int = 0) -> Iterator[Any]:
    """A value, and all values inside it."""
    yield value
    if isinstance(value, msgspec.Struct):
        value = msgspec.structs.astuple(value)
    elif isinstance(value, dict):
        value = (*value, *value.values())
    if isinstance(value, list | tuple | set | frozenset) and depth <= DEEPEST:
        for item in value:
            if isinstance(item, int | str):
                yield item
            else:
                yield from parts(item, depth + 1)


def atoms(value: Any) -> Iterator[int | str]:
    """The numbers and texts inside a value."""
    return (part for part in parts(value) if type(part) in (int, str))


def clock_values(execution: Execution) -> set[int]:
    """The large numbers that a step stored and that are its clock plus whole milliseconds, such as a lease's end."""
    return {
        atom
        for step in execution.steps
        for change in step.changes
        for atom in atoms(change.after)
        if isinstance(atom, int)
        and atom >= FEWEST_CLOCK_NS
        and 0 <= (ahead_ns := atom - WALL_CLOCK_AT_START_NS * _is_date(atom) - step.clock_ns) <= MOST_AHEAD_NS
        and ahead_ns % MS == 0
    }


def _is_date(time_ns: int) -> bool:
    return abs(time_ns - WALL_CLOCK_AT_START_NS) < WALL_CLOCK_AT_START_NS // 100


def _text(value: str) -> str:
    """A text, in quotes unless it is a word that can't be taken for another value."""
    if value.isidentifier() and value not in ("None", "True", "False"):
        return value if len(value) <= LONGEST else f"{value[:LONGEST]}..."
    return repr(value) if len(value) <= LONGEST else f"{value[:LONGEST]!r}..."


@cache
def _without_none(hint: Any) -> Any:
    kinds = [kind for kind in get_args(hint) if kind is not NoneType] if get_origin(hint) is Union else ()
    return kinds[0] if len(kinds) == 1 else hint


@cache
def fields_of(kind: type[msgspec.Struct]) -> tuple[msgspec.structs.FieldInfo, ...]:
    """The fields of a struct, with their types."""
    return msgspec.structs.fields(kind)

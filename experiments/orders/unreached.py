"""The parts of a user's code that runs can reach: blocks of lines, and the handlers of messages and timers."""

from collections.abc import Collection, Iterable, Iterator
from typing import Literal, NamedTuple

from splitbrain.actors.node import Actor
from splitbrain.experiments.orders.probes import Probes


class Part(NamedTuple):
    """Lines of a function, or all of a handler."""

    kind: Literal["lines", "message", "timer", "function"]
    name: str  # of the function, or of the message or timer that it handles
    file: str
    first_line: int
    last_line: int


def parts_of(kinds: Iterable[type[Actor]], probes: Probes, passed: Collection[int]) -> Iterator[tuple[Part, bool]]:
    """Each handler, and each block of a function that was entered, with whether one of these probes is in it."""
    first_probes: dict[tuple[str, str], int] = {}
    for number, block in probes.blocks.items():
        if first_probes.setdefault((block.file, block.function), number) in passed:
            yield Part("lines", block.function, block.file, block.first_line, block.last_line), number in passed
    for kind in kinds:
        for what, name, handler in _handlers(kind):
            place = getattr(getattr(handler, "__code__", None), "co_filename", ""), getattr(handler, "__qualname__", "")
            if (first := first_probes.get(place)) is not None:
                block = probes.blocks[first]
                yield Part(what, name, block.file, block.first_line, block.first_line), first in passed


def _handlers(kind: type[Actor]) -> Iterator[tuple[Literal["message", "timer", "function"], str, object]]:
    yield from (("message", message.__name__, handler) for message, handler in kind.handlers.items())
    yield from (("timer", name, handler) for name, handler in kind.timers.items())
    in_tables = {getattr(handler, "__name__", "") for handler in (*kind.handlers.values(), *kind.timers.values())}
    names = (name for name in dir(kind) if name.startswith("on_") and name not in in_tables)
    yield from (("function", f"{kind.__name__}.{name}", getattr(kind, name)) for name in names)

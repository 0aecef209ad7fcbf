"""A module that `mine.py` imports from its folder."""

import enum
from dataclasses import dataclass
from typing import NamedTuple

from splitbrain.actors.message import Event
from splitbrain.actors.settings import MS, DurationNs, Settings

PAUSE_NS = 20 * MS


class Mood(enum.Enum):
    CALM = "calm"
    BUSY = "busy"


class Span(NamedTuple):
    first: int
    last: int


@dataclass(frozen=True)
class Cell:
    key: str
    path: tuple[int, ...]


class Limits(Settings, frozen=True):
    idle_timeout_ns: DurationNs = 3 * PAUSE_NS
    keys: tuple[str, ...] = ("a", "b")


class Noted(Event, frozen=True, tag="noted"):
    mood: Mood
    span: Span
    cell: Cell | None
    raw: bytes
    seen: frozenset[int]

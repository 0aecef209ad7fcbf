"""What is passed on can't change: neither in splitbrain's own messages nor in those of a user's file."""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum
from typing import Annotated, Any, Literal, NamedTuple

import msgspec
import pytest

from splitbrain.actors.message import Event, Message, Value
from splitbrain.actors.settings import Settings
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.unchanging import changing, vague_fields


class Colour(Enum):
    RED = "red"


class Pair(NamedTuple):
    left: int
    right: tuple[str, ...]


class Open(NamedTuple):
    items: list[int]


class Thawed(msgspec.Struct):
    number: int


@dataclass(frozen=True)
class Frozen:
    names: frozenset[str]


@dataclass
class Loose:
    name: str


@pytest.mark.parametrize(
    "annotation",
    [
        int,
        Value,
        Any,
        bytes,
        Colour,
        Pair,
        Frozen,
        tuple[Pair, ...],
        Literal["a", "b"],
        Annotated[int, "n"],
        str | None,
    ],
)
def test_what_can_not_change_may_stand_in_a_message(annotation: Any) -> None:
    kind = msgspec.defstruct("Made", [("field", annotation)], bases=(Message,), frozen=True)
    assert list(changing(kind)) == []


@pytest.mark.parametrize(
    ("annotation", "says"),
    [
        (list, "Made.field: a list can change after it was passed on; use tuple[Item, ...]"),
        (list[str], "Made.field: a list can change after it was passed on; use tuple[str, ...]"),
        (dict[str, int], "Made.field: a dict can change after it was passed on; use tuple[tuple[str, int], ...]"),
        (set[int] | None, "Made.field: a set can change after it was passed on; use frozenset[int]"),
        (Sequence[int], "Made.field: a Sequence can change after it was passed on; use tuple[int, ...]"),
        (bytearray, "Made.field: a bytearray can change after it was passed on; use bytes"),
        (tuple[list[int], ...], "Made.field: a list can change after it was passed on; use tuple[int, ...]"),
        (Open, "Open.items: a list can change after it was passed on; use tuple[int, ...]"),
        (tuple[Thawed, ...], "Made.field: a Thawed can change after it was passed on; declare it with frozen=True"),
        (Loose, "Made.field: a Loose can change after it was passed on; declare it with frozen=True"),
    ],
)
@pytest.mark.parametrize("base", [Message, Event, Settings])
def test_what_can_change_is_named_with_what_to_write_instead(base: type, annotation: Any, says: str) -> None:
    kind = msgspec.defstruct("Made", [("field", annotation)], bases=(base,), frozen=True)
    assert list(changing(kind)) == [says]


@pytest.mark.costly
@pytest.mark.parametrize("name", SYSTEMS)
def test_no_system_passes_on_what_can_change(name: str) -> None:
    system = SYSTEMS[name]
    found = [told for kind in (*system.handlers, *system.events, system.settings_type) for told in changing(kind)]
    assert found == []


def test_the_values_of_a_type_statement_are_checked_when_they_are_sent():
    type Bag = list[int]

    class Carrying(Message, frozen=True):
        count: int
        bag: Bag

    assert vague_fields(Carrying) == ("bag",)

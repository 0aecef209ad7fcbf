"""Events of servers that hold many groups. Each names the group in which it happened."""

from typing import TypeAlias

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import (
    Committed,
    Compacted,
    LogChanged,
    LogRotten,
    MembersChanged,
    StateSummed,
)
from splitbrain.actors.message import Event


class RangeChanged(Event, frozen=True):
    """The group holds the places from `first` to before `end` from now on, as far as the emitting node knows."""

    first: int
    end: int
    version: int  # counts the splits and mergers of these places


OfGroup: TypeAlias = (
    RoleChanged | LogChanged | Committed | Compacted | StateSummed | MembersChanged | LogRotten | RangeChanged
)


class InGroup(Event, frozen=True):
    """Something happened in one of the emitting node's groups."""

    group: int
    event: OfGroup


class RoleInGroup(InGroup, frozen=True):
    """The emitting node has another role in one of its groups."""

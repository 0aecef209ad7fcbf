"""Majorities of one set of voters, and of two at once while a configuration changes.

Pure arithmetic; `splitbrain.actors.state.configuration` has the sets. Sources: Ongaro and Ousterhout, "In
search of an understandable consensus algorithm" (extended version), 2014, §5.2, §5.3 and §6.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import Literal

from splitbrain.actors.message import NodeId

Election = Literal["won", "lost", "open"]

EVERYTHING = 1 << 62
"""The index that an empty set of voters agrees to: it limits nothing."""


def majority(voters: int) -> int:
    """The size of a majority: any two majorities share a voter."""
    return voters // 2 + 1


def agreed(voters: Sequence[NodeId], reached: Mapping[NodeId, int]) -> int:
    """The largest index that a majority has reached (§5.3); EVERYTHING without voters.

    Args:
        reached: how far each voter is known to be: an index of the log, or a round of heartbeats.
    """
    if not voters:
        return EVERYTHING
    return sorted(map(reached.__getitem__, voters))[(len(voters) - 1) // 2]


def election(voters: Sequence[NodeId], granted: Collection[NodeId], refused: Collection[NodeId]) -> Election:
    """The state of an election among these voters; won without voters."""
    needed = majority(len(voters)) if voters else 0
    if sum(map(granted.__contains__, voters)) >= needed:
        return "won"
    if len(voters) - sum(map(refused.__contains__, voters)) < needed:
        return "lost"
    return "open"


def both(one: Election, other: Election) -> Election:
    """An election that both sets must win (§6, joint consensus)."""
    if "lost" in (one, other):
        return "lost"
    return "won" if one == other == "won" else "open"

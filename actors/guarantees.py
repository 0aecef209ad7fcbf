"""What a system's settings guarantee, as far as checkers need it to tell a wrong last read from one that came early."""

from typing import NamedTuple

from splitbrain.actors.settings import SECOND

RETRIED_CALLS = ("do", "undo", "commit", "take")
"""The functions by which the built-in services hand work on; they repeat such a call until it is answered."""


class Quorums(NamedTuple):
    """The fewest replicas that a read asks and that hold an acknowledged write, for one workload of a store."""

    r: int
    w: int
    overlap: bool  # whether every read hears from a replica of every acknowledged write
    forgets: bool = False  # whether a replica loses its data in a crash


class SettleTimes(NamedTuple):
    """How long work may go on in the background, although nothing holds it up any more."""

    after_write_ns: int = SECOND  # without faults no message takes this long
    after_fault_ns: int = SECOND  # also the longest pause between two attempts of a service's call, by default

    def at_least(self, other: "SettleTimes") -> "SettleTimes":
        """The longer of each time."""
        return SettleTimes(*map(max, self, other))

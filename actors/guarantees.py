"""The guarantees that a system declares, so that checkers can distinguish a wrong last read from an early one."""

from typing import NamedTuple

from splitbrain.actors.settings import SECOND

RETRIED_CALLS = ("do", "undo", "commit", "take")
"""The functions by which built-in services pass work to others. They retry such a call until it is answered."""


class Quorums(NamedTuple):
    """The read and write quorums of one workload of a replicated store: the fewest replicas that take part in each."""

    r: int
    w: int
    overlap: bool  # whether every read quorum intersects every write quorum
    forgets: bool = False  # whether a replica loses its data in a crash


class SettleTimes(NamedTuple):
    """How long a system's background work may continue once nothing delays it any more."""

    after_write_ns: int = SECOND  # without faults, no message takes this long
    after_fault_ns: int = SECOND  # by default also the longest pause between two attempts of a service's call

    def at_least(self, other: SettleTimes) -> SettleTimes:
        """The field-by-field maximum of the two."""
        return SettleTimes(*map(max, self, other))

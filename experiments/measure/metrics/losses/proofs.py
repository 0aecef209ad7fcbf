"""When one read proves that a write is lost, although other servers may hold it or were not asked."""

from collections.abc import Callable, Sequence
from functools import cached_property
from typing import TypeAlias

from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.final_state.delays import is_held_up
from splitbrain.experiments.measure.checkers.final_state.missed_replicas import (
    of_judged_stores,
    replicas_apart_in,
    servers_without_overlap,
)
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.leadership import Belief, beliefs
from splitbrain.experiments.measure.recording.pending_work import Span, settle_times_in

Proof: TypeAlias = Callable[[Operation, int], bool]
"""Whether an ordinary read proves the loss of a write that it lacks, and that was acknowledged at some time in ns."""


def no_proof(read: Operation, acknowledged_ns: int) -> bool:
    return False


def late_enough(held_up: Sequence[Span], settle: SettleTimes) -> Proof:
    """Accepts a read that a write had time to reach, and that came well after each of the spans."""

    def is_late(read: Operation, acknowledged_ns: int) -> bool:
        had_time = acknowledged_ns + settle.after_write_ns <= read.invoke_ns
        return had_time and not is_held_up(read, held_up, settle.after_fault_ns)

    return is_late


def of_whole_store(run: Recording) -> Proof:
    """Accepts a late read that can't have met only a lagging copy.

    That is so if the only server or the last leader answered it, or if its quorum overlaps those of all writes.
    """
    stores = of_judged_stores(run)
    is_late = late_enough(replicas_apart_in(stores), settle_times_in(stores))
    has_no_lagging_copy = len(run.topology.servers) == 1 or not servers_without_overlap(stores)
    leaders = LastLeaders(run)

    def is_proof(read: Operation, acknowledged_ns: int) -> bool:
        return is_late(read, acknowledged_ns) and (has_no_lagging_copy or leaders.led(read.server, read))

    return is_proof


class LastLeaders:
    """The leader with the highest term in each service. The other servers end up with its data, or are never read.

    A service with several groups has none, since a run does not record the group of a key.
    """

    def __init__(self, run: Recording) -> None:
        self._run = run

    def led(self, server: NodeId | None, read: Operation) -> bool:
        """Whether a server is a last leader, and was in office when a read ended."""
        belief = None if server is None else self._by_server.get(server)
        return belief is not None and belief.start_ns <= (read.return_ns or 0) <= belief.end_ns

    @cached_property
    def _by_server(self) -> dict[NodeId, Belief]:
        held = beliefs(self._run.events, self._run.end_ns)
        leaders = {}
        for servers in self._run.topology.services.values():
            of_service = [belief for belief in held if belief.node in servers]
            if len({belief.group for belief in of_service}) == 1:
                last = max(of_service, key=lambda belief: (belief.term, belief.start_ns))
                leaders[last.node] = last
        return leaders

"""Refusals that are not definite in runs stored by releases up to 0.9.5.

Their services could refuse one copy of a doubled request and carry out the other. All other runs are left as they are.
"""

from collections.abc import Callable

from msgspec.structs import replace

from splitbrain.actors.errors import OVERLOADED
from splitbrain.actors.history import Operation
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.recording import Recording, of_kinds
from splitbrain.experiments.recording.intervals import Intervals


def with_doubts(run: Recording, may_be_taken: Callable[[Operation], bool]) -> Recording:
    """A run in which refusals have an unknown outcome while a fault repeats messages, if `may_be_taken` says so."""
    if not run.copies_may_differ:
        return run
    faults = (one for one in run.faults if one.traits.repeats_messages)
    duplicating = Intervals(faults, lambda one: (one.earliest_ns, run.fault_end_ns(one)))

    def is_in_doubt(one: Operation) -> bool:
        if one.outcome != "fail" or not may_be_taken(one):
            return False
        return duplicating.overlap(one.invoke_ns, one.return_ns or 0)

    if not duplicating.items or not any(map(is_in_doubt, run.history)):
        return run
    history = [replace(one, outcome="info", return_ns=None) if is_in_doubt(one) else one for one in run.history]
    return replace(run, history=history)


def with_forgotten_refusals(run: Recording) -> Recording:
    """See `with_doubts`: a server kept its refusals for overload in memory, so after a crash it could take a copy."""
    if not run.copies_may_differ or not any(one.traits.repeats_messages for one in run.faults):
        return run
    topology = run.topology
    last_stop_ns = {topology.service_of(one.node): one.time_ns for one in of_kinds(run.events, NodeStopped)}

    def is_forgotten(one: Operation) -> bool:
        if one.error != OVERLOADED:
            return False
        return one.invoke_ns <= last_stop_ns.get(topology.focus or topology.service_of(one.node), -1)

    return with_doubts(run, is_forgotten) if last_stop_ns else run

"""A step with `during`: its fault waits until one of its nodes is in a sync, or about to make a system call.

A sync is over before a fault could reach the node, and by default takes no simulated time. So the syncs are held.
Before a call the node halts, and the fault is injected at that same moment.
"""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.agenda import At, Until, Wait
from splitbrain.chaos.fault import NobodyToHit
from splitbrain.chaos.schedule import NEVER_NS, Step
from splitbrain.cluster.control import CallWait, Control, DuringCall, Heal
from splitbrain.cluster.journal import FaultSkipped

HOLD_NS = 500 * MS
POLL_NS = 50 * MS
PATIENCE_NS = 5 * SECOND


class Hold(NamedTuple):
    """Nodes that are held for a step."""

    waits: Iterator[Wait]  # until its fault is due; it raises NobodyToHit if that moment does not come
    release: Heal
    skipped: FaultSkipped  # to record if the run ends first


def hold(control: Control, nodes: tuple[NodeId, ...], step: Step, planned_ns: int, *, is_first: bool) -> Hold:
    """Begin to wait for the moment that a step's `during` names. `is_first` is false if the step has waited before."""
    if not isinstance(step.during, DuringCall):
        waits = (At(control.now_ns + after_ns) for after_ns in until_syncing(control, nodes))
        skipped = FaultSkipped(step.name, planned_ns, "the run ended before a sync", key=step.key, cause="unseen")
        return Hold(waits, control.slow_fsync(nodes, HOLD_NS), skipped)
    wait, reason = CallWait(step.during), _no_call(control, nodes, step.during)
    is_error = is_first and not step.allow_empty  # a step that recurs is likely to wait at the end
    skipped = FaultSkipped(step.name, planned_ns, reason, error=is_error, key=step.key, cause="unseen")
    return Hold(_until_halted(control, wait, reason), control.halt_at_call(nodes, wait), skipped)


def until_syncing(control: Control, nodes: tuple[NodeId, ...]) -> Iterator[int]:
    """Yield times to wait, until a node syncs at two polls in a row: an answer that skips the sync has left by then.

    Raises: NobodyToHit if none does.
    """
    deadline_ns, before = control.now_ns + PATIENCE_NS, set[NodeId]()
    while before.isdisjoint(syncing := set(filter(control.is_syncing, nodes))):
        if control.now_ns >= deadline_ns:
            raise NobodyToHit(f"{control.topology.names(nodes)} made no sync call in {PATIENCE_NS // SECOND} s")
        before = syncing
        yield POLL_NS


def _until_halted(control: Control, wait: CallWait, reason: str) -> Iterator[Wait]:
    within_ns = wait.during.within_ns
    yield Until(lambda _: wait.node is not None, NEVER_NS if within_ns is None else control.now_ns + within_ns)
    if wait.node is None:
        raise NobodyToHit(reason)


def _no_call(control: Control, nodes: tuple[NodeId, ...], during: DuringCall) -> str:
    how_many = "no" if during.count == 1 else f"fewer than {during.count:,}"
    return f"{control.topology.names(nodes)} made {how_many} {during.call} calls that match `during` in time"

"""Every message that was sent has exactly one effect."""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.events.distributed import EventTaken
from splitbrain.actors.events.streams import Evicted, Lagged
from splitbrain.actors.history import CallBegan, Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.checkers.anomalies import verdict_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.functions import refuse_unknown
from splitbrain.experiments.checkers.last_read import last_read
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.recording import Observed, of_kinds

SENDS, READS = ("send",), ("read",)
TAKE = "take"  # the function by which consumers hand a message to an inbox
TOO_SOON = (
    "the last read lacks {:,} of the acknowledged messages, but consumers were still at work: too soon to tell. "
    "Give the workload a longer settle time, in which it only reads"
)


class Effects(NamedTuple):
    """The effects of the messages, by the last read."""

    certain: int  # messages acknowledged before that read
    lost: list[Any]
    doubled: list[Any]
    phantom: list[Any]
    is_too_soon: bool = False  # messages are missing, but consumers were still at work, so they may yet come


def effects_in(history: Iterable[Operation], events: Collection[Observed] = ()) -> Effects | None:
    """The effects of the messages in a history; None if there was no read.

    Args:
        events: of the same run; they show whether consumers were still at work at the last read.
    """
    seen = last_read(history, *SENDS)
    if seen is None:
        return None
    effects = Counter(seen.result)
    possible = {one.value for one in seen.asked if one.outcome != "fail"}
    lost = [one for one in seen.acknowledged if not effects[one]]
    return Effects(
        certain=len(seen.acknowledged),
        lost=lost,
        doubled=[one for one, times in effects.items() if times > 1],
        phantom=[one for one in effects if one not in possible],
        is_too_soon=bool(lost) and (_is_taking(events, seen.invoke_ns) or _awaits_eviction(events, seen.invoke_ns)),
    )


def _is_taking(events: Collection[Observed], read_ns: int) -> bool:
    """Whether an inbox took a message after the read, or was offered one: copies hold up a backlog too."""
    later = (one.event for one in of_kinds(events, EventTaken, CallBegan) if one.time_ns > read_ns)
    return any(not isinstance(event, CallBegan) or event.function == TAKE for event in later)


def _awaits_eviction(events: Collection[Observed], read_ns: int) -> bool:
    """Whether a consumer that had stopped still held a partition at the read: nobody reads it until its eviction."""
    readers: dict[tuple[str, int], NodeId] = {}  # by (group, partition): the last one to commit
    unread: set[tuple[str, int]] = set()
    for one in of_kinds(events, Lagged, NodeStopped, Evicted):
        if one.time_ns > read_ns:
            break
        match one.event:
            case Lagged(group, partition):
                readers[group, partition] = one.node
                unread.discard((group, partition))
            case Evicted(group):
                unread = {place for place in unread if place[0] != group}
            case NodeStopped():
                unread |= {place for place, node in readers.items() if node == one.node}
                readers = {place: node for place, node in readers.items() if node != one.node}
    return bool(unread)


def delivered(history: Sequence[Operation], events: Collection[Observed] = ()) -> Verdict:
    """In the last read each acknowledged message has had its effect, none has had it twice, and no refused one has any.

    Sound and complete for that read, if all messages in flight have been handled by then, and messages are unique.

    Returns: unknown if messages are missing while consumers were still working through their backlog, or a group still
        waited for a member that had stopped after a commit.
    """
    refuse_unknown(history, (SENDS, READS), "delivered")
    effects = effects_in(history, events)
    if effects is None:
        return verdict_of({}, checked=0, method="the last read", unknown="no client read the effects of the messages")
    lost = [] if effects.is_too_soon else effects.lost
    found = {
        "message-lost": [_case("{} was acknowledged, and had no effect", one) for one in lost],
        "message-doubled": [_case("{} had its effect twice", one) for one in effects.doubled],
        "message-phantom": [_case("{} had an effect, and nobody sent it", one) for one in effects.phantom],
    }
    unknown = TOO_SOON.format(len(effects.lost)) if effects.is_too_soon else ""
    return verdict_of(found, checked=effects.certain, method="the last read", unknown=unknown)


def _case(what: str, message: Any) -> dict[str, Any]:
    return {"message": message, "what": what.format(f"message {message}")}


DELIVERED = Checker(
    "delivered",
    delivered,
    lambda run: delivered(run.history, run.events),
    models=("messages",),
    bytes_an_operation=400,
    reads_the_end=True,
    properties=("one effect for each message",),
)

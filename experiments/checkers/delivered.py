"""Every message that was sent has exactly one effect."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Sequence
from itertools import takewhile
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.events.distributed import EventTaken
from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.experiments.checkers.anomalies import verdict_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.functions import refuse_unknown
from splitbrain.experiments.checkers.last_read import last_read
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.recording import Observed, Recording, of_kinds

SENDS, READS = ("send",), ("read",)
TAKE = "take"  # the function by which consumers hand a message to an inbox
TOO_SOON = (
    "the last read lacks {:,} of the acknowledged messages, but consumers were not through: too soon to tell. "
    "Give the workload a longer settle time, in which it only reads while all consumers run, and record events"
)

Place: TypeAlias = tuple[str, str]
"""(log, partition)"""


class Effects(NamedTuple):
    """The effects of the messages, by the last read."""

    certain: int  # messages acknowledged before that read
    lost: list[Any]
    doubled: list[Any]
    phantom: list[Any]
    is_too_soon: bool = False  # messages are missing, but consumers were not through, so they may yet come


def effects_in(history: Iterable[Operation], run: Recording | None = None) -> Effects | None:
    """The effects of the messages in a history; None if there was no read.

    Args:
        run: that of the history; it shows whether consumers were through at the last read.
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
        is_too_soon=bool(lost) and run is not None and _may_yet_come(run.whole or run, seen.invoke_ns),
    )


def _may_yet_come(run: Recording, read_ns: int) -> bool:
    """Whether messages may still have been on their way at the read; always if the services' calls are not recorded."""
    is_unseen = len(run.topology.services) > 1 and not any(of_kinds(run.events, CallBegan))
    return is_unseen or _is_taking(run.events, read_ns) or _has_backlog(run, read_ns)


def _is_taking(events: Collection[Observed], read_ns: int) -> bool:
    """Whether an inbox took a message after the read, or was offered one: copies hold up a backlog too."""
    later = (one.event for one in of_kinds(events, EventTaken, CallBegan) if one.time_ns > read_ns)
    return any(not isinstance(event, CallBegan) or event.function == TAKE for event in later)


def _has_backlog(run: Recording, read_ns: int) -> bool:
    """Whether a log had acknowledged records at the read that a service of consumers had not worked through.

    A consumer fetches from an offset only when it is done with all records before it, whenever it commits them.
    """
    ends: dict[Place, int] = {}  # the offset after the last acknowledged record
    fetched: dict[Place, dict[str, int]] = defaultdict(dict)  # by service: where its last fetch began
    appends: dict[int, tuple[Place, int]] = {}  # by process: where to, and how many records
    for one in takewhile(lambda one: one.time_ns <= read_ns, of_kinds(run.events, CallBegan, CallEnded)):
        match one.event:
            case CallBegan(process, function="append", service=log, key=key, value=(*_, tuple(), tuple(records))):
                appends[process] = (log, key), len(records)
            case CallBegan(function="read", service=log, key=key, value=(int(offset), int(), bool())):
                fetched[log, key][run.topology.service_of(one.node)] = offset
            case CallEnded(process, outcome, first) if process in appends:
                place, count = appends.pop(process)
                if outcome == "ok" and isinstance(first, int):
                    ends[place] = first + count
    return any(min(fetched[place].values(), default=-1) < end for place, end in ends.items())


def delivered(history: Sequence[Operation], run: Recording | None = None) -> Verdict:
    """In the last read each acknowledged message has had its effect, none has had it twice, and no refused one has any.

    Sound and complete for that read, if all messages in flight have been handled by then, and messages are unique.

    Returns: unknown if messages are missing while consumers were still at work, or had not come to the end of a log.
    """
    refuse_unknown(history, (SENDS, READS), "delivered")
    effects = effects_in(history, run)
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
    lambda run: delivered(run.history, run),
    models=("messages",),
    bytes_an_operation=400,
    reads_the_end=True,
    properties=("one effect for each message",),
)

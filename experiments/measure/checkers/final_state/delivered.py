"""Checks exactly-once delivery: every message that was sent has exactly one effect."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import takewhile
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.distributed import EventTaken
from splitbrain.actors.events.streams import Drained, Lagged
from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.actors.message import Event, NodeId
from splitbrain.experiments.measure.checkers.anomalies import verdict_of, violation_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.final_state.last_read import LastRead, last_read, with_operations
from splitbrain.experiments.measure.checkers.functions import refuse_unknown
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Observed, Recording, of_kinds

SENDS, READS = ("send",), ("read",)
TAKE = "take"  # the function by which consumers hand a message to an inbox
LACKING = "the last read lacks {:,} of the acknowledged messages"
TOO_SOON = LACKING + (
    ", but it came too early, before the consumers had finished. "
    "If they are only slow, raise `final.wait`; and record events"
)
NO_MESSAGE = "no message was acknowledged before the last read"

LogPartition: TypeAlias = tuple[str, str]
"""(log, partition)"""


class Effects(NamedTuple):
    """The effects of the messages, by the last read."""

    certain: int  # messages acknowledged before that read
    lost: list[Any]
    doubled: list[Any]
    phantom: list[Any]
    is_too_soon: bool = False  # messages are missing, but consumers had not finished, so they may still arrive
    read_index: int = -1  # of that read in the history


class Readers(NamedTuple):
    """The consumers of a run. A service outside any consumer group counts as a group of its own."""

    groups: dict[str, str]  # service -> its group
    of_log: dict[str, set[str]]  # log -> the groups that must read all its partitions


def effects_in(
    history: Iterable[Operation], events: Iterable[Observed] = (), *, run: Recording | None = None
) -> Effects | None:
    """The effects of the messages in a history; None if there was no read.

    Args:
        events: the run's events; they show only whether an inbox was still busy after the last read.
        run: the whole run, instead of `events`; it shows whether consumers had finished at the last read.
    """
    last = last_read(history, *SENDS)
    if last is None:
        return None
    effects = Counter(last.result)
    possible = {
        message.value for message in last.asked if message.outcome != "fail" and message.invoke_ns <= last.return_ns
    }
    lost = [message for message in last.acknowledged if not effects[message]]
    is_too_soon = bool(lost) and (_is_taking(events, last.invoke_ns) if run is None else _may_yet_come(run, last))
    return Effects(
        certain=len(last.acknowledged),
        lost=lost,
        doubled=[message for message, times in effects.items() if times > 1],
        phantom=[message for message in effects if message not in possible],
        is_too_soon=is_too_soon,
        read_index=last.read_index,
    )


def _may_yet_come(run: Recording, last: LastRead) -> bool:
    """Whether messages may still have been on their way at the read.

    If the services' calls are not recorded, only the wait of a final phase rules that out.
    """
    whole, read_ns = run.whole or run, last.invoke_ns
    if len(whole.topology.services) > 1 and not any(of_kinds(whole.events, CallBegan)):
        return not run.is_settled
    return _is_taking(whole.events, read_ns) or _has_backlog(whole, read_ns) or _is_queued(whole, last)


def _is_taking(events: Iterable[Observed], read_ns: int) -> bool:
    """Whether an inbox took or was offered a message after the read. Duplicates count: they delay a backlog too."""
    later = (observed.event for observed in of_kinds(events, EventTaken, CallBegan) if observed.time_ns > read_ns)
    return any(not isinstance(event, CallBegan) or event.function == TAKE for event in later)


def _is_queued(run: Recording, last: LastRead) -> bool:
    """Whether a queue did not drain between its last message and the read; one may be waiting out `visibility`."""
    service_of = run.topology.service_of
    queues = {name for name, facts in run.known_of.items() if Drained in facts.system_events}
    if not queues:
        return False
    sent_ns: dict[str, int] = defaultdict(int)  # by service: when it last acknowledged a message
    for sent in last.asked:
        if sent.outcome == "ok" and sent.return_ns is not None and sent.return_ns < last.invoke_ns:
            sent_ns[service_of(sent.node)] = max(sent_ns[service_of(sent.node)], sent.return_ns)
    drained_ns: dict[str, int] = {}
    leaders: dict[str, NodeId] = {}  # a leader that was replaced lacks the later messages
    sends: dict[int, str] = {}  # process -> the service that it sends to
    for observed in _until(run, last.invoke_ns, CallBegan, CallEnded, RoleChanged, Drained):
        match observed.event:
            case CallBegan(process, function="send" | "send_once", service=service):
                sends[process] = service
            case CallEnded(process, outcome) if process in sends:
                service = sends.pop(process)
                if outcome == "ok":
                    sent_ns[service] = max(sent_ns[service], observed.time_ns)
            case RoleChanged(role="leader"):
                leaders[service_of(observed.node)] = observed.node
            case Drained() if leaders.get(service_of(observed.node), observed.node) == observed.node:
                drained_ns[service_of(observed.node)] = observed.time_ns
    return any(drained_ns.get(queue, -1) < sent_ns[queue] for queue in queues & sent_ns.keys())


def _has_backlog(run: Recording, read_ns: int) -> bool:
    """Whether a log had acknowledged records at the read that a consumer group had not processed.

    A consumer fetches from an offset only when it is done with all records before it, whenever it commits them.
    """
    readers = _readers(run)
    fetched = _fetched(run, read_ns, readers.groups)
    return any(
        min(fetched[log, key].values(), default=-1) < end or not readers.of_log[log] <= fetched[log, key].keys()
        for (log, key), end in _ends(run, read_ns).items()
    )


def _ends(run: Recording, read_ns: int) -> dict[LogPartition, int]:
    """The offset after the last acknowledged record of each partition. Answers need not come in order of offsets."""
    offsets: dict[LogPartition, set[int]] = defaultdict(set)
    appends: dict[int, tuple[LogPartition, int]] = {}  # process -> (partition, number of records)
    for observed in _until(run, read_ns, CallBegan, CallEnded):
        match observed.event:
            case CallBegan(process, function="append", service=log, key=key, value=(*_, tuple(), tuple(records))):
                appends[process] = (log, key), len(records)
            case CallEnded(process, outcome, first) if process in appends:
                partition, count = appends.pop(process)
                if outcome == "ok" and isinstance(first, int):
                    assigned = range(first, first + count)
                    if not offsets[partition].isdisjoint(assigned):  # assigned twice: the log has lost its tail
                        offsets[partition] = {offset for offset in offsets[partition] if offset < first}
                    offsets[partition].update(assigned)
    return {partition: max(taken, default=-1) + 1 for partition, taken in offsets.items()}


def _fetched(run: Recording, read_ns: int, groups: dict[str, str]) -> dict[LogPartition, dict[str, int]]:
    """The offset of each group's last fetch, by partition. Fetches by a member that lost the partition are ignored."""
    fetched: dict[LogPartition, dict[str, int]] = defaultdict(dict)
    holders: dict[tuple[str, str], tuple[int, NodeId]] = {}  # (group, partition) -> (since which generation, member)
    attends: dict[int, str] = {}  # process -> its group
    for observed in _until(run, read_ns, CallBegan, CallEnded):
        match observed.event:
            case CallBegan(function="read", service=log, key=key, value=(int(offset), int(), bool(), *_)):
                service = run.topology.service_of(observed.node)
                group = groups.get(service, service)
                if holders.get((group, key), (0, observed.node))[1] == observed.node:
                    fetched[log, key][group] = offset
            case CallBegan(process, function="attend", key=name):
                attends[process] = f"group {name}"
            case CallEnded(process, _, assignment) if process in attends:
                group = attends.pop(process)
                if not isinstance(assignment, tuple):
                    continue
                for share in assignment:
                    match share:
                        case (int(number), int(since), *_):
                            held = (since, observed.node)
                            holders[group, str(number)] = max(held, holders.get((group, str(number)), held))
    return fetched


def _readers(run: Recording) -> Readers:
    """Which groups must read each log. It uses the calls of the whole run, since a group may never get to fetch."""
    groups: dict[str, str] = {}
    logs: dict[tuple[str, str], set[str]] = defaultdict(set)  # (service, function) -> the services that it called
    for observed in of_kinds(run.events, CallBegan):
        if isinstance(call := observed.event, CallBegan):
            service = run.topology.service_of(observed.node)
            logs[service, call.function].add(call.service)
            if call.function == "attend":
                groups.setdefault(service, f"group {call.key}")
    of_log: dict[str, set[str]] = defaultdict(set)
    callers = {service for service, _ in logs}
    written = set[str]().union(*(logs[service, "append"] for service in callers))
    for service, facts in run.known_of.items():
        read = logs[service, "read"]
        looked_up = logs[service, "leads"] - logs[service, "append"]  # it looked up leaders, but not to append
        is_silent = service not in callers and Lagged in facts.system_events  # then its log is not known
        for log in written if is_silent else looked_up | read if service in groups else looked_up - read:
            of_log[log].add(groups.get(service, service))
    return Readers(groups, of_log)


def _until(run: Recording, end_ns: int, *kinds: type[Event]) -> Iterator[Observed]:
    return takewhile(lambda observed: observed.time_ns <= end_ns, of_kinds(run.events, *kinds))


def delivered(
    history: Sequence[Operation], events: Iterable[Observed] = (), *, run: Recording | None = None
) -> Verdict:
    """By the last read, each acknowledged message has taken effect exactly once, and no refused one has.

    Sound and complete for that read, if all messages in flight have been handled by then, and messages are unique.

    Returns: unknown if messages are missing while consumers were still at work, or had not come to the end of a log
        or of a queue.
    """
    refuse_unknown(history, (SENDS, READS), "delivered")
    effects = effects_in(history, events, run=run)
    if effects is None:
        return verdict_of({}, checked=0, method="the last read", unknown="no client read the effects of the messages")
    anomalies = {
        "message-lost": [_case("{} was acknowledged, and had no effect", message) for message in effects.lost],
        "message-doubled": [_case("{} took effect twice", message) for message in effects.doubled],
        "message-phantom": [
            _case("{} had an effect, but was refused or not sent", message) for message in effects.phantom
        ],
    }
    anomalies = {
        kind: with_operations(cases, "message", history, "send", effects.read_index)
        for kind, cases in anomalies.items()
    }
    suspected = None
    if effects.is_too_soon:
        first = anomalies.pop("message-lost")[0] | {"what": LACKING.format(len(effects.lost))}
        suspected = violation_of("message-lost", first, history)
    unknown = TOO_SOON.format(len(effects.lost)) if effects.is_too_soon else "" if effects.certain else NO_MESSAGE
    return verdict_of(
        anomalies,
        history=history,
        suspected=suspected,
        checked=effects.certain,
        method="the last read",
        unknown=unknown,
    )


def _case(template: str, message: Any) -> dict[str, Any]:
    return {"message": message, "what": template.format(f"message {message}")}


DELIVERED = Checker(
    "delivered",
    delivered,
    lambda run: delivered(run.history, run=run),
    models=("messages",),
    bytes_an_operation=400,
    reads_the_end=True,
    needs_final_reads=True,
    finds=("lost-write", "duplicate-delivery", "phantom-element"),
    properties=("one effect for each message",),
)

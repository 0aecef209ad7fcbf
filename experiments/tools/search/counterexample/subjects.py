"""Traces the subject of a violation, a message or some transfers, through the calls between services."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.distributed import Decided, EventTaken, Promised, TakenBack
from splitbrain.actors.events.groups import RoleInGroup
from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.actors.message import NodeId
from splitbrain.actors.request_formats import FIRST_BALANCE
from splitbrain.experiments.measure.checkers.final_state.transfers import changes_of
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.tools.search.counterexample.focus import Focus

TRANSFERS = 2  # maximum number to trace
APPLYING = ("do", "commit")  # the calls that move money


class Step(NamedTuple):
    """Something that happened to the subject."""

    time_ns: int
    text: str
    is_named: bool = False  # it involves the message that the reason names


class Trace(NamedTuple):
    """What a story shows of its subject."""

    steps: Sequence[Step] = ()
    named: frozenset[int] = frozenset()  # history indexes of the operations that the reason is about
    related: frozenset[int] = frozenset()  # history indexes of the operations that probably explain it


class Call(NamedTuple):
    """A call between services."""

    caller: NodeId
    began_ns: int
    request: CallBegan
    end: CallEnded | None = None  # None if the caller crashed first
    answered_ns: int | None = None  # when its end was recorded

    @property
    def outcome(self) -> str:
        """ok, fail or info, as for an operation."""
        return "info" if self.end is None else self.end.outcome

    @property
    def result(self) -> Any:
        """What it returned; None unless it succeeded."""
        return self.end.value if self.end is not None and self.end.outcome == "ok" else None


def trace_of(recording: Recording, named: Focus) -> Trace:
    """The trace of the message, or of the transfers behind the balances, that a reason names; else an empty one."""
    if named.message is not None:
        return _of_message(recording, named.message, _calls(recording))
    if any(operation.function == "transfer" and isinstance(operation.value, tuple) for operation in recording.history):
        for index, operation in enumerate(recording.history):
            if named.names(operation, 0, index) and operation.function == "read" and operation.outcome == "ok":
                return _of_transfers(recording, operation, _calls(recording))
    return Trace()


def _calls(recording: Recording) -> list[Call]:
    """All calls between services, in the order of their starts."""
    calls: list[Call] = []
    pending: dict[int, int] = {}  # process -> its call's index
    for observed in of_kinds(recording.events, CallBegan, CallEnded):
        if isinstance(observed.event, CallBegan):
            pending[observed.event.process] = len(calls)
            calls.append(Call(observed.node, observed.time_ns, observed.event))
        elif isinstance(observed.event, CallEnded) and (index := pending.pop(observed.event.process, None)) is not None:
            calls[index] = calls[index]._replace(end=observed.event, answered_ns=observed.time_ns)
    return calls


def _step(recording: Recording, call: Call, arguments: str, success: str = "succeeds", *, is_named: bool) -> Step:
    """A call in the form of an operation: "bank1: east.do(...) succeeds (sent at 3.0 ms)"."""
    name = recording.topology.name
    text = f"{name(call.caller)}: {call.request.service}.{call.request.function}({arguments})"
    if call.end is None or call.outcome == "info":
        why = f"{name(call.caller)} never gets a response" if call.end is None else call.end.error
        return Step(call.began_ns, f"{text} is sent, outcome unknown: {why}", is_named)
    outcome = success if call.outcome == "ok" else f"fails ({call.end.error})"
    text = f"{text} {outcome} (sent at {call.began_ns / 1e6:.1f} ms)"
    return Step(call.answered_ns or call.began_ns, text, is_named)


def _records(value: Any) -> Iterator[tuple[str, int]]:
    """The messages anywhere in a value. Each travels as a pair of its request's name and its number."""
    if isinstance(value, tuple):
        if len(value) == 2 and isinstance(value[0], str) and isinstance(value[1], int):
            yield value
        else:
            for part in value:
                yield from _records(part)


def _offsets(call: Call) -> dict[int, int]:
    """Offset -> message, as a successful append to a partitioned log or a read from it shows them."""
    match call.request.function, call.result:
        case "append", int(first):
            return {offset: number for offset, (_, number) in enumerate(_records(call.request.value), first)}
        case "read", (int(), int(), tuple(batches), *_):
            return {offset: number for batch in batches for offset, (_, number) in enumerate(_records(batch), batch[0])}
    return {}


def _of_message(recording: Recording, message: int, calls: Sequence[Call]) -> Trace:
    """Each call that carries a message, its effects, and what else happened at its offsets of a log."""
    history = recording.history
    sends = [index for index, entry in enumerate(history) if entry.function == "send" and entry.value == message]
    reads = [index for index, entry in enumerate(history) if entry.function == "read" and entry.outcome == "ok"]
    last_read = sorted(reads, key=lambda index: history[index].invoke_ns)[-1:]
    carried = (record for call in calls for record in _records(call.request.value))
    names = {name for name, number in carried if number == message}
    steps = [step for call in calls if (step := _carrying(recording, call, message, names))]
    for entry in of_kinds(recording.events, EventTaken):
        if isinstance(entry.event, EventTaken) and entry.event.key in names:
            steps.append(
                Step(entry.time_ns, f"message {message} takes effect at {recording.topology.name(entry.node)}", True)
            )
    steps += _at_its_offsets(recording, message, calls)
    return Trace(steps, named=frozenset(sends + last_read))


def _carrying(recording: Recording, call: Call, message: int, names: set[str]) -> Step | None:
    """A call that sends or returns a message; None if it does neither."""
    request, label = call.request, f"message {message}"
    partition = f"partition {request.key}" if request.function in ("append", "read") else ""
    offset = next((f" at offset {offset}" for offset, number in _offsets(call).items() if number == message), "")
    if request.key in names or any(name in names for name, _ in _records(request.value)):
        return _step(recording, call, ", ".join(filter(None, (partition, label))), f"succeeds{offset}", is_named=True)
    if any(name in names for name, _ in _records(call.result)):
        return _step(recording, call, partition, f"returns {label}{offset}", is_named=True)
    return None


def _at_its_offsets(recording: Recording, message: int, calls: Sequence[Call]) -> Iterator[Step]:
    """The first call that shows another message at an offset of `message`, and the leaders until then."""
    first_seen: dict[
        tuple[str, str, int], int
    ] = {}  # (log, partition, offset) -> when the message was first seen there
    for call in calls:
        for offset, number in _offsets(call).items():
            if number == message:
                first_seen.setdefault((call.request.service, call.request.key, offset), call.began_ns)
    for (log, partition, offset), since_ns in first_seen.items():
        on_partition = (call for call in calls if (call.request.service, call.request.key) == (log, partition))
        other = next((call for call in on_partition if _offsets(call).get(offset, message) != message), None)
        if other is None:
            continue
        verb = "stores" if other.request.function == "append" else "returns"
        success = f"{verb} message {_offsets(other)[offset]} at offset {offset}, the offset of message {message}"
        step = _step(recording, other, f"partition {partition}", success, is_named=False)
        yield step
        leaders = list(_leaders(recording, log, partition))
        yield from [election for election in leaders if election.time_ns <= since_ns][-1:]
        yield from (election for election in leaders if since_ns < election.time_ns <= step.time_ns)


def _leaders(recording: Recording, log: str, partition: str) -> Iterator[Step]:
    """Each time that a server becomes the leader of a partition."""
    topology = recording.topology
    for observed in of_kinds(recording.events, RoleInGroup):
        match observed.event:
            case RoleInGroup(group, RoleChanged("leader", epoch)):
                if (topology.service_of(observed.node), str(group)) == (log, partition):
                    who = topology.name(observed.node)
                    yield Step(observed.time_ns, f"{who} becomes leader of partition {partition} in epoch {epoch}")


def _request_of(key: str) -> str:
    """The client's request that a saga's step or a transaction belongs to: "4.2" of "4.2.0"."""
    return key.rpartition(".")[0]


def _of_transfers(recording: Recording, read: Operation, calls: Sequence[Call]) -> Trace:
    """The transfers that most probably explain a read's balances, with their calls and the participants' events."""
    balances: dict[str, int] = dict(read.result)  # type: ignore[arg-type]
    missing = abs(sum(balances.values()) - FIRST_BALANCE * len(balances))
    calls_of: dict[str, list[Call]] = defaultdict(list)
    for call in calls:
        calls_of[_request_of(call.request.key)].append(call)
    serials: Counter[int] = Counter()
    ranked = []
    for index, operation in enumerate(recording.history):
        serials[operation.process] += 1
        is_earlier = operation.function == "transfer" and operation.invoke_ns <= (read.return_ns or 0)
        if is_earlier and not balances.keys().isdisjoint(changes_of(operation)):
            request = f"{operation.process}.{serials[operation.process]}"
            ranked.append((_suspicion(operation, calls_of[request], read, missing), index, request))
    chosen = {request: index for _, index, request in sorted(ranked)[-TRANSFERS:]}
    steps = [
        _step(recording, call, _arguments(call, index), is_named=False)
        for request, index in chosen.items()
        for call in _without_repeats(calls_of[request])
    ]
    return Trace([*steps, *_at_participants(recording, chosen)], related=frozenset(chosen.values()))


def _suspicion(transfer: Operation, calls: Sequence[Call], read: Operation, missing: int) -> int:
    """A score for how probably a transfer explains a read whose total is off by `missing`."""
    last = {call.request.service: call for call in calls}
    applied = sum(call.request.function in APPLYING and call.outcome != "fail" for call in last.values())
    is_partial = applied not in (0, len(last)) or (applied > 0) != (transfer.outcome == "ok")
    has_the_amount = missing in map(abs, changes_of(transfer).values())
    is_troubled = transfer.outcome == "info" or any(call.outcome == "info" for call in calls)
    is_concurrent = (transfer.ended_ns or read.invoke_ns) >= read.invoke_ns
    return 2 * is_partial + 3 * has_the_amount + is_troubled + 2 * is_concurrent


def _without_repeats(calls: Sequence[Call]) -> list[Call]:
    """The first call of each kind and outcome: a coordinator may repeat one until it gets an answer."""
    first: dict[tuple[str, str, str], Call] = {}
    for call in calls:
        first.setdefault((call.request.service, call.request.function, call.outcome), call)
    return list(first.values())


def _arguments(call: Call, index: int) -> str:
    """A step's change of an account, and the transfer that it belongs to: "east/k1 -5, for operation 7"."""
    changes = (f"{account} {amount:+}" for account, amount in _records(call.request.value))
    return ", ".join((*changes, f"for operation {index}"))


def _at_participants(recording: Recording, indexes: dict[str, int]) -> Iterator[Step]:
    """What participants did for some transfers. `indexes` maps their requests to their history indexes."""
    for observed in of_kinds(recording.events, Promised, Decided, TakenBack):
        match observed.event:
            case Promised(key):
                did = "prepares"
            case Decided(key, committed):
                did = "commits" if committed else "aborts"
            case TakenBack(key):
                did = "undoes"
            case _:
                continue
        if (index := indexes.get(_request_of(key))) is not None:
            yield Step(
                observed.time_ns, f"{recording.topology.name(observed.node)} {did} its part of operation {index}"
            )

"""Summarises a run in the few lines that help most to find its bug."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from heapq import merge
from operator import attrgetter
from typing import Literal, NamedTuple

from splitbrain.actors.errors import meaning_of
from splitbrain.actors.history import Operation, Retried
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.experiments.hunt.events_told import FIRST, LAST, NAMED, SECOND, Teller
from splitbrain.experiments.hunt.mentions import Mentions, mentions
from splitbrain.experiments.hunt.overhearing import Overheard, answer_to, overhear
from splitbrain.experiments.hunt.trial import run_in_memory
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.recording import Observed, Recording
from splitbrain.experiments.run import runner

FEW, MOST = 8, 24  # lines
READS = ("read", "get")


class Line(NamedTuple):
    """Something that happened."""

    time_ns: int
    weight: int
    text: str
    kind: Literal["fault", "event", "operation", "end"] = "event"

    @property
    def is_named(self) -> bool:
        """Whether the reason mentions it."""
        return self.weight == NAMED

    def written(self) -> str:
        """The line with its time, and a mark if the reason mentions it."""
        return f"{'>' if self.is_named else ' '}{self.time_ns / 1e6:9.1f} ms  {self.text}"


def story_of(plan: Plan, reason: str, *, most: int = MOST) -> list[Line]:
    """Simulate a plan and describe the events that led to a violation.

    Args:
        reason: the checker's reason; the indices, keys and operations that it mentions have priority.
        most: lines; see `shortened`.
    """
    return shortened(everything_of(plan, reason), most)


def everything_of(plan: Plan, reason: str) -> list[Line]:
    """Simulate a plan, and put all its events into words."""
    ran = run_in_memory(plan, runner.controller_of(plan), with_digest=False)
    lines = everything(ran.recording, reason, overhear(plan))
    if ran.failure is not None:
        lines.append(Line(ran.ended_ns, NAMED if ran.failed == reason else FIRST, ran.failed))
    return lines


def everything(recording: Recording, reason: str, heard: Sequence[Overheard]) -> list[Line]:
    """Faults, server events and operations in time order. Lines of the same moment keep their order.

    Args:
        heard: the run's messages, which show the servers that answered and voted.
    """
    lines = (*_faults(recording), *_happened(recording, mentions(reason), heard))
    return sorted(lines, key=lambda line: line.time_ns)


def shortened(lines: list[Line], most: int = MOST) -> list[Line]:
    """The important lines up to the last one that the reason names; if these are few, less important ones too.

    If there are still too many, named lines and faults have priority, then the latest of the others. A reason that
    names nothing is about something that did not happen. Then the earliest lines and the final state are kept.
    """
    named_ns = [line.time_ns for line in lines if line.is_named]
    end_ns = max(named_ns or [line.time_ns for line in lines if line.kind == "end"])
    lines = [line for line in lines if line.time_ns <= end_ns and not (named_ns and line.kind == "end")]
    for weight in (LAST, SECOND):
        kept = [line for line in lines if line.weight <= weight]
        if (FEW if weight == SECOND else 0) <= len(kept) <= most:
            return kept
    late = -1 if named_ns else 1
    ranked = sorted(
        lines,
        key=lambda line: (not line.is_named and line.kind not in ("fault", "end"), line.weight, late * line.time_ns),
    )
    return sorted(ranked[:most], key=lines.index)


def _faults(recording: Recording) -> Iterator[Line]:
    """Each fault's beginning and end, unless a node's own start says that it is over."""
    started = {(one.time_ns, one.node) for one in recording.events if isinstance(one.event, NodeStarted)}
    to_the_end = [fault.healed_ns for fault in recording.faults if (fault.healed_ns or 0) >= recording.duration_ns]
    for fault in recording.faults:
        yield Line(fault.injected_ns, FIRST, f"{fault.fault}: {fault.detail}", "fault")
        healed_ns = fault.healed_ns
        if healed_ns is None or healed_ns in (fault.injected_ns, *to_the_end):
            continue
        if not fault.nodes or any((healed_ns, node) not in started for node in fault.nodes):
            yield Line(healed_ns, FIRST, f"{fault.fault} is over ({fault.detail})", "fault")
    if to_the_end:
        yield Line(min(filter(None, to_the_end)), FIRST, "the workload ends, and with it all faults", "fault")


def _happened(recording: Recording, named: Mentions, heard: Sequence[Overheard]) -> Iterator[Line]:
    """Events and operations in one order; an answer comes with its server's state at that time."""
    teller = Teller(recording.topology.name, named, heard)
    felled = {(fault.injected_ns, node) for fault in recording.faults for node in fault.nodes}
    asked = sorted(_asked(recording, named, heard), key=lambda one: one.time_ns)
    both: Iterable[Observed | Asked] = merge(recording.events, asked, key=attrgetter("time_ns"))
    found: dict[str, object] = {}  # key -> last value read
    end_ns: int | None = recording.duration_ns
    for one in both:
        if end_ns is not None and one.time_ns >= end_ns:
            yield _end(recording, teller)
            end_ns = None
        if isinstance(one, Asked):
            operation, weight = one.operation, one.weight
            if operation.function in READS and operation.outcome == "ok":
                is_news = found.get(operation.key, ...) != operation.result
                found[operation.key] = operation.result
                weight = weight if is_news or weight == NAMED else LAST
            yield Line(one.time_ns, weight, _operation(one, recording, teller), "operation")
            continue
        described = teller.tell(one)
        if described is None or (isinstance(one.event, NodeStopped) and (one.time_ns, one.node) in felled):
            continue
        weight, text = described
        yield Line(one.time_ns, NAMED if _is_retry_of_named(one, asked) else weight, text)
    if end_ns is not None:
        yield _end(recording, teller)


def _end(recording: Recording, teller: Teller) -> Line:
    """The servers' states when the workload ended."""
    servers = ", ".join(map(teller.standing, recording.topology.servers))
    return Line(recording.duration_ns, FIRST, f"at the workload's end: {servers}", "end")


def _is_retry_of_named(one: Observed, asked: Iterable["Asked"]) -> bool:
    """Whether a client asks again for an operation that the reason names."""
    return isinstance(one.event, Retried) and any(
        each.weight == NAMED
        and each.operation.process == one.event.process
        and each.operation.invoke_ns <= one.time_ns <= (each.operation.ended_ns or one.time_ns)
        for each in asked
    )


class Asked(NamedTuple):
    """An operation at the time at which its answer left, or at which it was sent if none came."""

    time_ns: int
    weight: int
    place: int  # in the history
    operation: Operation
    answer: Overheard | None


def _asked(recording: Recording, named: Mentions, heard: Sequence[Overheard]) -> Iterator[Asked]:
    serials: Counter[int] = Counter()
    for place, one in enumerate(recording.history):
        serials[one.process] += 1
        weight = NAMED if named.names(one, serials[one.process]) else SECOND if one.key in named.keys else LAST
        answer = answer_to(one, heard)
        time_ns = answer.left_ns if answer else one.invoke_ns if one.return_ns is None else one.return_ns
        yield Asked(time_ns, weight, place, one, answer)


def _operation(asked: Asked, recording: Recording, teller: Teller) -> str:
    """An operation in words: "n1 answers c1's read 35 (process 6, asked at 977.9 ms) of k1: nothing"."""
    one = asked.operation
    what = f"{recording.topology.name(one.node)}'s {one.function} {asked.place} (process {one.process}"
    if one.return_ns is None:
        meaning = meaning_of(one.error)
        return f"{what}) of {_subject(one)}: {meaning.meaning if meaning else 'no answer'}"
    who = f"{teller.standing(asked.answer.sender)} answers " if asked.answer else ""
    ended = f"fails ({one.error})" if one.outcome == "fail" else _found(one)
    return f"{who}{what}, asked at {one.invoke_ns / 1e6:.1f} ms) of {_subject(one)}: {ended}"


def _subject(one: Operation) -> str:
    """The key, the value to write, and the values that the process had seen."""
    if one.function in ("put", "delete") and isinstance(one.value, tuple):
        new, *seen = one.value
        return f"{one.key if new is None else f'{new} to {one.key}'}, having seen {_value(tuple(seen))}"
    if one.function == "cas" and isinstance(one.value, tuple):
        return f"{one.value[0]} to {one.value[1]} in {one.key}"
    return one.key if one.value is None else f"{_value(one.value)} to {one.key}"


def _found(one: Operation) -> str:
    return _value(one.result) if one.function in READS else "done"


def _value(value: object) -> str:
    if value is None or value == ():
        return "nothing"
    return ", ".join(map(str, value)) if isinstance(value, tuple) else str(value)

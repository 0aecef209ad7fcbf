"""Summarises a run by its events and operations. `counterexample/causal_story.py` has replaced it."""

import re
import textwrap
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from heapq import merge
from operator import attrgetter
from typing import Literal, NamedTuple

from splitbrain.actors.errors import meaning_of
from splitbrain.actors.history import Operation, Retried
from splitbrain.cluster.journal import NodePaused, NodeResumed, NodeStopped
from splitbrain.compat.event_words import (
    FIRST,
    LAST,
    NAMED,
    SECOND,
    EventDescriber,
    election_weight,
)
from splitbrain.compat.message_capture import CapturedMessage, answer_to, capture_messages, votes
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.checkers.final_state.transfers import changes_of
from splitbrain.experiments.measure.checkers.old_verdicts import violation_in
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Observed, Recording
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import run_in_memory
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.counterexample.fault_words import fault_sentences
from splitbrain.experiments.tools.search.counterexample.focus import Focus, focus_on
from splitbrain.experiments.tools.search.counterexample.subjects import Trace, trace_of

FEW, MOST = 8, 24  # lines
READS = ("read", "get")
ANSWERED_BY = "answered by"
STEPS = {"r": "read", "w": "write"}
TIMES = {1: "once", 2: "twice"}
LONG_LIST = 12  # items

NOTATION = {
    r"^>": "The checker's message refers to the lines that are marked with >.",
    r"\bc\d+/\d+\b": "c1/4 means process 4 of client c1. A process sends one operation at a time.",
    r": [\w-]+\.\w+\(": "a1: b.f(...) means that server a1 calls the function f of the service b.",
    r"\bversion \d+": "Versions are numbered for this list only: the same number means the same content.",
    r"\bcommand \d+/\d+": "command 4/2 means the second operation of client process 4.",
}
"""A pattern in a written line -> the sentence that explains it."""


class Line(NamedTuple):
    """One line of a story: a fault, a server's event or a client's operation."""

    time_ns: int
    weight: int
    text: str
    kind: Literal["fault", "event", "operation", "end", "trace"] = "event"  # trace: see `subjects`

    @property
    def is_named(self) -> bool:
        """Whether the reason mentions it."""
        return self.weight == NAMED

    def written(self) -> str:
        """The line with its time, and a mark if the reason mentions it."""
        return f"{'>' if self.is_named else ' '}{self.time_ns / 1e6:9.1f} ms  {self.text}"

    def wrapped(self, width: int) -> list[str]:
        """The written line in rows of at most `width`. A long operation is broken before "answered by"."""
        written, indent = self.written(), " " * 17
        operation, words, server = written.partition(f" {ANSWERED_BY} ")
        parts = [operation, f"{indent}{words.lstrip()}{server}"] if words and len(written) > width else [written]
        wrapper = textwrap.TextWrapper(width, subsequent_indent=indent, break_on_hyphens=False)
        return [row for part in parts for row in wrapper.wrap(part)]


def legend(written: Sequence[str]) -> list[str]:
    """Sentences that explain the notation which these written lines use."""
    return [sentence for pattern, sentence in NOTATION.items() if any(re.search(pattern, line) for line in written)]


def story_of(plan: Plan, reason: str, *, violations: Sequence[Violation] = (), most: int = MOST) -> list[Line]:
    """Simulate a plan and describe the events that led to a violation.

    Args:
        reason: the verdict's text, which is parsed only if there are no violations.
        violations: the verdict's violations, whose operations, keys, log entries and terms have priority.
        most: the maximum number of lines; see `shortened`.
    """
    return shortened(everything_of(plan, reason, violations), most)


def everything_of(plan: Plan, reason: str, violations: Sequence[Violation] = ()) -> list[Line]:
    """Simulate a plan and describe all its events."""
    ran = run_in_memory(plan, runner.controller_of(plan), with_digest=False)
    lines = everything(ran.recording, reason, capture_messages(plan), violations)
    if ran.failure is not None:
        is_named = ran.failed == reason or any(
            violation.property == type(ran.failure).__name__ for violation in violations
        )
        lines.append(Line(ran.ended_ns, NAMED if is_named else FIRST, ran.failed))
    return lines


def everything(
    recording: Recording, reason: str, heard: Sequence[CapturedMessage], violations: Sequence[Violation] = ()
) -> list[Line]:
    """Faults, server events and operations in time order. Lines of the same moment keep their order.

    Args:
        heard: the run's messages, which show the servers that answered and voted.
    """
    focus = focus_on(violations or [violation_in(reason, recording.history)], recording)
    trace = trace_of(recording, focus, heard)
    steps = (Line(step.time_ns, NAMED if step.is_named else FIRST, step.text, "trace") for step in trace.steps)
    lines = (
        *(Line(time_ns, FIRST, text, "fault") for time_ns, text in fault_sentences(recording)),
        *_votes(recording, focus, heard),
        *steps,
        *_events_and_operations(recording, focus, heard, trace),
    )
    return sorted(lines, key=lambda line: line.time_ns)


def shortened(lines: list[Line], most: int = MOST) -> list[Line]:
    """The important lines up to the last one that the reason names; if these are few, less important ones too.

    If there are still too many, named lines and traces have priority, then faults, then the latest of the others. A
    reason that names nothing is about something that did not happen. Then the earliest lines and the final state are
    kept. A story with a trace needs none of the least important lines.
    """
    named_ns = [line.time_ns for line in lines if line.is_named]
    end_ns = max(named_ns or [line.time_ns for line in lines if line.kind == "end"])
    lines = [line for line in lines if line.time_ns <= end_ns and not (named_ns and line.kind == "end")]
    if any(line.kind == "trace" for line in lines):
        lines = [line for line in lines if line.weight < LAST]
    for weight in (LAST, SECOND):
        kept = [line for line in lines if line.weight <= weight]
        if (FEW if weight == SECOND else 0) <= len(kept) <= most:
            return kept
    late = -1 if named_ns else 1
    ranked = sorted(
        lines,
        key=lambda line: (_rank(line), line.weight, late * line.time_ns),
    )
    return sorted(ranked[:most], key=lines.index)


def _rank(line: Line) -> int:
    """A line's rank when there are too many; the lowest ranks stay."""
    return 0 if line.is_named or line.kind == "trace" else 1 if line.kind in ("fault", "end") else 2


def _votes(recording: Recording, named: Focus, heard: Sequence[CapturedMessage]) -> Iterator[Line]:
    """The votes of the elections that the reason is about."""
    name = recording.topology.name
    for (voter, candidate, term), sent_ns in votes(heard).items():
        if (weight := election_weight(term, named)) < LAST:
            yield Line(sent_ns, weight, f"{name(voter)} votes for {name(candidate)} in term {term}")


def _events_and_operations(
    recording: Recording, named: Focus, heard: Sequence[CapturedMessage], trace: Trace
) -> Iterator[Line]:
    """Events and operations in time order. An answer is shown with its server's state at that time."""
    describer = EventDescriber(recording.topology.name, named, heard)
    implied = _implied_by_faults(recording)
    operations = sorted(_timed_operations(recording, named, heard, trace), key=lambda item: item.time_ns)
    timeline: Iterable[Observed | TimedOperation] = merge(recording.events, operations, key=attrgetter("time_ns"))
    last_read: dict[str, object] = {}  # key -> last value read
    end_ns: int | None = recording.duration_ns
    for item in timeline:
        if end_ns is not None and item.time_ns >= end_ns:
            yield _end(recording, describer)
            end_ns = None
        if isinstance(item, TimedOperation):
            operation, weight = item.operation, item.weight
            if operation.function in READS and operation.outcome == "ok":
                is_news = last_read.get(operation.key, ...) != operation.result
                last_read[operation.key] = operation.result
                weight = weight if is_news or weight == NAMED else LAST
            text = _operation(item, recording, describer, named)
            yield Line(item.time_ns, weight, text, "trace" if item.place in trace.related else "operation")
            continue
        described = describer.describe(item)
        if described is None or (type(item.event), item.time_ns, item.node) in implied:
            continue
        weight, text = described
        yield Line(item.time_ns, NAMED if _is_retry_of_named(item, operations) else weight, text)
    if end_ns is not None:
        yield _end(recording, describer)
    if recording.final is not None and recording.final.reads_from_ns is not None:
        yield Line(recording.end_ns, FIRST, "the final reads end", "end")


def _implied_by_faults(recording: Recording) -> set[tuple[type, int | None, int]]:
    """(kind, time, node) of the events that would only repeat the line of a fault."""
    return {
        (kind, time_ns, node)
        for fault in recording.faults
        for node in fault.nodes
        for kind, time_ns in (
            (NodeStopped, fault.injected_ns),
            (NodePaused, fault.injected_ns),
            (NodeResumed, fault.healed_ns if (fault.healed_ns or 0) < recording.duration_ns else None),
        )
    }


def _end(recording: Recording, describer: EventDescriber) -> Line:
    """The servers' states when the workload ended."""
    topology = recording.topology
    states = [state for server in topology.servers if (state := describer.standing(server)) != topology.name(server)]
    text = f"state at the end of the workload: {', '.join(states)}" if states else "the clients stop sending"
    return Line(recording.duration_ns, FIRST, text, "end")


def _is_retry_of_named(observed: Observed, operations: Iterable[TimedOperation]) -> bool:
    """Whether an event is the retry of an operation that the reason names."""
    return isinstance(observed.event, Retried) and any(
        timed.weight == NAMED
        and timed.operation.process == observed.event.process
        and timed.operation.invoke_ns <= observed.time_ns <= (timed.operation.ended_ns or observed.time_ns)
        for timed in operations
    )


class TimedOperation(NamedTuple):
    """An operation at the time when its reply was sent or, without a reply, when the client sent it."""

    time_ns: int
    weight: int
    place: int  # its index in the history
    operation: Operation
    answer: CapturedMessage | None


def _timed_operations(
    recording: Recording, named: Focus, heard: Sequence[CapturedMessage], trace: Trace
) -> Iterator[TimedOperation]:
    serials: Counter[int] = Counter()
    for index, operation in enumerate(recording.history):
        serials[operation.process] += 1
        is_named = index in trace.named or named.names(operation, serials[operation.process], index)
        weight = (
            NAMED if is_named else FIRST if index in trace.related else SECOND if operation.key in named.keys else LAST
        )
        answer = answer_to(operation, heard)
        time_ns = (
            answer.left_ns if answer else operation.invoke_ns if operation.return_ns is None else operation.return_ns
        )
        yield TimedOperation(time_ns, weight, index, operation, answer)


def _operation(timed: TimedOperation, recording: Recording, describer: EventDescriber, named: Focus) -> str:
    """An operation in words: "c1/6: read(k1) returns 5 (operation 35, sent at 977.9 ms), answered by n1"."""
    operation = timed.operation
    call = f"{recording.topology.name(operation.node)}/{operation.process}: {_call(operation)}"
    number = f"{'txn' if operation.function == 'txn' else 'operation'} {timed.place}"
    if operation.return_ns is None:
        meaning = meaning_of(operation.error)
        why = meaning.meaning if meaning else "no answer"
        return f"{call} is sent, outcome unknown: {why} ({number})"
    server = f", {ANSWERED_BY} {describer.standing(timed.answer.sender)}" if timed.answer else ""
    return f"{call} {_outcome(operation, named)} ({number}, sent at {operation.invoke_ns / 1e6:.1f} ms){server}"


def _call(operation: Operation) -> str:
    """An operation as a call: "write(k1, 5)". A put or delete also shows the values that its context covers."""
    if operation.function in ("put", "delete") and isinstance(operation.value, tuple):
        new, *seen = operation.value
        context = f"after reading {_value(tuple(seen))}" if seen else "with an empty context"
        return f"{operation.function}({operation.key}{'' if new is None else f', {new}'}) {context}"
    if operation.function == "cas" and isinstance(operation.value, tuple):
        return f"cas({operation.key}, from {_value(operation.value[0])} to {operation.value[1]})"
    if operation.function == "txn" and isinstance(operation.value, tuple):
        steps = (
            operation.result if operation.outcome == "ok" and isinstance(operation.result, tuple) else operation.value
        )
        return f"txn({'; '.join(_step(step, has_result=steps is operation.result) for step in steps)})"
    if operation.function == "transfer" and isinstance(operation.value, tuple):
        return f"transfer({', '.join(f'{account} {amount:+}' for account, amount in changes_of(operation).items())})"
    arguments = (operation.key, "" if operation.value is None else _value(operation.value))
    return f"{operation.function}({', '.join(filter(None, arguments))})"


def _step(step: object, *, has_result: bool) -> str:
    """One step of a transaction: "read k1 = 5", "write k1 = 6". An unanswered read has no value."""
    if not isinstance(step, tuple) or len(step) != 3:
        return _value(step)
    kind, key, value = step
    access = f"{STEPS.get(kind, kind)} {_value(key)}"
    return access if value is None and not has_result else f"{access} = {_value(value)}"


def _outcome(operation: Operation, named: Focus) -> str:
    """An operation's outcome. Of a read of all messages only the one that the reason names is shown."""
    if named.message is not None and operation.function in READS and isinstance(operation.result, tuple):
        occurrences = _times_in(operation.result, named.message, "message ")
        return f"returns {counted(len(operation.result), 'message')}, {occurrences}"
    if operation.function == "cas" and operation.error == "compare-failed":
        return f"fails: it finds {_value(operation.result, named.values)}"
    if operation.outcome == "fail":
        return f"fails ({operation.error})"
    return f"returns {_value(operation.result, named.values)}" if operation.function in READS else "succeeds"


def _times_in(items: tuple[object, ...], item: object, noun: str = "") -> str:
    count = items.count(item)
    return f"with {noun}{item} {TIMES.get(count, f'{count} times')}" if count else f"without {noun}{item}"


def _value(value: object, wanted: Sequence[object] = ()) -> str:
    """A value in words. Of a long list only its length is shown, and how often it has the wanted items."""
    if value is None or value == ():
        return "nothing"
    if not isinstance(value, tuple):
        return str(value)
    if wanted and len(value) > LONG_LIST:
        return f"[{len(value)} values, {' and '.join(_times_in(value, item) for item in wanted)}]"
    return f"[{', '.join(_value(item, wanted) for item in value)}]"

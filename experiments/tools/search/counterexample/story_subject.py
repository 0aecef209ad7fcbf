"""Finds what a violation is about in a run's steps: some operations, a key, a slot or a log entry."""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import msgspec

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed, Compacted, LogChanged, StateSummed
from splitbrain.actors.history import Operation
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.programs import lines
from splitbrain.cluster.journal import InvariantBroken
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.tools.search.counterexample.focus import Focus, focus_on
from splitbrain.experiments.tools.search.counterexample.operation_steps import OperationSteps
from splitbrain.experiments.tools.search.counterexample.state_changes import Attribute, Change
from splitbrain.experiments.tools.search.counterexample.steps import Execution, Sent, Step
from splitbrain.experiments.tools.search.counterexample.subjects import trace_of
from splitbrain.experiments.tools.search.counterexample.value_words import atoms

MOST_SOURCES = 3  # operations that wrote what the named ones returned
FEW_VALUES = 3  # of more that are returned, only the one that the checker names is followed
MOST_OF_A_KEY = 4  # operations
NUMBERING = ("msg_id", "in_reply_to")  # fields of a program's messages


class Subject:
    """What the violations that a verdict's reason describes are about.

    Attributes:
        marked: the steps that the checker's message refers to.
        operations: the history indexes of the operations that it names, and of those that explain them.
        sources: those of `operations` that only wrote a value that matters.
        end: the index of the last step that can have led to the violation.
    """

    def __init__(self, execution: Execution, violations: Sequence[Violation]) -> None:
        self._execution, self.work = execution, OperationSteps(execution)
        self._violations = [violation for violation in violations if violation.in_reason]
        focus = self._focus = focus_on(violations, execution.recording)
        self.values = focus.values
        self.key: str | None = None
        self.field: tuple[str, int] | None = None  # of messages: ("slot", 5)
        self._is_field_a_key = False  # servers keep their state by it, so other values are other subjects
        trace = trace_of(execution.recording, focus)
        commands = [self.work.commands[name] for name in focus.commands if name in self.work.commands]
        self.named = focus.operations | trace.named
        self.operations = {*self.named, *trace.related, *self.work.named_in(commands)}
        self.sources = set(sources_of(execution.recording.history, self.named, focus)) - self.operations
        self.operations |= self.sources
        self._of_entries = set(self._entry_steps())
        failing = self._failing_step()
        self.marked = {*self._ends_of_named(), *self._leaders(), *self._last_of_entries()}
        if failing is not None:
            self.marked.update([failing.index], self._writes_of_operands(failing))
            if not self._take_differences(failing):
                self._take_from(failing)
        elif not self.operations and not self._of_entries:
            self.key = min(focus.keys, default=None)
            self.marked.update(self._named_by_own_check())
        self.end = failing.index if failing else max(self.marked, default=len(execution.steps) - 1)
        self.operations.update(self._carriers())

    def has_step(self, step: Step) -> bool:
        """Whether a step is about the subject."""
        if step.index in self._of_entries or any(self.has_change(change) for change in step.changes):
            return True
        ends = self.work.ends.get(step.index, ())
        return any(index in self.operations for _, index in ends) or any(map(self.has_message, _messages(step)))

    def has_message(self, send: Sent) -> bool:
        """Whether a message is about the subject."""
        if self._carries(send.message):
            return True
        return not self._has_other_value(send.message) and not self.operations.isdisjoint(self.work.of(send))

    def has_change(self, change: Change) -> bool:
        """Whether a change is one of the subject's key or slot."""
        keys = keys_of(change)
        return self.key in keys or (self.field is not None and self._is_field_a_key and self.field[1] in keys[:1])

    def is_other_value(self, value: Any) -> bool:
        """Whether a value holds commands, and none of the subject's operations."""
        operations = self.work.named_in(value)
        return bool(operations) and operations.isdisjoint(self.operations)

    def is_other_step(self, step: Step) -> bool:
        """Whether a step is only about other operations or slots. One about none, such as a vote, is not."""
        is_about_any = self.work.of_step[step.index] or any(map(self.is_other_message, _messages(step)))
        return bool(is_about_any) and not self.has_step(step)

    def is_other_message(self, send: Sent) -> bool:
        """As `is_other_step`."""
        return bool(self.work.of(send) or self._has_other_value(send.message)) and not self.has_message(send)

    def _carries(self, message: Message) -> bool:
        if isinstance(message, lines.Line):
            return any(atom in self.values[:1] for atom in atoms(list(content_of(message).values())))
        if self.field is not None:
            return getattr(message, self.field[0], None) == self.field[1]
        return self.key is not None and self.key in atoms(message)

    def _has_other_value(self, message: Message) -> bool:
        if self.field is None or not self._is_field_a_key:
            return False
        name, value = self.field
        return bool(getattr(message, name, value) != value)

    # what the checker names

    def _ends_of_named(self) -> Iterator[int]:
        return (step for step, ends in self.work.ends.items() if any(index in self.named for _, index in ends))

    def _steps_in_time(self) -> Iterator[Step]:
        until_ns = max((violation.time_ns or 0 for violation in self._violations), default=0)
        return (step for step in self._execution.steps if not until_ns or step.time_ns <= until_ns)

    def _named_by_own_check(self) -> list[int]:
        """The last step up to the time that the user's own check gives, on one of its nodes if it names any."""
        recording = self._execution.recording
        if not recording.own.checks or not any(violation.time_ns for violation in self._violations):
            return []
        nodes = {node for violation in self._violations for node in violation.nodes}
        steps = self._steps_in_time()
        return [step.index for step in steps if not nodes or recording.topology.name(step.node) in nodes][-1:]

    def _leaders(self) -> Iterator[int]:
        if not self._focus.terms:
            return
        for step in self._steps_in_time():
            if any(election.term in self._focus.terms for election in elections_in(step)):
                yield step.index

    def _entry_steps(self) -> Iterator[int]:
        """The steps that write, commit or apply the log entries that the checker names."""
        indexes, committed = self._focus.indices, dict[NodeId, int]()
        if not indexes:
            return
        for step in self._steps_in_time():
            if step.kind == "start":
                committed[step.node] = 0
                continue
            for event in step.events:
                match event:
                    case LogChanged(after, entries):
                        span = range(after, after + len(entries))
                    case Committed(_, index):
                        span, committed[step.node] = range(committed[step.node], index), index
                    case Compacted(_, index, True):
                        span = range(index)
                    case StateSummed(index):
                        span = range(index - 1, index)
                    case _:
                        continue
                if any(index - 1 in span for index in indexes):
                    yield step.index

    def _last_of_entries(self) -> Iterable[int]:
        steps, name = self._execution.steps, self._execution.recording.topology.name
        last = {name(steps[index].node): index for index in sorted(self._of_entries)}
        nodes = {node for violation in self._violations for node in violation.nodes}
        return [index for node, index in last.items() if node in nodes or not nodes]

    # a broken invariant or an exception

    def _failing_step(self) -> Step | None:
        steps = self._execution.steps
        if any(violation.text == self._execution.failure != "" for violation in self._violations):
            return next(step for step in reversed(steps) if step.kind not in ("crash", "sync"))
        properties = {violation.property for violation in self._violations}
        broken = ((step, event) for step in steps for event in step.events if isinstance(event, InvariantBroken))
        return next((step for step, event in broken if event.invariant in properties), None)

    def _writes_of_operands(self, failing: Step) -> Iterator[int]:
        """For each attribute that an assertion has compared, the last step that gave it that value."""
        if (assertion := self._execution.assertion) is None:
            return
        for operand in assertion.operands:
            if operand.attribute is not None:
                node, name = operand.attribute
                yield from [
                    step.index
                    for step in self._execution.steps[: failing.index + 1]
                    if step.node == node
                    and any(change.path[0] == name and change.after == operand.value for change in step.changes)
                ][-1:]

    def _take_differences(self, failing: Step) -> bool:
        """Take the entries at which an assertion's logs differ, and the steps that store or remove them."""
        assertion = self._execution.assertion
        if not assertion:
            return bool(self._of_entries)
        for entry in assertion.first_differences():
            first: dict[NodeId, int] = {}
            removals = []
            for step in self._execution.steps[: failing.index + 1]:
                if step.node not in first and _stores(step, entry):
                    first[step.node] = step.index
                if _removes(step, entry):
                    removals.append(step.index)
            self.marked.update(removals[-1:])
            self._of_entries.update(removals, first.values())
            self.marked.update(list(first.values())[:1])
            self.operations |= self.work.named_in(entry)
        return bool(self._of_entries)

    def _take_from(self, step: Step) -> None:
        """Take the key or the numbered field that the failure's text names first, or else by which the step stores."""
        text = " ".join(event.invariant for event in step.events if isinstance(event, InvariantBroken))
        text = text or self._execution.failure
        stored = [key for change in step.changes for key in keys_of(change)[:1]]
        places: list[tuple[int, str | tuple[str, int]]] = []
        for key in stored:
            if isinstance(key, str) and (found := re.search(rf"(?<!\w){re.escape(key)}(?!\w)", text)):
                places.append((found.start(), key))
        for name, value in (field for send in _messages(step) for field in _numbers(send.message)):
            if found := re.search(rf"\b{name}[ =]{value}\b", text):
                places.append((found.start(), (name, value)))
            elif value in stored and name in self._fields_that_are_keys():
                places.append((len(text), (name, value)))
        first = min(places, key=lambda place: place[0], default=(0, None))[1]
        if isinstance(first, tuple):
            self.field, self._is_field_a_key = first, first[0] in self._fields_that_are_keys()
        elif first is not None:
            self.key = first
        else:
            self.operations.update(sorted(self.work.of_step[step.index])[-MOST_OF_A_KEY:])
            self.key = next((key for key in stored if isinstance(key, str)), None)

    def _fields_that_are_keys(self) -> set[str]:
        """The fields whose number is nearly always a key that changes, if the message's handler changes any."""
        balance: dict[str, int] = {}
        for step in self._execution.steps:
            stored = [key for change in step.changes for key in keys_of(change)[:1]]
            if not step.received or not stored:
                continue
            for name, value in _numbers(step.received.message):
                balance[name] = balance.get(name, 0) + (1 if value in stored else -2)
        return {name for name, count in balance.items() if count > 0}

    def _carriers(self) -> list[int]:
        """The last operations that have changed the subject's key or slot."""
        if not self.key and not self._is_field_a_key:
            return []
        found: dict[int, None] = {}
        for step in self._execution.steps[: self.end + 1]:
            if step.writes or any(map(self.has_change, step.changes)):
                sends = [send for send in _messages(step) if self._carries(send.message)]
                found |= dict.fromkeys(index for send in sends for index in sorted(self.work.of(send)))
        return list(found)[-MOST_OF_A_KEY:]


def sources_of(history: Sequence[Operation], indexes: Iterable[int], focus: Focus) -> list[int]:
    """The last operations that wrote a value which the checker names, or which one at `indexes` returned."""
    named = [history[index] for index in indexes]
    returned = set(atoms([_returned(operation) for operation in named]))
    values = {*atoms(focus.values[:1]), *(returned if not focus.values or len(returned) <= FEW_VALUES else ())}
    keys = {operation.key for operation in named} | focus.keys
    until_ns = max((operation.ended_ns or operation.invoke_ns for operation in named), default=None)
    return [
        index
        for index, operation in enumerate(history)
        if (focus.values or operation.key in keys)
        and (until_ns is None or operation.invoke_ns <= until_ns)
        and operation.outcome != "fail"
        and _written(operation) in values
    ][-MOST_SOURCES:]


def elections_in(step: Step) -> list[RoleChanged]:
    """The events which say that a step has made its node a leader, of its service or of a group."""
    events = (getattr(event, "event", event) for event in step.events)
    return [event for event in events if isinstance(event, RoleChanged) and event.role == "leader"]


def keys_of(change: Change) -> list[Any]:
    """The keys in a change's path, without its attributes."""
    return [part for part in change.path if not isinstance(part, Attribute)]


def content_of(line: lines.Line) -> dict[str, Any]:
    """The body of a program's message, without the numbers that match replies to requests."""
    body = lines.BODY.decode(lines.ENVELOPE.decode(line.text).body)
    return {key: value for key, value in body.items() if key not in NUMBERING}


def _stores(step: Step, entry: Any) -> bool:
    """Whether a step puts an entry into a log on the disk, or into a list in memory."""
    logs = [write[2] for write in step.writes if write[0] == "append"]
    logs += [change.after for change in step.changes]
    return any(isinstance(log, list | tuple) and entry in log for log in logs)


def _removes(step: Step, entry: Any) -> bool:
    """Whether a step cuts a log or restarts its server, after which a list lacks an entry that it had."""
    changes = step.changes if any(write[0] == "cut" for write in step.writes) else step.forgotten
    lists = (change for change in changes if isinstance(change.before, list) and isinstance(change.after, list))
    return any(entry in change.before and entry not in change.after for change in lists)


def _messages(step: Step) -> list[Sent]:
    return step.sent if step.received is None else [step.received, *step.sent]


def _numbers(message: Message) -> Iterator[tuple[str, int]]:
    """The fields of a message that are numbers, except nodes."""
    fields = ((field, getattr(message, field.name)) for field in msgspec.structs.fields(message))
    return ((field.name, value) for field, value in fields if type(value) is int and field.type is int)


def _returned(operation: Operation) -> Any:
    """What an operation shows of its key: what it read, or what a compare-and-set expected."""
    return (
        operation.value[0] if operation.function == "cas" and isinstance(operation.value, tuple) else operation.result
    )


def _written(operation: Operation) -> Any:
    if not isinstance(operation.value, tuple):
        return operation.value
    return operation.value[-1 if operation.function == "cas" else 0] if operation.value else None

"""Describes a step in words: what reached the node, and what the node did."""

from collections.abc import Collection, Iterable, Iterator
from typing import Any

import msgspec

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.errors import meaning_of
from splitbrain.actors.events.logs import Committed, LogChanged
from splitbrain.actors.events.replicas import Held
from splitbrain.actors.final_reads import OperationsEnded
from splitbrain.actors.history import Invoke, Retried, Return, Unanswered
from splitbrain.actors.message import Event, Message
from splitbrain.actors.meters import CounterAdded, GaugeSet
from splitbrain.actors.programs import lines
from splitbrain.actors.refusals import ConnectionRefused, ConnectionReset, GoAway
from splitbrain.actors.request import Redirect, Reply, Request, WrongIncarnation
from splitbrain.actors.service import Service
from splitbrain.cluster.journal import DiskFailed, InvariantBroken, NodeDraining
from splitbrain.cluster.models.corrupted import Corrupted
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.tools.search.counterexample.program_words import client_name
from splitbrain.experiments.tools.search.counterexample.pruning import rank_of
from splitbrain.experiments.tools.search.counterexample.state_changes import Change
from splitbrain.experiments.tools.search.counterexample.state_words import StateWords
from splitbrain.experiments.tools.search.counterexample.steps import Execution, Sent, Step
from splitbrain.experiments.tools.search.counterexample.story_subject import Subject, content_of
from splitbrain.experiments.tools.search.counterexample.value_words import ValueWords, clock_values

MOST_CHANGES = 3  # of a step; twice as many in a whole story
MOST_CLAUSES = 3  # for each of a step's writes, events and messages
MOST_IN_WHOLE = 8  # writes of a step, or changes of a restart, in a whole story
LONGEST_BODY = 140  # characters of a program's message
CONDITION = "This is false:"  # before the source of a failed assertion
OF_ALL = {"lost": "all lost", "not delivered": "none delivered"}  # a fate that several messages share
IMPLIED: tuple[type[Event], ...] = (
    Invoke,
    Return,
    Retried,
    Unanswered,
    OperationsEnded,
    *Service.events,
    LogChanged,
    Held,
    InvariantBroken,
)
"""The events that only repeat what a line says in other words."""


class StepWords:
    """Describes the steps of one story. A message has its contents where it is handled, or else where it is sent."""

    def __init__(self, execution: Execution, subject: Subject, shown: Collection[int], *, whole: bool) -> None:
        self._execution, self._subject, self._shown, self._whole = execution, subject, shown, whole
        wanted = [*subject.values, *filter(None, [subject.key]), *(subject.field or ())[1:]]
        self._words = ValueWords(execution.recording.topology, wanted, clock_values(execution))
        self._states = StateWords(execution, self._words)
        self._late = execution.late_deliveries()
        self._most = MOST_IN_WHOLE if whole else MOST_CLAUSES
        sends = (send for step in execution.steps for send in step.sent)
        self.is_of_program = any(isinstance(send.message, lines.Line) for send in sends)

    def time(self, time_ns: int) -> str:
        """A time in ms. The steps of an order may be a microsecond apart."""
        return f"{time_ns / 1e6:.{3 if self._execution.has_order else 1}f} ms"

    def name(self, step: Step) -> str:
        """The name of the step's node."""
        return self._words.node(step.node) if step.received is None else self._receiver(step.received)

    def _receiver(self, send: Sent) -> str:
        if isinstance(send.message, lines.Line):
            return one_line(lines.ENVELOPE.decode(send.message.text).dest)
        return self._words.node(send.receiver)

    def line(self, step: Step, names: str) -> str:
        """A step in one line. `names` stands for its node, and for others that have taken an equal step."""
        if step.kind == "crash":
            return self._crash(step, names)
        if step.kind == "sync":
            return f"{names}: the disk has synced"
        if ends := list(self._operations(step)):
            return "; ".join((*ends, *self._sends(step), *self._failures(step)))
        effects = (*self._forgotten(step), *self._writes(step), *self._changes(step), *self._events(step))
        done = "; ".join((*effects, *self._sends(step), *self._state(step), *self._failures(step)))
        if step.received is not None:
            return f"{self._delivery(step, step.received, names)}{' => ' if done else ''}{done}"
        return f"{self._timer_or_start(step, names)}{' => ' if done else ''}{done}"

    def last_states(self) -> Iterator[str]:
        """A sentence for the story's last node and each of its running peers, if their states have single values."""
        steps = self._execution.steps[: self._subject.end + 1]
        peers = self._execution.recording.topology.peers(steps[-1].node)
        last = {step.node: step for step in steps if step.node in peers and step.kind != "sync"}
        for node, step in sorted(last.items()):
            if state := self._states.state(step):
                yield f"Now {self._words.node(node)} has {state}."

    def assertion(self) -> Iterator[str]:
        """A line for the condition that has failed, if one is known, and one for each of its values."""
        if (assertion := self._execution.assertion) is None:
            return
        nodes = " and ".join(f"{name} is {self._words.node(node)}" for name, node in assertion.nodes.items())
        yield one_line(f"{CONDITION} {assertion.source}{nodes and f', where {nodes}'}")
        for operand in assertion.operands:
            place = f"in {operand.function}, " if operand.function else ""
            common = f"{counted(operand.equal, 'equal item')}, then " if operand.equal else ""
            yield f"  {place}{one_line(operand.source)} = {common}{self._states.operand(operand)}"

    # what reached the node

    def _delivery(self, step: Step, received: Sent, names: str) -> str:
        message, notes = received.message, []
        sender = "the operator" if received.sender < 0 else self._words.node(received.sender)
        if isinstance(message, lines.Line) and received.sender not in self._execution.recording.topology.servers:
            sender = one_line(lines.ENVELOPE.decode(message.text).src)
        if received.deliveries[0] != step.index:
            first_ns = self._execution.steps[received.deliveries[0]].time_ns
            notes.append(f"a duplicate of the one at {self.time(first_ns)}")
        elif step.index in self._late and step.trigger is not None:
            notes.append(f"late: sent at {self.time(self._execution.steps[step.trigger].time_ns)}")
            if crashed := self._execution.crashed_between(step.trigger, step.index) & {received.sender, step.node}:
                notes.append(f"before {' and '.join(map(self._words.node, sorted(crashed)))} crashed")
            if step.arrived_ns < step.time_ns:
                notes.append(f"waiting since {self.time(step.arrived_ns)}")
        text = f"{sender} -> {names}: {self._message(message)}"
        return f"{text} ({', '.join(notes)})" if notes else text

    def _timer_or_start(self, step: Step, names: str) -> str:
        if step.kind == "timer":
            return f"{names}: a sleep ends" if step.timer == "sleep" else f"{names}: timer {one_line(step.timer)} fires"
        if step.previous is None:
            return f"{names} {_verb('start', names)}"
        return f"{names} {_verb('restart', names)} with {self._states.found(step)}"

    def _crash(self, step: Step, names: str) -> str:
        causes = [f" because the disk failed: {event.reason}" for event in step.events if isinstance(event, DiskFailed)]
        lost = _few(list(self._states.writes(step, (write for record in step.lost for write in record))), self._most)
        text = f"{names} {_verb('crash', names)}{''.join(causes)}"
        if not causes and self._is_draining(step):
            text = f"{names} {_verb('stop', names)} after a drain"
        return f"{text}; not yet synced, and lost: {'; '.join(lost)}" if lost else text

    def _is_draining(self, step: Step) -> bool:
        """Whether a step's node has begun to drain since its last start."""
        earlier = self._execution.steps[: step.index]
        for other in (other for other in reversed(earlier) if other.node == step.node):
            if other.kind == "start" or any(isinstance(event, NodeDraining) for event in other.events):
                return other.kind != "start"
        return False

    def _message(self, message: Message) -> str:
        match message:
            case Request(command):
                return self._words.value(command)
            case Reply() | Redirect():
                return f"the response to {self._call(message)}: {self._answer(message)}"
            case ConnectionRefused():
                return f"the connection for {self._call(message)} is refused"
            case ConnectionReset():
                return "the connection is reset"
            case GoAway():
                return "it takes no new requests"
            case lines.Line():
                return _body(message)
            case Corrupted(kind):
                return f"a corrupted {kind}"
        return self._words.value(message)

    def _call(self, answer: Reply | Redirect | ConnectionRefused) -> str:
        command = self._subject.work.commands.get((answer.process, answer.serial))
        return "a request" if command is None else self._words.value(command)

    def _answer(self, message: Reply | Redirect) -> str:
        if isinstance(message, Redirect):
            if isinstance(message, WrongIncarnation):
                return "restarted, send it again"
            return "not here" if message.leader is None else f"ask {self._words.node(message.leader)}"
        if message.error is not None:
            return one_line(message.error)
        command = self._subject.work.commands.get((message.process, message.serial))
        is_read = command is not None and command.function in ("read", "get")
        return "ok" if message.value is None and not is_read else self._words.value(message.value)

    def _operations(self, step: Step) -> Iterator[str]:
        """The starts and ends of operations in a client's step."""
        for event, index in self._subject.work.ends.get(step.index, ()):
            is_named = index in self._subject.named
            is_unknown = isinstance(event, Return) and event.outcome == "info" and index in self._subject.operations
            if self._whole or is_named or is_unknown:
                operation = self._execution.recording.history[index]
                call = self._words.call(operation.function, operation.key, operation.value)
                what = "begins" if isinstance(event, Invoke) else outcome_text(event, operation.function, self._words)
                noun = "txn" if operation.function == "txn" else "operation"
                yield f"{self._client(step, event.process)}: {call} {what} ({noun} {index})"

    def _client(self, step: Step, process: int) -> str:
        if self.is_of_program:
            return client_name(self._execution.recording.topology, step.node, process)
        return f"{self._words.node(step.node)}/{process}"

    # what it did

    def _forgotten(self, step: Step) -> list[str]:
        """What a restart has changed in memory; first, or only, what is also on the disk or of the subject."""
        stored = _names_in(step.found)
        telling = [change for change in step.forgotten if change.path[0] in stored or self._subject.has_change(change)]
        others = [change for change in step.forgotten if self._whole and change not in telling]
        clauses = [self._states.change(step, change) for change in (*telling, *others)]
        return [f"in memory it now has {', '.join(_few(clauses, self._most))}"] if clauses else []

    def _writes(self, step: Step) -> list[str]:
        ours = [write for write in step.writes if self._whole or not self._subject.is_other_value(write)]
        return _few(list(self._states.writes(step, ours or step.writes)), self._most)

    def _changes(self, step: Step) -> list[str]:
        """The most telling changes. Those of the lowest rank are shown only if there is nothing else to tell."""
        written = _names_in(step.writes)
        is_told = bool(step.writes or step.sent or self._events(step)) or any(
            map(self._subject.has_change, step.changes)
        )
        ranked = []
        for index, change in enumerate(step.changes):
            rank = rank_of(change, step, self._subject)
            if change.path[0] in written or _repeats_append(change, step) or self._is_bookkeeping(change):
                continue
            if self._whole or (rank is not None and rank <= 2 - is_told):
                ranked.append((3 if rank is None else rank, index))
        chosen = sorted(index for _, index in sorted(ranked)[: MOST_CHANGES * (1 + self._whole)])
        return [self._states.change(step, step.changes[index]) for index in chosen]

    def _is_bookkeeping(self, change: Change) -> bool:
        """Whether a change is a stored answer or a time of no consequence, which no failed assertion names."""
        assertion = self._execution.assertion
        sources = [] if assertion is None else [assertion.source, *(operand.source for operand in assertion.operands)]
        if any(f".{change.path[0]}" in source for source in sources):
            return False
        is_answer = change.path[:2] == ("machine", "sessions") or isinstance(change.after, Reply)
        is_time = change.path == ("timeout_ns",) or (self._execution.any_timer and change.path[0].endswith("_ns"))
        return is_time or (is_answer and change.kind != "delete")

    def _state(self, step: Step) -> list[str]:
        """The server's state, if it answers an operation that the checker names."""
        answers = (send for send in step.sent if isinstance(send.message, Reply))
        is_named = any(self._subject.work.of(send) & self._subject.named for send in answers)
        state = self._states.state(step) if is_named else ""
        return [f"it has {state}"] if state else []

    def _events(self, step: Step) -> list[str]:
        return _few([self.event(event) for event in told_events(step)])

    def event(self, event: Event) -> str:
        """An event as what its node does: "becomes leader in term 2"."""
        match event:
            case RoleChanged(role, term):
                return f"becomes {role} in term {term}"
            case Committed(_, index):
                return f"commits up to index {index}"
            case CounterAdded(name, amount):
                return f"adds {amount:g} to {name}"
            case GaugeSet(name, value):
                return f"sets {name} to {value:g}"
        return f"emits {self._words.value(event)}"

    def _sends(self, step: Step) -> list[str]:
        """Answers, and the messages that no line shows arriving, if that is because they never do."""
        answers, receivers = [], dict[str, dict[str, str]]()
        ours = [send for send in step.sent if self._subject.has_message(send)]
        neutral = [send for send in step.sent if not self._subject.is_other_message(send)]
        for send in step.sent if self._whole else ours or neutral:
            fate, receiver = self._fate(send), self._receiver(send)
            if isinstance(send.message, Reply | Redirect):
                answers.append(f"responds to {receiver}: {self._answer(send.message)}{fate and f' ({fate})'}")
            elif fate or (self._whole and not isinstance(send.message, Request)):
                is_told = any(index in self._shown for other in step.sent if other.message == send.message
                              for index in other.deliveries)  # fmt: skip
                kind = content_of(send.message).get("type") if isinstance(send.message, lines.Line) else None
                text = one_line(str(kind or type(send.message).__name__)) if is_told else self._message(send.message)
                fates = receivers.setdefault(text, {})
                fates[receiver] = fates.get(receiver, fate) and fate
        sends = [_sending(text, fates) for text, fates in receivers.items()]
        return [*answers, *sends] if self._whole else [*_few(answers), *_few(sends)]

    def _fate(self, send: Sent) -> str:
        if send.deliveries and (send.deliveries[0] <= self._subject.end or not self._whole):
            return ""
        if send.left_ns is None:
            return "never leaves, as it waits for the disk"
        if send.is_dropped:
            return "lost"
        is_disturbed = self._execution.has_order or self._execution.recording.faults
        return "not delivered" if is_disturbed else "still under way at the end"

    def _failures(self, step: Step) -> Iterable[str]:
        broken = [f"ASSERTION FAILS: {event.invariant}" for event in step.events if isinstance(event, InvariantBroken)]
        has_raised = self._execution.failure and step is self._execution.steps[-1]
        return map(one_line, [*broken, f"RAISES {self._execution.failure}"] if has_raised else broken)


def outcome_text(end: Return, function: str, words: ValueWords) -> str:
    """How an operation of this function ends: "returns 5"."""
    if end.outcome == "info":
        meaning = meaning_of(end.error)
        return f"has an unknown outcome: {meaning.meaning if meaning else one_line(end.error or 'no response')}"
    if function == "cas" and end.error == "compare-failed":
        return f"fails: it finds {words.value(end.value)}"
    if end.outcome == "fail":
        return f"fails: {one_line(end.error or '')}"
    is_plain = end.value is None and function not in ("read", "get")
    return "succeeds" if is_plain else f"returns {words.value(end.value)}"


def told_events(step: Step) -> list[Event]:
    """The events that a step's line names."""
    return [event for event in step.events if step.kind != "start" and not isinstance(event, IMPLIED)]


def _verb(verb: str, names: str) -> str:
    return verb if ", " in names else f"{verb}es" if verb.endswith("sh") else f"{verb}s"


def _names_in(instructions: Iterable[tuple[Any, ...]]) -> set[str]:
    """The names of the logs and facts that some instructions for a disk write."""
    written = (what for kind, what, *_ in instructions if kind != "snapshot")
    return {name for what in written for name in ([what] if isinstance(what, str) else what)}


def _repeats_append(change: Change, step: Step) -> bool:
    """Whether a change only adds to a list what its step appends to a log."""
    appends = (write for write in step.writes if write[0] == "append")
    return not change.before and any(change.after == list(items) for _, _, items in appends)


def _few(clauses: list[str], most: int = MOST_CLAUSES) -> list[str]:
    return clauses if len(clauses) <= most else [*clauses[: most - 1], f"and {len(clauses) - most + 1} more"]


def _sending(text: str, fates: dict[str, str]) -> str:
    """A message to some receivers, with what became of it. `fates` has "" for those that get it."""
    by_fate: dict[str, list[str]] = {}
    for receiver, fate in fates.items():
        by_fate.setdefault(fate, []).append(receiver)
    notes = [f"{', '.join(receivers)}: {fate}" for fate, receivers in by_fate.items() if fate]
    if len(by_fate) == 1:
        notes = [OF_ALL.get(fate, fate) if len(fates) > 1 else fate for fate in by_fate if fate]
    return f"sends {text} to {', '.join(fates)}" + (f" ({'; '.join(notes)})" if notes else "")


def _body(line: lines.Line) -> str:
    """A program's message as its type and the JSON of its other fields."""
    fields = content_of(line)
    kind = fields.pop("type", "")
    text = one_line(f"{kind} {msgspec.json.encode(fields).decode() if fields else ''}".strip())
    return text if len(text) <= LONGEST_BODY else f"{text[:LONGEST_BODY]}..."

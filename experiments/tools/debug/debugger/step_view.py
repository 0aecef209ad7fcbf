"""Describes recorded steps as plain data for a page: a row of the diagram, a step's details, and a node's state."""

from collections.abc import Iterator
from itertools import islice
from typing import Any

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.history import Invoke, Return
from splitbrain.actors.message import Message, NodeId
from splitbrain.cluster.journal import InvariantBroken
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.tools.debug.debugger.capture import RecordedStep
from splitbrain.experiments.tools.debug.debugger.run import CapturedRun
from splitbrain.experiments.tools.debug.debugger.state_view import StateView
from splitbrain.experiments.tools.debug.debugger.value_text import LONGEST_ITEM, ValueText, cut, label_of
from splitbrain.experiments.tools.search.counterexample.steps import Sent, Step
from splitbrain.experiments.tools.search.counterexample.value_words import ValueWords

MOST_UNDELIVERED = 3  # rows below a step; its details have all messages
LOOK_BACK = 200  # steps of a program, for its last messages and its standard error
LAST_MESSAGES, LAST_STDERR_LINES = 8, 40
PLAIN_LABELS = {"start": "starts", "crash": "crashes", "sync": "disk synced"}


def undelivered(step: Step) -> list[list[Sent]]:
    """A step's first messages that no step handles. Equal ones with the same fate form one group."""
    groups: list[list[Sent]] = []
    for send in step.sent:
        if not send.deliveries:
            if groups and (groups[-1][0].message, _fate(groups[-1][0])) == (send.message, _fate(send)):
                groups[-1].append(send)
            else:
                groups.append([send])
    return groups[:MOST_UNDELIVERED]


def _fate(send: Sent) -> str:
    return "lost" if send.is_dropped else "not sent" if send.left_ns is None else "not delivered"


class StepView:
    """Describes the steps of one run, by their numbers. Its methods raise BadRequest for one that is not recorded."""

    def __init__(self, run: CapturedRun) -> None:
        self._run, self._capture = run, run.capture
        self._words, self._text = ValueWords(run.topology), ValueText(run.topology)
        self._states = [StateView(self._text, spec.kind.volatile) for spec in run.loop.setup.actors]

    def label(self, message: Message) -> tuple[str, str]:
        """A message's type and its main contents."""
        return label_of(message, self._words)

    def row(self, number: int) -> dict[str, Any]:
        """What the diagram shows of a step."""
        step = self._step(number)
        return {
            "time": step.time_ns,
            "from": step.received and step.received.sender,
            "label": self._label_of_step(step),
            "tags": list(self._tags(step)),
            "undelivered": [
                {"to": [send.receiver for send in sends], "label": self.label(first.message), "fate": _fate(first)}
                for sends in undelivered(step)
                for first in sends[:1]
            ],
        }

    def details(self, number: int) -> dict[str, Any]:
        """A step's input, its effects, and the code that ran."""
        step, code = self._step(number), self._capture.code
        raised = code.by_function([step.raising_line] if step.raising_line else [])
        return {
            "message": self._text.contents(step.received.message) if step.received else [],
            "changes": self._changes(step),
            "sent": [self._sent(send) for send in step.sent],
            "effects": [(verb, cut(text, LONGEST_ITEM)) for verb, text in self._effects(step)],
            "stderr": _decoded(step.stderr),
            "code": [
                {"source": function._asdict(), "ran": lines, "raised": raised.get(function, [])}
                for function, lines in code.by_function(step.lines).items()
            ],
        }

    def state(self, number: int) -> dict[str, Any]:
        """The state of a step's node after it. Each node's last step before the window has one too."""
        earlier = (step for step in self._capture.before.values() if step.index + self._capture.first == number)
        step = next(earlier, None) or self._step(number)
        if not self._run.loop.setup.system_kind.can("read_state") and step.node in self._run.topology.servers:
            return self._of_program(step)
        timers = sorted(step.timers, key=lambda timer: timer[1])
        return {"fields": self._states[step.node].fields(step.state), "timers": timers}

    def _step(self, number: int) -> RecordedStep:
        if (step := self._capture.step_at(number - self._capture.first)) is None:
            raise BadRequest(f"step {number} is not recorded; load the page again")
        return step

    def _back_from(self, step: RecordedStep) -> Iterator[RecordedStep]:
        """A step, and the earlier ones of its node."""
        earlier: RecordedStep | None = step
        while earlier is not None:
            yield earlier
            before = self._capture.before.get(step.node) if earlier.index >= 0 else None
            earlier = self._capture.step_at(earlier.previous) or before

    def _label_of_step(self, step: RecordedStep) -> tuple[str, str]:
        if step.received is not None:
            return self.label(step.received.message)
        if step.kind == "timer":
            return "timer" if step.timer else "runs", cut(step.timer)
        is_restart = step.kind == "start" and step.previous is not None
        return "restarts" if is_restart else PLAIN_LABELS.get(step.kind) or cut(step.sentence), ""

    def _tags(self, step: RecordedStep) -> Iterator[tuple[str, str]]:
        """(tone, text) for the few things that the diagram says beside a label."""
        if step.index + self._capture.first == self._run.failed_at:
            yield "bad", "raises"
        if step.received is not None and step.received.deliveries[0] != step.index:
            yield "unsure", "duplicate"
        for event in step.events:
            match event:
                case InvariantBroken():
                    yield "bad", "breaks an invariant"
                case RoleChanged(role, term) if step.kind != "start":
                    yield (
                        "leader" if role == "leader" else "role",
                        cut(f"{self._words.node(step.node)}: {role}, term {term}"),
                    )
                case Invoke():
                    yield "plain", cut(self._words.call(event.function, event.key, event.value))
                case Return(outcome="info"):
                    yield "unsure", "outcome unknown"

    def _changes(self, step: RecordedStep) -> list[dict[str, str | None]]:
        """What a handler has changed, or how the state after a restart differs from that before the crash."""
        earlier = (other for other in islice(self._back_from(step), 1, None) if other.kind != "crash")
        before = next(earlier, None) if step.kind in ("message", "timer", "start") else None
        return [] if before is None else self._states[step.node].changes(before.state, step.state)

    def _sent(self, send: Sent) -> dict[str, Any]:
        arrivals = [index + self._capture.first for index in send.deliveries]
        return {"to": send.receiver, "label": self.label(send.message), "arrivals": arrivals, "fate": _fate(send)}

    def _effects(self, step: RecordedStep) -> Iterator[tuple[str, str]]:
        lost = [write for record in step.lost for write in record]
        for verb, writes in (("on disk", step.found), ("writes", step.writes), ("not synced", lost)):
            yield from ((verb, self._write(step.node, write)) for write in writes)
        for event in step.events:
            yield (
                ("fails", event.invariant) if isinstance(event, InvariantBroken) else ("emits", self._text.value(event))
            )

    def _write(self, node: NodeId, write: tuple[Any, ...]) -> str:
        hints = self._run.loop.setup.actors[node].kind.volatile
        match write:
            case ("save", facts):
                return ", ".join(self._text.field(name, value, hints.get(name)) for name, value in facts.items())
            case ("append", log, items):
                return f"{log} += {self._text.value(list(items))}"
            case ("cut", log, length):
                return f"{log} cut to length {length}"
        return "a snapshot"

    def _of_program(self, step: RecordedStep) -> dict[str, Any]:
        """A program's last messages and lines of standard error, which stand for its state."""
        steps = list(islice(self._back_from(step), LOOK_BACK))[::-1]
        sends = [send for earlier in steps for send in (earlier.received, *earlier.sent) if send is not None]
        stderr = b"".join(earlier.stderr for earlier in steps).splitlines()[-LAST_STDERR_LINES:]
        return {
            "messages": [(send.sender, send.receiver, self.label(send.message)) for send in sends[-LAST_MESSAGES:]],
            "stderr": [_decoded(line) for line in stderr],
        }


def _decoded(output: bytes) -> str:
    return printable(output.decode(errors="replace"))

"""The story of a run of programs: its faults, and its messages with their contents."""

import contextlib
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.programs import lines as protocol
from splitbrain.cluster.engine.message_recorder import MessageRecorder
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.fabric import loop_of
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.experiments.checkers.violation import Violation
from splitbrain.experiments.counterexample.event_words import FIRST, LAST, NAMED, SECOND
from splitbrain.experiments.counterexample.story import MOST, Line, fault_lines
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.printable import one_line
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.recording.final_phase import final_servers
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import run_in_memory

SHOWN_CHARACTERS = 140  # of a message's body
NUMBERING = ("msg_id", "in_reply_to")


class SentLine(msgspec.Struct):
    """A message of a program, a client or a service. Times are ns since the start of the run."""

    text: bytes
    sender: NodeId
    receiver: NodeId
    sent_ns: int
    is_dropped: bool  # by the network
    received_ns: int | None = None  # None: it never arrived


class _LineCapture(MessageRecorder):
    """A recorder that keeps the lines that are sent."""

    def __init__(self) -> None:
        super().__init__(Journal(None, host="sim", origin_ns=0))
        self.lines: list[SentLine] = []
        self._by_text: dict[int, SentLine] = {}  # by the identity of the text, which `lines` keeps alive

    def sent(self, source: NodeId, target: NodeId, message: Message, **when: Any) -> None:
        super().sent(source, target, message, **when)
        if isinstance(message, protocol.Line):
            self.lines.append(line := SentLine(message.text, source, target, when["now_ns"], not when["dues_ns"]))
            self._by_text[id(line.text)] = line

    def handles(self, node: NodeId, sender: NodeId, message: Message, *, now_ns: int) -> None:
        super().handles(node, sender, message, now_ns=now_ns)
        if isinstance(message, protocol.Line) and (line := self._by_text.pop(id(message.text), None)):
            line.received_ns = now_ns


def capture_lines(plan: Plan) -> tuple[list[SentLine], str]:
    """Simulate a plan of programs, and return its messages in the order of sending, and its digest."""
    plan = msgspec.structs.replace(plan, record="messages")
    controller, journal = runner.controller_of(plan), Journal(None, host="sim", origin_ns=0, record=plan.record)
    loop = loop_of(runner.setup_of(plan, name="captured"), journal, controller, watched=False)
    loop.recorder = capture = _LineCapture()
    with contextlib.suppress(Exception):  # an exception in a node ends the run
        Simulator(loop, controller).run()
    journal.flush()
    return capture.lines, loop.hexdigest()


def program_story(plan: Plan, violations: Sequence[Violation]) -> tuple[list[Line], int]:
    """The faults and at most `MOST` messages of a run, and the number of messages that are left out.

    Priority have the messages of the violation's operations, then lost ones and those that contain its values, and
    then the earliest. Of several equal messages only the first is shown.
    """
    recording = run_in_memory(plan, runner.controller_of(plan), with_digest=False, whole=True).recording
    sent, _ = capture_lines(plan)
    messages = list(_message_lines(sent, recording, violations[:1]))
    kept = sorted(sorted(range(len(messages)), key=lambda index: messages[index].weight)[:MOST])
    lines = [*fault_lines(recording), *(messages[index] for index in kept)]
    return sorted(lines, key=lambda line: line.time_ns), len(sent) - len(kept)


def _message_lines(sent: Sequence[SentLine], recording: Recording, violations: Sequence[Violation]) -> Iterator[Line]:
    named = {(ref.process, ref.invoke_ns) for violation in violations for ref in violation.operations}
    operations = [operation for operation in recording.history if (operation.process, operation.invoke_ns) in named]
    finals = final_servers(recording)  # final reads share their time, and differ by server
    invokes = {(operation.node, operation.invoke_ns, finals.get(operation.process)) for operation in operations}
    values = [value for violation in violations for value in violation.values[:1]]
    named_requests: set[tuple[str, str]] = set()  # (client, msg_id)
    seen: Counter[tuple[str, bool]] = Counter()
    for line in sent:
        envelope = protocol.ENVELOPE.decode(line.text)
        body = protocol.BODY.decode(envelope.body)
        content = {key: value for key, value in body.items() if key not in NUMBERING}
        is_server = line.sender in recording.topology.servers
        source = f"n{line.sender}" if is_server else envelope.src
        text = one_line(f"{source} -> {envelope.dest}: {_words(content)}")
        is_of_client = "c" in (source[0], envelope.dest[0])
        is_lost = line.is_dropped
        server = line.receiver if finals and line.sent_ns > recording.duration_ns else None
        if not is_server and is_of_client and (line.sender, line.sent_ns, server) in invokes:
            named_requests.add((envelope.src, repr(body.get("msg_id"))))
        ends = (envelope.src, repr(body.get("msg_id"))), (envelope.dest, repr(body.get("in_reply_to")))
        seen[text, is_lost] += 1
        if not named_requests.isdisjoint(ends):
            yield Line(line.sent_ns, NAMED, text)
        elif is_of_client or seen[text, is_lost] == 1:
            has_value = _contains(content, values)
            weight = FIRST if has_value and not is_of_client else SECOND if is_lost or not values else LAST
            yield Line(line.sent_ns, weight, f"{text} (lost)" if is_lost else text)


def _words(content: dict[str, Any]) -> str:
    """A body as its type and the JSON of its other fields."""
    fields = {key: value for key, value in content.items() if key != "type"}
    text = f"{content.get('type', '')} {msgspec.json.encode(fields).decode() if fields else ''}".strip()
    return text if len(text) <= SHOWN_CHARACTERS else f"{text[:SHOWN_CHARACTERS]}..."


def _contains(content: Any, values: Sequence[Any]) -> bool:
    if isinstance(content, dict | list):
        return any(_contains(item, values) for item in (content.values() if isinstance(content, dict) else content))
    return content in values

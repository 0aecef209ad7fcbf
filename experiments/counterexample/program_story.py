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
from splitbrain.cluster.sim.checked_loop import PlainLoop
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.experiments.checkers.violation import Violation
from splitbrain.experiments.counterexample.event_words import FIRST, LAST, NAMED, SECOND
from splitbrain.experiments.counterexample.story import MOST, Line, fault_lines
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.printable import one_line
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.recording.programs import server_names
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
    due_ns: int | None  # None: the network has dropped it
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
            line = SentLine(message.text, source, target, when["now_ns"], min(when["dues_ns"], default=None))
            self.lines.append(line)
            self._by_text[id(line.text)] = line

    def handles(self, node: NodeId, sender: NodeId, message: Message, *, now_ns: int) -> None:
        super().handles(node, sender, message, now_ns=now_ns)
        if isinstance(message, protocol.Line) and (line := self._by_text.pop(id(message.text), None)):
            line.received_ns = now_ns


def capture_lines(plan: Plan) -> tuple[list[SentLine], str]:
    """Simulate a plan of programs, and return its messages in the order of sending, and its digest."""
    plan = msgspec.structs.replace(plan, record="messages")
    controller, journal = runner.controller_of(plan), Journal(None, host="sim", origin_ns=0, record=plan.record)
    loop = PlainLoop(runner.setup_of(plan, name="captured"), journal, controller)  # the fast loop reports no arrivals
    loop.recorder = capture = _LineCapture()
    with contextlib.suppress(Exception):  # an exception in a node ends the run
        Simulator(loop, controller).run()
    journal.flush()
    return capture.lines, loop.hexdigest()


def program_story(plan: Plan, violations: Sequence[Violation]) -> tuple[list[Line], int]:
    """The faults and at most `MOST` messages of a run, and the number of messages that are left out.

    The story ends with the first violation. The messages of its operations come first, then those that serve them or
    contain its value, then lost ones and those of other operations, and then the earliest of the rest.
    """
    recording = run_in_memory(plan, runner.controller_of(plan), with_digest=False, whole=True).recording
    sent, _ = capture_lines(plan)
    violation = violations[0] if violations else Violation()
    messages = list(_message_lines(sent, recording, violation))
    named_ns = [line.time_ns for line in messages if line.is_named]
    end_ns = max((*named_ns, violation.time_ns or 0)) or recording.end_ns
    messages = [line for line in messages if line.time_ns <= end_ns]
    if len(messages) > MOST:
        messages = _without_repeats(messages)
    kept = sorted(sorted(range(len(messages)), key=lambda index: messages[index].weight)[:MOST])
    lines = [*(line for line in fault_lines(recording) if line.time_ns <= end_ns), *(messages[i] for i in kept)]
    return sorted(lines, key=lambda line: line.time_ns), len(sent) - len(kept)


def _message_lines(sent: Sequence[SentLine], recording: Recording, violation: Violation) -> Iterator[Line]:
    servers, name, values = server_names(recording), recording.topology.name, violation.values[:1]
    invokes = {(ref.invoke_ns, servers.get(ref.process)) for ref in violation.operations}
    named_requests: set[tuple[str, str]] = set()  # (client, msg_id)
    serving: Counter[str] = Counter()  # by server: its open requests among those
    for line in sent:
        envelope = protocol.ENVELOPE.decode(line.text)
        body = protocol.BODY.decode(envelope.body)
        content = {key: value for key, value in body.items() if key not in NUMBERING}
        is_from_server = line.sender in recording.topology.servers
        source = name(line.sender) if is_from_server else envelope.src  # a program may forward a line as it is
        is_of_client = source.startswith("c") or envelope.dest.startswith("c")
        request, answered = (source, repr(body.get("msg_id"))), (envelope.dest, repr(body.get("in_reply_to")))
        if is_of_client and not is_from_server and (line.sent_ns, envelope.dest) in invokes:
            named_requests.add(request)
            serving[envelope.dest] += 1
        elif answered in named_requests:
            serving[source] -= 1
        is_lost = line.received_ns is None and (line.due_ns or 0) < recording.end_ns
        if not named_requests.isdisjoint((request, answered)):
            weight = NAMED
        elif not is_of_client and (serving[source] or serving[envelope.dest] or _contains(content, values)):
            weight = FIRST
        else:
            weight = SECOND if is_lost or (is_of_client and not values) else LAST
        text = one_line(f"{source} -> {envelope.dest}: {_words(content)}")
        yield Line(line.sent_ns, weight, f"{text} (lost)" if is_lost else text)


def _without_repeats(messages: Sequence[Line]) -> list[Line]:
    """The first of equal messages with their number, since gossip and retries would fill the story."""
    counts, kept = Counter((line.weight, line.text) for line in messages), []
    for line in messages:
        if count := 1 if line.is_named else counts.pop((line.weight, line.text), 0):
            kept.append(line if count == 1 else line._replace(text=f"{line.text} (first of {count:,})"))
    return kept


def _words(content: dict[str, Any]) -> str:
    """A body as its type and the JSON of its other fields."""
    fields = {key: value for key, value in content.items() if key != "type"}
    text = f"{content.get('type', '')} {msgspec.json.encode(fields).decode() if fields else ''}".strip()
    return text if len(text) <= SHOWN_CHARACTERS else f"{text[:SHOWN_CHARACTERS]}..."


def _contains(content: Any, values: Sequence[Any]) -> bool:
    if isinstance(content, dict | list):
        return any(_contains(item, values) for item in (content.values() if isinstance(content, dict) else content))
    return content in values

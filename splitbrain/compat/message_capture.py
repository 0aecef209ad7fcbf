"""Reruns a plan to record its messages: no event says which server answered a client, or which servers voted."""

from collections.abc import Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.protocols.raft.messages import Vote
from splitbrain.cluster.sim.observer import MessageObserver
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.tools.search.counterexample.subjects import CapturedMessage as CapturedMessage


class MessageCapture(MessageObserver):
    """An observer that keeps the handled messages."""

    def __init__(self) -> None:
        super().__init__()
        self.heard: list[CapturedMessage] = []
        self._left: dict[tuple[int, NodeId], tuple[int, Message]] = {}  # messages in flight, by identity

    def sent(self, source: NodeId, target: NodeId, message: Message, **when: Any) -> None:
        super().sent(source, target, message, **when)
        self._left[id(message), target] = when["now_ns"], message

    def handles(self, node: NodeId, sender: NodeId, message: Message, *, now_ns: int) -> None:
        super().handles(node, sender, message, now_ns=now_ns)
        left_ns, _ = self._left.get((id(message), node), (now_ns, message))
        self.heard.append(CapturedMessage(left_ns, sender, now_ns, node, message))


def capture_messages(plan: Plan) -> list[CapturedMessage]:
    """Simulate a plan and return its messages, in the order in which they were handled."""
    capture = MessageCapture()
    InMemoryRun(plan, [capture]).run()
    return capture.heard


def answer_to(operation: Operation, heard: Sequence[CapturedMessage]) -> CapturedMessage | None:
    """The reply that completed a client's operation; None if there was none."""
    if operation.return_ns is None:
        return None
    at = operation.return_ns, operation.node, operation.process
    answers = (
        captured
        for captured in heard
        if (captured.handled_ns, captured.receiver, getattr(captured.message, "process", None)) == at
    )
    return next(answers, None)


def votes(heard: Sequence[CapturedMessage]) -> dict[tuple[NodeId, NodeId, int], int]:
    """(voter, candidate, term) -> when the voter first sent that Raft vote. Votes that never arrived are missing."""
    sent_ns: dict[tuple[NodeId, NodeId, int], int] = {}
    for captured in sorted(heard, key=lambda captured: captured.left_ns):
        if isinstance(captured.message, Vote) and captured.message.granted:
            sent_ns.setdefault((captured.sender, captured.receiver, captured.message.term), captured.left_ns)
    return sent_ns


def voters(candidate: NodeId, term: int, before_ns: int, heard: Sequence[CapturedMessage]) -> list[NodeId]:
    """The servers that had granted a Raft candidate their vote in a term, except itself."""
    granted = {
        captured.sender
        for captured in heard
        if captured.receiver == candidate and captured.handled_ns <= before_ns and captured.message == Vote(term, True)
    }
    return sorted(granted)

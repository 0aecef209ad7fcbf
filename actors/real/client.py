"""The client node of a real system."""

from typing import Any, ClassVar

from splitbrain.actors.client import Client, Slot
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.real.container import Answered, ContainerActor, Invocation, Redirected
from splitbrain.actors.request import Redirect, Reply, Request
from splitbrain.actors.services.transactions.client import TransactionClient, TransactionWorkload
from splitbrain.actors.settings import SECOND

TRANSACTIONAL = ("begin", "step", "commit", "abort", "txn")


class RealClient(ContainerActor, TransactionClient):
    """The usual pool of client processes, whose requests are executed by a `Connection` in its container."""

    def __init__(self, node: Any, settings: Any) -> None:
        super().__init__(node, settings)
        self._redirected: set[int] = set()  # the processes whose open request a server has redirected

    def start(self) -> None:
        """Begin the workload in the next step, when the container is set."""
        self.node.set_timer("begin", 0)

    def on_begin(self) -> None:
        super().start()

    def _send_request(self, target: NodeId, request: Message) -> None:
        assert isinstance(request, Request)
        command, workload = request.command, self.settings.workload
        slot, timeout_s = self.places[command.process], workload.timeout_ns / SECOND
        is_transactional = isinstance(workload, TransactionWorkload) and command.function in TRANSACTIONAL
        self.container.invoke(Invocation(slot, target, command, timeout_s, is_transactional))

    def on_answered(self, answer: Answered) -> None:
        self.on_reply(answer.server, Reply(answer.process, answer.serial, answer.error, answer.value))

    def end(self, slot: Slot, error: str | None, value: Value) -> None:
        """A request fails with `no-leader` only if a server has said that it is not the leader."""
        if error == "no-leader" and slot.process not in self._redirected:
            error = "unreachable"
        self._redirected.discard(slot.process)
        super().end(slot, error, value)

    def on_redirected(self, answer: Redirected) -> None:
        if not answer.is_unreachable and self.slot_of(answer.process, answer.serial) is not None:
            self._redirected.add(answer.process)
        self.on_redirect(answer.server, Redirect(answer.process, answer.serial, answer.leader))

    quick: ClassVar = {}
    handlers: ClassVar = {**Client.handlers, **ContainerActor.handlers}
    timers: ClassVar = {**Client.timers, **ContainerActor.timers, "begin": on_begin}
    reports: ClassVar = {Answered: on_answered, Redirected: on_redirected}

"""The client node of a real system."""

from typing import ClassVar

from splitbrain.actors.client import Client
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.real.container import Answered, ContainerActor, Invocation, Redirected
from splitbrain.actors.request import Redirect, Reply, Request
from splitbrain.actors.services.transactions.client import TransactionClient, TransactionWorkload
from splitbrain.actors.settings import SECOND

TRANSACTIONAL = ("begin", "step", "commit", "abort", "txn")


class RealClient(ContainerActor, TransactionClient):
    """The usual pool of client processes, whose requests are executed by a `Connection` in its container."""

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

    def on_redirected(self, answer: Redirected) -> None:
        self.on_redirect(answer.server, Redirect(answer.process, answer.serial, answer.leader))

    quick: ClassVar = {}
    handlers: ClassVar = {**Client.handlers, **ContainerActor.handlers}
    timers: ClassVar = {**Client.timers, **ContainerActor.timers, "begin": on_begin}
    reports: ClassVar = {Answered: on_answered, Redirected: on_redirected}

"""The client node of a server whose `client` maps functions to HTTP requests.

It stands for an application's users, who have no driver that looks for a better server. A status is an answer, whatever
it says, except for a redirect that they follow. A refused or broken connection follows the rules of `Caller`, and so
ends its operation unless the workload has a `retry` or a `failover`.
"""

from http import HTTPStatus
from typing import Any, ClassVar

from msgspec.structs import replace

from splitbrain.actors.caller import Slot
from splitbrain.actors.errors import SILENCES
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.real.addresses import address_of
from splitbrain.actors.real.agent_messages import Answered, HttpResult, Redirected, Relocated
from splitbrain.actors.real.client import RealClient
from splitbrain.actors.real.container import ServerDied
from splitbrain.actors.real.events import HttpReplied
from splitbrain.actors.request import Reply, Request
from splitbrain.actors.router import Router
from splitbrain.actors.routing import Routing


class HttpClient(RealClient):
    """A pool of client processes that send each attempt to one server, and accept only whole replies."""

    def __init__(self, node: Any, settings: Any) -> None:
        super().__init__(node, settings)
        self._under_way: dict[int, list[int]] = {}  # by process: when its attempts that have not ended were sent
        self._died_ns: dict[NodeId, int] = {}  # the last time for each server
        self._replied: set[tuple[str, int, str | None]] = set()  # the function, status and error of each `HttpReplied`
        self._relocated: dict[int, Relocated] = {}  # by process, only during `_follow`
        self._may_have_run: set[int] = set()  # the processes whose operation was redirected, perhaps after its effect

    def _send_request(self, target: NodeId, request: Message) -> None:
        assert isinstance(request, Request)
        self._under_way.setdefault(request.command.process, []).append(self.node.monotonic_ns())
        if (relocated := self._relocated.get(request.command.process)) is not None:
            request = replace(request, command=replace(request.command, value=relocated))
        super()._send_request(target, request)

    def _pause(self, slot: Slot) -> None:
        """An operation starts again after a pause, so one that may have had its effect, as a `dequeue`, must end."""
        if slot.process in self._may_have_run:
            self.end(slot, "no-leader", None)
        else:
            super()._pause(slot)

    def end(self, slot: Slot, error: str | None, value: Value) -> None:
        self._under_way.pop(slot.process, None)
        self._may_have_run.discard(slot.process)
        super().end(slot, error, value)

    def _is_silence(self, error: str | None) -> bool:
        return error in SILENCES

    def on_answered(self, answer: Answered) -> None:
        result = answer.value
        if answer.error is not None:  # the reply was no HTTP
            self.on_reply(answer.server, Reply(answer.process, answer.serial, answer.error, None))
        elif isinstance(result, HttpResult) and (target := self._redirect_target(answer, result)) is not None:
            assert result.relocated is not None
            self._follow(answer, target, result.relocated)
        elif isinstance(result, HttpResult) and not self._may_be_cut(answer, result):
            self._on_whole(answer, result)
        else:
            self._on_broken(answer)

    def _redirect_target(self, answer: Answered, result: HttpResult) -> NodeId | None:
        """The other server of the service that a redirect names, if any."""
        others = (server for server in self.routes[""].servers if server != answer.server)
        return next((server for server in others if address_of(server) == result.redirect_host), None)

    def _follow(self, answer: Answered, target: NodeId, relocated: Relocated) -> None:
        """Send an operation on to another server at once, or in a loop let it start again after a pause."""
        slot = self.slot_of(answer.process, answer.serial)
        if slot is not None:
            self._under_way[answer.process].pop()
        if slot is not None and slot.open is not None:
            if relocated.may_have_run and slot.open.function not in self._read_only_functions:
                self._may_have_run.add(slot.process)
            if not relocated.is_loop:  # a server that has redirected one URL may well serve another
                slot.redirected_by = tuple(server for server in slot.redirected_by if server != target)
        self._relocated[answer.process] = relocated
        self.on_redirected(Redirected(answer.server, answer.process, answer.serial, target))
        del self._relocated[answer.process]

    def _on_server_died(self, server: NodeId, _: ServerDied) -> None:
        self._died_ns[server] = self.node.monotonic_ns()

    def _may_be_cut(self, answer: Answered, result: HttpResult) -> bool:
        """An error's status stands, even if its body is not whole."""
        if result.has_length or (result.error and result.status >= HTTPStatus.MULTIPLE_CHOICES):
            return False
        died_ns = self._died_ns.get(answer.server, -1)
        return any(sent_ns <= died_ns for sent_ns in self._under_way.get(answer.process, ()))

    def _on_whole(self, answer: Answered, result: HttpResult) -> None:
        slot = self.slot_of(answer.process, answer.serial)
        if slot and slot.open and (kind := (slot.open.function, result.status, result.error)) not in self._replied:
            self._replied.add(kind)
            self.node.emit(HttpReplied(slot.open.function, result.status, result.body, result.error))
        self.on_reply(answer.server, Reply(answer.process, answer.serial, result.error, result.value))

    def _on_broken(self, report: Answered | Redirected) -> None:
        """A connection was refused, or has ended early. Another attempt that is under way may still succeed."""
        router, slot = self._leave(report.server), self.slot_of(report.process, report.serial)
        if slot is None:
            return
        self._under_way[slot.process].pop()  # reports name no attempt, so the earliest time stays
        if self._under_way[slot.process]:
            return
        router = router or Router.of(Routing(failover="never"), "nearest", [[report.server]], self.patience.timeout_ns)
        self._recover(router, slot, is_refused=isinstance(report, Redirected))

    handlers: ClassVar = {**RealClient.handlers, ServerDied: _on_server_died}
    reports: ClassVar = {Answered: on_answered, Redirected: _on_broken}

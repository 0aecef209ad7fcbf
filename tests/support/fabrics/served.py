"""A service by itself on a node of a test, which plays its clients and the services that it calls."""

from typing import Any

from support.fabrics.fake_node import FakeNode, tell

from splitbrain.actors.caller import addressed
from splitbrain.actors.flow import Busy, Refused
from splitbrain.actors.request import Command, Reply, TimedRequest
from splitbrain.actors.service import Service
from splitbrain.actors.settings import SECOND

CLIENT = 9


def served(kind: type[Service], **settings: Any) -> tuple[Any, FakeNode]:
    """A started service n, and its node with nothing recorded since; db has the servers 3 to 5, cache has 6."""
    node = FakeNode(0, servers=3, clients=7)
    node.services = {"n": (0, 1, 2), "db": (3, 4, 5), "cache": (6,)}
    service = kind(node, kind.settings_type(**settings))
    service.start()
    node.forget()
    return service, node


def ask(
    service: Service,
    function: str,
    key: str = "k",
    value: Any = None,
    *,
    serial: int = 1,
    process: int = 7,
    left_ns: int = SECOND,
) -> None:
    request = TimedRequest(Command(process, serial, function, key, value), left_ns)
    tell(service, CLIENT, addressed(request, service.node.incarnation))


def answers(node: FakeNode) -> list[tuple[str | None, Any]]:
    """(error, value) of each answer to the client."""
    return [(reply.error, reply.value) for to, reply in node.sent(Reply) if to == CLIENT]


def open_calls(node: FakeNode) -> list[tuple[int, Command]]:
    return [(to, one.command) for to, one in node.sent(TimedRequest)]


def reply(service: Service, node: FakeNode, value: Any = None, error: str | None = None, *, place: int = -1) -> None:
    """The answer to a call that it has made."""
    to, command = open_calls(node)[place]
    tell(service, to, Reply(command.process, command.serial, error, value))


class Kinds(Service):
    """Functions of each kind."""

    def on_ping(self, key: str) -> str:
        return f"{key}!"

    def on_add(self, key: str, value: int) -> int:
        return value + 1

    async def on_relay(self, key: str, value: Any) -> Any:
        return await self.call("db", "read", key, value)

    async def on_undone(self, key: str) -> Any:
        await self.call("db", "write", key, 1)
        raise Refused("sold out", 3)

    def on_full(self, key: str) -> None:
        raise Busy("full")

"""What a service class must leave alone, what it may add, and mistakes in its functions."""

from typing import Any

import pytest
from support.fabrics.fake_node import tell
from support.fabrics.served import answers, ask, served

from splitbrain.actors.history import CallBegan
from splitbrain.actors.message import Event, Message
from splitbrain.actors.node import hook_of
from splitbrain.actors.service import Service
from splitbrain.actors.service_engine import Misuse
from splitbrain.actors.settings import MS


@pytest.mark.parametrize("name", ["call", "spawn", "request", "settings", "_engine", "bounds"])
def test_what_every_service_has_can_not_be_replaced(name):
    with pytest.raises(TypeError, match=f"every service has a '{name}' already"):
        type("Mine", (Service,), {name: lambda self: None})


class Shop(Service):
    """Knows nothing of what a fabric calls `state`, `crashed`, `check` and `grows`."""

    def start(self) -> None:
        self.state, self.crashed = {"milk": 3, ("oat", 1): 2}, False

    def check(self, key: str) -> bool:
        return key in self.state

    def on_read(self, key: str) -> bool:
        return self.check(key)


def test_names_that_a_fabric_uses_are_free_for_a_services_own():
    service, node = served(Shop)
    ask(service, "read", key="milk")
    assert answers(node) == [(None, True)]
    assert hook_of(service, "state")() == {"state": {"milk": 3, "(oat, 1)": 2}, "crashed": False}
    assert [hook_of(service, name)() for name in ("check", "grows", "crashed")] == [None, {}, None]


class Hello(Message, frozen=True):
    """Says hello."""


class Greeted(Event, frozen=True):
    """Somebody said hello."""


class Chatty(Service):
    """Has a message, a timer and an event of its own beside its functions."""

    def start(self) -> None:
        self.node.set_timer("chat", MS)

    def chat(self) -> None:
        self.node.send(1, Hello())

    def hello(self, _: int, hello: Hello) -> None:
        self.node.emit(Greeted())

    async def on_read(self, key: str) -> None:
        await self.sleep(MS)

    handlers = {Hello: hello}
    timers = {"chat": chat}
    events = (Greeted,)


def test_a_service_may_have_messages_and_timers_of_its_own():
    service, node = served(Chatty)
    node.fire(service, "chat")
    tell(service, 2, Hello())
    ask(service, "read")
    node.fire(service, "sleep")
    assert (len(node.sent(Hello)), len(node.emitted(Greeted)), answers(node)) == (1, 1, [(None, None)])
    assert {CallBegan, Greeted} <= set(Chatty.events)
    with pytest.raises(TypeError, match="has a timer 'sleep' already"):
        type("Mine", (Service,), {"timers": {"sleep": print}})


class Wrong(Service):
    """Calls what is not there, and sends what can't be sent."""

    async def on_name(self, key: str) -> None:
        await self.call("dbx", "read", key)

    async def on_key(self, key: str) -> None:
        await self.call("db", "read", 3)  # type: ignore[arg-type]

    async def on_value(self, key: str) -> None:
        await self.call("db", "write", key, {"a": 1})

    def on_answer(self, key: str) -> Any:
        return self.call("db", "read", key)

    async def on_pause(self, key: str) -> None:
        await self.sleep(0.05)  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("function", "message"),
    [
        ("name", "there is no service 'dbx'; there are n, db"),
        ("key", "a key must be a string, not 3"),
        ("value", "a dict can't be sent"),
        ("answer", "a Promise can't be sent; await it first"),
        ("pause", "sleep takes whole nanoseconds, and not 0.05"),
    ],
)
def test_a_mistake_is_told_where_it_is_made(function, message):
    service, _ = served(Wrong)
    with pytest.raises((TypeError, LookupError), match=message):
        ask(service, function)


class Keyless(Service):
    """Has a function without a key, and a timer's handler that is called like a function."""

    def start(self) -> None:
        self.node.set_timer("ping", MS)

    def on_ping(self) -> None:
        """Forget the key."""

    timers = {"ping": on_ping}


def test_a_function_takes_a_key():
    service, node = served(Keyless)
    node.fire(service, "ping")
    with pytest.raises(Misuse, match=r"on_ping\(self, key, value\)"):
        ask(service, "ping")


def test_a_service_begins_in_its_start_which_can_not_wait():
    async def start(self: Service) -> None:
        await self.sleep(MS)

    with pytest.raises(TypeError, match=r"self\.spawn"):
        type("Mine", (Service,), {"start": start})
    with pytest.raises(TypeError, match="in `start`"):
        type("Mine", (Service,), {"__init__": lambda self: None})

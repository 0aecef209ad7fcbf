"""Services: functions, calls, and what their callers hear."""

from typing import Any

import pytest
from support.fabrics.fake_node import tell
from support.fabrics.scenario import simulate
from support.fabrics.served import CLIENT, Kinds, answers, ask, open_calls, reply, served
from support.fabrics.shop import services_setup

from splitbrain.actors.errors import is_answered, outcome_of
from splitbrain.actors.flow import Busy, Failed, Refused
from splitbrain.actors.history import CallBegan, CallEnded, Return
from splitbrain.actors.request import Command, Request
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.measure.workloads.register import Register


@pytest.mark.parametrize(
    ("function", "value", "answer"),
    [("ping", None, (None, "k!")), ("add", 4, (None, 5)), ("full", None, ("busy: full", None))],
)
def test_what_a_function_returns_or_raises_is_its_answer(function, value, answer):
    service, node = served(Kinds)
    ask(service, function, value=value)
    assert answers(node) == [answer]


def test_a_function_that_waits_answers_when_its_call_has_ended():
    service, node = served(Kinds)
    ask(service, "relay", value=(1, (2, "x")))
    assert answers(node) == []
    reply(service, node, value=(5, 6))
    assert answers(node) == [(None, (5, 6))]
    ((_, command),) = open_calls(node)
    assert (command.function, command.key, command.value) == ("read", "k", (1, (2, "x")))


@pytest.mark.parametrize("error", ["timed-out", "compare-failed", "refused: no", "failed: broken"])
def test_who_lets_a_calls_failure_pass_leaves_open_what_was_done(error):
    """An earlier call may have had its effect."""
    service, node = served(Kinds)
    ask(service, "relay")
    reply(service, node, error=error)
    assert answers(node) == [("call-failed", None)]


def test_a_refusal_of_its_own_carries_a_value():
    service, node = served(Kinds)
    ask(service, "undone")
    reply(service, node)
    assert answers(node) == [("refused: sold out", 3)]


def test_calls_are_told_with_the_request_that_they_are_made_for():
    service, node = served(Kinds)
    ask(service, "relay", serial=4)
    reply(service, node, value=1)
    (began,), (ended,) = node.emitted(CallBegan), node.emitted(CallEnded)
    assert (began.cause, began.cause_serial, began.service, began.function) == (7, 4, "db", "read")
    assert (ended.process, ended.outcome, ended.value) == (began.process, "ok", 1)


class Walker(Service):
    """Notes which request it works for, before and after it has waited."""

    def start(self) -> None:
        self.seen: list[Any] = []

    async def on_walk(self, key: str) -> None:
        self.seen.append(self.request.name)
        side = self.spawn(self.aside())
        await self.call("db", "read", key)
        self.seen.append(self.request.name)
        await side

    async def aside(self) -> None:
        await self.sleep(MS)
        self.seen.append(self.request.until_ns)


def test_each_flow_knows_its_own_request():
    service, node = served(Walker)
    for serial in (1, 2):
        ask(service, "walk", serial=serial)
    reply(service, node, place=1)
    reply(service, node, place=0)
    node.fire(service, "sleep")
    assert service.seen == ["7.1", "7.2", "7.2", "7.1", SECOND, SECOND]
    with pytest.raises(RuntimeError, match="no request"):
        _ = service.request


def test_a_plain_request_waits_for_as_long_as_it_takes():
    service, node = served(Walker)
    tell(service, CLIENT, Request(Command(7, 1, "walk", "k", None)))
    node.fire(service, "sleep")
    assert service.seen[-1] > 10**18


class Cache(Service):
    """Counts what it answers."""

    def start(self) -> None:
        self.answered = 0

    def on_read(self, key: str) -> None:
        self.answered += 1


def test_clients_of_a_service_spread_over_all_its_servers():
    """They stay with a leader, but here any server is as good as another."""
    asked = Register(clients=2, rate=200, mix={"read": 1.0})
    run = simulate(services_setup((("cache", 4, Cache, ServiceSettings()),), asked))
    answered = [run.loop.nodes[server].actor.answered for server in range(4)]
    assert min(answered) > 0.15 * sum(answered)


@pytest.mark.parametrize(("raised", "answered"), [(Refused("no"), True), (Busy("full"), False), (Failed("x"), False)])
def test_a_refusal_is_an_answer_and_want_of_room_is_none(raised, answered):
    """Else a system that served nobody behind a breaker would have been available."""
    assert is_answered(Return(1, outcome_of(raised.answer), None, raised.answer)) is answered


def test_a_reader_sees_what_a_service_holds():
    service, _ = served(Walker)
    ask(service, "walk")
    service.open, service.seen = {"a": service.promise()}, [("x", {2, 1})]
    assert service.state() == {"open": {"a": "open"}, "seen": [["x", [1, 2]]]}

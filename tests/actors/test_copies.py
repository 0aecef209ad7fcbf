"""The copies of one request get answers that agree: by examples, and against what the servers really did."""

from pathlib import Path
from typing import Any, ClassVar

import pytest
from support.fabrics.fake_node import tell
from support.fabrics.served import CLIENT, Kinds, answers, ask, open_calls, reply, served

from splitbrain.actors.client import Client
from splitbrain.actors.flow import Refused
from splitbrain.actors.request import Command, IncarnationRequest, Request, TimedRequest, WrongIncarnation
from splitbrain.actors.service import Service
from splitbrain.actors.services.transactions.transactions import Transactions
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.zoo.engines import IgnoresIncarnations, RunsEveryCopy
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.models.codec import Codec
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory


class Stock(Kinds):
    """Has one item at first."""

    items = 1

    def on_take(self, _: str) -> int:
        if not self.items:
            raise Refused("sold out")
        self.items -= 1
        return self.items

    async def on_try(self, key: str) -> None:
        if await self.call("db", "read", key) is None:
            raise Refused("no")


def retry(service: Service, function: str) -> None:
    ask(service, function, left_ns=SECOND - MS)


def test_a_duplicate_gets_the_same_answer_and_is_not_run() -> None:
    service, node = served(Stock)
    service.items = 5
    ask(service, "take")
    ask(service, "take")
    assert (answers(node), service.items) == ([(None, 4)] * 2, 4)


@pytest.mark.parametrize(("at_most_once", "left"), [((), 3), (("take",), 4)])
def test_a_retry_is_run_again_unless_its_function_is_at_most_once(at_most_once: tuple[str, ...], left: int) -> None:
    service, node = served(type("Once", (Stock,), {"at_most_once": at_most_once}))
    service.items = 5
    ask(service, "take")
    retry(service, "take")
    assert (answers(node), service.items) == ([(None, 4)] * 2, left)


@pytest.mark.parametrize(
    ("sender", "any_order", "left"),
    [(CLIENT, (), 4), (CLIENT, ("take",), 3), (3, (), 3)],
    ids=["client", "listed", "by-hand"],
)
def test_an_overtaken_request_is_dropped_unless_its_sender_may_not_have_waited(sender, any_order, left) -> None:
    service, _ = served(type("Late", (Stock,), {"any_order": any_order}))
    service.items = 5
    for serial in (2, 1):
        tell(service, sender, Request(Command(7, serial, "take", "k", None)))
    assert service.items == left


def test_a_retry_is_not_refused_what_its_first_copy_has_taken() -> None:
    service, node = served(Stock)
    ask(service, "take")
    retry(service, "take")
    assert answers(node) == [(None, 0)] * 2


def test_a_refusal_holds_for_later_copies() -> None:
    service, node = served(Stock)
    service.items = 0
    ask(service, "take")
    service.items = 1
    retry(service, "take")
    assert (answers(node), service.items) == ([("refused: sold out", None)] * 2, 1)


@pytest.mark.parametrize("other_failed", [False, True])
def test_a_refusal_is_not_definite_if_another_copy_is_running_or_has_failed(other_failed: bool) -> None:
    service, node = served(Stock)
    ask(service, "try")
    retry(service, "try")
    if other_failed:
        reply(service, node, error="timed-out", place=0)
    reply(service, node, place=1)
    assert answers(node)[-1] == ("copy-refused", None)


def test_a_request_built_by_hand_is_run_again_only_after_a_failure() -> None:
    service, node = served(Stock)
    request = Request(Command(7, 1, "relay", "k", None))
    for error in ("timed-out", None):
        tell(service, CLIENT, request)
        tell(service, CLIENT, request)
        reply(service, node, error=error)
    tell(service, CLIENT, request)
    assert len(open_calls(node)) == 2
    assert answers(node) == [("call-failed", None), (None, None), (None, None)]


def test_a_restarted_server_takes_only_requests_for_its_incarnation() -> None:
    _, node = served(Stock)
    node.incarnation = 2
    service, command = Stock(node, Stock.settings_type()), Command(7, 1, "take", "k", None)
    for request in (TimedRequest(command, SECOND), IncarnationRequest(command, SECOND, 1)):
        tell(service, CLIENT, request)
    assert (node.sent(WrongIncarnation), service.items) == ([(CLIENT, WrongIncarnation(7, 1, 0, 2))] * 2, 1)
    tell(service, CLIENT, IncarnationRequest(command, SECOND, 2))
    assert answers(node) == [(None, 0)]


def test_a_caller_sends_its_command_once_to_the_new_incarnation_and_doubts_only_that_refusal() -> None:
    class Asks(Service):
        errors: ClassVar[list[Any]] = []

        async def on_ask(self, key: str) -> None:
            for _ in range(2):
                promise = self.call("cache", "read", key)
                try:
                    await promise
                except Exception as why:
                    self.errors.append(type(why).__name__)

    service, node = served(Asks)
    ask(service, "ask")
    ((server, command),) = open_calls(node)
    for _ in range(2):
        tell(service, server, WrongIncarnation(command.process, command.serial, server, 3))
    assert [request.incarnation for _, request in node.sent(IncarnationRequest)] == [3]
    for _ in range(2):
        reply(service, node, error="refused: no")
    assert Asks.errors == ["Failed", "Refused"]


@pytest.mark.parametrize("kind", [Stock, Transactions])
def test_the_messages_about_incarnations_can_be_sent_between_hosts(kind: type[Service]) -> None:
    codec = Codec((kind, Client), 2)
    request = IncarnationRequest(Command(7, 1, "take", "k", None), SECOND, 2)
    letters: list[Any] = [(0, 1, 0, request), (0, 0, 1, WrongIncarnation(7, 1, 0, 3))]
    assert codec.decode(codec.encode(letters)) == letters


SOURCE = '''
from splitbrain.actors.message import Event
from splitbrain.actors.service import Service
from splitbrain.actors.flow import Refused
from splitbrain.actors.services.rows import RowsService


class Done(Event, frozen=True):
    value: int


async def on_take(self, key, value):
    """Refuses by chance, so that any two copies that both run may disagree."""
    await self.sleep(self.node.random("time").randrange(10_000_000))
    if self.node.random("refusal").random() < 0.5:
        raise Refused("no")
    self.node.emit(Done(value))


class Plain(Service):
    events = (Done,)
    on_take = on_take


class Replicated(RowsService):
    events = (*RowsService.events, Done)
    client_type = None
    on_take = on_take
'''


def refused_and_done(tmp_path: Path, kind: str, nodes: int, attempts: int) -> set[int]:
    """Duplicates, retries and a full queue, while servers restart and leaders change within one trip of a message."""
    (tmp_path / "chance.py").write_text(SOURCE)
    settings: dict[str, Any] = {"workers": 2, "queue": 1}
    chaos: list[Any] = [
        {"at": "0s", "duplicate": {"nodes": "all", "share": "100%"}, "for": "3s"},
        {"at": "0s", "loss": {"nodes": "all", "share": "10%"}, "for": "3s"},
    ]
    if kind == "Replicated":
        settings["raft"] = {"election_timeout": "100ms..200ms", "heartbeat": "30ms"}
        chaos.append({"every": "200ms", "transfer": {"to": "random"}})
    every = "700ms" if kind == "Replicated" else "90ms"
    chaos.append({"every": every, "restart": {"nodes": "random", "down": "1ms"}, "max_affected": "all"})
    retries = {"attempts": attempts, "after": "50ms"}
    document = {
        "name": "copies",
        "cluster": {"inside_region": "20ms"},
        "services": {"s": {"nodes": nodes, "use": f"{tmp_path}/chance.py:{kind}", "with": settings}},
        "workload": {"calls": {"clients": 12, "mix": {"take": "100%"}, "timeout": "200ms", "retry": retries}},
        "duration": "3s",
        "chaos": chaos,
    }
    plan = plan_of(document, 1)
    run = run_in_memory(plan, controller_of(plan)).recording
    done = {one.event.value for one in run.events if type(one.event).__name__ == "Done"}
    refused = {one.value for one in run.history if one.outcome == "fail"}
    assert min(len(done), len(refused)) > 50
    assert len(list(of_kinds(run.events, NodeStopped))) > 2
    return done & refused


@pytest.mark.costly
@pytest.mark.parametrize("attempts", [1, 3])
@pytest.mark.parametrize(("kind", "nodes"), [("Plain", 1), ("Plain", 2), ("Replicated", 3)])
def test_no_request_that_was_refused_is_ever_carried_out(tmp_path: Path, kind: str, nodes: int, attempts: int) -> None:
    assert not refused_and_done(tmp_path, kind, nodes, attempts)


@pytest.mark.costly
@pytest.mark.parametrize("engine", [RunsEveryCopy, IgnoresIncarnations])
def test_a_wrong_engine_carries_out_some(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, engine: type) -> None:
    monkeypatch.setattr(Service, "engine_type", engine)
    assert refused_and_done(tmp_path, "Plain", 1, 1)

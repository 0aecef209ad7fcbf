"""A producer's transaction over several partitions, answer by answer: it holds as a whole, or not at all."""

from collections.abc import Callable
from typing import Any

import pytest
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.flow import Refused
from splitbrain.actors.request import Command, Reply, TimedRequest
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.log.producer import Producer
from splitbrain.chaos.zoo.worker import LateSendsJoinProducer, LeftoversJoinProducer, OpensTwiceProducer


class Driven:
    """A producer whose requests wait until a test answers them."""

    def __init__(self, kind: type[Producer] = Producer) -> None:
        self.node = FakeNode(servers=1, clients=2)
        self.node.services = {"log": (1,), "keeper": (2,)}
        self.service = Service(self.node, ServiceSettings())
        self.producer = kind(self.service, "log", name="p")
        self.producer.ticket = 7

    def begin(self, ask: Callable[[], Any]) -> Any:
        """Run what a service would await."""
        return self.service.spawn(ask())

    def asked(self, function: str) -> list[Command]:
        """The requests that have no answer yet."""
        return [one.command for _, one in self.node.sent(TimedRequest) if one.command.function == function]

    def answer(self, function: str, value: Any = None, error: str | None = None, place: int = 0) -> None:
        command = self.asked(function)[place]
        self.node.asked = [one for one in self.node.asked if one[0] != "send" or one[2].command is not command]
        self.service.handlers[Reply](self.service, 1, Reply(command.process, command.serial, error, value))

    def send_to_both(self) -> list[Any]:
        """Send a record to each of two partitions."""
        sent = [
            self.begin(lambda number=number: self.producer.send("k", number, partition=number)) for number in (0, 1)
        ]
        while self.asked("leads"):
            self.answer("leads", ((1, 1), ()))
        return sent


@pytest.mark.parametrize(("kind", "lives"), [(Producer, 1), (OpensTwiceProducer, 2)])
def test_records_that_are_sent_at_once_begin_one_life(kind, lives) -> None:
    """A second one would abort what the first has sent, and its commit would say nothing of that."""
    driven = Driven(kind)
    driven.send_to_both()
    assert len(driven.asked("produce")) == lives


@pytest.mark.parametrize(("kind", "joins"), [(Producer, False), (LeftoversJoinProducer, True)])
def test_what_was_aborted_on_its_way_joins_no_other_transaction(kind, joins) -> None:
    driven = Driven(kind)
    first, second = driven.send_to_both()
    driven.answer("produce", (7, 0))
    driven.answer("include")
    driven.answer("append", error="refused: fenced")
    driven.answer("include", error="refused: expired", place=1)
    assert (type(first.why), first.why.error) == (Refused, "expired")
    ended = driven.begin(driven.producer.abort)
    driven.answer("produce", (7, 1))
    assert ended.done
    driven.answer("include")
    assert isinstance(second.why, Refused) is not joins
    assert [one.value for one in driven.asked("include")] == ([(7, 1, ("log/1",))] if joins else [])
    assert driven.asked("append") == []


@pytest.mark.parametrize(("kind", "joins"), [(Producer, False), (LateSendsJoinProducer, True)])
def test_a_record_on_its_way_to_an_aborted_transaction_joins_no_other_one(kind, joins) -> None:
    """Who passes it on reads it again, and would write it twice."""
    driven = Driven(kind)
    first, second = [
        driven.begin(lambda number=number: driven.producer.send("k", number, partition=number)) for number in (0, 1)
    ]
    driven.answer("leads", ((1, 1), ()))
    driven.answer("produce", (7, 0))
    driven.answer("include", error="refused: fenced")
    assert isinstance(first.why, Refused)
    driven.begin(driven.producer.abort)
    driven.answer("produce", (7, 2))
    driven.answer("leads", ((1, 1), ()))
    assert isinstance(second.why, Refused) is not joins
    assert [one.value for one in driven.asked("include")] == ([(7, 2, ("log/1",))] if joins else [])


def test_nothing_is_sent_until_a_transaction_is_aborted() -> None:
    """It would be aborted too, though its sender had heard that it is there."""
    driven = Driven()
    driven.send_to_both()
    driven.answer("produce", (7, 0))
    driven.answer("include")
    driven.answer("include")
    ended = driven.begin(driven.producer.abort)
    assert isinstance(driven.begin(lambda: driven.producer.send("k", 3)).why, Refused)
    driven.answer("end", 1)
    assert ended.done
    assert not driven.begin(lambda: driven.producer.send("k", 3)).done


def test_a_transaction_that_lacks_a_record_is_not_committed() -> None:
    driven = Driven()
    first, second = driven.send_to_both()
    driven.answer("produce", (7, 0))
    driven.answer("include")
    driven.answer("include")
    driven.answer("append", error="refused: out-of-order")
    driven.answer("append", 0)
    assert (first.why is None, second.why) == (False, None)
    assert isinstance(driven.begin(driven.producer.commit).why, Refused)
    assert isinstance(driven.begin(lambda: driven.producer.send("k", 3)).why, Refused)
    driven.begin(driven.producer.abort)
    driven.answer("produce", (7, 1))
    driven.begin(driven.producer.commit)
    assert [one.value for one in driven.asked("end")] == [(7, 1, True, ())]

"""What a follower believes of its leader's answers, and what a leader tells readers."""

from types import SimpleNamespace
from typing import Any

import pytest
from support.fabrics.fake_node import FakeNode
from support.stores.driven import DrivenStore

from splitbrain.actors.node import Stored
from splitbrain.actors.request import Command, Reply, TimedRequest
from splitbrain.actors.services.log.broker import Broker
from splitbrain.actors.services.log.leading import Lead
from splitbrain.actors.services.log.partition import NOBODY, Batch, Fork, Partition, Removed
from splitbrain.actors.services.log.replication import Fetch, Fetched
from splitbrain.actors.services.log.settings import BrokerSettings
from splitbrain.actors.settings import MS
from splitbrain.chaos.zoo.log import ReadsPastRemoved, TakesLateAnswers, TellsEarly


@pytest.mark.parametrize(("kind", "believes"), [(Broker, False), (TakesLateAnswers, True)])
def test_a_late_answer_about_another_log_that_ended_there_is_none(kind: type[Broker], believes: bool) -> None:
    """Its log was cut and has grown again: to cut it once more would take back what is committed."""
    partition = Partition()
    partition.add(Batch(0, 9, NOBODY, 0, 0, "plain", ("k",), (1,)))
    follower = SimpleNamespace(leads={0: Lead(18, 9, 2, (2,))})
    late = Fetched(0, epoch=9, end=1, last=8, buried=0, high=0, fork=Fork(0, 0))
    assert kind.is_answer(follower, 2, late, partition) is believes
    right = Fetched(0, epoch=9, end=1, last=9, buried=0, high=1)
    assert kind.is_answer(follower, 2, right, partition)
    partition.removed = Removed(0, 5, 5)  # it has begun anew since: the leader had removed deletions
    assert kind.is_answer(follower, 2, right, partition) is believes


class DrivenBroker(DrivenStore):
    """The leader of one partition, with one follower that asks when a test says so."""

    def __init__(self, kind: type[Broker] = Broker, **given: Any) -> None:
        self.kind, self.settings = kind, BrokerSettings(partitions=1, replicas=2, fetch_every_ns=MS, **given)
        self.answers, self.serials = {}, {}
        self.boot(0, Stored())

    def boot(self, incarnation: int, disk: Stored) -> None:
        self.node = FakeNode(servers=2, clients=2, disk=disk)
        self.node.services = {"log": (0, 1), "keeper": (2,)}
        self.node.incarnation, self.disk = incarnation, disk
        self.store = self.kind(self.node, self.settings)
        self.store.start()
        self.store.hear(0, Lead(incarnation + 1, incarnation + 1, 0, (0, 1)))
        self.settle()

    def append(self, kind: str, producer: int = NOBODY) -> None:
        """Write a record of a transaction, or a plain one."""
        self.ask(1, "append", "0", (1, producer, 0, 0, kind, ("k",), (1,)))

    def follow(self) -> None:
        """The follower has all that there is."""
        partition = self.store.partitions[0]
        epoch = self.store.leads[0].epoch
        self.store.take_fetch(1, Fetch(0, epoch, partition.end, partition.last_epoch, 0, partition.high, 0))
        self.settle()


@pytest.mark.parametrize(("kind", "answer"), [(Broker, ("refused: out-of-range", None)), (ReadsPastRemoved, None)])
def test_who_waits_for_a_record_that_is_removed_meanwhile_is_told(kind: type[Broker], answer: Any) -> None:
    """A transaction was open for longer than records stay."""
    driven = DrivenBroker(kind, retention_ns=10 * MS)
    driven.append("open", producer=7)
    driven.append("plain")
    driven.follow()
    reader = driven.ask(3, "read", "0", (0, 500 * MS, True))
    driven.ask(4, "mark", "0", (7, 0, True))
    driven.wait(50 * MS)
    assert reader not in driven.answers
    driven.follow()
    assert driven.answers[reader] == (answer or (None, (3, 3, ())))


@pytest.mark.parametrize(("kind", "answer"), [(Broker, None), (TellsEarly, (None, (0, 0)))])
def test_a_new_leader_says_where_a_partition_ends_once_it_knows(kind: type[Broker], answer: Any) -> None:
    """A consumer that is to begin at the end would read all of it else."""
    driven = DrivenBroker(kind)
    driven.append("plain")
    driven.follow()
    driven.restart()
    reader = driven.ask(3, "bounds", "0")
    assert driven.answers.get(reader) == answer
    driven.follow()
    assert driven.told(3, "bounds", "0") == (0, 1)
    assert reader in driven.answers


def test_nothing_is_committed_while_too_few_are_in_sync() -> None:
    """Else the follower that has left would lack records that readers have seen, and could not lead."""
    driven = DrivenBroker()
    writer = driven.ask(2, "append", "0", (-1, NOBODY, 0, 0, "plain", ("k",), (1,)))
    driven.store.hear(0, Lead(2, 1, 0, (0,)))
    assert driven.told(3, "read", "0", (0, 0, True)) == (0, 0, ())
    assert driven.answers[writer][0] == "failed: too-few-in-sync"


@pytest.mark.parametrize(
    ("current", "answer"),
    [(Lead(1, 1, 0, (0, 1)), ("refused: diverged", (1, 1))), (Lead(2, 2, 1, (1,)), ("refused: not-leader", None))],
)
def test_only_the_current_leader_sends_a_reader_back(current: Lead, answer: Any) -> None:
    driven = DrivenBroker()
    driven.append("plain")
    reader = Command(3, 1, "read", "0", (5, 0, True, 2))
    driven.store.handlers[TimedRequest](driven.store, 3, TimedRequest(reader, 500 * MS))
    (call,) = [sent.command for _, sent in driven.node.sent(TimedRequest)]
    driven.store.handlers[Reply](driven.store, 2, Reply(call.process, call.serial, None, tuple(current)))
    driven.settle()
    assert driven.answers[3, 1] == answer

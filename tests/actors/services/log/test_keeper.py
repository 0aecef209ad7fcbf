"""What a keeper answers, request by request, and what each wrong one says in its place."""

from typing import Any

import pytest
from support.fabrics.fake_node import FakeNode
from support.stores.driven import DrivenStore

from splitbrain.actors.caller import addressed
from splitbrain.actors.events.streams import Evicted
from splitbrain.actors.node import Stored
from splitbrain.actors.request import Command, Reply, TimedRequest
from splitbrain.actors.services.log.consumer import NO_OFFSET
from splitbrain.actors.services.log.keeper import Keeper
from splitbrain.actors.services.log.leaders import KeeperSettings
from splitbrain.actors.settings import MS
from splitbrain.chaos.zoo.keeper import (
    AwaitsLastMarks,
    CommitsUnfenced,
    ElectsAnybody,
    MarksForgotten,
    OldLeaderReturns,
    OldProposalCounts,
)

BROKERS = (1, 2, 3)
HOLDERS = (BROKERS,)
"""One partition, on all of them."""


class DrivenKeeper(DrivenStore):
    """A keeper alone. The process of a request is also the node that sends it."""

    min_in_sync = 1

    def __init__(self, kind: type[Keeper] = Keeper, **given: Any) -> None:
        self.kind = kind
        self.settings = KeeperSettings(**given)
        self.answers, self.serials, self.marks, self.evicted = {}, {}, [], []
        self.boot(0, Stored())

    def boot(self, incarnation: int, disk: Stored) -> None:
        self.node = FakeNode(servers=1, clients=5, disk=disk)
        self.node.services = {"keeper": (0,), "log": BROKERS}
        self.node.incarnation, self.disk = incarnation, disk
        self.store = self.kind(self.node, self.settings)
        self.store.start()
        self.settle()

    def send(self, name: Any, function: str, key: str = "", value: Any = None, *, left_ns: int = 500 * MS) -> None:
        request = TimedRequest(Command(*name, function, key, value), left_ns)
        self.store.handlers[TimedRequest](self.store, name[0], addressed(request, self.node.incarnation))
        self.settle()

    def settle(self) -> None:
        self.marks += [sent.command for _, sent in self.node.sent(TimedRequest) if sent.command.function == "mark"]
        self.evicted += [one.member for one in self.node.emitted(Evicted)]
        super().settle()

    def marked(self) -> None:
        """The partitions have taken all marks."""
        while self.marks:
            mark = self.marks.pop()
            self.store.handlers[Reply](self.store, 1, Reply(mark.process, mark.serial, None, None))
            self.settle()

    def beat(self, broker: int, incarnation: int = 0, disk: int = 0) -> Any:
        """(version, epoch, leader, in sync) of the partition, as a broker hears it."""
        return self.told(broker, "beat", "log", (HOLDERS, incarnation, 0, disk, self.min_in_sync))[0]


def keeper(kind: type[Keeper] = Keeper, min_in_sync: int = 1, **given: Any) -> DrivenKeeper:
    driven = DrivenKeeper(kind, **given)
    driven.min_in_sync = min_in_sync
    for broker in BROKERS:
        assert driven.beat(broker) == (1, 1, 1, BROKERS)
    return driven


@pytest.mark.parametrize(("kind", "epoch"), [(Keeper, 2), (OldLeaderReturns, 1)])
def test_a_leader_that_has_restarted_leads_anew(kind, epoch) -> None:
    driven = keeper(kind)
    assert driven.beat(1, incarnation=1)[1:3] == (epoch, 1)
    assert driven.beat(1, incarnation=0)[1:3] == (epoch, 1), "a late copy"


@pytest.mark.parametrize(("kind", "in_sync"), [(Keeper, (1, 2)), (OldProposalCounts, BROKERS)])
def test_a_late_copy_of_a_proposal_changes_nothing(kind, in_sync) -> None:
    driven = keeper(kind)
    driven.told(1, "sync", "log/0", (1, BROKERS))
    assert driven.told(1, "sync", "log/0", (2, (1, 2)))[3] == (1, 2)
    driven.send((1, 99), "sync", "log/0", (1, BROKERS))
    assert driven.beat(2)[3] == in_sync


@pytest.mark.parametrize(("kind", "leader"), [(Keeper, 2), (ElectsAnybody, 3)])
def test_only_who_is_in_sync_may_lead_next(kind, leader) -> None:
    driven = keeper(kind)
    driven.told(1, "sync", "log/0", (1, (1, 2)))
    for _ in range(15):
        driven.wait(100 * MS)
        for broker in (2, 3):
            driven.beat(broker)
    assert driven.beat(2)[2] == leader


def test_the_last_that_is_in_sync_leads_on_however_long_it_is_away() -> None:
    driven = keeper()
    driven.told(1, "sync", "log/0", (1, (1,)))
    for _ in range(15):
        driven.wait(100 * MS)
        driven.beat(2)
    assert driven.beat(2)[2:] == (1, (1,))


@pytest.mark.parametrize("function", ["sync", "lead"])
def test_a_deposed_keeper_may_be_asked_about_a_log_that_it_has_never_heard_of(function: str) -> None:
    assert DrivenKeeper().told(1, function, "log/0", (1, BROKERS)) == "busy: not-known"


def test_a_keeper_that_has_restarted_knows_who_leads() -> None:
    driven = keeper()
    driven.told(1, "sync", "log/0", (1, (1, 3)))
    driven.restart()
    assert driven.beat(2) == (2, 1, 1, (1, 3))


@pytest.mark.parametrize(("kind", "answer"), [(Keeper, "refused: fenced"), (CommitsUnfenced, None)])
def test_a_consumer_that_is_out_of_its_group_commits_nothing(kind, answer) -> None:
    driven = keeper(kind)
    told = ("a", "", 50 * MS, 1, 1, False, ())
    assert driven.told(4, "attend", "g", told) == ((0, 1, NO_OFFSET),)
    driven.wait(100 * MS)
    assert driven.told(5, "attend", "g", ("b", *told[1:])) == ((0, 3, NO_OFFSET),)
    assert driven.told(4, "commit", "g", ("a", ((0, 1, 7),))) == answer


@pytest.mark.parametrize(("kind", "marks"), [(Keeper, 1), (MarksForgotten, 0)])
def test_a_transactions_partitions_are_told_its_end_by_the_next_life_too(kind, marks) -> None:
    driven = keeper(kind)
    identity, life = driven.told(4, "produce", "relay")
    driven.told(4, "include", "relay", (identity, life, ("log/0",)))
    driven.ask(4, "end", "relay", (identity, life, True, ()))
    assert [one.value for one in driven.marks] == [(identity, life, True)]
    driven.marks.clear()
    driven.restart()
    assert [one.value for one in driven.marks] == [(identity, life, True)] * marks


@pytest.mark.parametrize(("kind", "waits"), [(Keeper, True), (AwaitsLastMarks, False)])
@pytest.mark.parametrize("restarts", [False, True])
def test_a_producer_begins_anew_when_all_its_transactions_have_their_marks(kind, waits, restarts) -> None:
    """Its next mark would end them all, each in the same way."""
    driven = keeper(kind)
    identity, life = driven.told(4, "produce", "relay")
    driven.told(4, "include", "relay", (identity, life, ("log/0",)))
    driven.ask(5, "produce", "relay")
    if restarts:
        driven.marks.clear()
        driven.restart()
    driven.ask(6, "produce", "relay")
    last = driven.ask(7, "produce", "relay")
    assert (last not in driven.answers) is waits
    driven.marked()
    assert driven.answers[last] == (None, (identity, life + 6))


def test_a_transaction_stays_committed_though_a_successor_begins_another_life() -> None:
    driven = keeper()
    identity, life = driven.told(4, "produce", "relay")
    driven.told(4, "include", "relay", (identity, life, ("log/0",)))
    driven.ask(4, "end", "relay", (identity, life, True, ()))
    driven.ask(5, "produce", "relay")
    driven.marked()
    assert driven.told(4, "end", "relay", (identity, life, True, ())) == life + 1
    assert driven.told(4, "end", "relay", (identity, life, False, ())) == "refused: fenced"


def test_who_was_replaced_under_his_name_stays_out_of_the_other_ones_transactions() -> None:
    driven = keeper()
    identity, life = driven.told(4, "produce", "relay")
    assert driven.told(5, "produce", "relay") == (identity, life + 2)
    for old in (life, life + 1):
        assert driven.told(4, "end", "relay", (identity, old, False, ())) == "refused: fenced"
        assert driven.told(4, "include", "relay", (identity, old, ("log/0",))) == "refused: fenced"


def test_late_registrations_do_not_disturb_the_latest_producer() -> None:
    """Its own copy, and the first one of a predecessor that has crashed."""
    driven = keeper()
    (earlier, _), (later, _) = driven.told(4, "produce"), driven.told(5, "produce")
    me = driven.told(5, "produce", "relay", (later, 1))
    driven.restart()
    assert driven.told(5, "produce", "relay", (later, 1)) == me
    assert driven.told(4, "produce", "relay", (earlier, 1)) == "refused: fenced"
    assert driven.told(5, "end", "relay", (*me, True, ())) == me[1] + 1


def test_a_replaced_producer_learns_of_its_commit_after_its_successor_has_committed() -> None:
    driven = keeper()
    old = driven.told(4, "produce", "relay")
    driven.told(4, "end", "relay", (*old, True, ()))
    driven.told(5, "end", "relay", (*driven.told(5, "produce", "relay"), True, ()))
    assert driven.told(4, "end", "relay", (*old, True, ())) == old[1] + 1


def test_a_producer_that_waits_for_marks_holds_no_worker() -> None:
    """The marks may need a new leader, and that needs heartbeats."""
    driven = keeper(workers=1)
    me = driven.told(4, "produce", "relay")
    driven.told(4, "include", "relay", (*me, ("log/0",)))
    assert driven.ask(4, "end", "relay", (*me, True, ())) not in driven.answers
    assert driven.beat(2) == (1, 1, 1, BROKERS)


def test_a_later_commit_may_lower_an_offset_and_a_late_copy_changes_nothing() -> None:
    driven = keeper()
    driven.told(4, "attend", "g", ("a", "", 500 * MS, 1, 1, False, ()))
    for offset, serial, epoch in ((90, 1, 1), (40, 2, 3), (90, 1, 1)):
        driven.told(4, "commit", "g", ("a", ((0, 1, offset),), serial, (epoch,)))
    driven.told(4, "leave", "g", "a")
    assert driven.told(5, "attend", "g", ("b", "", 500 * MS, 1, 1, False, ())) == ((0, 3, 40, 3),)


@pytest.mark.parametrize(
    ("proposals", "wiped", "leader", "in_sync"),
    [
        ([], 1, 2, (2, 3)),
        ([], 2, 1, (1, 3)),
        ([(1, 2)], 3, 1, (1, 2)),
        ([(1, 3), (1,)], 1, 3, (3,)),  # nothing was committed since 3 has left
    ],
)
def test_a_broker_with_a_new_disk_is_not_in_sync(proposals, wiped, leader, in_sync) -> None:
    """The epoch is new in any case: the leader must forget how much the broker had."""
    driven = keeper(min_in_sync=2)
    for version, proposal in enumerate(proposals, 1):
        driven.told(1, "sync", "log/0", (version, proposal))
    driven.restart()
    assert driven.beat(wiped, incarnation=1, disk=1)[1:] == (2, leader, in_sync)
    assert driven.beat(wiped, incarnation=0, disk=0)[1:] == (2, leader, in_sync), "a late copy"


@pytest.mark.parametrize(("unclean", "has_leader"), [(False, False), (True, True)])
def test_only_an_unclean_election_follows_the_loss_of_the_last_complete_replica(unclean, has_leader) -> None:
    driven = keeper(unclean=unclean)
    driven.told(1, "sync", "log/0", (1, (1,)))
    driven.beat(1, incarnation=1, disk=1)
    driven.wait(200 * MS)
    assert (driven.beat(2)[2] in BROKERS) is has_leader


def test_a_transaction_on_a_log_that_another_keeper_looks_after_is_refused() -> None:
    driven = keeper()
    name = driven.told(4, "produce", "relay")
    assert driven.told(4, "include", "relay", (*name, ("elsewhere/0",))) == "refused: another keeper's log"


def test_a_member_that_is_back_under_its_static_name_was_not_evicted() -> None:
    driven = keeper()
    driven.told(4, "attend", "g", ("a", "static", 50 * MS, 1, 1, False, ()))
    driven.told(4, "attend", "g", ("b", "static", 500 * MS, 1, 1, False, ()))
    driven.wait(100 * MS)
    assert driven.evicted == []
    driven.wait(500 * MS)
    assert driven.evicted == ["b"]

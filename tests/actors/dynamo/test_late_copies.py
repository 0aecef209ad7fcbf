"""What comes late: answers to a server that has restarted since, second copies of a put. The client is node 5."""

from typing import Any

import msgspec
import pytest
from support.dynamo.alone import KEY, answer_polls, preference, server
from support.fabrics.fake_node import tell

from splitbrain.actors.message import Message
from splitbrain.actors.node import Stored
from splitbrain.actors.protocols.dynamo.membership_gossip import ALIVE, DEAD, LEAVING, LEFT, Rumour
from splitbrain.actors.protocols.dynamo.messages import (
    Answer,
    AskForgotten,
    CountKeys,
    Fetch,
    Fetched,
    Forget,
    Forwarded,
    Get,
    HandedOff,
    Handoff,
    Put,
    ReadReplica,
    ReplicaRead,
    ReplicaWrote,
    SameHeld,
    Scan,
    WriteReplica,
)
from splitbrain.actors.protocols.dynamo.replica import fingerprint
from splitbrain.actors.settings import MS

CLIENT = 5
PUT = Put(0, 1, KEY, 7, delete=False, context=b"")
NEXT = Put(0, 2, KEY, 8, delete=False, context=b"")
BY_THE_NEXT_PROCESS = Put(60, 1, KEY, 8, delete=False, context=b"", replaces=0)


def disk_of(node: Any) -> Stored:
    """What a disk gives back of all that was saved."""
    return Stored(facts=msgspec.msgpack.decode(msgspec.msgpack.encode(node.saved())))


# numbers


@pytest.mark.parametrize(
    ("request_", "question"),
    [
        (Get(0, 1, KEY), ReadReplica),
        (PUT, WriteReplica),
        (Scan(0, 1, "a", "z"), CountKeys),
    ],
)
def test_no_two_incarnations_give_one_number(request_: Message, question: type[Message]) -> None:
    numbers = []
    for incarnation in range(3):
        actor, node = server(incarnation=incarnation)
        tell(actor, CLIENT, request_)
        numbers.append(node.sent(question)[0][1].op)
    assert len(set(numbers)) == 3


def test_an_answer_to_the_former_incarnation_is_no_answer_to_a_read_of_this_one() -> None:
    """It may be of another key."""
    before, node = server(3)
    tell(before, CLIENT, Get(0, 1, "another key"))
    late = node.sent(ReadReplica)[0][1].op
    actor, node = server(3, incarnation=1, r=1)
    tell(actor, CLIENT, Get(0, 2, KEY))
    writer, _ = server(w=1)
    tell(writer, CLIENT, PUT)
    clock = writer.clock_of(KEY)
    tell(actor, preference()[0], ReplicaRead(late, fingerprint(clock), clock))
    assert node.sent(Answer) == []


# puts


def test_a_copy_of_a_put_that_comes_after_a_restart_is_no_second_event() -> None:
    first, node = server(w=1)
    tell(first, CLIENT, PUT)
    again, after = server(w=1, disk=disk_of(node), incarnation=1)
    tell(again, CLIENT, PUT)
    assert after.sent() == []
    assert again.clock_of(KEY) == first.clock_of(KEY)


@pytest.mark.parametrize("later", [NEXT, BY_THE_NEXT_PROCESS], ids=["the next put", "the seat's next process"])
def test_a_copy_is_ignored_once_its_client_has_gone_on(later: Put) -> None:
    actor, node = server(w=1)
    tell(actor, CLIENT, PUT)
    tell(actor, CLIENT, later)
    node.forget()
    tell(actor, CLIENT, PUT)
    assert node.asked == []


def test_what_is_remembered_grows_with_clients_and_not_with_their_processes() -> None:
    actor, _ = server(w=1)
    for process in range(50):
        tell(actor, CLIENT, Put(process, 1, f"k{process}", process, delete=False, context=b"", replaces=process % 3))
    assert len(actor.taken) == 3


def test_of_a_thousand_clients_each_ones_put_is_remembered() -> None:
    actor, node = server(w=1)
    for process in range(1_200):
        tell(actor, CLIENT, Put(process, 1, f"k{process}", process, delete=False, context=b""))
    node.forget()
    tell(actor, CLIENT, Put(0, 1, "k0", 0, delete=False, context=b""))
    assert node.sent(WriteReplica) == []


def test_a_refusal_is_final_after_a_restart_too() -> None:
    """Its client was told for certain that nothing would be done."""
    actor, node = server()
    for other in preference()[1:]:
        actor.take_up(Rumour(other, health=DEAD))
    tell(actor, CLIENT, PUT)
    assert [answer.error for _, answer in node.sent(Answer)] == ["unavailable"]
    again, after = server(disk=disk_of(node), incarnation=1)
    tell(again, CLIENT, PUT)
    assert after.sent() == []


@pytest.mark.parametrize("restarts", [False, True])
def test_both_copies_of_a_put_go_to_one_coordinator(restarts: bool) -> None:
    """Of two, one might refuse for certain what the other carries out; and each would make an event."""
    actor, node = server(3)
    tell(actor, CLIENT, PUT)
    answer_polls(actor)
    ((coordinator, _),) = node.sent(Forwarded)
    if restarts:
        actor, node = server(3, disk=disk_of(node), incarnation=1)
    node.forget()
    actor.take_up(Rumour(coordinator, 1, health=DEAD))
    node.forget()
    tell(actor, CLIENT, PUT)
    assert node.sent() == [(coordinator, Forwarded(CLIENT, PUT))]


def test_a_put_that_two_servers_pass_to_each_other_does_not_go_in_circles() -> None:
    """Its client asked both, and each takes the other for an owner."""
    actor, node = server(3)
    tell(actor, CLIENT, PUT)
    answer_polls(actor)
    node.forget()
    tell(actor, preference()[4], Forwarded(CLIENT, PUT))
    assert node.sent(Forwarded) == []
    assert node.sent(WriteReplica)


# hints


def keeper(*, hints: int, batch: int = 1) -> Any:
    """A server that keeps hints for the key's second owner, who was down and is back."""
    actor, node = server(quorum="sloppy", batch=batch, partitions=1)  # so that all keys have the same owners
    owner = preference(partitions=1)[1]
    actor.take_up(Rumour(owner, 1, health=DEAD))
    for number in range(hints):
        writer, _ = server(w=1)
        tell(writer, CLIENT, PUT)
        actor.keep_hint(owner, f"{KEY}{number}", writer.clock_of(KEY))
    actor.take_up(Rumour(owner, 2, health=ALIVE))
    node.forget()
    return actor, node, owner


def test_an_answer_that_comes_twice_starts_one_more_batch_of_hints_and_not_two() -> None:
    actor, node, owner = keeper(hints=3)
    node.fire(actor, "handoff")
    ((_, first),) = node.sent(Handoff)
    answer = HandedOff(tuple((key, fingerprint(clock)) for key, clock in first.copies), first.op)
    node.forget()
    for _ in range(2):
        tell(actor, owner, answer)
    assert len(node.sent(Handoff)) == 1


def test_hints_for_one_who_has_left_go_to_those_who_own_the_key_now() -> None:
    """With a sloppy quorum nobody else may have the write."""
    actor, _, gone = keeper(hints=1)
    actor.take_up(Rumour(gone, 3, place=LEFT))
    key = f"{KEY}0"
    owners = actor.next_ring.owners(actor.partition(key))
    assert gone not in owners
    assert {owner for owner in owners if owner == actor.node.id or key in actor.hints.get(owner, {})} == set(owners)
    assert gone not in actor.hints


# tombstones


def test_who_held_a_tombstone_in_an_earlier_round_need_not_hold_it_now() -> None:
    """It may have lost its memory since, and have the deleted value from one who had not heard of the delete."""
    actor, node = server(w=1, tombstone_grace_ns=400 * MS, hint_lifetime_ns=200 * MS)
    others = preference()[1:3]
    tell(actor, CLIENT, Put(0, 1, KEY, None, delete=True, context=b""))
    rounds = []
    for _ in range(2):
        node.forget()
        while not node.sent(AskForgotten):
            node.fire(actor, "collect")
        rounds.append(node.sent(AskForgotten)[0][1])
    node.forget()
    early, late = (SameHeld(KEY, asked.fingerprint, asked.op) for asked in rounds)
    tell(actor, others[0], early)
    tell(actor, others[1], late)
    assert node.sent(Forget) == []
    tell(actor, others[0], late)
    assert {to for to, _ in node.sent(Forget)} == set(others)


def test_a_repair_that_an_earlier_incarnation_asked_for_lets_no_read_answer() -> None:
    """With blocking repair a client hears of a value only once a quorum holds it."""
    actor, node = server(3, incarnation=1, read_repair="blocking")
    writer, _ = server(w=1)
    tell(writer, CLIENT, PUT)
    clock = writer.clock_of(KEY)
    tell(actor, CLIENT, Get(0, 2, KEY))
    op = node.sent(ReadReplica)[0][1].op
    has, lacks, _ = preference()[:3]
    tell(actor, has, ReplicaRead(op, fingerprint(clock), clock))
    tell(actor, lacks, ReplicaRead(op, 0, None))
    tell(actor, lacks, ReplicaWrote(1))
    assert node.sent(Answer) == []
    tell(actor, lacks, ReplicaWrote(op))
    assert [answer.siblings for _, answer in node.sent(Answer)] == [(7,)]


def test_what_is_left_from_a_time_as_an_owner_is_read_by_nobody() -> None:
    """It may have been deleted and forgotten since: a stand-in tells only what it keeps for others."""
    owner, node = server(w=1)
    tell(owner, CLIENT, PUT)
    actor, node = server(3, disk=disk_of(node), incarnation=1, quorum="sloppy")
    assert actor.store
    tell(actor, preference()[0], ReadReplica(1, KEY, digest=False))
    assert node.sent() == [(preference()[0], ReplicaRead(1, 0, None))]


def test_a_read_that_waits_for_a_repair_takes_another_replica_that_has_it() -> None:
    actor, node = server(3, read_repair="blocking")
    writer, _ = server(w=1)
    tell(writer, CLIENT, PUT)
    clock = writer.clock_of(KEY)
    tell(actor, CLIENT, Get(0, 2, KEY))
    op = node.sent(ReadReplica)[0][1].op
    has, lacks, has_too = preference()[:3]
    tell(actor, has, ReplicaRead(op, fingerprint(clock), clock))
    tell(actor, lacks, ReplicaRead(op, 0, None))
    assert node.sent(Answer) == []
    tell(actor, has_too, ReplicaRead(op, fingerprint(clock), clock))
    assert [answer.siblings for _, answer in node.sent(Answer)] == [(7,)]


# transfers


def test_a_late_batch_of_a_partition_does_not_hide_the_keys_before_it() -> None:
    """The server in whose memory those were has restarted since, and has to fetch them once more."""
    writer, _ = server(w=1)
    tell(writer, CLIENT, PUT)
    copy, fetches = writer.clock_of(KEY), []
    for incarnation in range(2):
        actor, node = server(3, storage="memory", incarnation=incarnation)
        actor.take_up(Rumour(preference()[0], 1, place=LEAVING))
        node.fire(actor, "change")
        fetches += node.sent(Fetch)
    (source, asked_before), (_, asked) = fetches
    tell(actor, source, Fetched(asked.partition, (("k9", copy),), last=True, number=asked_before.number + 1))
    assert not actor.store
    tell(actor, source, Fetched(asked.partition, (("k1", copy),), last=True, number=asked.number))
    assert set(actor.store) == {"k1"}

"""Copies from before a delete that all owners have forgotten since: none may bring the value back. Node 5 asks."""

from typing import Any

import pytest
from support.dynamo.alone import KEY, preference, server
from support.fabrics.fake_node import tell

from splitbrain.actors.protocols.dynamo.membership_gossip import DEAD, LEFT, Exchange, Rumour
from splitbrain.actors.protocols.dynamo.messages import Answer, CompareRoots, Get, Put, ReadReplica
from splitbrain.actors.protocols.dynamo.replica import live
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.versions import Clock
from splitbrain.actors.versions.vector import token

CLIENT = 5
PUT = Put(0, 1, KEY, 7, delete=False, context=b"")
FIRST, OTHER, *_ = preference()


def written() -> Clock:
    """A clock with the value 7."""
    writer, _ = server(w=1)
    tell(writer, CLIENT, PUT)
    clock: Clock = writer.clock_of(KEY)
    return clock


def test_a_hint_that_is_too_old_goes_to_no_heir() -> None:
    """Its keeper was down for long, and hears that the owner has left before it looks at its hints."""
    actor, node = server(3, quorum="sloppy", hint_lifetime_ns=SECOND)
    actor.keep_hint(FIRST, KEY, written())
    node.clock_ns += 2 * SECOND
    actor.take_up(Rumour(FIRST, 3, place=LEFT, since=1))
    assert actor.node.id in actor.ring.owners(actor.partition(KEY))
    assert actor.clock_of(KEY) is None
    assert not actor.hints


@pytest.mark.parametrize(
    ("after_ms", "context", "kept"),
    [
        (800, "has seen it", [8]),  # it took the older one's place
        (800, "", []),  # nobody knows whether that was deleted meanwhile, and they are one
        (1_200, "", [8]),  # that one's time was over, though nobody had looked
    ],
)
def test_a_write_is_not_forgotten_with_an_older_one_that_its_hint_held(
    after_ms: int, context: str, kept: list[int]
) -> None:
    """With a sloppy quorum the hint may be all that has it."""
    actor, node = server(3, quorum="sloppy", hint_lifetime_ns=SECOND, handoff_every_ns=10 * SECOND)
    older = written()
    writer, _ = server(1, w=1)
    tell(writer, CLIENT, Put(1, 1, KEY, 8, delete=False, context=token(older.join()) if context else b""))
    actor.keep_hint(FIRST, KEY, older)
    node.clock_ns += after_ms * MS
    actor.keep_hint(FIRST, KEY, writer.clock_of(KEY))
    node.clock_ns += 900 * MS
    assert [content.value for content in live(actor.hinted(KEY))] == kept


# who was away


def returned() -> tuple[Any, Any, int]:
    """A server that has just come back, and the number of its question."""
    actor, node = server(incarnation=1)
    actor.ask_for_ring()
    questions = node.sent(Exchange)
    assert {to for to, _ in questions} == set(actor.others)
    node.forget()
    return actor, node, questions[0][1].question


def does_something(actor: Any, node: Any) -> bool:
    """Whether a server reads for a client and compares trees."""
    node.forget()
    tell(actor, CLIENT, Get(0, 1, KEY))
    node.fire(actor, "anti_entropy")
    assert bool(node.sent(ReadReplica)) is bool(node.sent(CompareRoots)) is not bool(node.sent(Answer))
    return bool(node.sent(ReadReplica))


@pytest.mark.parametrize(("late", "acts"), [(0, True), (1, False)], ids=["answered", "an answer from before"])
def test_who_was_away_does_nothing_by_its_ring_until_it_has_heard_how_that_is_now(late: int, acts: bool) -> None:
    """It may have been removed, and others have forgotten deletes that it never heard of."""
    actor, node, question = returned()
    assert not does_something(actor, node)
    tell(actor, OTHER, Exchange((), answer=False, question=question - late))
    assert does_something(actor, node) is acts


def test_who_was_away_and_finds_nobody_goes_on_by_the_ring_that_it_knows() -> None:
    actor, node, _ = returned()
    for other in actor.others:
        actor.take_up(Rumour(other, 1, health=DEAD))
    node.forget()
    tell(actor, CLIENT, Put(0, 1, KEY, 7, delete=False, context=b"", level="any"))
    assert [answer.error for _, answer in node.sent(Answer)] == [None]


def test_two_that_were_away_ask_each_other() -> None:
    """After a power cut the first one up asked when nobody was there."""
    actor, node, question = returned()
    tell(actor, OTHER, Exchange((), answer=True, question=9))
    assert [(to, said.answer, said.question) for to, said in node.sent(Exchange)] == [
        (OTHER, False, 9),
        (OTHER, True, question),
    ]


@pytest.mark.parametrize(("still_ns", "away"), [(SECOND, False), (3 * SECOND, True)])
def test_who_stood_still_for_longer_than_a_change_of_the_ring_takes_was_away(still_ns: int, away: bool) -> None:
    actor, node = server(probe_every_ns=500 * MS, ring_delay_ns=2 * SECOND)
    node.fire(actor, "probe")
    node.clock_ns += 500 * MS + still_ns
    assert actor.knows_ring() is not away, "before its next period, too"
    node.fire(actor, "probe")
    assert actor.knows_ring() is not away

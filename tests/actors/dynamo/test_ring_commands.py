"""What an operator asks of the ring is done in the end, or refused aloud; no write is lost by it."""

import pytest
from support.dynamo.ring_stories import ENDS, FOUR, STORIES, Line, add, crash, members, remove, replace, tell, undone
from support.dynamo.ring_storms import disorders, drawn_run
from support.dynamo.storms import complaints, fast
from support.fabrics.fake_node import FakeNode
from support.search import sized

from splitbrain.actors.events.members import PlaceChanged
from splitbrain.actors.node import Stored
from splitbrain.actors.operator import ChangeMembers, CommandDone, CommandRefused
from splitbrain.actors.protocols.dynamo.command_gossip import CommandExchange
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.membership_gossip import LEFT, NORMAL, Exchange, Rumour
from splitbrain.actors.protocols.dynamo.messages import ReadReplica, ReplicaRead
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.checkers.internal.commands import commands
from splitbrain.experiments.measure.recording import of_kinds


@pytest.mark.slow
@pytest.mark.parametrize(
    "seeds", [range(first, first + 100) for first in range(0, sized(200, search=5000), 100)], ids=str
)
def test_after_any_commands_and_outages_the_ring_is_as_the_last_commands_say(seeds: range) -> None:
    for seed in seeds:
        lines, settings, run = drawn_run(seed)
        assert list(disorders(lines, run)) == [], (seed, lines, settings)


@pytest.mark.costly
@pytest.mark.parametrize("name", STORIES)
@pytest.mark.sampled(every=8)
def test_every_command_ends_or_is_refused_aloud(name: str) -> None:
    story = STORIES[name]
    run = tell(*story.steps)
    assert members(run) == story.members
    assert tuple(undone(run)) == story.undone
    assert complaints(run, ENDS) == []


@pytest.mark.costly
@pytest.mark.parametrize(
    ("steps", "members_then"),
    [
        ((remove(6000, "n2"), remove(6000, "n3")), {"n1", "n4", "n5", "n6"}),
        ((remove(6000, "n2"), replace(7000, "n3", "n8")), {"n1", "n4", "n5", "n6", "n8"}),
        ((replace(6000, "n2", "n7"), replace(6000, "n3", "n8")), {"n1", "n4", "n5", "n6", "n7", "n8"}),
        ((remove(6000, "n1"), remove(8000, "n2", "n3")), {"n4", "n5", "n6"}),
    ],
)
@pytest.mark.sampled(every=4)
def test_two_dead_nodes_hold_up_neither_each_other_nor_the_living(
    steps: tuple[Line, ...], members_then: set[str]
) -> None:
    """One replica answers for a key here, for of some keys no more are left."""
    run = tell(crash(1000, "n2", "n3"), *steps, servers=8, r=1, w=1, seconds=20)
    done = [seen for seen in of_kinds(run.recording.events, CommandDone) if seen.time_ns < 19 * SECOND]
    assert {seen.event.command for seen in done} == set(range(len(steps)))
    assert members(run).keys() == members_then


@pytest.mark.parametrize("step", [remove(4000, "n2"), replace(4000, "n2", "n5")])
def test_the_only_owner_of_keys_is_not_removed_while_it_is_dead(step: Line) -> None:
    run = tell(crash(1000, "n2"), step, n=1, seconds=8)
    (said,) = undone(run)
    assert said.endswith("was refused: n2 is dead, and no other server has some of its keys")


@pytest.mark.costly
def test_a_command_is_done_only_when_it_holds() -> None:
    """n5 fetches its keys first, which it may not begin before all have heard of it."""
    run = tell(*STORIES["a node is asked to join while it is down"].steps)
    done = [seen.time_ns / 1e9 for seen in of_kinds(run.recording.events, CommandDone)]
    assert min(done) > 16 + 0.5


def test_the_ends_that_a_crash_held_back_are_reported_after_the_restart() -> None:
    """The only server has saved them, and its events have not left."""
    settings = fast(n=1, r=1, w=1)
    before = FakeNode(servers=1)
    server = Dynamo(before, settings)
    server.start()
    server.on_change_members(-1, ChangeMembers((0,), (), command=0))
    server.on_change_members(-1, ChangeMembers((), (0,), command=1))
    after = FakeNode(servers=1, disk=Stored(before.saved()))
    Dynamo(after, settings).start()
    ends = [event for event in after.emitted() if isinstance(event, CommandDone | CommandRefused)]
    assert ends == [CommandDone(0), CommandRefused(1, "n1 is the only member")]


@pytest.mark.costly
def test_a_server_that_comes_back_hears_of_later_commands_before_it_acts() -> None:
    """n1 has missed that n3 is to stay, and n3 is dead by the time it is back."""
    steps = remove(2000, "n3"), crash(2100, "n1", lasts=14000), add(2200, "n3"), crash(6000, "n3", lasts=18000)
    run = tell(*steps)
    assert [seen.event.place for seen in of_kinds(run.recording.events, PlaceChanged)] == ["leaving", "normal"]


@pytest.mark.costly
def test_a_refused_replacement_of_a_dead_member_holds_up_no_other_change() -> None:
    run = tell(crash(1000, "n2"), replace(4000, "n2", "n3"), add(6000, "n5"), seconds=12)
    assert any(seen.time_ns < 11 * SECOND for seen in of_kinds(run.recording.events, CommandDone))


def test_a_replaced_server_that_has_joined_again_leaves_by_itself() -> None:
    """n3 has the seat of n2, which has a new one by an outdated command when it hears of the replacement."""
    node = FakeNode(1, servers=3)
    server = Dynamo(node, fast(spares=1))
    server.start()
    records = Rumour(1, 5, place=NORMAL, seat=4, since=4), Rumour(2, 2, place=NORMAL, seat=1, since=2)
    replacement = ChangeMembers(coming=(2,), leaving=(1,), command=1)
    for _ in range(2):  # it asks for the ring when it hears that it was moved
        answer = Exchange(records, answer=False, question=server.question)
        server.on_command_exchange(0, CommandExchange(answer, (replacement,), (1,), ()))
    assert PlaceChanged("leaving") in node.emitted()


@pytest.mark.costly
def test_the_only_member_waits_with_leave_after() -> None:
    run = tell(remove(1000, "n2"), servers=2, spares=0, n=2, leavers=1, leave_after_ns=4 * SECOND, seconds=7)
    assert members(run) == {"n1": 1}
    assert run.actor(0).is_member(0)


@pytest.mark.costly
def test_a_command_that_was_done_on_one_side_and_refused_on_the_other_ends() -> None:
    """n1, cut off, has not heard that n3 joined. Were the removal still open, n3 would be removed in its crash."""
    cut = Line(3000, "partition", {"isolate": ("n1",)}, 7000)
    steps = remove(1000, "n1"), cut, add(3500, "n3"), remove(6000, "n2"), remove(9000, "n3"), add(14000, "n2")
    assert "n3" in members(tell(*steps, crash(18000, "n3", lasts=5000), servers=3, spares=1, n=2, seconds=25))


def test_a_command_that_no_remaining_server_heard_is_held_against_none() -> None:
    steps = crash(1500, "n1", lasts=11000), crash(1700, "n2"), add(1800, "n2"), remove(2900, "n2")
    run = tell(*steps, servers=2, spares=0, n=2, seconds=20)
    assert commands(run.recording, within_ns=2 * SECOND).valid == "unknown"


def test_replaces_spares_a_member_that_a_command_has_kept() -> None:
    run = tell(add(1000, "n2"), servers=5, spares=1, replaces=2, join_after_ns=3 * SECOND, seconds=7)
    assert members(run) == FOUR | {"n5": 5}


def test_no_setting_moves_a_server_of_which_nobody_would_hear() -> None:
    timed = {"join_after_ns": SECOND, "leavers": 1, "leave_after_ns": SECOND}
    assert members(tell(detector="none", seconds=4, **timed)) == FOUR


def test_a_server_that_has_dropped_a_partition_does_not_answer_for_it() -> None:
    """It was removed while it was down. A coordinator that has not heard of that would take "nothing" for an answer."""
    node = FakeNode(1, servers=3)
    node.incarnation = 1
    server = Dynamo(node, fast(n=3))
    server.start()
    server.on_exchange(0, Exchange((Rumour(1, place=LEFT, since=2),), answer=False, question=server.question))
    server.on_read_replica(0, ReadReplica(1, "k", digest=False))
    assert node.sent(ReplicaRead) == []

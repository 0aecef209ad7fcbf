"""What an operator asks of the ring is done in the end, or refused aloud; no write is lost by it."""

import pytest
from support.dynamo.ring_stories import ENDS, STORIES, Line, crash, members, remove, replace, tell, undone
from support.dynamo.storms import complaints, fast
from support.fabrics.scenario import FakeNode

from splitbrain.actors.node import Stored
from splitbrain.actors.operator import ChangeMembers, CommandDone, CommandRefused
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.recording import of_kinds

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("name", STORIES)
def test_every_command_ends_or_is_refused_aloud(name: str) -> None:
    story = STORIES[name]
    run = tell(*story.steps)
    assert members(run) == story.members
    assert tuple(undone(run)) == story.undone
    assert complaints(run, ENDS) == []


@pytest.mark.parametrize(
    ("steps", "members_then"),
    [
        ((remove(6000, "n2"), remove(6000, "n3")), {"n1", "n4", "n5", "n6"}),
        ((remove(6000, "n2"), replace(7000, "n3", "n8")), {"n1", "n4", "n5", "n6", "n8"}),
        ((replace(6000, "n2", "n7"), replace(6000, "n3", "n8")), {"n1", "n4", "n5", "n6", "n7", "n8"}),
        ((remove(6000, "n1"), remove(8000, "n2", "n3")), {"n4", "n5", "n6"}),
    ],
)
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

"""Wrong Dynamos that lose track of who is there: each fails in a small scenario that the right code comes through."""

from collections.abc import Iterable
from typing import Any

import pytest
from support.dynamo.alone import preference, server
from support.dynamo.ring_stories import STORIES, Line, add, crash, members, remove, replace, tell, undone
from support.dynamo.storms import complaints, fast, run_dynamo
from support.fabrics.fake_node import FakeNode
from support.fabrics.fake_node import tell as say
from support.fabrics.scenario import simulate, small_setup

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.operator import ChangeMembers, CommandDone
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.membership_gossip import DEAD, JOINING, LEAVING, LEFT, Exchange, Rumour
from splitbrain.actors.protocols.dynamo.messages import (
    Compare,
    CompareRoots,
    Fetch,
    Fetched,
    Moved,
    ReplicaWrote,
    WriteReplica,
)
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.versions.content import Content, Writer
from splitbrain.actors.versions.vector import NOTHING_SEEN
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.pause import Pause
from splitbrain.chaos.faults.remove_node import RemoveNode
from splitbrain.chaos.zoo import MUTANTS, dynamo_members
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.experiments.measure.checkers.internal.commands import commands
from splitbrain.experiments.measure.checkers.internal.membership import detections
from splitbrain.experiments.measure.recording import Observed, of_kinds
from splitbrain.experiments.measure.workloads.siblings import Siblings

ZOO = dynamo_members.MEMBERS


def told(
    kind: type[Actor],
    *steps: tuple[float, Fault, float],
    rtt_ms: int = 1,
    seconds: int = 30,
    seed: int = 1,
    servers: int = 3,
    **more: Any,
) -> Any:
    """Run servers without clients through faults (at s, fault, for s); all that they took each other for."""
    settings = DynamoSettings(quorum="strict", anti_entropy="none", **more)
    setup = small_setup(
        [ActorSpec(kind, settings)] * servers, seed=seed, duration_ns=seconds * SECOND, rtt_ns=rtt_ms * MS
    )
    lines = tuple(Step("fault", what, int(at * SECOND), None, int(lasts * SECOND)) for at, what, lasts in steps)
    run = simulate(setup, Controller(lines, seed=seed, duration_ns=seconds * SECOND))
    return run.recording.events


def suspected(events: Iterable[Observed], by: NodeId | None = None) -> int:
    """How often a server, or this one, took another for anything but alive."""
    told = [one.event for one in of_kinds(events, HealthChanged) if by in (None, one.node)]
    return sum(isinstance(event, HealthChanged) and event.health != "alive" for event in told)


def test_every_mutant_here_is_in_the_table() -> None:
    assert ZOO.items() <= MUTANTS["dynamo"].items()


@pytest.mark.parametrize(("kind", "fails"), [(Dynamo, False), (ZOO["helper-forgets"], True)])
def test_who_answers_a_helper_is_not_suspected(kind: type[Actor], fails: bool) -> None:
    """SWIM §3.1. Two servers reach each other by a third only, whose own period may end before the answer comes."""
    cut = Partition(between=(("n1",), ("n2",)))
    doubts = [suspected(told(kind, (2, cut, 26), rtt_ms=200, seed=seed)) for seed in range(8)]
    assert any(doubts) is fails


@pytest.mark.parametrize(("kind", "fails"), [(Dynamo, False), (ZOO["outage-is-interval"], True)])
def test_after_an_outage_the_next_crash_is_noticed_as_soon(kind: type[Actor], fails: bool) -> None:
    """Cassandra leaves out intervals that are too long to be any."""
    down = Crash(nodes=("n3",))
    events = told(kind, (5, down, 50), (70, down, 40), seconds=120, detector="phi", probe_every_ns=500 * MS)
    first_ns, second_ns = detections(events).doubts_ns
    assert (second_ns > 1.3 * first_ns) is fails


@pytest.mark.parametrize(("kind", "fails"), [(Dynamo, False), (ZOO["blames-others"], True)])
def test_who_stood_still_takes_nobody_for_dead(kind: type[Actor], fails: bool) -> None:
    """What the others said meanwhile waits in its mail."""
    events = told(kind, (5, Pause(nodes=("n1",)), 20), detector="phi")
    assert (suspected(events, by=0) > 0) is fails


@pytest.mark.parametrize(("kind", "fails"), [(Dynamo, False), (ZOO["burst-shortens-intervals"], True)])
def test_heartbeats_that_queued_up_make_the_next_one_no_more_urgent(kind: type[Actor], fails: bool) -> None:
    """After a pause of 100 periods all intervals in the window would be 0."""
    events = told(kind, (5, Pause(nodes=("n1",)), 110), seconds=125, detector="phi")
    assert (suspected(events, by=0) > 0) is fails


@pytest.mark.parametrize(("kind", "fails"), [(Dynamo, False), (ZOO["misses-early-pause"], True)])
def test_a_pause_right_after_the_start_is_noticed_too(kind: type[Actor], fails: bool) -> None:
    runs = (told(kind, (0.001, Pause(nodes=("n1",)), 25), detector="phi", seed=seed) for seed in range(6))
    assert any(suspected(events, by=0) for events in runs) is fails


@pytest.mark.parametrize("servers", [3, 5])
@pytest.mark.parametrize(("kind", "believes"), [(Dynamo, False), (ZOO["dead-by-hearsay"], True)])
def test_with_phi_one_cut_link_makes_only_its_ends_doubt_each_other(
    kind: type[Actor], believes: bool, servers: int
) -> None:
    """Each node judges by the heartbeats that it gets itself, and everybody else gets those of both."""
    events = told(kind, (2, Partition(between=(("n1",), ("n2",))), 26), servers=servers, detector="phi")
    assert suspected(events, by=0) >= 1
    assert any(suspected(events, by=node) for node in range(2, servers)) is believes


@pytest.mark.parametrize(("kind", "skips"), [(Dynamo, False), (ZOO["late-batch-counts"], True)])
def test_a_batch_that_was_asked_for_before_a_restart_skips_no_key(kind: type[Actor], skips: bool) -> None:
    """The newcomer had k1 and lost its memory. What it asked for then, the keys behind k1, comes now."""
    leaves = Exchange((Rumour(preference()[0], 1, place=LEAVING, since=1),), answer=False)
    actor, node = server(3, kind=kind, incarnation=1, storage="memory")
    say(actor, preference()[4], leaves)
    node.fire(actor, "change")
    ((source, fetch),) = node.sent(Fetch)
    node.forget()
    clock, _ = actor.mechanism.update(actor.mechanism.empty, NOTHING_SEEN, Content(7), Writer(99, 0, 0))
    say(actor, source, Fetched(fetch.partition, (("k2", clock),), last=True, number=2))
    assert bool(node.sent(Fetch)) is skips, "it goes on behind k2, and never asks for k1"


@pytest.mark.parametrize(("kind", "loses"), [(Dynamo, False), (ZOO["hint-ages-with-first"], True)])
def test_a_hint_lives_for_its_lifetime_though_an_older_write_had_its_place(kind: type[Actor], loses: bool) -> None:
    actor, node = server(3, kind=kind, quorum="sloppy", hint_lifetime_ns=SECOND, handoff_every_ns=10 * SECOND)
    clock, seen = actor.mechanism.empty, NOTHING_SEEN
    for value in (7, 8):
        clock, seen = actor.mechanism.update(clock, seen, Content(value), Writer(99, 0, 0))
        actor.keep_hint(preference()[0], "k1", clock)
        node.clock_ns += 600 * MS
    assert (actor.hinted("k1") is None) is loses


@pytest.mark.costly
@pytest.mark.parametrize("away", [Crash, Pause])
@pytest.mark.parametrize(("kind", "resurrects"), [(Dynamo, False), (ZOO["trusts-old-ring"], True)])
@pytest.mark.sampled(every=4)
def test_a_removed_server_that_is_back_brings_no_deleted_value_along(
    kind: type[Actor], away: Any, resurrects: bool
) -> None:
    """Nobody waited for it before the tombstones were forgotten."""
    settings = fast(
        quorum="strict", ring_delay_ns=300 * MS, hint_lifetime_ns=400 * MS, tombstone_grace_ns=450 * MS, partitions=8
    )
    steps = (
        Step("away", away(nodes=("n1",)), 3 * SECOND, None, 9 * SECOND),
        Step("remove_node", RemoveNode(nodes=("n1",)), 4 * SECOND),
    )
    asked = Siblings(clients=8, rate=60.0, keys=40, mix={"get": 3, "put": 3, "delete": 4}, settle_ns=11 * SECOND)
    runs = (run_dynamo(settings, steps, seed=seed, kind=kind, workload=asked) for seed in range(4))
    assert any(complaints(run, ("deletes-final",)) for run in runs) is resurrects


@pytest.mark.parametrize(("kind", "keeps"), [(Dynamo, False), (ZOO["hint-waits-in-mail"], True)])
def test_a_hint_that_waited_while_its_keeper_stood_still_is_none(kind: type[Actor], keeps: bool) -> None:
    """The value may have been deleted since, and all owners have forgotten that."""
    actor, node = server(3, kind=kind, quorum="sloppy", probe_every_ns=500 * MS, ring_delay_ns=SECOND)
    clock, _ = actor.mechanism.update(actor.mechanism.empty, NOTHING_SEEN, Content(7), Writer(99, 0, 0))
    node.fire(actor, "probe")
    node.clock_ns += 3 * SECOND
    say(actor, preference()[1], WriteReplica(1, "k1", clock, preference()[0]))
    assert (actor.hinted("k1") is not None) is keeps
    assert bool(node.sent(ReplicaWrote)) is keeps


@pytest.mark.parametrize(("kind", "goes_on"), [(Dynamo, False), (ZOO["answers-by-old-ring"], True)])
def test_who_stood_still_goes_on_with_no_comparison_from_before(kind: type[Actor], goes_on: bool) -> None:
    """The question waits in its mail, and others may have removed it, and forgotten deletes, since they asked."""
    actor, node = server(kind=kind, probe_every_ns=500 * MS, ring_delay_ns=SECOND)
    asked = CompareRoots(((actor.partition("k1"), 1),))
    node.fire(actor, "probe")
    say(actor, preference()[1], asked)
    assert node.sent(Compare)
    node.forget()
    node.clock_ns += 3 * SECOND
    say(actor, preference()[1], asked)
    assert bool(node.sent(Compare)) is goes_on


@pytest.mark.parametrize(("kind", "begins_anew"), [(Dynamo, True), (ZOO["change-by-its-goal"], False)])
def test_a_change_begins_anew_when_another_one_ends(kind: type[Actor], begins_anew: bool) -> None:
    """It leads to the same members as before, but from another ring: other nodes gain, from other sources."""
    me, other, gainer = sorted(preference())[:3]
    actor, _ = server(preference().index(me), kind=kind)
    say(actor, gainer, ChangeMembers((), (me,)))
    say(actor, gainer, Exchange((Rumour(other, 1, place=LEAVING, since=1),), answer=False))
    say(actor, gainer, Moved(actor.change))
    assert actor.moved == [gainer]
    say(actor, gainer, Exchange((Rumour(other, 2, place=LEFT, since=2),), answer=False))
    assert actor.record_of(me).place == LEAVING
    assert actor.moved == ([] if begins_anew else [gainer])


@pytest.mark.costly
@pytest.mark.parametrize(("kind", "loses"), [(Dynamo, False), (ZOO["reports-before-fetching"], True)])
def test_a_change_that_follows_another_at_once_moves_its_keys(kind: type[Actor], loses: bool) -> None:
    """Each key has one replica. The second newcomer still has a timer of the first change."""
    steps = add(2000, "n5"), add(3400, "n6")
    run = tell(
        *steps, kind=kind, seconds=10, n=1, ring_delay_ns=SECOND, probe_every_ns=50 * MS, probe_timeout_ns=20 * MS
    )
    assert bool(complaints(run, ("writes-kept", "writes-visible"))) is loses


@pytest.mark.parametrize(("kind", "keeps"), [(Dynamo, True), (ZOO["old-news-drops-keys"], False)])
def test_late_news_of_a_change_that_was_taken_back_drops_no_key_of_another(kind: type[Actor], keeps: bool) -> None:
    """The change that is under way goes on as it was, so nothing would be fetched again."""
    leaver, other = preference()[:2]
    actor, _ = server(3, kind=kind)
    say(actor, other, Exchange((Rumour(leaver, 1, place=LEAVING, since=1),), answer=False))
    clock, _ = actor.mechanism.update(actor.mechanism.empty, NOTHING_SEEN, Content(7), Writer(99, 0, 0))
    say(actor, leaver, WriteReplica(0, "k1", clock))
    change = actor.change
    say(actor, other, Exchange((Rumour(other, 2, since=2),), answer=False))
    assert actor.change == change
    assert ("k1" in actor.store) is keeps


@pytest.mark.parametrize(("kind", "keeps"), [(Dynamo, True), (ZOO["skips-ring-between"], False)])
def test_early_news_of_the_next_change_drops_no_key_of_the_last(kind: type[Actor], keeps: bool) -> None:
    """The gainer hears that it is being replaced before it hears that it owns the key."""
    leaver, gainer = preference(n=1, spares=1)[:2]
    actor, _ = server(1, kind=kind, n=1, spares=1)
    say(actor, leaver, Exchange((Rumour(leaver, 1, place=LEAVING, since=1),), answer=False))
    clock, _ = actor.mechanism.update(actor.mechanism.empty, NOTHING_SEEN, Content(7), Writer(99, 0, 0))
    say(actor, leaver, WriteReplica(0, "k1", clock))
    news = Rumour(4, 1, place=JOINING, seat=gainer, since=3), Rumour(leaver, 2, place=LEFT, since=2)
    say(actor, leaver, Exchange(news, answer=False))
    assert ("k1" in actor.store) is keeps


@pytest.mark.parametrize(("kind", "place"), [(Dynamo, LEAVING), (ZOO["ends-beside-another"], LEFT)])
def test_a_change_waits_until_the_other_has_given_way(kind: type[Actor], place: int) -> None:
    actor, _ = server(preference().index(0), kind=kind)
    actor.describe_self(place=LEAVING)
    say(actor, 1, Exchange((Rumour(1, 1, place=LEAVING, since=1),), answer=False))
    for gainer in sorted(actor.awaited()):
        say(actor, gainer, Moved(actor.change))
    assert actor.record_of(0).place == place


@pytest.mark.costly
@pytest.mark.parametrize(("kind", "ends"), [(Dynamo, True), (ZOO["waits-for-no-gainer"], False)])
def test_a_node_that_dies_while_it_leaves_is_removed_though_no_key_moves(kind: type[Actor], ends: bool) -> None:
    """Each of the three servers has all keys. The dead one is started again only after the last second."""
    run = tell(remove(2000, "n3"), crash(2400, "n3"), servers=3, spares=0, kind=kind, seconds=10)
    assert any(one.time_ns < 9 * SECOND for one in of_kinds(run.recording.events, CommandDone)) is ends


@pytest.mark.costly
@pytest.mark.parametrize(("kind", "ends"), [(Dynamo, True), (ZOO["asks-the-removed"], False)])
@pytest.mark.parametrize("before", [(), (add(2000, "n5"),)])
def test_a_dead_owner_of_two_is_removed(kind: type[Actor], ends: bool, before: tuple[Line, ...]) -> None:
    """The other owner is less than a read quorum. A join that needs the dead one's keys goes on too."""
    run = tell(crash(1000, "n2"), *before, remove(4000, "n2"), kind=kind, seconds=12, n=2)
    done = {one.event.command for one in of_kinds(run.recording.events, CommandDone) if one.time_ns < 11 * SECOND}
    assert (len(done) == len(before) + 1) is ends
    assert complaints(run, ("writes-kept",)) == []


@pytest.mark.parametrize(("kind", "receivers"), [(Dynamo, [0, 3]), (ZOO["only-first-repeats"], [])])
def test_any_server_sends_an_open_command_again(kind: type[Actor], receivers: list[NodeId]) -> None:
    """The first one may have been down for as long as the operator asked."""
    actor, node = server(preference().index(1), kind=kind)
    say(actor, -1, ChangeMembers(coming=(), leaving=(3,), command=0))
    actor.on_commands_due()
    assert [to for to, _ in node.sent(ChangeMembers)] == receivers


@pytest.mark.costly
@pytest.mark.parametrize(("kind", "stays"), [(Dynamo, True), (ZOO["done-for-good"], False)])
def test_a_member_that_is_to_stay_comes_back_if_it_was_removed_meanwhile(kind: type[Actor], stays: bool) -> None:
    """n2 is cut off when it reports that it stays; the others have removed it as dead by then."""
    cut = Line(1000, "partition", {"isolate": ("n2",)}, 5000)
    run = tell(cut, remove(1100, "n2", lasts=4000), kind=kind, seconds=12)
    assert ("n2" in members(run)) is stays
    assert commands(run.recording, within_ns=2 * SECOND).valid is stays


@pytest.mark.parametrize(("kind", "ends"), [(Dynamo, True), (ZOO["reminds-nobody"], False)])
def test_a_dead_node_is_removed_though_its_join_is_heard_of_after_the_command(kind: type[Actor], ends: bool) -> None:
    actor, last = kind(FakeNode(0, servers=4), fast(spares=1)), 3
    actor.start()
    say(actor, -1, ChangeMembers(coming=(), leaving=(last,), command=1))
    actor.hear((Rumour(last, 1, DEAD, JOINING, since=1),))
    actor.on_commands_due()
    assert (actor.changers() == []) is ends


@pytest.mark.parametrize(("kind", "changers"), [(Dynamo, [1]), (ZOO["waits-for-the-left"], [1, 2])])
def test_a_node_that_was_leaving_has_left_though_another_joins_at_its_seat(kind: type[Actor], changers: list) -> None:
    """n2 began before it had heard of n3, and waits for n3 to give way or to be done."""
    actor = kind(FakeNode(0, servers=4), fast())
    actor.start()
    actor.hear((Rumour(2, 1, place=LEAVING, since=3), Rumour(1, 3, place=JOINING, seat=2, since=3)))
    actor.hear((Rumour(2, 2, place=LEFT, since=4),))
    assert actor.changers() == changers


@pytest.mark.costly
@pytest.mark.parametrize(("kind", "stays"), [(Dynamo, True), (ZOO["learns-no-commands"], False)])
def test_the_first_server_does_not_remove_a_dead_member_by_an_outdated_command(kind: type[Actor], stays: bool) -> None:
    run = tell(*STORIES["the first server misses that a removal was taken back, and that member dies"].steps, kind=kind)
    assert commands(run.recording, within_ns=3 * SECOND).valid is stays
    assert commands(run.recording, within_ns=7 * SECOND).valid  # the servers had less time than this together


@pytest.mark.costly
@pytest.mark.parametrize(("kind", "stays"), [(Dynamo, True), (ZOO["ignores-refusals"], False)])
def test_a_refused_removal_is_not_carried_out_when_its_server_dies_later(kind: type[Actor], stays: bool) -> None:
    steps = remove(1000, "n1"), add(2000, "n2"), crash(6000, "n1", lasts=4000)
    run = tell(*steps, servers=2, spares=1, kind=kind, seconds=14)
    assert ("n1" in members(run)) is stays
    assert commands(run.recording, within_ns=2 * SECOND).valid is stays
    assert commands(run.recording, within_ns=6 * SECOND).valid  # the servers had less time than this together


@pytest.mark.parametrize(("kind", "staying"), [(Dynamo, 1), (ZOO["hands-nothing-over"], 0)])
def test_the_last_two_members_do_not_leave_at_once(kind: type[Actor], staying: int) -> None:
    steps = remove(2000, "n1"), remove(2000, "n2")
    run = tell(*steps, servers=2, spares=0, kind=kind, seconds=6, ring_delay_ns=10 * MS)
    assert sum(map(run.actor(0).is_member, (0, 1))) == staying


@pytest.mark.costly
@pytest.mark.parametrize(
    ("mutant", "steps", "settings"),
    [
        (
            "hands-nothing-over",
            (crash(500, "n3", lasts=6000), remove(3000, "n1"), remove(4500, "n2")),
            {"servers": 3, "spares": 0, "hinted_handoff": False, "anti_entropy": "none"},
        ),
        (
            "timer-overrides",
            (add(1000, "n4"),),
            {"servers": 4, "spares": 1, "n": 1, "join_after_ns": 6 * SECOND, "seed": 2},
        ),
        (
            "timer-overrides",
            (remove(1000, "n1"),),
            {"servers": 3, "spares": 0, "n": 1, "leavers": 1, "leave_after_ns": 6 * SECOND},
        ),
        (
            "removes-last-owner",
            (replace(2900, "n1", "n2"), crash(2901, "n1", lasts=6000), remove(6000, "n1", "n2")),
            {"servers": 2, "spares": 1, "n": 1},
        ),
    ],
)
def test_acknowledged_writes_are_missed(mutant: str, steps: tuple[Line, ...], settings: dict[str, Any]) -> None:
    asked = Siblings(clients=4, rate=30.0, keys=60, timeout_ns=SECOND, settle_ns=3 * SECOND)
    right, wrong = (tell(*steps, kind=kind, workload=asked, seconds=14, **settings) for kind in (Dynamo, ZOO[mutant]))
    assert complaints(right, ("writes-kept", "writes-visible")) == []
    assert complaints(wrong, ("writes-kept", "writes-visible")) != []


@pytest.mark.costly
@pytest.mark.parametrize(
    ("mutant", "name"),
    [
        ("seat-falls-back", "who took a dead node's place leaves"),
        ("seat-falls-back", "who was replaced joins again beside its successor"),
        ("old-command-counts", "an operator thinks again"),
        ("waits-for-the-dead", "a dead node is removed while another one leaves"),
        ("replaced-anyway", "a member is to stay while it is being replaced"),
        ("forgets-step-back", "a node restarts just after its leave was taken back"),
    ],
)
@pytest.mark.sampled(every=4)
def test_the_ring_ends_otherwise_than_the_operator_said(mutant: str, name: str) -> None:
    """The right code comes to the end that each story tells: see `test_ring_commands`."""
    story = STORIES[name]
    run = tell(*story.steps, kind=ZOO[mutant])
    assert tuple(undone(run)) != story.undone or members(run) != story.members

"""Commands that are given during a partition: no wrong refusal stands, and the ring keeps a member."""

from typing import Any

import pytest
from support.dynamo.ring_stories import FOUR, Line, add, crash, cut, members, remove, replace, tell, undone
from support.dynamo.ring_storms import disorders, split_run
from support.dynamo.storms import complaints, fast
from support.fabrics.fake_node import FakeNode
from support.search import sized

from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.membership_gossip import LEFT, NORMAL, Exchange, Rumour
from splitbrain.actors.protocols.dynamo.messages import Answer, Put
from splitbrain.actors.settings import SECOND
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.measure.checkers.internal.commands import commands
from splitbrain.experiments.measure.workloads.siblings import Siblings
from splitbrain.experiments.run.trial import try_document

ZOO = MUTANTS["dynamo"]
FEW = Siblings(clients=2, rate=8.0, keys=24, timeout_ns=SECOND, settle_ns=4 * SECOND)
WRONGLY_REFUSED = {
    "the removal waits for a join": (cut(1000, "n1", lasts=8000), add(1200, "n5"), remove(7000, "n2")),
    "the member itself is cut off": (cut(1000, "n2", lasts=8000), replace(7000, "n2", "n5")),
    "the successor is cut off": (cut(1000, "n5", lasts=8000), replace(7000, "n2", "n5")),
    "the member restarts before the heal": (
        cut(1000, "n1", lasts=8000),
        add(1200, "n5"),
        remove(7000, "n2"),
        crash(8800, "n2", lasts=300),
    ),
}
ALL_REMOVED: dict[str, tuple[int, tuple[Line, ...]]] = {
    "two at once": (2, (cut(1000, "n1", lasts=8000), remove(4000, "n1", "n2"))),
    "two in turn": (2, (cut(1000, "n1", lasts=8000), remove(1500, "n2"), remove(6000, "n1"))),
    "three, one apart": (3, (cut(1000, "n3", lasts=8000), *(remove(6000, name) for name in ("n1", "n2", "n3")))),
}


@pytest.mark.costly
@pytest.mark.parametrize("name", WRONGLY_REFUSED)
def test_a_live_member_goes_although_a_cut_off_server_has_refused_to_remove_it_as_dead(name: str) -> None:
    story: dict[str, Any] = {"servers": 5, "spares": 1, "n": 1, "seconds": 18, "workload": FEW, "anti_entropy": "none"}
    right = tell(*WRONGLY_REFUSED[name], **story)
    assert members(right).keys() == {"n1", "n3", "n4", "n5"}
    assert commands(right.recording, within_ns=6 * SECOND).valid is True
    assert complaints(right, ("writes-kept",)) == []
    wrong = tell(*WRONGLY_REFUSED[name], kind=ZOO["believes-any-refusal"], **story)
    assert "n2" in members(wrong)
    assert "n2 was running and had accepted it" in commands(wrong.recording, within_ns=6 * SECOND).reason


@pytest.mark.parametrize("step", [remove(6000, "n2"), replace(6000, "n2", "n5")])
def test_the_refusal_stands_if_the_only_owner_was_really_down(step: Line) -> None:
    run = tell(crash(1000, "n2", lasts=7000), step, servers=5, spares=1, n=1, seconds=14, workload=FEW)
    assert members(run) == FOUR
    assert commands(run.recording, within_ns=2 * SECOND).valid is True


def test_two_members_that_refuse_their_removal_for_each_others_death_take_it_up_again() -> None:
    steps = cut(1000, "n1", lasts=7000), remove(7000, "n1", "n2")
    run = tell(*steps, servers=3, spares=0, n=1, seconds=14, workload=FEW)
    assert members(run) == {"n3": 3}


@pytest.mark.costly
def test_a_successor_that_has_missed_the_join_of_its_predecessor_withdraws_its_refusal() -> None:
    run = tell(cut(1000, "n6", lasts=6000), add(1200, "n5"), replace(5000, "n5", "n6"), seconds=12, workload=FEW)
    assert members(run) == FOUR | {"n6": 5}
    assert undone(run) == []


@pytest.mark.costly
@pytest.mark.parametrize("name", ALL_REMOVED)
def test_if_each_side_removes_the_other_one_member_stays_with_the_writes_of_both(name: str) -> None:
    servers, steps = ALL_REMOVED[name]
    story: dict[str, Any] = {"servers": servers, "spares": 0, "n": servers, "seconds": 18, "workload": FEW}
    right = tell(*steps, anti_entropy="none", **story)
    assert [sum(map(right.actor(node).is_member, range(servers))) for node in range(servers)] == [1] * servers
    assert len(members(right)) == 1
    assert commands(right.recording, within_ns=5 * SECOND).valid is True
    assert complaints(right, ("writes-kept",)) == []
    wrong = tell(*steps, kind=ZOO["empties-ring"], **story)
    assert "has had no member" in commands(wrong.recording, within_ns=5 * SECOND).reason


@pytest.mark.parametrize("record", ["history", "events"])
@pytest.mark.parametrize(
    ("mutant", "n", "step"),
    [
        ("believes-any-refusal", 1, {"replace_node": {"nodes": "n2", "by": "n3"}}),
        ("empties-ring", 2, {"remove_node": {"nodes": ["n1", "n2"]}}),
    ],
)
def test_both_faults_are_found_at_every_level_of_recording(mutant: str, n: int, step: dict, record: str) -> None:
    quick = {"probe_every": "100ms", "probe_timeout": "40ms", "ring_delay": "100ms", "anti_entropy": "none"}
    document = {
        "name": "split",
        "cluster": {"nodes": 3},
        "system": {"dynamo": {"n": n, "spares": 1, "mutant": mutant, **quick}},
        "workload": {"siblings": {"clients": 2, "rate": "2/s"}},
        "duration": "9s",
        "record": record,
        "chaos": [
            {"at": "0s", "partition": {"isolate": "n2"}, "for": "4s"},
            {"at": "2s", **step, "max_affected": "all", "allow_empty": True},
        ],
        "check": [{"commands": {"within": "2s"}}],
    }
    assert try_document(document).violated == {"commands"}


def test_an_empty_ring_takes_no_write_until_its_last_member_has_returned() -> None:
    node = FakeNode(0, servers=2)
    server = Dynamo(node, fast(n=2))
    server.start()
    server.hear((Rumour(0, place=LEFT, since=3), Rumour(1, place=LEFT, since=2)))
    server.on_put(9, Put(0, 1, "k", 7, delete=False, context=b""))
    assert node.sent(Answer) == [(9, Answer(0, 1, "unavailable"))]
    server.on_exchange(1, Exchange((), answer=False, question=server.question))
    assert server.record_of(0).place == NORMAL


@pytest.mark.costly
@pytest.mark.parametrize(
    "seeds", [range(12), pytest.param(range(12, sized(200, search=3000)), marks=pytest.mark.slow)], ids=str
)
def test_after_any_commands_during_a_partition_the_ring_is_as_the_last_commands_say(seeds: range) -> None:
    for seed in seeds:
        lines, settings, run = split_run(seed)
        assert list(disorders(lines, run)) == [], (seed, lines, settings)

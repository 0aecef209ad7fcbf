"""The order in which a hunt tries failpoints, and the faults that it draws for them."""

from itertools import pairwise
from random import Random

import msgspec
import pytest

from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.schedule import every_step
from splitbrain.cluster.processes.failpoints import Call, Failpoint, Hits
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.hunt import failpoints
from splitbrain.experiments.tools.search.hunt.failpoints import KnownFailpoints
from splitbrain.experiments.tools.search.hunt.guidance import plan_ahead
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.reached import Reached
from splitbrain.experiments.tools.search.hunt.schedule import Schedule
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of_mapping
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, drawn_for

WRITE, SYNC, SEND = Call("write", "*.wal"), Call("sync", "*.wal"), Call("send", "client")
RARE = Failpoint(Call("rename", "snapshot.tmp"), Call("unlink", "snapshot"))
FREQUENT = Failpoint(SYNC, WRITE)
ACCIDENT = Failpoint(WRITE, SYNC)  # a rare order of frequent calls
RECOVERY = Failpoint(Call("truncate", "*.wal"), None, is_recovering=True)
COUNTS = {FREQUENT: 90, Failpoint(WRITE, SEND): 100, ACCIDENT: 1, RECOVERY: 1, RARE: 3}
CALM = Schedule(seed=0, steps=[], safety_ns=9 * SECOND)


def reached():
    passed = {failpoint: Hits() for failpoint in COUNTS}
    for failpoint, hits in passed.items():
        for number in range(COUNTS[failpoint]):
            hits.add(SECOND + number * 50 * MS, "n1")
    return Reached(failpoints=list(passed.items()))


@pytest.fixture(autouse=True)
def each_run_aims(monkeypatch):
    monkeypatch.setattr(failpoints, "LEAST_SHARE", 1)


@pytest.fixture
def known(monkeypatch):
    monkeypatch.setattr(failpoints, "BREADTH", 1)
    known = KnownFailpoints()
    known.take(0, CALM, reached(), has_failed=False)
    return known


def next_try(known, seed):
    first = known.choose(Random(seed))
    known.note_plan(seed, first, [])
    return first.failpoint


def planned(nodes=3, **keys):
    file = {"name": "x", "cluster": {"nodes": nodes}, "system": {"etcd": {"clock": "virtual"}}, "workload": "register"}
    target, progress = HuntTarget(swarm_of_mapping(file | {"duration": "12s"} | keys)), Progress(first=1)
    progress.corpus.take(0, CALM, reached(), has_failed=False)
    for progress.done in (0, 8):
        plan_ahead(target, progress)
    assert msgspec.json.decode(msgspec.json.encode(progress), type=Progress) == progress
    return [plan_of(drawn_for(target, seed, schedule)) for seed, schedule in progress.planned.items()]


def aimed_steps(nodes=3, **keys):
    plans = planned(nodes, **keys)
    return [(plan, step) for plan in plans for step in every_step(plan.chaos) if step.label.startswith("failpoint")]


def test_each_is_tried_once_the_rare_ones_first_and_recoveries_last(known):
    order = [next_try(known, seed) for seed in range(1, len(COUNTS) + 2)]
    assert order == [RARE, ACCIDENT, FREQUENT, Failpoint(WRITE, SEND), RECOVERY, RARE]


def test_files_with_ever_new_names_hold_up_no_other_failpoint(known):
    once = Hits({"n1": 1}, [(SECOND, "n1")])
    names = [(Failpoint(Call("write", name), Call("create", name)), once) for name in "abcdefgh"]
    known.take(1, CALM, Reached(failpoints=names), has_failed=False)
    assert RARE in [next_try(known, seed) for seed in (2, 3)]


def test_a_few_failpoints_get_most_runs_until_each_has_been_tried(known, monkeypatch):
    monkeypatch.setattr(failpoints, "LEAST_SHARE", 0)
    before = sum(known.choose(Random(seed)) is not None for seed in range(200))
    for seed, one in enumerate(known.known.values(), 1):
        known.note_plan(seed, one, [])
    assert before > 160 > 120 > sum(known.choose(Random(seed)) is not None for seed in range(200))


def test_one_early_run_is_longer_and_has_no_faults():
    (quiet,) = (plan for plan in planned() if not plan.chaos)
    assert quiet.duration_ns > 12 * SECOND


def test_some_runs_end_with_a_restart_of_all_servers():
    last_steps = [plan.chaos[-1] for plan in planned() if plan.chaos]
    assert any(step.during is None and len(step.settings["nodes"]) == 3 for step in last_steps)


def test_a_second_try_follows_the_faults_of_a_later_run(known):
    next_try(known, 1)
    known.take(1, later := msgspec.structs.replace(CALM, steps=[{"at": "1s"}]), reached(), has_failed=False)
    assert known.sources[known.known[str(RARE)].source] == later


def test_one_that_has_failed_a_run_gives_way_to_the_others(known):
    next_try(known, 1)
    known.take(1, CALM, reached(), has_failed=True)
    assert RARE not in [next_try(known, seed) for seed in range(2, 14)]


@pytest.mark.costly
@pytest.mark.parametrize("nodes", [1, 3])
def test_steps_end_in_time_and_fail_no_call_unless_the_file_does(nodes):
    steps = aimed_steps(nodes)
    assert {step.fault for _, step in steps} - {"pause"} == {"crash", "kill", "power_loss"}
    for plan, step in steps:
        assert step.at_ns + (step.during.within_ns if step.during else 0) + step.for_ns <= plan.duration_ns - 3 * SECOND


def test_all_servers_stop_or_the_others_stay_away():
    steps = [step for _, step in aimed_steps()]
    assert {len(step.settings["nodes"]) for step in steps if step.during} == {1, 3}
    assert any(step.during is None for step in steps)


def test_the_first_fault_between_two_sends_is_a_pause(monkeypatch):
    monkeypatch.setitem(COUNTS, Failpoint(Call("send", "server"), SEND), 2)
    first = next(step for _, step in aimed_steps() if step.during and step.during.to == "server")
    assert first.fault == "pause"


def test_the_nodes_and_the_limit_of_the_file_are_kept():
    steps = aimed_steps(chaos=[{"at": "1s", "kill": {"nodes": "n1"}, "for": "1s", "max_affected": 1}])
    assert {(step.fault, *step.settings["nodes"], step.max_affected) for _, step in steps} == {("kill", "n1", 1)}


def test_only_the_calls_that_the_file_names_are_failed():
    during = {"call": "write", "file": "/run/node/*"}
    steps = aimed_steps(chaos=[{"at": "1s", "during": during, "failed_call": {"nodes": "random"}}])
    assert {(step.fault, step.during.call) for _, step in steps} == {("failed_call", "write")}


def test_servers_stop_soon_after_a_failed_call(monkeypatch):
    monkeypatch.setattr("splitbrain.experiments.tools.search.hunt.failpoint_faults.STOP_AFTER_ERROR", 1)
    error = {"at": "1s", "during": {"call": "write"}, "failed_call": {"nodes": "random"}}
    steps = [step for _, step in aimed_steps(1, chaos=[error, {"at": "2s", "kill": {"nodes": "random"}, "for": "1s"}])]
    after = [(then.fault, then.at_ns - one.at_ns) for one, then in pairwise(steps) if one.fault == "failed_call"]
    assert {(fault, 0 < gap_ns <= 200 * MS) for fault, gap_ns in after} == {("kill", True)}

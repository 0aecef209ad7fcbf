"""Schedules in files: named mixes, what a system is spared, a fault of the user's own, mistakes told with a remedy."""

from pathlib import Path
from textwrap import dedent

import msgspec
import pytest
from support.fabrics.stage import Stage, step

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.schedule import keyed
from splitbrain.chaos.user_fault import load
from splitbrain.cluster.journal import FaultInjected, FaultSkipped
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.plan import timeline
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import InvalidFile, load_spec, mixes
from splitbrain.experiments.measure.recording.fault_hits import hits
from splitbrain.experiments.run.execute import execute

HEAD = """
name: mixed
cluster: {nodes: 5, latency: lan}
system: {raft: {election_timeout: 300ms..600ms}}
workload: {register: {clients: 4, rate: 40/s, timeout: 1s}}
duration: 8s
check: [raft-safety]
"""

OWN = '''
from random import Random

from splitbrain.actors.settings import DurationNs, Target
from splitbrain.chaos.fault import Fault, Injected


class Hiccup(Fault, frozen=True):
    """Pause nodes, as a user would write it."""

    takes_down = True

    nodes: Target
    time_ns: DurationNs = 0

    def inject(self, control, resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        return Injected(nodes, f"hiccup {self.time_ns}", control.pause(nodes))
'''


def plan_of(folder: Path, chaos: str):
    path = folder / "mixed.yaml"
    path.write_text(HEAD + dedent(chaos))
    return unfold(load_spec(path), fabric="sim")[0]


def problems_of(folder: Path, chaos: str) -> list[str]:
    with pytest.raises(InvalidFile) as caught:
        plan_of(folder, chaos)
    return [f"{problem.path}: {problem.message}" for problem in caught.value.problems]


def run(folder: Path, chaos: str):
    return execute(plan_of(folder, chaos), folder / "runs", group="g", watch=lambda _: None)


@pytest.mark.costly
@pytest.mark.parametrize("name", mixes.names())
def test_every_mix_can_be_planned_and_raft_survives_it(tmp_path, name):
    finished = run(tmp_path, f"chaos: {name}")
    assert finished.summary.verdicts["raft-safety"].valid is True
    assert finished.recording.faults


@pytest.mark.costly
def test_what_a_mix_can_t_find_in_a_cluster_is_no_error_of_the_run(tmp_path):
    """There is one region, and three servers make no ring."""
    path = tmp_path / "mixed.yaml"
    path.write_text(HEAD.replace("nodes: 5", "nodes: 3") + "chaos: {mixes: [partitions, everything]}\nseed: 4")
    (plan,) = unfold(load_spec(path), fabric="sim")
    plan = msgspec.structs.replace(plan, duration_ns=60 * SECOND)
    finished = execute(plan, tmp_path / "runs", group="g", watch=lambda _: None)
    assert any("there is no other region" in skipped.reason for skipped in finished.recording.skipped)
    assert "schedule" not in finished.summary.verdicts


def test_there_are_the_mixes_that_a_reader_expects():
    assert " ".join(mixes.names()) == "clock-storm cloud-weather disk-trouble everything partitions servers standard"


def test_a_mix_spares_a_system_what_it_does_not_claim_to_survive(tmp_path):
    plan = plan_of(tmp_path, "chaos: disk-trouble")
    assert set(plan.left_out) == {"lost_writes", "bit_rot", "misdirected_read", "wipe"}
    assert not {step.fault for step in plan.chaos} & set(plan.left_out)
    assert any("left out" in line and "wipe" in line for line in timeline.lines(plan))


def test_a_file_may_ask_for_what_is_beyond_the_fault_model(tmp_path):
    plan = plan_of(tmp_path, "chaos: {mixes: [disk-trouble], beyond_fault_model: true}")
    assert "wipe" in {step.fault for step in plan.chaos}
    assert plan.left_out == ()


def test_what_a_system_can_not_do_at_all_is_left_out_even_then(tmp_path):
    path = tmp_path / "mixed.yaml"
    head = HEAD.replace("{raft: {election_timeout: 300ms..600ms}}", "bully").replace("check:", "#")
    path.write_text(f"{head}chaos: {{mixes: [everything], beyond_fault_model: true}}")
    (plan,) = unfold(load_spec(path), fabric="sim")
    assert plan.left_out == ("remove_node",)


def test_a_step_that_the_file_names_itself_is_never_left_out(tmp_path):
    plan = plan_of(tmp_path, "chaos: {mixes: [disk-trouble], steps: [{at: 2s, wipe: {nodes: n1}, for: 1s}]}")
    assert plan.chaos[0].fault == "wipe"


def test_a_fault_of_the_users_own(tmp_path):
    own = tmp_path / "hiccup.py"
    own.write_text(OWN)
    finished = run(tmp_path, "chaos: [{at: 3s, fault: hiccup.py:Hiccup, with: {nodes: n2, time: 5us}, for: 1s}]")
    (record,) = finished.recording.faults
    assert (record.fault, record.detail, record.nodes) == ("Hiccup", "hiccup 5000", (1,))
    assert record.healed_ns - record.injected_ns == 1_000_000_000


def test_a_fault_of_the_users_own_that_returns_nothing_is_told_by_its_name(tmp_path):
    (tmp_path / "hiccup.py").write_text(OWN.replace("return Injected", "Injected"))
    with pytest.raises(InvalidFile) as caught:
        run(tmp_path, "chaos: [{at: 3s, fault: hiccup.py:Hiccup, with: {nodes: n2, time: 5us}, for: 1s}]")
    (problem,) = caught.value.problems
    assert (problem.file, problem.path) == (str(tmp_path / "hiccup.py"), "Hiccup")


def test_a_fault_of_the_users_own_keeps_to_the_limit_of_those_that_are_down(tmp_path):
    (tmp_path / "hiccup.py").write_text(OWN)
    chaos = """
    chaos:
      - {at: 2s, crash: {nodes: [n1, n2]}, for: 2s}
      - {at: 3s, fault: hiccup.py:Hiccup, with: {nodes: n3}, for: 1s, max_affected: minority}
    """
    (skipped,) = run(tmp_path, chaos).recording.skipped
    assert "3 of 5 servers would be down at once" in skipped.reason


@pytest.mark.parametrize("place", ["nothing.py:X", "X", "x.txt:X", "{own}:Nobody", "{bad}:X"])
def test_a_place_without_a_fault_says_what_is_wrong(tmp_path, place):
    own, bad = tmp_path / "hiccup.py", tmp_path / "bad.py"
    own.write_text(OWN)
    bad.write_text("1 / 0")
    with pytest.raises(NoSuchClass, match=r"no file|does not name a class|no class|can't be loaded"):
        load(place.format(own=own, bad=bad))


MISTAKES = {
    "chaos: nonsense": "there is no mix 'nonsense'",
    "chaos: [{crash: {nodes: n1}}]": "say when, by one of at, every, random, when, after",
    "chaos: [{at: 1s, every: 2s, crash: {nodes: n1}}]": "here are at and every",
    "chaos: [{at: 1s}]": "name exactly one fault, or one of sequence, together, one_of, wait",
    "chaos: [{at: 1s, crash: {nodes: n1}, pause: {nodes: n1}}]": "here are crash and pause",
    "chaos: [{when: moon is full, crash: {nodes: n1}}]": "is not a condition",
    "chaos: [{after: first, crash: {nodes: n1}}]": "no step is called 'first'",
    "chaos: [{name: a, after: b, wait: 1s}, {name: b, after: a, wait: 1s}]": "steps wait for one another, b after a",
    "chaos: [{when: each Elected, crash: {nodes: n1}}]": "this waits for 'Elected', which raft never reports",
    "chaos: [{at: 1s, crash: {nodes: n1}, until: Committed.indx > 5}]": "Committed has no 'indx'; did you mean index",
    "chaos: [{at: 3s, crash: {nodes: n1}, until: 2s}]": "the fault would last no time",
    "chaos: [{at: 1s, partition: {between: [n1, n1]}}]": "both sides are the same",
    "chaos: [{at: 1s, partition: {isolate: all}}]": "nobody is left",
    "chaos: [{at: 1s, jitter: 1s, crash: {nodes: n1}}]": "jitter goes with every",
    "chaos: [{at: 1s, sequence: [{at: 2s, crash: {nodes: n1}}]}]": "begins when its turn comes; leave at out",
    "chaos: [{at: 1s, for: 2s, until: 3s, crash: {nodes: n1}}]": "leave one out",
    "chaos: [{at: 1s, sequence: [{wait: 1s}], for: 3s}]": "ends when its steps end",
    "chaos: [{at: 1s, name: a, wait: 1s}, {at: 2s, name: a, wait: 1s}]": "two steps are called a",
    "chaos: [{at: 1s, crash: {nodes: n7}}]": "can mean no server here",
    "chaos: [{at: 1s, together: [{crash: {nodes: random 9}}]}]": "can mean no server here",
    "chaos: [{random: {between: 0s}, crash: {nodes: n1}}]": "must be above 0",
    "chaos: [{at: 1s, max_affected: some, crash: {nodes: n1}}]": "is not a limit",
    "chaos: {steady_state: sun shines, steps: []}": "is not a condition",
    "chaos: {stop_when: [enough], steps: []}": "is not a condition",
    "chaos: [{at: 1s, fault: nowhere.py:X}]": "there is no file",
    "chaos: [{at: 1s, clock_drift: {nodes: n1, ppm: -1000000}}]": "a clock must run forward",
    "chaos: [{at: 1s, jiter: {nodes: n1}}]": "did you mean jitter",
}


@pytest.mark.costly
@pytest.mark.parametrize("chaos", MISTAKES, ids=range(len(MISTAKES)))
def test_mistakes_in_a_schedule_are_told_with_a_remedy(tmp_path, chaos):
    assert any(MISTAKES[chaos] in problem for problem in problems_of(tmp_path, chaos)), problems_of(tmp_path, chaos)


def test_a_planned_schedule_gives_the_same_steps_back(tmp_path):
    """The plan in a run's folder repeats the run."""
    from splitbrain.experiments.define import plan as plans

    plan = plan_of(tmp_path, "chaos: everything")
    assert keyed(plans.decode(plans.encode(plan)).chaos) == keyed(plan.chaos)


@pytest.mark.parametrize(("allowed", "ok"), [("", False), (", allow_empty: true", True)])
def test_a_target_that_is_nobody_is_an_error_of_the_run_unless_the_step_allows_it(tmp_path, allowed, ok):
    """At 1 ms no leader has been elected."""
    summary = run(tmp_path, f"chaos: [{{at: 1ms, crash: {{nodes: leader}}, for: 1s{allowed}}}]").summary
    assert summary.ok is ok
    if not ok:
        assert summary.verdicts["schedule"].valid == "unknown"
        assert "crash at 0 s hit nobody (no node matched `leader` at that time)" in summary.verdicts["schedule"].reason


def test_a_fault_that_hits_nothing_is_pointed_out(tmp_path):
    chaos = """
    chaos:
      - {at: 2s, loss: {nodes: n1, share: 0.0001%}, for: 1ms}
      - {at: 3s, clock_freeze: {nodes: n1}, for: 1s}
      - {at: 5s, crash: {nodes: n2}, for: 1s}
      - {at: 5s, loss: {nodes: all, share: 30%}, for: 2s}
    """
    idle, frozen, crashed, lossy = hits(run(tmp_path, chaos).recording)
    assert idle.nothing
    assert not frozen.nothing, "a clock has changed, though no count shows it"
    assert (crashed.nothing, crashed.nodes) == (False, 1)
    assert lossy.messages > 20


def test_a_failed_compare_is_an_answer_and_no_operation_that_a_fault_cut(tmp_path):
    path = tmp_path / "mixed.yaml"
    compares = HEAD.replace("timeout: 1s", "timeout: 1s, keys: 1, mix: {write: 50%, cas: 50%}")
    path.write_text(compares + "chaos: [{at: 3s, clock_freeze: {nodes: n1}, for: 2s}]")
    (plan,) = unfold(load_spec(path), fabric="sim")
    recording = execute(plan, tmp_path / "runs", group="g", watch=lambda _: None).recording
    assert sum(operation.error == "compare-failed" for operation in recording.history) > 10
    assert next(hits(recording)).operations == 0


# shapes of partitions


def cut_pairs(partition: Partition, servers: int = 5) -> set[tuple[int, int]]:
    stage = Stage(step(partition, at=1), servers=servers).until(2)
    assert len(stage.told(FaultInjected)) == 1
    return {(a, b) for rule in stage.levers.rules() for a in rule.sources for b in rule.targets}


@pytest.mark.parametrize("servers", [5, 6, 7, 9])
def test_in_a_ring_each_talks_to_a_majority_and_no_two_to_the_same_one(servers):
    cut = cut_pairs(Partition(ring="majorities"), servers)
    hears = [frozenset(other for other in range(servers) if (node, other) not in cut) for node in range(servers)]
    assert all(len(heard) > servers / 2 for heard in hears)
    assert len(set(hears)) == servers
    assert all((b, a) in cut for a, b in cut)


def test_three_servers_make_no_ring():
    assert len(Stage(step(Partition(ring="majorities"), at=1), servers=3).until(2).told(FaultSkipped)) == 1


def test_a_bridge_is_the_only_one_that_both_halves_reach():
    cut = cut_pairs(Partition(bridge=("n3",)))
    reach = {node: {other for other in range(5) if (node, other) not in cut} for node in range(5)}
    assert reach[2] == {0, 1, 2, 3, 4}
    assert all(len(reach[node]) in (2, 3, 4) and reach[node] != reach[2] for node in (0, 1, 3, 4))

"""Schedules as people write them: windows, ranges and groups; and what `validate` says about steps without effect."""

from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace
from support.command import splitbrain, write

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.effects import links_hit, servers_hit
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.region_outage import RegionOutage
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan.timeline import bars
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory
from splitbrain.experiments.tools.search.counterexample.fault_words import beginning
from splitbrain.experiments.tools.search.counterexample.nearest import neighbours
from splitbrain.experiments.tools.search.counterexample.resolve import explicit_document
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import ending_at
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

REGIONS = {"regions": {"us-east-1": 3, "us-east-2": 2}}
NEW_FORMS = """
    {every: 2s, start: 1s, end: 4s, for: 500ms..1s, partition: {between: [random, 40%, rest]}},
    {at: 5s..6s, for: 100ms..300ms, crash: {nodes: [random in us-east-2, n1..n2]}},
    {at: 8s, for: 1s, region_outage: {region: leader}}"""


def document(steps, **more):
    base = {"name": "written", "cluster": {"nodes": 3}, "system": "raft", "workload": {"register": {"rate": "2/s"}}}
    return base | {"duration": "10s", "check": ["invariants"], "chaos": yaml.safe_load(f"[{steps}]")} | more


def recorded(written, seed=None):
    plan = plan_of(written, seed)
    return run_in_memory(plan, controller_of(plan)).recording


def spans(written, seed=None):
    return [(fault.injected_ns / SECOND, fault.healed_ns / SECOND) for fault in recorded(written, seed).faults]


def warnings(steps, **more):
    return [warning.message for warning in spec_of(tree_of(document(steps, **more), "file"), Path("file"), {}).warnings]


def test_every_begins_at_its_start_and_stops_before_its_end():
    assert spans(document("{every: 2s, start: 1s, end: 7s, for: 1s, pause: {nodes: n1}}")) == [(1, 2), (3, 4), (5, 6)]


def test_random_times_stay_in_their_window():
    times = spans(document("{random: {between: 100ms, heal: 10ms}, start: 3s, end: 5s, pause: {nodes: n1}}"))
    assert 3 < times[0][0] < times[-1][0] < 5


def test_each_injection_draws_its_length():
    lengths = [end - begin for begin, end in spans(document("{every: 100ms, for: 10ms..30ms, pause: {nodes: n1}}"))]
    assert (min(lengths), max(lengths)) == pytest.approx((0.011, 0.029), abs=0.0011)


def test_the_timeline_shows_the_times_that_the_run_draws():
    written = document("{at: 1s..2s, repeat: 2, sequence: [{wait: 1s..2s}, {pause: {nodes: n1}, for: 1s..2s}]}")
    planned = [bars(plan_of(written, seed))[0] for seed in range(3)]
    assert [bar.end_ns / SECOND for bar in planned] == [spans(written, seed)[-1][1] for seed in range(3)]
    assert len({bar.start_ns for bar in planned if SECOND <= bar.start_ns <= 2 * SECOND}) == 3
    assert "wait 1s..2s" in planned[0].what


def test_the_shrinker_gets_the_same_faults_by_name_and_time():
    written = document(NEW_FORMS, cluster=REGIONS, seed=1)
    explicit = explicit_document(written)
    # Each injection has become a step of its own, with another key.
    resolved, original = ([replace(fault, key="") for fault in recorded(file).faults] for file in (explicit, written))
    assert resolved == original
    assert not any(word in str(explicit["chaos"]) for word in ("..", "%", "random", "leader"))
    assert len(ending_at(written, 7 * SECOND)["chaos"]) == 2
    assert list(neighbours(written))


@pytest.mark.costly
def test_a_hunt_draws_from_the_new_forms(tmp_path):
    file = write(tmp_path, yaml.safe_dump(document(NEW_FORMS, cluster=REGIONS)))
    said = splitbrain("hunt", file, "--runs", 12, "--jobs", 1, store=tmp_path / "runs")
    assert said.code == 0, said


@pytest.mark.costly
@pytest.mark.parametrize(
    "keys",
    [
        "name: cut, at: 1s, for: 1s",
        "at: 1s, until: 3s",
        "at: 1s, until: leader changes",
        "every: 1s, end: 3s, until: 4s",
        "every: 2s, until: leader changes",
    ],
)
def test_a_hunt_draws_valid_files_from_steps_with_a_name_or_until(tmp_path, keys):
    steps = f"{{{keys}, partition: {{isolate: leader}}}}, {{{keys.replace('cut', 'down')}, crash: {{nodes: random}}}}"
    swarm = swarm_of(Path(write(tmp_path, yaml.safe_dump(document(steps)))))
    plans = [plan_of(draw_document(swarm, seed)) for seed in range(15)]
    assert any(plan.chaos for plan in plans)


def test_a_story_and_the_sides_have_all_groups():
    run = recorded(document("{at: 1s, partition: {between: [n1, n2, n3..n4]}}", cluster=REGIONS))
    (fault,) = run.faults
    assert beginning(fault, run.topology) == "a partition splits the network into 3 groups: n1 | n2 | n3, n4"
    assert [fault.sides.separates({"n3", other}) for other in ("n1", "n2", "n4", "n5")] == [True, True, False, False]


def test_orders_may_hit_what_the_step_may_hit():
    topology = Topology(("us", "us", "eu", "eu"), 4)
    cut = set(links_hit(Partition(between=(("n1",), ("n2..n3",), ("rest",))), topology))
    assert len(cut) == 6
    assert (frozenset({3}), frozenset({1, 2})) in cut
    assert servers_hit(RegionOutage(region=("n3",)), topology) == {2, 3}


def test_an_outage_hits_a_whole_region_and_two_draws_give_two_servers():
    steps = "{at: 500ms, for: 1ms, region_outage: {region: n1}}, "
    steps += "{every: 200ms, start: 2s, for: 1ms, pause: {nodes: [follower, follower]}}"
    outage, *pauses = recorded(document(steps, cluster=REGIONS)).faults
    assert (len(outage.nodes), {len(pause.nodes) for pause in pauses}) == (3, {2})


IDLE = {
    "{at: 1s, add_node: {nodes: n3}}": "fewer voters",
    "{at: 3s, crash: {nodes: n1..n2}}, {at: 6s, restart: {nodes: [n1, n2]}}": "write for: 3s",
    "{at: 3s, sequence: [{crash: {nodes: leader}}, {wait: 2s}, {restart: {nodes: all}}]}": "write for: 2s",
    "{at: 1s, for: 5s, crash: {nodes: n1}}, {at: 2s, for: 1s, slow_cpu: {nodes: n1, time: 1ms}}": "keeps n1 down",
    "{at: 1s, for: 3s, rolling_restart: {nodes: all}}": "last server's turn",
    "{at: 1s, rolling_restart: {nodes: n1, stop: kill, grace: 3s}}": "no server drains",
    "{at: 1s, for: 3s, transfer: {to: n1}}": "leave for out",
    "{at: 1s, transfer: {to: n1..n2}}": "only one server",
    "{at: 0s, crash: {nodes: leader}}": "when: leader elected",
    "{every: 2s, crash: {nodes: random}}": "never healed",
    "{every: 2s, until: 5s, crash: {nodes: n1}}": "write end and for",
    "{at: 1s, loss: {nodes: n1, peers: n1, share: 5%}}": "no link to itself",
    "{at: 1s, crash: {nodes: [follower, follower, follower]}}": "too few servers",
    "{at: 1s, region_cut: {region: leader}}": "no other region",
    "{at: 1s, partition: {ring: majorities}}": "cuts no link",
    "{at: 1s, partition: {halves: regions}}": "one region",
    "{at: 1s, partition: {isolate: n1..n3}}": "all the servers",
    "{at: 1s, partition: {bridge: n1..n2}}": "two other servers",
    "{at: 1s, partition: {between: [all, n1]}}": "don't overlap",
}


@pytest.mark.parametrize(("steps", "advice"), IDLE.items())
def test_a_step_without_its_effect_gets_a_warning(steps, advice):
    (warning,) = warnings(steps)
    assert advice in warning


@pytest.mark.parametrize(
    "steps",
    [
        NEW_FORMS,
        "{at: 1s, for: 1s, crash: {nodes: n1..n2}}, {at: 2s, crash: {nodes: n3}}, {at: 3s, restart: {nodes: n1}}",
        "{at: 1s, crash: {nodes: n1..n2}}, {at: 2s, crash: {nodes: n3}, max_affected: all}",
        "{at: 1s, for: 2s, crash: {nodes: n1}}, {at: 2s, slow_cpu: {nodes: n1, time: 1ms}}",
    ],
)
def test_steps_with_an_effect_get_none(steps):
    assert warnings(steps, cluster=REGIONS) == []


@pytest.mark.parametrize("end", ["for: 3s", "for: 1ms", "until: 5s", "until: leader changes"])
def test_a_restart_has_no_end_but_its_down(end):
    with pytest.raises(InvalidFile, match=r"a restart ends after its `down`.*crash"):
        warnings(f"{{at: 1s, sequence: [{{restart: n1, {end}}}]}}")


def test_an_election_timeout_must_exceed_the_round_trip_to_a_majority():
    far = {"regions": {"sa-east-1": 1, "af-south-1": 1, "ap-southeast-2": 1}}
    assert warnings("", cluster=far) == []
    (warning,) = warnings("", cluster=far, system={"raft": {"election_timeout": "150ms..300ms"}})
    assert warnings("", cluster=far, system={"raft": yaml.safe_load(warning.partition("write ")[2])}) == []


@pytest.mark.parametrize(
    ("keys", "advice"),
    [
        ("crash: {nodes: random us-east-1}", "write random in us-east-1"),
        ("crash: {nodes: random 3 in us-east-2}", "has 2 of the servers"),
        ("crash: {nodes: random in mars}", "there are servers in"),
        ("crash: {nodes: n3..n1}", "such as n1..n5"),
        ("crash: {nodes: 140%}", "at most 100%"),
        ("crash: {nodes: rest}", "write not X"),
        ("crash: {nodes: n1}, for: 3s..1s", "smaller time first"),
        ("crash: {nodes: n1}, every: 2s", "start instead of at"),
        ("crash: {nodes: n1}, end: 2s", "end goes with every or random"),
        ("partition: {between: [n1, n2, n3], direction: out}", "two sides"),
        ("partition: {groups: [n1, n2, n3]}", "partition: {between: "),
        ("heal_partition: n1", "no step heals another"),
        ("heal: all", "no step heals another"),
        ("latency: {}", "delay: {nodes: all"),
        ("clock_skew: {}", "clock_jump: {nodes: n1"),
    ],
)
def test_a_near_miss_is_refused_with_what_to_write(keys, advice):
    with pytest.raises(InvalidFile, match=advice):
        warnings(f"{{at: 1s, {keys}}}", cluster=REGIONS)


@pytest.mark.parametrize(
    ("step", "message"),
    [
        ("{at: 1s, power_loss: {nodes: n1, lose: part}}", "only to the files of real servers"),
        ("{random: {between: 1s, heal: 1s}, sequence: [{kill: n1, for: 1s}]}", "heal only lengthens the gaps"),
        ("{at: 1s, sequence: [{wait: 1s, allow_empty: true}, {kill: leader}]}", "write it beside the fault"),
    ],
)
def test_an_ignored_key_gets_a_warning(step, message):
    (warning,) = warnings(step)
    assert message in warning

"""Steps that depend on others: `hit by`, a list in `after`, a block's `heal`, and `follower` beside two leaders."""

from random import Random

import pytest
import yaml
from support.command import splitbrain, write

from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.define.plan import encode
from splitbrain.experiments.define.plan.plan import decode
from splitbrain.experiments.define.plan.timeline import bars
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory
from splitbrain.experiments.tools.search.counterexample.resolve import explicit_document

RANDOM = "random: {between: 1s, heal: 200ms}"
FIRST = "{name: a, at: 1s, for: 1s, pause: random 2}"


def document(steps, **more):
    base = {"name": "steps", "cluster": {"nodes": 5}, "system": "raft", "workload": {"register": {"rate": "2/s"}}}
    return base | {"duration": "6s", "max_affected": "all", "chaos": yaml.safe_load(f"[{steps}]")} | more


def recorded(written):
    plan = decode(encode(plan_of(written)))
    return run_in_memory(plan, controller_of(plan), with_digest=False).recording


def spans(written):
    return [(fault.injected_ns, fault.healed_ns) for fault in recorded(written).faults]


@pytest.mark.parametrize(
    "block",
    [
        "one_of: [{pause: n1}, {kill: n2}]",
        "together: [{pause: n1}, {sequence: [{kill: n2}]}]",
    ],
)
def test_a_block_heals_when_a_single_fault_would_and_as_the_timeline_says(block):
    written = document(f"{{{RANDOM}, {block}}}")
    assert sorted(set(spans(written))) == spans(document(f"{{{RANDOM}, pause: n1}}"))
    assert {(bar.start_ns, bar.end_ns) for bar in bars(plan_of(written))} == set(spans(written))


def test_a_fault_in_such_a_block_keeps_its_own_end():
    written = document(
        f"{{{RANDOM}, end: 5s, together: [{{pause: n1, for: 7ms}}, {{restart: {{nodes: n2, down: 1s}}}}]}}"
    )
    assert {end_ns - begin_ns for begin_ns, end_ns in spans(written)} == {7 * MS, SECOND}


@pytest.mark.parametrize("seed", range(5))
def test_a_step_after_several_begins_when_each_has_ended_once_more(seed):
    periods_ms = dict(zip("ab", Random(seed).sample(range(300, 1500), 2), strict=True))
    steps = [f"{{name: {name}, every: {period}ms, wait: 1ms}}" for name, period in periods_ms.items()]
    times_ms = [0]
    while times_ms[-1] < 5999:
        times_ms.append(max((times_ms[-1] // period + 1) * period for period in periods_ms.values()))
    written = document(", ".join([*steps, "{after: [a, b], for: 1ms, pause: n1}"]))
    assert [begin_ns // MS - 1 for begin_ns, _ in spans(written)] == times_ms[1:-1]


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(
    "steps",
    [
        f"{FIRST}, {{at: 3s, kill: hit by a}}",
        "{every: 300ms, count: 5, sequence: [{name: a, pause: random, for: 1s}, {kill: hit by a, for: 9ms}]}",
        "{name: a, every: 300ms, count: 5, pause: random, for: 1s}, {after: a, kill: hit by a, for: 9ms}",
        "{name: a, at: 1s, together: [{pause: random}, {transfer: n1}]}, {at: 3s, kill: hit by a}",
    ],
)
def test_hit_by_selects_the_servers_of_its_own_turn(steps, seed):
    written = document(steps, seed=seed)
    for file in (written, explicit_document(written)):
        faults = recorded(file).faults
        paused, killed = ([fault.nodes for fault in faults if fault.fault == kind] for kind in ("pause", "kill"))
        assert paused == killed != []


def test_hit_by_combines_with_other_words():
    steps = "{name: a, at: 1s, pause: [n1, n4]}, {at: 2s, kill: not hit by a}, {at: 3s, kill: hit by a in us-east-2}"
    faults = recorded(document(steps, cluster={"regions": {"us-east-1": 3, "us-east-2": 2}})).faults
    assert [fault.nodes for fault in faults[1:]] == [(1, 2, 4), (3,)]


@pytest.mark.parametrize("earlier", ["probability: 0%, pause: n1", "pause: clients"])
def test_a_step_is_skipped_if_the_earlier_one_hit_nobody(earlier):
    run = recorded(document(f"{{name: a, at: 1s, {earlier}}}, {{at: 2s, kill: not hit by a}}"))
    assert "kill" not in {fault.fault for fault in run.faults}
    assert run.skipped[-1].reason == "the step a has hit no server"


@pytest.mark.parametrize(
    ("steps", "message"),
    [
        (f"{FIRST}, {{at: 2s, kill: hit by b}}", "no step is called 'b'"),
        (f"{FIRST}, {{at: 2s, kill: a}}", "write hit by a"),
        (f"{FIRST}, {{at: 0s, kill: hit by a}}", "has not begun"),
        (f"{FIRST}, {{after: [a, b], kill: n1}}", "no step is called 'b'"),
        (f"{FIRST}, {{name: b, after: [a, b], kill: n1}}", "b after b"),
        (f"{FIRST}, {{after: pause, kill: n1}}", "add name: pause"),
        ("{after: [], kill: n1}", "names no steps"),
        ("{name: a, at: 1s, kill: hit by a}", "is this step"),
        ("{at: 1s, sequence: [{kill: hit by a}, {name: a, kill: n1}]}", "comes later"),
        ("{name: a, at: 1s, surge: 2}, {at: 2s, kill: hit by a}", "hits no server"),
        ("{at: 1s, sequence: [{every: 1s, kill: n1}]}", "repeat: 3, sequence"),
    ],
)
def test_errors(steps, message):
    with pytest.raises(InvalidFile, match=message):
        plan_of(document(steps))


@pytest.mark.costly
def test_a_hunt_takes_such_steps(tmp_path):
    steps = f"""{FIRST}, {{at: 3s, for: 1s, kill: hit by a}}, {{after: [a, b], for: 1s, crash: hit by a}},
        {{at: 1s, sequence: [{{name: b, pause: leader, for: 1s}}, {{kill: hit by b, for: 1s}}]}},
        {{{RANDOM}, one_of: [{{pause: n1}}, {{kill: n2}}]}}"""
    file = write(tmp_path, yaml.safe_dump(document(steps, check=["invariants"])))
    said = splitbrain("hunt", file, "--runs", 12, "--jobs", 1, store=tmp_path / "runs")
    assert said.code == 0, said


@pytest.mark.parametrize("target", ["follower", "follower in us-east-1"])
def test_follower_spares_a_leader_that_is_cut_off(target):
    steps = f"{{at: 1s, partition: {{isolate: leader}}}}, {{every: 100ms, start: 3s, for: 1ms, pause: {target}}}"
    written = document(steps, cluster={"regions": {"us-east-1": 5}}, system={"raft": {"check_quorum": False}})
    cut, *paused = (fault.nodes for fault in recorded(written).faults)
    assert paused
    assert cut not in paused

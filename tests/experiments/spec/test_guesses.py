"""Pasting the lines that the errors of one round suggest gives the experiment that was meant."""

import json
import re
from functools import reduce
from operator import getitem
from pathlib import Path
from unittest.mock import patch

import pytest
import yaml
from click.testing import CliRunner
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.cli.explain import explain
from splitbrain.experiments.define.spec import InvalidFile, load
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.hints.samples import sample_step
from splitbrain.experiments.define.spec.hints.trial import MOST_REPORTED
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.parts import topology_of, workloads_of
from splitbrain.experiments.define.spec.schedule_checks import check_step
from splitbrain.experiments.text.near_words import comes_near

CLUSTER = {"regions": {"us-east-1": 2, "eu-west-1": 1}}
BASE = {"name": "s", "cluster": CLUSTER, "system": "raft", "workload": "register", "duration": "20s"}
STEPS = {
    "packet_loss: {rate: 10%}": "loss: {nodes: all, share: 10%}",
    "drop: {probability: 0.1, node: n2}": "loss: {nodes: n2, share: 10%}",
    "kill: {nodes: followers, count: 2}": "kill: {nodes: [follower, follower]}",
    "loss: 20%": "loss: {nodes: all, share: 20%}",
    "latency: {between: [n1, n3], add: 200ms}": "delay: {nodes: n1, peers: n3, time: 200ms}",
    "slow_disk: {nodes: leader, latency_ms: 20}": "slow_fsync: {nodes: leader, time: 20ms}",
    "clock_skew: {node: n1, offset: -5s}": "clock_jump: {nodes: n1, by: 5s, direction: back}",
    "clock_drift: {nodes: n1, rate: 1%}": "clock_drift: {nodes: n1, ppm: 10000}",
    "partition: {region: eu-west-1}": "region_cut: {region: eu-west-1}",
    "link_cut: {from: n1, to: n2}": "partition: {between: [n1, n2]}",
    "isolate: [n1, n2]": "partition: {isolate: [n1, n2]}",
    "action: crash, target: random": "crash: {nodes: random}",
    "slow: {nodes: n1, disk: 5ms}": "slow_fsync: {nodes: n1, time: 5ms}",
    "one_way_cut: {from: n1, to: n2}": "partition: {between: [n1, n2], direction: out}",
    "crash: {region: us-east-1, count: 1}": "crash: {nodes: random 1 in us-east-1}",
    "disk_loss: node2": "wipe: {nodes: n2}",
}
LINES = {
    "seeds: 5": "repeat: 5",
    "final: true": "final: {}",
    "warm_up: 2": "warm_up: 2s",
    "system: {dynamo: {replicas: 3, sloppy_quorum: false}}": "system: {dynamo: {n: 3, quorum: strict}}",
    "workload: {key_value: {mix: {get: 4, put: 1}}}": "workload: {register: {mix: {read: 80%, write: 20%}}}",
    "cluster: {nodes: 3, regions: [us-east-1, eu-west-1]}": f"cluster: {CLUSTER}",
    "expect: [p99 < 1s, linearizable passes]": "expect: [latency_p99_ms < 1s, linearizable is valid]",
    "check: linearizability": "check: [linearizable]",
}


def mapping(*lines):
    return yaml.safe_load("{" + ", ".join(lines) + "}")


def problems(file):
    try:
        spec_of(tree_of(file, "s"), Path("s"), {})
    except InvalidFile as error:
        return error.problems
    return ()


def pasted(file):
    """The file after a reader has followed each error's last advice."""
    file = json.loads(json.dumps(file))
    for problem in problems(file):
        path = [int(part) if part.isdecimal() else part for part in re.findall(r"[\w-]+", problem.path)]
        if step := re.search(r"rite the step as (\{.*?\})(?: \(.*\))?$", problem.message):
            file["chaos"][path[1]] = yaml.safe_load(step[1])
            continue
        holder, line = reduce(getitem, path[:-1], file), yaml.safe_load(re.split("[;?] [Ww]rite ", problem.message)[-1])
        if isinstance(holder, list):
            holder[path[-1]] = line
        else:
            del holder[path[-1]]
            holder |= line
    return file


@pytest.mark.costly
@settings(max_examples=30)
@given(
    st.lists(st.sampled_from(list(LINES)), unique=True, max_size=4), st.lists(st.sampled_from(list(STEPS)), max_size=3)
)
def test_one_round_of_pasting_gives_what_was_meant(lines, steps):
    steps = [step for step in steps if "leader" not in step or "dynamo" not in str(lines)]
    base = BASE | {"workload": "set"}
    guess = base | mapping(*lines) | {"chaos": [mapping("at: 3s, duration: 2s", step) for step in steps]}
    meant = base | mapping(*map(LINES.get, lines)) | {"chaos": [mapping("at: 3s, for: 2s", STEPS[s]) for s in steps]}
    assert pasted(guess) == meant
    assert not problems(meant)


WORDS = st.sampled_from(
    [
        "nodes",
        "node",
        "regions",
        "region",
        "between",
        "from",
        "to",
        "type",
        "rate",
        "time",
        "count",
        "mix",
        "read",
        "raft",
        "set",
        "kv",
        "loss",
        "delay",
        "seeds",
        "latency",
        "nodes_per_region",
        "read_ratio",
        "chaos",
        "steps",
        "sequence",
        "system",
        "cluster",
        "expect",
        "check",
        "0",
    ]
)
VALUES = st.recursive(
    st.sampled_from(["n1", "leader", "eu-west-1", "20%", "1s", "-1s", "", 0, 3, 0.5, True, None]) | WORDS,
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(WORDS, inner, max_size=3),
    max_leaves=5,
)


@given(st.sampled_from([*FAULTS, "slow_link", "netsplit", "type"]), VALUES)
def test_a_suggested_step_is_accepted(fault, value):
    file = BASE | {"chaos": [{"at": "1s", fault: value}]}
    for problem in problems(file):
        if step := re.search(r"rite the step as (\{.*?\})(?: \(.*\))?$", problem.message):
            assert not problems(BASE | {"chaos": [yaml.safe_load(step[1])]})


@pytest.mark.costly
@given(st.dictionaries(WORDS | st.sampled_from(list(BASE)), VALUES, min_size=1, max_size=3))
def test_any_guess_is_accepted_or_refused_with_a_reason(change):
    assert all(problem.message for problem in problems(BASE | change))


def test_no_hint_leads_to_a_part_that_no_file_has():
    (problem,) = problems(BASE | {"cluster": {"nodes": 3, "disk": {"fsync": "10ms"}}})
    assert problem.message.endswith("move it to cluster: {fsync: 10ms}")


def test_a_part_of_several_names_gets_the_list():
    assert "did you mean" not in said("expect: [write < 1]")
    assert "read_repairs" not in said("expect: [read p99 < 1s]")
    assert "there are write" in said("expect: [write < 1]")


@pytest.mark.parametrize(
    ("line", "sets"),
    [
        ("workload: NAME", {}),
        ("workload: [{NAME: {keys: 2}}, {set: {}}]", {}),
        ("workload: {NAME: {keys: 2}}", {"workload.register.rate": "5/s"}),
        ("variants: {a: {workload.register.keys: 2}}", {"workload.NAME.keys": "3"}),
        ("variants: {a: {workload.NAME.keys: 2}, kv: {workload: {NAME: {keys: 3}}}}", {}),
        ("matrix: {workload.NAME.keys: [2, 3]}", {}),
        ("matrix: {workload: [NAME, set]}", {}),
    ],
)
def test_kv_means_register(line, sets):
    def workloads(name):
        tree = tree_of(BASE | mapping(line.replace("NAME", name)), "s")
        overrides = {path.replace("NAME", name): text for path, text in sets.items()}
        spec = spec_of(tree, Path("s"), overrides, chosen="a")
        return [(point.variant, workloads_of(point.file)) for point in spec.points]

    assert workloads("kv") == workloads("register")


@pytest.mark.parametrize("workload", [{"register": {"service": "db"}}, [{"register": {"service": "db"}}]])
def test_the_service_of_a_workload_belongs_beside_its_name(workload):
    (problem,) = problems(BASE | {"workload": workload})
    assert problem.message.endswith("it belongs one level up, beside register: {register: ..., service: NAME}")


def test_a_misplaced_key_names_its_place():
    (problem,) = problems({key: BASE[key] for key in BASE if key != "cluster"} | {"nodes": 3})
    (timeout,) = problems(BASE | {"clients": {"timeout": "1s"}})
    assert timeout.message.endswith("move it to workload: {register: {timeout: 1s}}")
    assert problem.message == "unknown key 'nodes'; move it to cluster: {nodes: 3}"


@pytest.mark.parametrize("more", [{}, {"scenarios": "common"}])
@pytest.mark.parametrize("path", ["r", "cluster.r", "system.dynamo.read_quorum"])
def test_a_wrong_path_of_a_matrix_gets_a_path_and_keeps_its_values(path, more):
    (problem,) = problems(BASE | more | {"system": "dynamo", "matrix": {path: [1, 2]}})
    assert problem.message == "unknown path; write system.dynamo.r"


@pytest.mark.parametrize(("word", "name"), [("packet_loss", "power_loss"), ("nodes", "order"), ("action", "partition")])
def test_another_word_is_no_typing_error(word, name):
    assert comes_near(word, [name]) == []


@given(st.sampled_from(list(FAULTS)), st.integers(0, 2))
def test_a_typing_error_is_recognised(name, at):
    head, (first, second), tail = name[:at], name[at : at + 2], name[at + 2 :]
    for middle in (second + first, first, f"{first}q{second}", f"q{second}"):
        assert name in comes_near(head + middle + tail, FAULTS)


@pytest.mark.costly
@pytest.mark.parametrize("fault", FAULTS)
def test_the_sample_of_a_fault_is_a_valid_step(fault):
    """Whether a system supports the fault is another matter."""
    file = file_model().model_validate(BASE | {"chaos": [sample_step(fault)]})
    assert list(check_step((), file.chaos[0], file.duration, topology_of(file), ())) == []


def test_explain_shows_the_sample():
    shown = re.search(r"chaos:\n.*", CliRunner().invoke(explain, ["delay"]).output)
    assert yaml.safe_load(shown[0]) == {"chaos": [sample_step("delay")]}


def said(line):
    return "\n".join(problem.message for problem in problems(BASE | mapping(line)))


@pytest.mark.costly
@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("chaos: [{at: 1s, rolling_restart: {nodes: all, downtime: 1s}}]", "did you mean down?"),
        ("chaos: [{at: 1s, rolling_restart: {nodes: all, interval: 1s}}]", "`down`: how long"),
        ("chaos: [{at: 1s, slow_disk: {nodes: n1, factor: 3}}]", "did you mean slow_fsync? It has `nodes`"),
        ("chaos: [{every: 4s, until: 9s, one_of: [{kill: n1}, {pause: n1}]}]", "write `end` in place of `until`"),
        ("expect: [write p99 < 1s]", "latency_p99_ms[op=write] < 1s"),
        ("expect: [max_siblings < 9]", "no value with the workload register"),
        ("cluster: {nodes: 3, capacity: 250/s}", "write cpu: {request: 4000us}"),
        ("cluster: {nodes: 3, fsync: false}", "lost_writes"),
        ("system: {dynamo: {fsync: false}}", "sync_every"),
        ("clients: {colour: red}", "in workload there are clients, rate"),
        ("chaos: [{every: 4s, times: 3, kill: n1, for: 1s}]", "count: 3"),
        ("chaos: [{at: 1s, wipe_disk: n1}]", "lasts to the end"),
        ("chaos: [{at: 1s, kill_follower: true}]", "kill: {nodes: follower}"),
        ("chaos: [{at: 1s, packet_loss: 1.0}]", "share: 100%"),
        ("chaos: [{at: 1s, delay: 20}]", "time: 20ms"),
        ("chaos: [{at: 1s, add_node: n4}]", "raft: {voters: 3}"),
        ("system: {raft: {read_mode: read_index}}", "write reads: read-index"),
        ("system: {dynamo: {resolution: clocks}}", "(default: dvv)"),
        ("system: {raft: {fsync: true}}", "lost_writes"),
        ("system: {raft: {hinted_handoff: true}}", "`splitbrain explain raft`"),
        ("sweep: {duration: [3s, 7s]}", "write matrix: {duration: [3s, 7s]}"),
        ("sweep: {duration: [3s, 7]}", "did you mean matrix?"),
        ("matrix: {system.raft.heartbeat_ms: [20]}", "raft.heartbeat, and 20ms in place of 20"),
        ("sweep: {duration: [3s, 7]}", "7 is not a time"),
        ("expect: [recovery_time < 3s]", "there are recovery_"),
        ("workload: set, check: [read-your-writes]", "the workload register"),
    ],
)
def test_the_first_round_says_what_is_needed(line, expected):
    assert expected in said(line)


@pytest.mark.parametrize(
    "line",
    [
        *(f"chaos: [{{at: 1s, {name}: n1}}]" for name in ("kill_non_leader", "stop_partition", "memory_spike")),
        "chaos: [{at: 1s, kill: {count: 2, nodes: eu-west-1}}]",
        "chaos: [{at: 1s, kill: {nodes: n1, signal: 9}}]",
        "expect: [unavailability < 1%]",
        "expect: [recovery_ms < 3s]",
        "expect: [leader changes <= 1]",  # `elections` counts the first leader too
        "workload: {set: {timeout: 5}}",
    ],
)
def test_an_unclear_guess_gets_no_line(line):
    assert said(line)
    assert "write " not in said(line).lower()


@pytest.mark.parametrize(
    "line", ["protocol: 'o.py:X'", "schedule: s.yaml", "schedule: none.yaml", "sweep: {system: ['o.py:X']}"]
)
def test_a_trial_opens_no_file_and_keeps_the_other_hints(line, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("o.py").write_text("open('ran', 'w').close()")
    Path("s.yaml").write_text("- {at: 1s, kill: MARKER}")
    found = str(problems({key: BASE[key] for key in BASE if key != "system"} | mapping(line, "warm_up: 2")))
    assert "warm_up: 2s" in found
    assert "MARKER" not in found
    assert not Path("ran").exists()


def test_many_unknown_keys_are_all_reported_and_their_hints_keep_a_budget():
    file = BASE | {"fsync": "5ms"} | {f"unknown_{number}": number for number in range(100)}
    with patch.object(load, "_read", wraps=load._read) as validation:
        found = problems(file)
    assert len(found) == 101
    assert any("move it to cluster" in problem.message for problem in found)
    assert validation.call_count * len(found) < 2 * MOST_REPORTED  # the last mistake still gets all its edits

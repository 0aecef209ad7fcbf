"""A short form and its long form give the same plan, wherever they are written."""

import json

import jsonschema
import pytest
from msgspec.structs import replace

from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import InvalidFile, load_spec
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.hints.samples import sample_step
from splitbrain.experiments.define.spec.load import source_of
from splitbrain.experiments.define.spec.relative_paths import resolve_paths
from splitbrain.experiments.define.spec.schema import json_schema
from splitbrain.experiments.define.spec.short_forms import expanded
from splitbrain.experiments.tools.debug.debugger.target import needs_trust

US, EU = "us-east-1", "eu-west-1"
BASE = {"name": "s", "cluster": {"regions": {US: 3}}, "system": "raft", "workload": "register", "duration": "9s"}
SHORT = [
    {"at": "1s", "kill": "leader", "for": "1s"},
    {"at": "3s", "together": [{"pause": ["n1"]}, {"delay": {"between": ["n1", ["n2", "n3"]], "time": "1s"}}]},
    {"at": "5s", "partition": [["n1"], ["n2"]]},
]
LONG = [
    {"at": "1s", "kill": {"nodes": "leader"}, "for": "1s"},
    {
        "at": "3s",
        "together": [{"pause": {"nodes": ["n1"]}}, {"delay": {"nodes": "n1", "peers": ["n2", "n3"], "time": "1s"}}],
    },
    {"at": "5s", "partition": {"between": [["n1"], ["n2"]]}},
]
FORMS = [
    ("chaos", SHORT, LONG),
    ("chaos", {"steps": SHORT}, {"steps": LONG}),
    ("chaos", "steps.yaml", LONG),
    ("chaos", "other.yml", LONG),
    ("cluster", {"regions": [US, EU, US]}, {"regions": {US: 2, EU: 1}}),
]
WAYS = {
    "file": lambda key, value: BASE | {key: value},
    "extends": lambda key, value: {"extends": "base.yaml", key: value},
    "variant": lambda key, value: BASE | {"variants": {"a": {key: value}}},
    "replace": lambda key, value: BASE | {"variants": {"a": {key: {"$replace": value}}}},
    "matrix": lambda key, value: BASE | {"matrix": {key: [value]}},
    "scenario": lambda key, value: BASE | {"scenarios": {"a": {key: value}}},
}


@pytest.fixture
def write(tmp_path):
    def write(value, name="f.yaml"):
        (tmp_path / name).write_text(json.dumps(value))
        return tmp_path / name

    write(BASE, "base.yaml")
    write(SHORT, "steps.yaml")
    write({"chaos": SHORT}, "other.yml")
    return write


def plans(path, sets=None):
    """Without the labels, which repeat what was written."""
    return [replace(plan, params={}, matrix={}, scenario=None) for plan in unfold(load_spec(path, sets), fabric="sim")]


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize(("key", "short", "long"), FORMS)
def test_both_forms_give_the_same_plan(write, way, key, short, long):
    assert plans(write(WAYS[way](key, short))) == plans(write(WAYS[way](key, long)))


@pytest.mark.costly
@pytest.mark.parametrize(("key", "short", "long"), FORMS)
def test_the_command_line_and_the_schema_take_short_forms(write, monkeypatch, key, short, long):
    monkeypatch.chdir(write(BASE).parent)
    assert plans(write(BASE), {key: json.dumps(short)}) == plans(write(BASE | {key: long}))
    jsonschema.Draft202012Validator(json_schema()).validate(BASE | {key: short})


def test_any_fault_that_needs_one_value_takes_it_bare():
    long = {fault: sample_step(fault) for fault in FAULTS if len(sample_step(fault)[fault]) == 1}
    short = [step | {fault: value} for fault, step in long.items() for value in step[fault].values()]
    assert expanded(tree_of({"chaos": short}, "")).plain() == {"chaos": list(long.values())}


def test_overrides_reach_into_a_short_form_and_a_list_replaces(write):
    sets = {"chaos.0.kill.refuses": "false", "cluster.regions": f"[{EU}, {EU}, {EU}]"}
    (point,) = load_spec(write(BASE | {"chaos": "steps.yaml"}), sets).points
    kill = point.file.chaos[0].kill_
    assert (kill.nodes, kill.refuses, point.file.cluster.regions) == (("leader",), False, {EU: 3})


@pytest.mark.parametrize("way", WAYS)
def test_the_kept_source_does_not_depend_on_the_schedules_file(write, way):
    path = write(WAYS[way]("chaos", "steps.yaml"))
    before, kept = plans(path), source_of(path)
    write(SHORT[:1], "steps.yaml")
    assert plans(path) != before
    path.write_bytes(kept)
    assert plans(path) == before


def test_a_schedule_needs_trust_since_it_may_name_code(write):
    assert needs_trust(write(BASE | {"chaos": "steps.yaml"})) == ["steps.yaml"]


@pytest.mark.parametrize(("name", "where"), [("none.yaml", "f.yaml"), ("f.yaml", "f.yaml"), ("bad.yaml", "bad.yaml")])
def test_an_error_names_the_file_that_has_it(write, name, where):
    write([{"at": "1s", "kill": "n9"}], "bad.yaml")
    with pytest.raises(InvalidFile) as error:
        load_spec(write(BASE | {"chaos": name}))
    assert [problem.file.endswith(where) for problem in error.value.problems] == [True]


@pytest.mark.parametrize(("more", "warnings"), [({}, 1), ({"p99.9": "9ms"}, 0)])
def test_a_distribution_that_inherits_a_percentile_says_so(write, more, warnings):
    cluster = {"nodes": 3, "fsync": {"p50": "5ms", "p99": "50ms", "p99.9": "2s"}}
    variants = {"ssd": {"cluster.fsync": {"p50": "2ms", "p99": "8ms"} | more}}
    merges = load_spec(write(BASE | {"cluster": cluster, "variants": variants})).merges
    assert ["keeps p99.9" in warning.message for warning in merges] == [True] * warnings


@pytest.mark.parametrize("key", ["system.with", "chaos.0.with", "check.mine"])
def test_a_users_setting_named_chaos_is_no_schedule(write, key):
    file = {"variants": {"a": {key: {"chaos": "steps.yaml"}}}}
    path = write(file)
    assert expanded(resolve_paths(tree_of(file, ""), path.parent)).plain() == file
    assert source_of(path) == path.read_bytes()


def test_a_schedule_cannot_replace_itself(write):
    write({"$replace": "loop.yaml"}, "loop.yaml")
    with pytest.raises(InvalidFile, match="only names"):
        load_spec(write(BASE | {"chaos": "loop.yaml"}))


@pytest.mark.parametrize("labels", [{"name": "outage"}, {"name": "outage", "description": "n1 is down"}])
def test_a_schedule_without_faults_must_say_so(write, labels):
    write(labels, "outage.yaml")
    with pytest.raises(InvalidFile, match=r"outage\.yaml has no faults"):
        load_spec(write(BASE | {"chaos": "outage.yaml"}))
    write(labels | {"chaos": []}, "outage.yaml")
    assert load_spec(write(BASE | {"chaos": "outage.yaml"})).points

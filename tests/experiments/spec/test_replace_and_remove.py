"""Overrides merge, unless they say `$replace` or null. Each way to write an override gives the same result."""

import json

import jsonschema
import pytest

from splitbrain.experiments.define.plan import encode
from splitbrain.experiments.define.plan.plan import decode
from splitbrain.experiments.define.plan.plan_trees import trees_of_plan
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import InvalidFile, load_spec
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.define.spec.schema import json_schema

US, EU, AP = "us-east-1", "eu-west-1", "ap-southeast-1"
BASE = {
    "name": "base",
    "cluster": {"regions": {US: 2, EU: 2}},
    "system": {"dynamo": {"r": 1}},
    "workload": {"register": {"client_regions": US, "mix": {"read": "50%", "write": "50%"}}},
    "duration": "1s",
    "check": ["linearizable"],
}
WAYS = ("variant", "nested variant", "matrix", "set", "set in variant", "extends", "extended variant")


def nested(path, value):
    for key in reversed(path.split(".")):
        value = {key: value}
    return value


@pytest.fixture
def load(tmp_path):
    def load(way, path, value, base=BASE):
        child = {"extends": "base.yaml"}
        file, sets = {
            "variant": (base | {"variants": {"v": {path: value}}}, {}),
            "nested variant": (base | {"variants": {"v": nested(path, value)}}, {}),
            "matrix": (base | {"matrix": {path: [value]}}, {}),
            "set": (base, {path: json.dumps(value)}),
            "set in variant": (base | {"variants": {"v": {}}}, {f"variants.v.{path}": json.dumps(value)}),
            "extends": (child | nested(path, value), {}),
            "extended variant": (child | {"variants": {"v": {path: value}}}, {}),
        }[way]
        (tmp_path / "base.yaml").write_text(json.dumps(base | {"variants": {"v": {"duration": "2s"}}}))
        (tmp_path / "file.yaml").write_text(json.dumps(file))
        return load_spec(tmp_path / "file.yaml", sets)

    return load


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize(
    ("path", "value", "regions", "warning"),
    [
        ("cluster.regions", {AP: 1}, {US: 2, EU: 2, AP: 1}, f"this keeps {US}, {EU}; to drop the rest"),
        ("cluster.regions", {EU: 1, US: 3}, {US: 3, EU: 1}, None),
        ("cluster.regions", {"$replace": {AP: 2, EU: 1}}, {AP: 2, EU: 1}, None),
        ("cluster", {"$replace": {"regions": {AP: 3}}}, {AP: 3}, None),
        ("cluster.regions", {EU: None, AP: 1}, {US: 2, AP: 1}, None),
        ("cluster.regions", {"eu-wset-1": None}, {US: 2, EU: 2}, f"no 'eu-wset-1' to remove; did you mean {EU}"),
    ],
)
def test_every_kind_of_override_gives_the_same_regions(load, way, path, value, regions, warning):
    spec = load(way, path, value)
    assert list(spec.points[0].file.cluster.regions.items()) == list(regions.items())
    assert [warning in problem.message for problem in spec.warnings] == ([True] if warning else [])


@pytest.mark.parametrize("way", ["variant", "matrix", "set", "set in variant"])
def test_a_dotted_path_changes_one_entry_without_a_warning(load, way):
    spec = load(way, f"cluster.regions.{AP}", 1)
    assert (spec.points[0].file.cluster.regions, spec.warnings) == ({US: 2, EU: 2, AP: 1}, ())


@pytest.mark.parametrize("way", ["variant", "matrix", "set"])
@pytest.mark.parametrize("value", [{"$replace": {AP: 3}}, {US: None, EU: None, AP: 3}])
def test_a_stored_plan_has_enough_to_apply_the_override_again(load, way, value):
    spec = load(way, "cluster.regions", value)
    plan = decode(encode(unfold(spec, fabric="sim")[0]))
    assert next(trees_of_plan(read_extended(spec.path), plan)).plain()["cluster"]["regions"] == {AP: 3}


def test_replaced_settings_have_their_defaults(load):
    (plan,) = unfold(load("variant", "system.dynamo", {"$replace": {"w": 1}}), fabric="sim")
    assert (plan.system.settings["r"], plan.system.settings["w"]) == ("quorum", 1)


def test_null_stays_the_value_of_a_setting(load):
    (plan,) = unfold(load("variant", "workload.register.rate", None), fabric="sim")
    assert plan.workloads[0].settings["rate"] is None


def test_replicas_by_region_get_the_warning_too(load):
    spec = load("variant", "system.dynamo.n", {US: 2}, BASE | {"system": {"dynamo": {"n": {US: 1, EU: 2}}}})
    assert [(problem.path, f"keeps {EU};" in problem.message) for problem in spec.warnings] == [
        ("system.dynamo.n", True)
    ]


def test_an_error_that_a_merge_has_caused_names_the_remedy(load):
    with pytest.raises(InvalidFile, match=r"not 100%; mappings merge, so this keeps write; .* mix: \{\$replace"):
        load("variant", "workload.register.mix", {"read": "100%"})


def test_replace_beside_other_keys_is_refused(load):
    with pytest.raises(InvalidFile, match="must be the only key"):
        load("variant", "cluster.regions", {"$replace": {AP: 1}, US: 1})


def test_the_schema_accepts_both():
    file = {"extends": "base.yaml", "cluster": {"regions": {US: None}}, "system": {"dynamo": {"$replace": {"w": 1}}}}
    validator = jsonschema.Draft202012Validator(json_schema())
    validator.validate(file)
    validator.validate(file | {"cluster": {"regions": {"$replace": {US: 1}}}})


def test_the_command_line_removes_a_region_of_the_chosen_variant(tmp_path):
    (path := tmp_path / "file.yaml").write_text(
        json.dumps(BASE | {"variants": {"a": {}, "b": {f"cluster.regions.{AP}": 1}}})
    )
    spec = load_spec(path, {f"cluster.regions.{AP}": "null"}, chosen="b")
    assert (spec.points[1].file.cluster.regions, spec.warnings) == ({US: 2, EU: 2}, ())


def workloads(spec):
    return [(part.called, part.settings["rate"]) for part in unfold(spec, fabric="sim")[0].workloads]


@pytest.mark.parametrize("way", WAYS)
def test_null_removes_only_an_inherited_workload(load, way):
    base = BASE | {"workload": {"set": {"rate": "5/s"}}, "check": []}
    change = {"set": None, "register": None}
    assert workloads(load(way, "workload", change, base)) == [("register", None)]


@pytest.mark.parametrize(
    ("inherited", "sets"),
    [
        ("set", {"workload.set": "null", "workload.register.rate": "5/s"}),
        ({"set": {}}, {"workload.register.rate": "5/s", "workload.set": "null", "workload": "{set: null}"}),
        ([{"set": {}}, {"register": {}}], {"workload[0]": "null", "workload[1].register.rate": "5/s"}),
    ],
)
def test_a_removal_works_beside_other_overrides(tmp_path, inherited, sets):
    (tmp_path / "file.yaml").write_text(json.dumps(BASE | {"workload": inherited}))
    spec = load_spec(tmp_path / "file.yaml", sets)
    assert workloads(spec) == [("register", 5)]
    assert not [warning for warning in spec.warnings if warning.name == "override"]


def test_the_last_workload_stays_with_a_warning(load):
    assert "no other workload is left" in load("set", "workload.register", None).merges[0].message


@pytest.mark.parametrize("way", ["variant", "matrix", "set", "set in variant", "extended variant"])
def test_a_path_may_be_written_as_messages_print_it(load, way):
    base = BASE | {"chaos": [{"at": "0s", "sequence": [{"kill": "n1"}]}]}
    printed, dotted = (
        unfold(load(way, path, "n2", base), fabric="sim")
        for path in ("chaos[0].sequence[0].kill", "chaos.0.sequence.0.kill")
    )
    assert printed == dotted

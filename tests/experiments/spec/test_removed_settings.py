"""A removed setting is an unknown key. Only what splitbrain stored may have it."""

import json
from importlib import import_module

import msgspec
import pytest
import yaml
from support.command import splitbrain

from splitbrain.actors.removed_settings import ALWAYS, REMOVED, class_name, without_removed
from splitbrain.actors.settings import settings_from
from splitbrain.chaos.rollout import Rollout
from splitbrain.chaos.schedule import Step
from splitbrain.cluster.settings import ONLY_IN_PLANS
from splitbrain.experiments.define.plan.plan import decode, encode
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.revision import REVISION, WITH_REMOVED_VALUES
from splitbrain.experiments.define.spec import InvalidFile, load_spec
from splitbrain.experiments.define.spec.fields import settings_model
from splitbrain.experiments.define.spec.finding_header import Header, comments_of, header_of
from splitbrain.experiments.define.spec.schedule import step_model
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.upgrade import is_plan_current
from splitbrain.experiments.results.upgrade.absent_settings import IF_ABSENT
from splitbrain.experiments.results.upgrade.plan import upgraded_plan

FILE = {
    "name": "plain",
    "cluster": {"nodes": 3},
    "system": {"dynamo": {}},
    "workload": {"register": {"rate": "20/s"}},
    "duration": "1s",
    "check": ["linearizable"],
}
FINDING = comments_of(Header(violation="linearizable"))
OWN = """
from splitbrain.chaos.faults.crash import Crash

class Mine(Crash, frozen=True, kw_only=True):
    whole: bool = True
"""


def class_named(name):
    module, _, attribute = name.partition(":")
    return getattr(import_module(f"splitbrain.{module}"), attribute)


def load(folder, keys, header=""):
    (file := folder / "file.yaml").write_text(header + yaml.safe_dump(FILE | keys))
    return load_spec(file)


def plans_of(spec):
    return unfold(spec, fabric="sim")


def with_poll_first(value):
    """Each way in which a file can set it."""
    return [
        {"system": {"dynamo": {"poll_first": value}}},
        {"variants": {"one": {"system.dynamo.poll_first": value}}},
        {"matrix": {"system.dynamo.poll_first": [value]}},
    ]


@pytest.mark.parametrize("owner", REMOVED)
def test_a_class_takes_none_of_its_removed_settings(owner):
    kind = class_named(owner)
    assert class_name(kind) == owner
    for name, always in REMOVED[owner].items():
        assert name not in kind.__struct_fields__
        assert ALWAYS[name] is always
        for value in (True, False):
            mistakes = []
            (step_model() if kind is Step else settings_model(kind)).read({name: value}, (), mistakes)
            assert sum(mistake.path == (name,) for mistake in mistakes) == 1


@pytest.mark.parametrize("owner", IF_ABSENT)
def test_the_values_of_absent_settings_are_listed_under_the_class_that_declares_them(owner):
    kind = class_named(owner)
    assert class_name(kind) == owner
    assert IF_ABSENT[owner].keys() <= kind.__annotations__.keys()


@pytest.mark.parametrize(
    ("keys", "name"),
    [
        *((keys, "poll_first") for value in (True, False) for keys in with_poll_first(value)),
        *(({"cluster": {"nodes": 3, name: value}}, name) for name in ONLY_IN_PLANS for value in (True, False)),
        ({"variants": {"one": {"cluster.tcp_segments": False}}}, "tcp_segments"),
        ({"variants": {"one": {"system.dynamo": {"$replace": {"poll_first": True}}}}}, "poll_first"),
        ({"defaults": REVISION}, "defaults"),
    ],
)
def test_a_removed_key_is_unknown_except_in_a_stored_file(keys, name, tmp_path):
    with pytest.raises(InvalidFile, match=f"unknown key '{name}'"):
        load(tmp_path, keys)
    (stored,), (plain,) = plans_of(load(tmp_path, keys, FINDING)), plans_of(load(tmp_path, {}))
    assert (stored.system, stored.cluster) == (plain.system, plain.cluster)


@pytest.mark.parametrize(("value", "warnings"), [(True, []), (False, ["other-run"])])
def test_only_the_other_value_in_a_stored_file_gets_a_warning(value, warnings, tmp_path):
    for keys in with_poll_first(value):
        assert [warning.name for warning in load(tmp_path, keys, FINDING).warnings] == warnings


@pytest.mark.parametrize("name", ONLY_IN_PLANS)
def test_a_field_that_only_plans_set_has_its_default_in_files(name, tmp_path):
    (plan,) = plans_of(load(tmp_path, {}))
    assert getattr(plan.cluster, name) is ONLY_IN_PLANS[name]


def test_only_a_stored_file_may_have_no_routing(tmp_path):
    keys = {"workload": {"register": {"rate": "20/s", "routing": None}}}
    with pytest.raises(InvalidFile, match="the value null was removed"):
        load(tmp_path, keys)
    assert plans_of(load(tmp_path, keys, FINDING)) == plans_of(load(tmp_path, {}))


@pytest.mark.parametrize("header", ["", FINDING], ids=["own", "stored"])
def test_a_users_field_may_have_the_name_of_a_removed_setting(header, tmp_path):
    (tmp_path / "own.py").write_text(OWN)
    step = {"at": "500ms", "for": "100ms", "fault": "own.py:Mine", "with": {"nodes": "n1", "whole": False}}
    (plan,) = plans_of(load(tmp_path, {"chaos": [step]}, header))
    assert plan.chaos[0].settings["whole"] is False


def test_only_settings_are_dropped_from_a_stored_file(tmp_path):
    spec = load(tmp_path, {"variants": {"whole": {}, "in_order": {}}}, FINDING)
    assert ([point.variant for point in spec.points], spec.warnings) == (["in_order", "whole"], ())


@pytest.mark.parametrize(("value", "revision"), [(True, 9), (False, WITH_REMOVED_VALUES)])
def test_a_finding_that_needed_the_other_value_is_of_an_earlier_revision(value, revision):
    """Its pass then proves nothing."""
    document = FILE | {"defaults": 9, "system": {"dynamo": {"poll_first": value}}}
    assert header_of(f"# finding: 1\n# violation: linearizable\n{yaml.safe_dump(document)}").revision == revision


def test_stored_settings_lose_only_what_their_class_has_lost():
    class Mine(Rollout, frozen=True, kw_only=True):
        in_order: bool = True

    assert without_removed({"in_order": False, "whole": False}, Rollout) == {"whole": False}
    assert without_removed({"in_order": False}, Mine) == {"in_order": False}
    register = WORKLOADS["register"]
    assert settings_from({"routing": {"heeds_late_errors": True}}, register) == register()


def test_a_run_that_had_the_other_value_opens_and_gives_a_valid_file(tmp_path):
    load(tmp_path, {})
    splitbrain("run", tmp_path / "file.yaml", store=tmp_path / "runs")
    (run,) = (tmp_path / "runs").glob("2*")
    today = open_run(run).plan
    (run / "checksums.sha256").unlink()
    for name in ("plan.json", "summary.json"):
        stored = json.loads((run / name).read_text()) | {"params": {"system.dynamo.poll_first": "false"}}
        if name == "plan.json":
            stored["origin"]["checksums"] = False
            stored["system"]["settings"]["poll_first"] = False
        (run / name).write_text(json.dumps(stored))
    assert msgspec.to_builtins(open_run(run).plan.system.settings) == today.system.settings
    assert open_run(run).plan.revision == WITH_REMOVED_VALUES
    assert "may differ" in " ".join(splitbrain("replay", run, "--until", "1ms").err.split())
    assert splitbrain("new", tmp_path / "again", "--from", run).code == 0
    assert plans_of(load_spec(tmp_path / "again.yaml"))[0].system == plans_of(load(tmp_path, {}))[0].system


def test_a_run_that_asked_for_no_routing_is_of_an_earlier_revision(tmp_path):
    (plan,) = plans_of(load(tmp_path, {}))
    stored = json.loads(encode(plan))
    stored["workloads"][0]["settings"]["routing"] = None
    data = json.dumps(stored, indent=2).encode()
    assert is_plan_current(plan, encode(plan))
    assert not is_plan_current(decode(data), data)
    assert upgraded_plan(decode(data), data).revision == WITH_REMOVED_VALUES

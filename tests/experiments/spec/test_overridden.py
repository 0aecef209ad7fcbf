"""A value of the command line wins over a variant's own, and a run is labelled only with values that it has."""

from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.experiments.define.plan.plan_trees import sets_of_plan
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.problem import InvalidFile

BASE = {
    "name": "a",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"rate": "20/s"}},
    "duration": "3s",
    "chaos": [{"at": "1s", "for": "1s", "kill": "n1"}],
}
TWO_SYSTEMS = {"raft": {}, "dynamo": {"system": {"dynamo": {"w": 1}}}}
DISKS = {"usual": {}, "slow": {"cluster.fsync": "2ms"}}


def plans(variants, sets, *, chosen=None, sweep=((),), **keys):
    tree = tree_of(BASE | {"variants": variants} | keys, "a.yaml")
    return unfold(spec_of(tree, Path("a.yaml"), sets, chosen=chosen, sweep=sweep), fabric="sim")


def test_a_value_wins_over_that_of_a_variant():
    variants = {"usual": {}, "slow": {"cluster.fsync": "2ms", "cluster.nodes": 5}}
    _, slow = plans(variants, {"cluster.fsync": "9ms"})
    assert (slow.cluster.fsync_ns, slow.params) == (9_000_000, {"cluster.fsync": "9ms", "cluster.nodes": 5})


def test_a_value_for_one_variant_wins_over_that_for_all():
    usual, slow = plans(DISKS, {"variants.slow.cluster.fsync": "7ms", "cluster.fsync": "3ms"})
    assert (usual.cluster.fsync_ns, slow.cluster.fsync_ns) == (3_000_000, 7_000_000)
    assert slow.params["cluster.fsync"] == "7ms"


def test_a_replaced_value_of_a_variant_is_no_label():
    (plan,) = plans({"far": {"cluster.regions": {"us-east-1": 1, "eu-west-1": 2}}}, {"cluster.nodes": "5"})
    assert (len(plan.cluster.regions), plan.params) == (5, {"cluster.nodes": "5"})


def test_a_setting_of_a_system_goes_only_to_the_variants_with_that_system():
    raft, dynamo = plans(TWO_SYSTEMS, {"system.dynamo.w": "2"})
    assert (raft.system.name, raft.params, dynamo.system.settings["w"]) == ("raft", {}, 2)


def test_a_setting_of_a_workload_goes_only_to_the_variants_with_that_workload():
    variants = {"registers": {}, "sets": {"workload": {"register": None, "set": {}}}}
    registers, sets = plans(variants, {"workload.register.keys": "3"})
    assert (registers.workloads[0].settings["keys"], [workload.name for workload in sets.workloads]) == (3, ["set"])


def test_a_setting_of_a_step_goes_only_to_the_variants_with_that_step():
    variants = {"faulty": {}, "calm": {"chaos": []}}
    faulty, calm = plans(variants, {"chaos.0.for": "500ms"})
    assert ("chaos.0.for" in faulty.params, "chaos.0.for" in calm.params, calm.chaos) == (True, False, ())


def test_a_system_that_no_variant_names_is_the_files_and_can_change():
    assert [plan.system.name for plan in plans(DISKS, {"system": "dynamo"})] == ["dynamo", "dynamo"]


def test_a_later_value_may_refine_an_earlier_one():
    (plan,) = plans({"a": {}}, {"system": "dynamo", "system.dynamo.w": "1"})
    assert plan.params == {"system": "dynamo", "system.dynamo.w": "1"}


@pytest.mark.parametrize(
    ("variants", "sets", "more", "says"),
    [
        (DISKS, {"cluster.fsync": "9ms"}, {}, "makes the variants usual and slow equal; choose one with --variant"),
        (DISKS, {"cluster.fsync": "2ms"}, {}, "equal"),
        (DISKS, {}, {"sweep": [(("cluster.fsync", "9ms"),)]}, "equal"),
        ({"a": {"cluster.fsync": "1ms"}, "b": {"cluster.nodes": 5}}, {"cluster.nodes": "7"}, {}, "equal"),
        (TWO_SYSTEMS, {"system.dynamo.w": "2"}, {"chosen": "raft"}, "write variants.NAME.system.dynamo.w"),
        ({"a": {}, "b": {"system.raft.batch": 1}}, {"system": "dynamo"}, {}, "a variant keeps its system"),
        ({"a": {"workload.register.keys": 1}}, {"workload.set": "{}"}, {}, "its kind of workload"),
        (DISKS, {"system.raft.batch": "1"}, {"matrix": {"system": ["raft", "dynamo"]}}, "the matrix sets it again"),
        (TWO_SYSTEMS, {"system.pre_vote": "true"}, {}, "pre_vote"),
    ],
)
def test_a_value_that_no_run_gets_or_that_makes_variants_equal_is_refused(variants, sets, more, says):
    with pytest.raises(InvalidFile) as raised:
        plans(variants, sets, **more)
    assert says in " ".join(f"{problem.path} {problem.message}" for problem in raised.value.problems)


def test_variants_that_do_not_run_may_be_equal_and_keep_their_own_values():
    variants = {"all": {}, "one": {"system.dynamo": {"n": 1, "w": 1}}, "same": {"system.dynamo.w": 1}}
    chosen, *_ = plans(variants, {"system.dynamo.w": "3"}, chosen="all", system="dynamo")
    assert chosen.system.settings["w"] == 3


def test_variants_that_were_equal_may_stay_so():
    assert len(plans({"a": {}, "b": {"cluster.fsync": "1ms"}}, {"duration": "4s"})) == 2


def test_a_value_takes_the_place_of_an_axis_of_the_matrix():
    (plan,) = plans({"a": {}}, {"cluster.fsync": "9ms"}, matrix={"cluster.fsync": ["1ms", "2ms"]})
    assert (plan.cluster.fsync_ns, plan.matrix) == (9_000_000, {})


@pytest.mark.parametrize("path", ["system.dynamo.w", "variants.dynamo.system.dynamo.w"])
def test_a_variant_without_the_setting_of_an_axis_runs_once(path):
    swept = plans(TWO_SYSTEMS, {}, sweep=[((path, "1"),), ((path, "2"),)])
    assert [(plan.variant, plan.matrix) for plan in swept] == [
        ("raft", {}),
        ("dynamo", {path: 1}),
        ("dynamo", {path: 2}),
    ]


READERS = {
    "cluster.fsync": lambda plan: f"{plan.cluster.fsync_ns // 1_000_000}ms",
    "workload.register.keys": lambda plan: str(plan.workloads[0].settings["keys"]),
    "system.raft.batch": lambda plan: str(plan.system.settings["batch"]),
}
VALUES = {
    "cluster.fsync": st.sampled_from(["2ms", "3ms"]),
    "workload.register.keys": st.sampled_from([2, 3]),
    "system.raft.batch": st.sampled_from([2, 3]),
}


@pytest.mark.costly
@settings(max_examples=20, deadline=None)
@given(st.fixed_dictionaries({}, optional=VALUES), st.fixed_dictionaries({}, optional=VALUES))
def test_each_label_is_the_value_that_runs_and_gives_the_run_again(own, values):
    variants = {"raft": own, "dynamo": {"system": "dynamo"}}
    sets = {path: str(value) for path, value in values.items()}
    raft, dynamo = plans(variants, sets)
    assert {path: str(value) for path, value in raft.params.items()} == {
        path: str(value) for path, value in (own | values).items()
    }
    for plan in (raft, dynamo):
        assert plan.system.name == plan.variant
        assert all(READERS[path](plan) == str(plan.params[path]) for path in READERS.keys() & plan.params)
        stored = sets_of_plan(tree_of(BASE | {"variants": variants}, "a.yaml"), plan)
        again = plans(variants, stored, chosen=plan.variant)[plan.place]
        assert (again.cluster, again.system, again.workloads) == (plan.cluster, plan.system, plan.workloads)

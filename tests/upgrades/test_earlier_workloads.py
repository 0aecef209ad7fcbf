"""Overrides of `raft-vs-dynamo` mean what they meant in the release whose workload they name."""

import pytest

from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG

BUILT_IN = CATALOG / "raft-vs-dynamo.yaml"


def workloads(file, sets):
    plans = unfold(load_spec(file, sets), fabric="sim")
    (names,) = {tuple(workload.name for workload in plan.workloads) for plan in plans}
    assert any("op=add" in line for line in plans[0].group_expect) == ("set" in names)
    return names


@pytest.mark.parametrize(
    ("sets", "names"),
    [
        ({"workload.set.rate": "10/s"}, ("set",)),
        ({"workload.register.rate": "10/s"}, ("register",)),
        ({"workload": "{register: {keys: 2}}"}, ("register",)),
        ({"variants.raft.workload.register.keys": "2"}, ("register",)),
        ({"matrix": "{workload.register.keys: [1, 2]}"}, ("register",)),
        ({"workload.register.rate": "10/s", "workload.set.rate": "10/s"}, ("register", "set")),
    ],
)
def test_it_runs_the_workloads_that_the_overrides_name(sets, names):
    assert workloads(BUILT_IN, sets) == names


@pytest.mark.parametrize(
    ("line", "sets"), [("workload: {register: {keys: 2}}", {}), ("", {"workload.register.keys": "2"})]
)
def test_so_does_a_file_that_extends_it(line, sets, tmp_path):
    (file := tmp_path / "mine.yaml").write_text(f"name: mine\nextends: {BUILT_IN}\n{line}")
    assert workloads(file, sets) == ("register",)


def test_in_a_copy_under_another_name_workloads_merge(tmp_path):
    (file := tmp_path / "mine.yaml").write_text(BUILT_IN.read_text().replace("raft-vs-dynamo", "mine"))
    assert workloads(file, {"workload.register.rate": "10/s"}) == ("register", "set")

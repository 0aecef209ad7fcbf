"""A workload sends nothing in a phase with a rate of 0."""

from collections import Counter
from itertools import product

import pytest
import yaml
from support.command import splitbrain, write

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory

BASE = {"name": "idle", "cluster": {"nodes": 3}, "system": "raft", "duration": "3s"}


def phases(*rates):
    return {"register": {"phases": [{"for": "1s", "rate": f"{rate}/s"} for rate in rates]}}


@pytest.mark.parametrize("rates", [rates for rates in product((0, 200), repeat=3) if any(rates)])
def test_each_phase_has_its_rate_also_under_a_surge(rates):
    plan = plan_of(
        BASE | {"workload": phases(*rates), "chaos": [{"every": "1s", "start": "300ms", "for": "500ms", "surge": 3}]}
    )
    history = run_in_memory(plan, controller_of(plan)).recording.history
    sent = Counter(operation.intended_ns // SECOND for operation in history)
    assert [sent[second] for second in range(3)] == pytest.approx([2 * rate for rate in rates], rel=0.2)


def test_some_phase_must_send():
    with pytest.raises(InvalidFile, match="some phase"):
        plan_of(BASE | {"workload": phases(0, 0)})


@pytest.mark.parametrize(("other_rate", "is_unknown"), [(50, False), (0, True)])
def test_the_harm_of_a_fault_is_unknown_only_if_all_are_idle(tmp_path, other_rate, is_unknown):
    workloads = [{"name": "load", **phases(50, 0)}, {"name": "other", **phases(50, other_rate)}]
    chaos = [{"at": "2s", "kill": "follower", "allow_empty": True}]
    file = write(tmp_path, yaml.safe_dump(BASE | {"workload": workloads, "chaos": chaos}))
    out = splitbrain("run", file, store=tmp_path / "runs").out
    assert ("killed\n  no requests\n" if is_unknown else "killed: no impact\n") in out

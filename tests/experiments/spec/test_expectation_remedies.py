"""What `validate` and a run say about an expectation agrees with what runs measure."""

import re
from pathlib import Path

import pytest

from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.results.judge import judge_run
from splitbrain.experiments.run.trial import plan_of, try_plan

BASE = {"name": "s", "cluster": {"nodes": 3}, "workload": {"register": {"rate": "20/s"}}, "duration": "4s"}
COLD = BASE | {"system": {"raft": {"election_timeout": "1s..2s"}}, "expect": ["latency_max_ms < 100ms"]}


def judged(file):
    plan = plan_of(file)
    return judge_run(plan, try_plan(plan, with_recording=True).recording)


def warned(file):
    warnings = spec_of(tree_of(file, "s"), Path("s"), {}).warnings
    return {warning.path for warning in warnings if warning.name == "no-value"}


@pytest.mark.parametrize("workload", ["register", "set", "siblings"])
def test_a_metric_with_a_warning_has_no_value(workload):
    file = BASE | {"system": "dynamo", "workload": {workload: {"rate": "20/s"}}}
    metrics = [name for name, metric in METRICS.items() if not metric.events]
    paths = warned(file | {"expect": [f"{name} == {name}" for name in metrics]})
    names = {name for index, name in enumerate(metrics) if f"expect[{index}]" in paths}
    assert names.isdisjoint(judged(file).metrics)
    assert ("siblings_max" in names) == (workload != "siblings")


def test_only_the_variants_of_a_line_count():
    lines = ["a: siblings_max < 9", "b: siblings_max < 9", "a.siblings_max < 9"]
    variants = {"a": {"workload": "siblings"}, "b": {}}
    assert warned(BASE | {"system": "dynamo", "variants": variants, "expect": lines}) == {"expect[1]"}


@pytest.mark.parametrize("seed", range(3))
def test_the_named_warm_up_makes_the_line_hold(seed):
    (warm_up,) = re.findall(r"`warm_up: (\S+)`", str(judged(COLD | {"seed": seed}).notes))
    assert judged(COLD | {"seed": seed, "warm_up": warm_up}).ok


@pytest.mark.parametrize(
    "change",
    [{"expect": ["latency_max_ms < 1us"]}, {"chaos": [{"at": "100ms", "pause": "n1", "for": "1s"}]}],
)
def test_no_warm_up_is_named_that_fails_too_or_hides_a_fault(change):
    result = judged(COLD | change)
    assert not result.ok
    assert "warm_up" not in str(result.notes)

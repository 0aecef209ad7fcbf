"""Warns of expectations that limit `writes_lost` where it is only a lower bound, so that they can't prove the limit."""

from collections.abc import Iterator

from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import NamedWorkload, systems_of, workloads_of
from splitbrain.experiments.define.spec.problem import Finding
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers.checker import VALUES
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import COMPARES, WRITES
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import SERVICE

LOST = "writes_lost"
MANY_LOST = 1e30
OTHER_VALUES = (0.0, 1.0, 1e9)  # tried for the other metrics of a line, so that one of them lets it pass


def unprovable_limits(file: ExperimentFile, variant: str | None) -> Iterator[Finding]:
    """Find limits on the lost writes of a register, in a file that has final reads."""
    for number, line in enumerate(map(expect.parse, file.expect)):
        if line.variants and variant not in line.variants:
            continue
        losses = [metric for metric in line.references if metric.name == LOST and metric.variant in (None, variant)]
        if any(_counts_a_register(metric, file) for metric in losses) and _limits_losses(line):
            problem = "this can pass although writes were lost, since a register hides a loss once it is overwritten"
            yield ("expect", number), f"{problem}; the workload set shows every loss"


def _counts_a_register(metric: expect.Reference, file: ExperimentFile) -> bool:
    """Whether a metric covers a workload whose writes replace each other."""
    service = MetricName.parse(metric.name + metric.labels).get(SERVICE)
    first = next(iter(systems_of(file)))
    return any(_overwrites(load) for load in workloads_of(file) if service in (None, load.service or first))


def _overwrites(workload: NamedWorkload) -> bool:
    mix = getattr(workload.settings, "mix", None)
    functions = [name for name, share in mix.items() if share] if isinstance(mix, dict) else workload.kind.functions
    return workload.kind.model in VALUES and any(function in WRITES + COMPARES for function in functions)


def _limits_losses(line: expect.Expectation) -> bool:
    """Whether a line can pass without losses, and then fails with many, as `writes_lost / ok < 1%` does."""
    return any(
        _holds(line, lost=0, others=others) is True and _holds(line, lost=MANY_LOST, others=others) is False
        for others in OTHER_VALUES
    )


def _holds(line: expect.Expectation, *, lost: float, others: float) -> bool | str:
    values = {metric.name + metric.labels: lost if metric.name == LOST else others for metric in line.references}
    return expect.judge(line, values, {})[0]

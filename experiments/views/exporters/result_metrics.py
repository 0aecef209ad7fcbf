"""A finished run's verdicts and metrics for Prometheus: the values of its summary, which the terminal shows too."""

from collections.abc import Iterable, Iterator

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metrics import own_among
from splitbrain.experiments.results.meters.meters import Metric
from splitbrain.experiments.results.overview.results import results_by_check, showable_metrics
from splitbrain.experiments.results.store import Summary


def result_metrics(summary: Summary, plans: Iterable[Plan]) -> Iterator[Metric]:
    """The metrics that exist only once a run has ended. `plans`: its own, and those that it is shown with.

    A summary may have thousands of metrics with labels, and hosted services limit the number of series. So it exports
    only those that the terminal's screen may show.
    """

    def metric(family: str, value: float, **labels: str) -> Metric:
        return Metric(family, (("run", summary.run), *labels.items()), (float(value),))

    yield metric("splitbrain_run_ok", summary.ok)
    for check, result in results_by_check(summary).items():
        yield metric("splitbrain_check_result", 1, check=check, result=result)
    for check, verdict in summary.verdicts.items():
        if verdict.valid != "unknown":
            yield metric("splitbrain_check_passed", verdict.valid, check=check)
    for name in showable_metrics(plans, summary.metrics):
        yield metric("splitbrain_run_metric", summary.metrics[name], name=name)
    for name in own_among(summary.metrics):
        yield metric("splitbrain_own_metric", summary.metrics[name], name=name)

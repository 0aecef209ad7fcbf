"""The first row of a live dashboard: the verdict and a few metrics of each run, as they arrive."""

from collections.abc import Sequence

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.results import named_metrics
from splitbrain.experiments.views.exporters.grafana.panels import Panel, Query, State, answered_share
from splitbrain.experiments.views.exporters.grafana.promql import RUN, last, quoted

MAX_NAMED = 12  # metrics that the file names; the panels then fill two rows
_UNITS = {"share": "percentunit", "ms": "ms", "s": "s", "bytes": "decbytes", "ops/s": "ops"}
_VERDICTS = (State(1, "ok", "green"), State(0, "NOT OK", "red"), State(-1, "none yet", "text"))
_OF_ONE_RUN = "Expectations between variants, and claims, are evaluated when the finished group is pushed."
_ESTIMATED = "Until a run's results arrive, this is estimated from its counters, which include the warm-up."


def _total(series: str, by: str = "run", labels: str = RUN) -> str:
    return f"sum by ({by}) ({last(f'{series}{{{labels}}}', '[$__range]')})"


_BUCKETS = _total("splitbrain_operation_latency_seconds_bucket", "run, le")
_ESTIMATES = {
    "availability": answered_share(_total),
    "latency_p50_ms": f"1000 * histogram_quantile(0.5, {_BUCKETS})",
    "latency_p99_ms": f"1000 * histogram_quantile(0.99, {_BUCKETS})",
}


def live_panels(plans: Sequence[Plan]) -> list[Panel]:
    """The results of these plans' runs. Those that counters can't estimate appear when a run ends."""
    so_far = Query(f"{_total('splitbrain_run_ok')} or -1 * {_total('splitbrain_run_info')}", "{{run}}")
    verdict = Panel("result of each run", "short", (so_far,), kind="stat", states=_VERDICTS, description=_OF_ONE_RUN)
    named = dict.fromkeys((*named_metrics(plans), *(name for plan in plans for name in plan.metrics)))
    return [verdict, *(_metric(name, plans) for name in dict.fromkeys((*_ESTIMATES, *list(named)[:MAX_NAMED])))]


def _metric(name: str, plans: Sequence[Plan]) -> Panel:
    expression, description = _total("splitbrain_run_metric", labels=f"{RUN}, name={quoted(name)}"), ""
    if name in _ESTIMATES:
        expression, description = f"{expression} or {_ESTIMATES[name]}", _ESTIMATED
    unit = _UNITS.get(metric_definition(name).unit, "short")
    title = with_margin(title_of(name), name, plans)
    return Panel(title, unit, (Query(expression, "{{run}}"),), kind="stat", description=description)

"""The table by service as an earlier release offered it, with its columns by their heads."""

from collections.abc import Mapping

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.views.overview import services

BY_SERVICE = {title_of(name): name for name in services.SERVICE_METRICS}
BY_CALLER = {title_of(name): name for name in services.CALLER_METRICS}


def by_service(
    plan: Plan, metrics: Mapping[str, float], columns: Mapping[str, str]
) -> tuple[dict[str, str], dict[str, str]]:
    """The label of each service's metrics, and those of `columns` (head -> metric) that the run can have."""
    labels = {name: f"[service={name}]" for name in services.shown_services(plan)}
    left_out = set(services.SERVICE_METRICS) - set(services.shown_metrics(plan, metrics))
    return labels, {head: metric for head, metric in columns.items() if metric not in left_out}

"""The table of requests and answers by service that `run` and `show` print."""

from collections.abc import Callable, Mapping

from rich.table import Table

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.views.overview.services import SERVICE_METRICS, shown_metrics, shown_services
from splitbrain.experiments.views.terminal.output import plain_table

COLUMNS = {f"{title_of(name)} ms" if name.endswith("_ms") else title_of(name): name for name in SERVICE_METRICS}


def services_table(plan: Plan, metrics: Mapping[str, float], cell: Callable[[str, float | None], str]) -> Table | None:
    """A table of requests from clients and other services, after warm-up; None for a single system."""
    if len(plan.parts) < 2:
        return None
    shown = shown_metrics(plan, metrics)
    table = plain_table("service", *(head for head, name in COLUMNS.items() if name in shown), right=1)
    for service in shown_services(plan):
        table.add_row(service, *(cell(name, metrics.get(f"{name}[service={service}]")) for name in shown))
    return table

"""The table of requests and answers by service that `run` and `show` print."""

from collections.abc import Callable, Mapping

from rich.table import Table

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.views.overview.services import BY_SERVICE, by_service
from splitbrain.experiments.views.terminal.output import plain_table

COLUMNS = {f"{title} ms" if name.endswith("_ms") else title: name for title, name in BY_SERVICE.items()}


def services_table(plan: Plan, metrics: Mapping[str, float], cell: Callable[[str, float | None], str]) -> Table | None:
    """A table of requests from clients and other services, after warm-up; None for a single system."""
    if len(plan.parts) < 2:
        return None
    labels, columns = by_service(plan, metrics, COLUMNS)
    table = plain_table("service", *columns, right=1)
    for name, label in labels.items():
        table.add_row(name, *(cell(metric, metrics.get(metric + label)) for metric in columns.values()))
    return table

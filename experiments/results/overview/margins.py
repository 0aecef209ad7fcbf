"""Puts a workload's `late_margin` beside the title of a downtime.

`downtime_ms` counts an answer as late only beyond that margin, so it may be far less than the time without answers.
"""

from collections.abc import Iterable

from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.results.overview.readings import DOWNTIME


def with_margin(title: str, metric: str, plans: Iterable[Plan]) -> str:
    """A metric's title; that of a downtime with the margin of these plans: `downtime (late_margin 1s)`."""
    if MetricName.parse(metric).metric != DOWNTIME:
        return title
    margins_ns = set()
    for plan in plans:
        for workload in plan.workloads:
            margin_ns = workload.settings.get("late_margin_ns")
            margins_ns.add(margin_ns if isinstance(margin_ns, int) else LATE_MARGIN_NS)
    margins = " or ".join(map(duration_text, sorted(margins_ns or [LATE_MARGIN_NS])))
    return f"{title} (late_margin {margins})"

"""docs/reference/metrics.md, from METRICS."""

import textwrap
from collections.abc import Iterator

from splitbrain.actors.errors import PASSED_ON
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.queries import queries
from splitbrain.experiments.views.reference.markup import code_list, escaped, fill_page, table

WIDTH = 118  # line width, in characters


def metrics_md() -> str:
    """The table of all metrics, and the longer explanations of some."""
    rows = []
    for name, metric in METRICS.items():
        least = f"{metric.least:.3g}" if metric.least_is == "absolute" else f"{metric.least:.1%}"
        text = "see [its definition](#definitions)." if name in queries() else f"{metric.formula.removesuffix('.')}."
        text += f" **Labels:** {', '.join(metric.labels)}." if metric.labels else ""
        text += f" {metric.better.capitalize()} is better." if metric.better else ""
        text += f" The smallest change that matters is {least}." if metric.least else ""
        text += " It counts an [anomaly](results.md#anomalies)." if metric.is_anomaly else ""
        rows.append((f"`{name}` ({metric.unit})", text))
    parts = [table(("metric and unit", "meaning"), rows)]
    for more in dict.fromkeys(metric.more for metric in METRICS.values() if metric.more):
        names = code_list(metric.name for metric in METRICS.values() if metric.more == more)
        parts += [f"## {names}", escaped(textwrap.fill(more, WIDTH, break_on_hyphens=False))]
    reasons = code_list(sorted(error.removeprefix("refused: ") for error in PASSED_ON))
    steps = (f"-- {query.rows}\n{query.as_step}" for name, query in queries().items() if name not in METRICS)
    steps_sql = "```sql\nWITH\n" + ",\n\n".join(steps) + "\n```"
    return fill_page("metrics", passed_on=reasons, metrics=parts, queries=_queries(), steps=steps_sql)


def _queries() -> Iterator[str]:
    """The definition of each metric that has a query, and that query."""
    for name, query in queries().items():
        if name in METRICS:
            yield escaped(textwrap.fill(f"**`{name}`**: {METRICS[name].formula}.", WIDTH, break_on_hyphens=False))
            yield f"```sql\n-- {query.rows}\n{query.sql}\n```"

"""docs/reference/metrics.md, from METRICS."""

import textwrap

from splitbrain.experiments.metrics import METRICS
from splitbrain.experiments.reference.markup import code_list, escaped, page, table

WIDTH = 118  # line width, in characters

_INTRODUCTION = """\
`splitbrain list metrics` prints this table, and [`expect`](file.md#expect) sets bounds on its metrics.

A metric with labels also comes for each client region, each function (`op`) and each pair of both, such as
`latency_p99_ms[region=eu-west-1,op=write]`. A metric without data is left out of a run; an expectation on it
is unknown. With several workloads, each has metrics of its operations: `availability[workload=shoppers]`.
With several services, each has all metrics except those of the whole run, for the requests it received:
from all callers (`latency_p99_ms[service=db]`), and from each (`latency_p99_ms[workload=web,service=db]`).
`record: history` keeps no calls by services, so a service that another one names in `needs_services` has
metrics of requests only by workload. For other services they count only the requests of clients.
Operations that were meant to start before the end of `warm_up` count only in verdicts.
Elections, compactions, background work, detections of crashes and the final state include the warm-up.

A metric whose assumptions don't hold in a run has no value either. `run`, `show` and the run's page give the
reason. `--json` has it under `no_value`, by metric, and as the `reason` of an unknown expectation.
`run` leaves out the reason for `write_skews`, which has no value with appends or blind writes."""


def metrics_md() -> str:
    """The table of all metrics, and the longer explanations of some."""
    rows = []
    for name, metric in METRICS.items():
        least = f"{metric.least:.3g}" if metric.least_is == "absolute" else f"{metric.least:.1%}"
        text = f"{metric.formula.removesuffix('.')}."
        text += f" **Labels:** {', '.join(metric.labels)}." if metric.labels else ""
        text += f" {metric.better.capitalize()} is better." if metric.better else ""
        text += f" The smallest change that matters is {least}." if metric.least else ""
        rows.append((f"`{name}` ({metric.unit})", text))
    parts = [_INTRODUCTION, table(("metric and unit", "meaning"), rows)]
    for more in dict.fromkeys(metric.more for metric in METRICS.values() if metric.more):
        names = code_list(metric.name for metric in METRICS.values() if metric.more == more)
        parts += [f"## {names}", escaped(textwrap.fill(more, WIDTH, break_on_hyphens=False))]
    return page("Metrics", *parts)

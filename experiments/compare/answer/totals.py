"""What a side's users lacked over whole runs, as medians of their metrics. The verdict's sentence quotes that."""

from collections.abc import Mapping, Sequence
from statistics import median
from typing import NamedTuple

from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.over_seeds import AT_LEAST
from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.medians import median_count
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.readings import OUTAGE, over_runs
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, time_text

LEAST_SHARE = 0.8  # an outage is said to be of those users whose own longest one has this share of its length


class LongestOutage(NamedTuple):
    length_ms: float = 0
    length: str = "none"  # `at least 2 s`
    whom: str = ""  # `in eu`; empty for everyone


class Totals(NamedTuple):
    failed: int
    refused: int
    longest: LongestOutage | None  # None unless every run has an outage, and most have it for the same users
    is_unharmed: bool  # no run has a failed request, or a time without answers


def totals_of(runs: Sequence[Run]) -> Totals | None:
    """None unless every run has measured its requests."""
    measured = [run.summary.metrics for run in runs]
    if not runs or not all("failed" in metrics and OUTAGE in metrics for metrics in measured):
        return None
    return Totals(
        failed=median_count(int(metrics["failed"]) for metrics in measured),
        refused=median_count(map(_refused, measured)),
        longest=_longest_outage(runs) if all(metrics[OUTAGE] for metrics in measured) else None,
        is_unharmed=not any(metrics["failed"] or metrics[OUTAGE] for metrics in measured),
    )


def _refused(metrics: Mapping[str, float]) -> int:
    due = metrics.get("operations", 0) + metrics.get("unsent", 0)
    return round(metrics.get("refused_share", 0) * due)


def _longest_outage(runs: Sequence[Run]) -> LongestOutage | None:
    lengths = over_runs(OUTAGE, [run.summary.metrics for run in runs])
    assert lengths is not None  # every run has the metric
    by_group_ms = _longest_by_group_ms(runs)
    users = [group for group, length_ms in by_group_ms.items() if length_ms >= LEAST_SHARE * lengths.median]
    if not users:
        return None
    length = words.spaced(AT_LEAST if lengths.median_is_bound else "", time_text(lengths.median, ROUGH))
    return LongestOutage(lengths.median, length, words.whom(users, by_group_ms).as_receivers)


def _longest_by_group_ms(runs: Sequence[Run]) -> dict[UserGroup, float]:
    """The median of each group's longest outage, over the runs that have that group."""
    by_run_ms: dict[UserGroup, list[float]] = {}
    for run in runs:
        has_several_workloads = len({group.workload for group in run.impact.users}) > 1
        for group in run.impact.users:
            workload = group.workload if has_several_workloads else None
            name = MetricName(OUTAGE).with_labels(region=group.region, op=group.function or None, workload=workload)
            if (length_ms := run.summary.metrics.get(str(name))) is not None:
                by_run_ms.setdefault(group, []).append(length_ms)
    return {group: median(lengths_ms) for group, lengths_ms in by_run_ms.items()}

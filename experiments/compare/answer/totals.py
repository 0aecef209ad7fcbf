"""What a side's users lacked over whole runs, as medians of their metrics. The verdict's sentence quotes that."""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.users import NO_ANSWERS
from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.results.harms.cells.medians import median_count
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.readings import over_runs
from splitbrain.experiments.results.store.timeline import UserGroup


class Totals(NamedTuple):
    failed: int
    refused: int
    no_answers: Mapping[UserGroup, OverSeeds]  # each group's time without answers, in ms

    def longest_among(self, users: Iterable[UserGroup]) -> OverSeeds:
        return max((self.no_answers[group] for group in users), key=lambda length_ms: length_ms.median)


def totals_of(runs: Sequence[Run]) -> Totals | None:
    """None unless every run has measured its requests."""
    measured = [run.summary.metrics for run in runs]
    if not runs or not all("failed" in metrics and NO_ANSWERS.name in metrics for metrics in measured):
        return None
    return Totals(
        failed=median_count(int(metrics["failed"]) for metrics in measured),
        refused=median_count(map(_refused, measured)),
        no_answers=_no_answers_by_group(runs),
    )


def _refused(metrics: Mapping[str, float]) -> int:
    return round(metrics.get("refused_share", 0) * metrics.get("operations", 0))


def _no_answers_by_group(runs: Sequence[Run]) -> dict[UserGroup, OverSeeds]:
    groups = sorted({group for run in runs for group in run.impact.users})
    has_several_workloads = len({group.workload for group in groups}) > 1
    by_group = {}
    for group in groups:
        workload = group.workload if has_several_workloads else None
        name = MetricName(NO_ANSWERS.name).with_labels(
            region=group.region, op=group.function or None, workload=workload
        )
        if length_ms := over_runs(str(name), [run.summary.metrics for run in runs]):
            by_group[group] = length_ms
    return by_group

"""The measurements of an experiment's last runs, to compare sums with."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from statistics import median
from typing import Any

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import Expression
from splitbrain.experiments.results.opening import find_group
from splitbrain.experiments.results.store.folder import StoredRun
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.lag import exact_metrics
from splitbrain.experiments.tools.capacity.size.units import Quantity, registry


def groups_of(store: Path, experiment: str, own: Collection[Mapping[str, Any]]) -> Iterator[Sequence[StoredRun]]:
    """Yield the groups of this experiment, the latest first.

    Args:
        own: the settings of each variant and matrix point of the file. Groups that have only other settings, from
            `--set` or a sweep, are skipped.

    Raises: StoreError if the store can't be read, or a run of the next group is damaged.
    """
    of_experiment = [entry for entry in entries(store) if entry.experiment == experiment]
    fitting = (
        entry
        for entry in reversed(of_experiment)
        if entry.state == "unreadable" or (entry.ok is not None and _without_seeds(entry.params) in own)
    )
    for group in dict.fromkeys(entry.group for entry in fitting):
        yield find_group(store, group)


def _without_seeds(params: Mapping[str, Any]) -> dict[str, Any]:
    return {path: value for path, value in params.items() if path not in ("seed", "repeat")}


def measured(expression: Expression, runs: Sequence[StoredRun]) -> Quantity | None:
    """The value of an expression over each metric's median in the runs of its variant.

    Returns: None unless all those runs have a value, because the median of the rest would be biased.
    """

    def median_of(metric: expect.Reference) -> float | None:
        summaries = [run.summary for run in runs if run.summary and metric.variant in (None, run.plan.variant)]
        by_run = [exact_metrics(summary) for summary in summaries]
        values = [value for metrics in by_run if (value := metrics.get(metric.name + metric.labels)) is not None]
        return median(values) if values and len(values) == len(by_run) else None

    value = expect.value(expression, median_of)
    return None if value is None else value * unit_of(expression)


def unit_of(expression: Expression) -> Quantity:
    """The unit of an expression of metrics, as a quantity of 1."""
    time, size = expression.dimension
    units = registry()
    return units.Quantity(1.0, "ms") ** time * units.Quantity(1.0, "B") ** size

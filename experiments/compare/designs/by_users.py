"""Chooses the labels by which a table without faults tells users apart, such as readers and writers.

With faults, the blocks of the periods do that.
"""

from collections.abc import Sequence
from itertools import combinations
from typing import TypeAlias

from splitbrain.experiments.compare.designs.case_values import metric_value
from splitbrain.experiments.compare.designs.rows import DesignRow, runs_in
from splitbrain.experiments.compare.metrics.rows import metric_names
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.operations import BY
from splitbrain.experiments.results.harms.cells.user_names import requests_text, short_region
from splitbrain.experiments.results.harms.cells.words import are_apart, spaced

MOST_COLUMNS = 6  # of one metric; more would be too wide

Labels: TypeAlias = tuple[str, ...]  # some of BY


def by_users(metric: str, rows: Sequence[DesignRow], *, labels: Labels = BY) -> dict[str, str]:
    """Labelled names of a metric with the heads of their columns: `eu reads`. Empty if all users fare alike.

    They have the fewest of the `labels` under which the users of each column fare alike in every row. If that takes too
    many columns, they are as many as fit.
    """
    names_by_labels = _names_by_labels(metric, rows, labels)
    if not names_by_labels:
        return {}
    finest = names_by_labels[max(names_by_labels, key=len)]
    chosen: list[MetricName] = []
    for some_labels, names in names_by_labels.items():
        if len(names) > MOST_COLUMNS:
            continue
        if all(_fare_alike(row, finest, within=some_labels) for row in rows):
            return _with_heads(names)
        chosen = max(chosen, names, key=len)
    return _with_heads(chosen)


def _names_by_labels(metric: str, rows: Sequence[DesignRow], labels: Labels) -> dict[Labels, list[MetricName]]:
    """The names that the runs have with each choice of labels, from the fewest labels to the most."""
    of_metric = [name for name in map(MetricName.parse, metric_names(runs_in(rows))) if name.metric == metric]
    names_by_labels = {}
    for count in range(len(labels) + 1):
        for choice in combinations(labels, count):
            if names := [name for name in of_metric if dict(name.labels).keys() == set(choice)]:
                names_by_labels[choice] = names
    return names_by_labels


def _fare_alike(row: DesignRow, names: Sequence[MetricName], *, within: Labels) -> bool:
    """Whether a row has close values for those names that agree in some labels."""
    numbers_by_column: dict[tuple[str | None, ...], list[float]] = {}
    for name in names:
        if (number := metric_value(str(name), row.cases[0]).number) is not None:
            numbers_by_column.setdefault(tuple(map(name.get, within)), []).append(number)
    return not any(len(set(numbers)) > 1 and are_apart(numbers) for numbers in numbers_by_column.values())


def _with_heads(names: Sequence[MetricName]) -> dict[str, str]:
    if len(names) < 2:
        return {}
    regions = {region for name in names if (region := name.get("region"))}
    heads = {}
    for name in names:
        region, function = name.get("region"), name.get("op")
        where = short_region(region, regions) if region else ""
        requests = requests_text(function) if function else ""
        heads[str(name)] = spaced(where, name.get("workload") or "", requests)
    return heads

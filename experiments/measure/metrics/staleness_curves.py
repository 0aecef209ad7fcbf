"""Staleness by the age of the last write, as two curves in one table: what was measured, and what PBS predicts."""

from collections.abc import Iterator, Mapping, Sequence

from splitbrain.experiments.measure.metrics.staleness import ages
from splitbrain.experiments.measure.over_seeds import over_seeds

HEAD = ("stale reads by age of the write", *ages())
CURVES = {"stale_share": "measured", "pbs_stale_share": "PBS"}


def staleness_curves(points: Mapping[str, Sequence[Mapping[str, float]]]) -> Iterator[tuple[str, ...]]:
    """Both curves of every point that has them, as rows under `HEAD`. No rows if nothing is stale or predicted.

    Args:
        points: name of each point -> the metrics of its runs; the table shows their median and range.
    """
    figures = (pair for runs in points.values() for metrics in runs for pair in metrics.items())
    if not any(
        key.startswith("pbs_stale_share[") or (key.startswith("stale_share[") and value) for key, value in figures
    ):
        return
    for name, runs in points.items():
        for metric, curve in CURVES.items():
            keys = [f"{metric}[age={age}]" for age in ages()]
            values = [over_seeds(metrics.get(key) for metrics in runs) for key in keys]
            if any(values):
                yield f"{name} {curve}".strip(), *(each.text("{:.1%}".format) if each else "" for each in values)

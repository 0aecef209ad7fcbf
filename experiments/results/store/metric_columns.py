"""The columns that the table `runs` has for metrics."""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from splitbrain.experiments.results.store.views import RUNS


def metric_columns(runs: Sequence[Mapping[str, float]]) -> dict[str, list[float | None]]:
    """The values of each metric. SQL ignores letter case, so `Hits` of one run and `hits` of another are one column.

    Earlier releases stored metrics whose names collide. The value of such a metric is only in the table `metrics`.
    """
    spellings: dict[str, list[str]] = defaultdict(list)
    for name in sorted({name for metrics in runs for name in metrics}):
        key = name.lower()
        if key not in RUNS and (name == key or not _is_built_in(key)):
            spellings[key].append(name)
    return {names[0]: [_only_value(metrics, names) for metrics in runs] for names in spellings.values()}


def _is_built_in(metric: str) -> bool:
    from splitbrain.experiments.measure import metrics  # lazy: few names have capital letters

    return metric in metrics.METRICS


def _only_value(metrics: Mapping[str, float], names: Sequence[str]) -> float | None:
    values = [metrics[name] for name in names if name in metrics]
    return values[0] if len(values) == 1 else None

"""A metric of one or more runs as every view shows it: over the seeds, and with bounds marked."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from typing import TypeAlias

from splitbrain.experiments.measure.metrics import KEY_METRICS
from splitbrain.experiments.measure.metrics.reading import counts_all_losses, is_lower_bound, shows_lost_writes
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.store.lag import with_lag_bound
from splitbrain.experiments.results.store.summary import Summary

Metrics: TypeAlias = Mapping[str, float]
"""The metrics of one run. A run that ended without any has an empty mapping, so that it is still counted."""

Variants: TypeAlias = Mapping[str, Sequence[Metrics]]
"""The metrics of each run, by the name of its variant."""

LOST, MISSING = "writes_lost", "writes_missing"
OUTAGE, STALE, STALE_AGE = "longest_outage_ms", "stale_reads_share", "stale_age_max_ms"
ANSWERED, DOWNTIME, P50, P99 = "availability", "downtime_ms", "latency_p50_ms", "latency_p99_ms"
NO_ANSWERS, REFUSED = "no_answers_ms", "refused_share"
THROUGHPUT, ELECTIONS = "throughput_ops_s", "elections"
USUAL = (ANSWERED, THROUGHPUT, P50, P99, ELECTIONS)  # the numbers below the cells of one or two designs


def key_metrics(runs: Iterable[Metrics]) -> list[str]:
    """The KEY_METRICS to show of these runs. Those on outages are left out: the table of harms states their length.

    If a run has lost writes that it can't count in full, as with registers, their lower bound is added. A bound of
    0 is left out, since it would read as proof that nothing was lost.
    """
    runs = list(runs)
    names = [name for name in KEY_METRICS if name not in ("uptime", OUTAGE)]
    if any(run.get(MISSING) and not counts_all_losses(run) for run in runs):
        names.insert(names.index(LOST) + 1, MISSING)
    if any(LOST in run for run in runs) and not any(map(shows_lost_writes, runs)):
        names.remove(LOST)
    return names


def over_runs(name: str, runs: Sequence[Metrics]) -> OverSeeds | None:
    """A metric over the runs of one variant; None if no run has it."""
    return over_seeds((run.get(name) for run in runs), (is_lower_bound(name, run) for run in runs))


def over_summaries(name: str, summaries: Sequence[Summary | None]) -> OverSeeds | None:
    """The same from the runs' summaries, which also tell if the machine's lag leaves the median open."""
    values = over_runs(name, [summary.metrics if summary else {} for summary in summaries])
    return with_lag_bound(values, name, [summary for summary in summaries if summary])


def metric_text(name: str, runs: Sequence[Metrics], number: Callable[[str, float], str]) -> str:
    """A metric of one run, or of a variant's runs: `> 4 s`, `8.1 s (7.9 to 8.3)`. Empty without any.

    Args:
        number: formats a value of the metric that it is given.
    """
    values = over_runs(name, runs)
    return values.text(partial(number, name)) if values else ""


def summary_text(name: str, summaries: Sequence[Summary | None], number: Callable[[str, float], str]) -> str:
    """The `metric_text` of some runs, which is a bound if lag leaves it open: `under 12 ms`."""
    values = over_summaries(name, summaries)
    return values.text(partial(number, name)) if values else ""

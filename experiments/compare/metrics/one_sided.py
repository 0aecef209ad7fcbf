"""Decides whether something that should never happen, and happens on one side alone, counts without a test.

Two sides are *controlled* if their runs are repeatable and have the same seeds, so that chance makes no difference.
"""

from collections.abc import Sequence
from math import comb
from statistics import median

from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.sides.parameters import NO_SETTINGS, differences
from splitbrain.experiments.compare.sides.setups import code_of
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.results.store import StoredRun

Counts = Sequence[float | None]  # for each run of a side; None if the run has no value

PROBABLE_P = 0.01  # the highest p-value, without a correction, at which a change in the whole run is probable
LEAST_STALE_SHARE = METRICS["stale_reads_share"].least
LEAST_STALE_READS = 5  # in all runs of a side together
LATE_HOSTS = 2  # a write is late by the lag of the host that sends it, and of the one that receives it


def differ_in_design(matched: Matched) -> bool:
    """Whether the sides differ in a setting or in their code."""
    for difference in differences({"a": matched.a, "b": matched.b}):
        if difference.kind != "environment" and difference.path not in (*NO_SETTINGS, "fabric"):
            return True
    return _code_files(matched.a) != _code_files(matched.b)


def _code_files(runs: Sequence[StoredRun]) -> set[tuple[str, str]]:
    """Each version of each of the user's files that some of these runs used."""
    return {file for run in runs for file in code_of(run.path).items()}


def is_in_most(counts: Counts) -> bool:
    """Whether more than half of the runs have a count above zero."""
    return 2 * sum(1 for count in counts if count) > len(counts)


def is_new_anomaly(matched: Matched, a: Counts, b: Counts) -> bool:
    """Whether one side alone has an anomaly that counts as a failed check does.

    It always does if the sides are controlled. Otherwise they must differ in design. If their seeds differ too, they
    met other faults, and a rare anomaly may be one that both have; so most runs of the side must then have it.
    """
    if any(a) == any(b):
        return False
    if matched.is_controlled:
        return True
    return (matched.paired or is_in_most(a) or is_in_most(b)) and differ_in_design(matched)


def is_beyond_chance(matched: Matched, a: Counts, b: Counts) -> bool:
    """Whether one side alone has a harm, and in so many seeds that chance would hardly put them all there.

    With five seeds on each side, a harm in all five of one has the chance 1/252, which is below PROBABLE_P.
    Source: Fisher's exact test.
    """
    if any(a) == any(b):
        return False
    seeds_a, seeds_b = (len({run.plan.seed for run in runs}) for runs in (matched.a, matched.b))
    seeds, counts = (seeds_a, a) if any(a) else (seeds_b, b)
    harmed_seeds = seeds * sum(1 for count in counts if count) // len(counts)  # a seed may have several runs
    chance = comb(seeds, harmed_seeds) / comb(seeds_a + seeds_b, harmed_seeds)
    return chance <= PROBABLE_P and (matched.is_controlled or differ_in_design(matched))


def is_new_staleness(matched: Matched, a: Counts, b: Counts, *, shares: Counts) -> bool:
    """Whether one side alone has stale reads that count as a failed check does. Many designs allow a rare one.

    They do if they are beyond chance, or a share that matters. Sides that are not controlled must differ in design,
    and have that share in most runs, without those that lag explains.

    Args:
        a, b: the number of stale reads in each run.
        shares: their share in each run of both sides.
    """
    if any(a) == any(b):
        return False
    on_time_a = _without_late_runs(a, matched.a, others=matched.b)
    on_time_b = _without_late_runs(b, matched.b, others=matched.a)
    if is_beyond_chance(matched, on_time_a, on_time_b):
        return True
    counts = on_time_a if any(on_time_a) else on_time_b
    matters = round(_total(counts)) >= LEAST_STALE_READS and _total(shares) / len(counts) >= LEAST_STALE_SHARE
    return matters and (matched.is_controlled or (is_in_most(counts) and differ_in_design(matched)))


def _total(counts: Counts) -> float:
    return sum(count for count in counts if count)


def _without_late_runs(counts: Counts, runs: Sequence[StoredRun], *, others: Sequence[StoredRun]) -> Counts:
    """Each run's stale reads; None if lag explains them."""
    usual_lag_ms = median(map(_lag_ms, others))
    return [None if _is_due_to_lag(run, usual_lag_ms) else count for run, count in zip(runs, counts, strict=True)]


def _lag_ms(run: StoredRun) -> float:
    return run.summary.metrics.get("host_lag_p99_ms", 0) if run.summary else 0


def _is_due_to_lag(run: StoredRun, usual_lag_ms: float) -> bool:
    """Whether a run's hosts were later than those of the other side by enough to explain its oldest stale read.

    Slow handlers make hosts late too, so the machine itself must have been late.
    """
    if run.summary is None or not run.summary.was_late:
        return False
    age_ms = run.summary.metrics.get("stale_age_max_ms")
    return age_ms is not None and age_ms < LATE_HOSTS * (_lag_ms(run) - usual_lag_ms)

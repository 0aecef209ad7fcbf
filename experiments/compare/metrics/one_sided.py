"""Decides whether something that should never happen, and happens on one side alone, counts without a test.

Two sides are *controlled* if their runs are repeatable and have the same seeds, so that chance makes no difference.
"""

from collections.abc import Sequence
from statistics import median

from splitbrain.experiments.compare.metrics.estimate import FEWEST
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.sides.parameters import NO_SETTINGS, differences
from splitbrain.experiments.compare.sides.setups import code_of
from splitbrain.experiments.results.store import StoredRun

Counts = Sequence[float | None]  # for each run of a side; None if the run has no value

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


def is_new_staleness(matched: Matched, a: Counts, b: Counts) -> bool:
    """Whether one side alone has stale reads that count as a failed check does.

    Many designs allow a rare stale read. So controlled sides need FEWEST seeds, or else LEAST_STALE_READS. Other sides
    must differ in design, and need LEAST_STALE_READS and some in most runs, without those that lag explains.
    """
    if any(a) == any(b):
        return False
    if any(a):
        counts, runs, other_runs = a, matched.a, matched.b
    else:
        counts, runs, other_runs = b, matched.b, matched.a
    if matched.is_controlled:
        return len({run.plan.seed for run in runs}) >= FEWEST or _total(counts) >= LEAST_STALE_READS
    usual_lag_ms = median(map(_lag_ms, other_runs))
    counts = [None if _is_due_to_lag(run, usual_lag_ms) else count for run, count in zip(runs, counts, strict=True)]
    return _total(counts) >= LEAST_STALE_READS and is_in_most(counts) and differ_in_design(matched)


def _total(counts: Counts) -> int:
    return round(sum(count for count in counts if count))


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

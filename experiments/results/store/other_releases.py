"""Runs that another release has recorded, whose definitions of metrics may differ.

Their recordings are measured again, and the results are kept in the store's cache. No stored file is rewritten.
"""

import re
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.measure.metric_name import ANSWERED, MetricName
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.phases import PHASES
from splitbrain.experiments.measure.metrics.users import DOWNTIME, IS_BOUND
from splitbrain.experiments.results.store.condition_terms import SHORT_METRICS, STARTS_OF_QUERIES
from splitbrain.experiments.results.store.description import METRICS_VERSION
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.folder import StoredRun, read_run
from splitbrain.experiments.results.store.once_free_names import measure_stored
from splitbrain.experiments.results.store.origin import ENGINE, versions
from splitbrain.experiments.results.store.summary import Summary

CORRECTED = (
    "operations",
    "ok",
    "failed",
    "unanswered",
    "availability",
    "longest_outage_ms",
    "stale_reads_share",
    "stale_age_max_ms",
    *(metric.name for metric in METRICS.values() if metric.needs_final_reads),
)
"""The metrics that had another definition before METRICS_VERSION. A metric that is merely new needs no entry."""

CORRECTED_BY_FUNCTION = (DOWNTIME.name, IS_BOUND.name)
"""These had another definition only with the label `op`. Without labels, a stored value may be the user's own."""

CORRECTED_LABELS = (*PHASES, ANSWERED)
"""Any metric had another definition with one of these. A phase had one injection, and no omitted request counted."""

OF_TRAFFIC = ("messages_", "bytes_sent", "host_lag_")
"""How the metrics begin that need the totals which hosts record at their orderly end."""


class Measured(NamedTuple):
    """The fields of a summary with these names."""

    metrics: dict[str, float]
    no_value: dict[str, str]


def this_release() -> tuple[str | None, int]:
    """The version and the engine that record runs now."""
    return versions().get("splitbrain"), ENGINE


def release_of(run: StoredRun) -> tuple[str | None, int]:
    """The version and the engine that recorded a run."""
    return run.origin.versions.get("splitbrain"), run.origin.engine


def corrected(folder: Path, summary: Summary) -> Summary:
    """A run's summary with today's values of the CORRECTED metrics, and of those that it lacks. All else stays.

    If the recording can't be read, the result lacks the CORRECTED metrics, says why, and still `has_old_metrics`.
    """
    if not summary.has_old_metrics:
        return summary
    kept = without_corrected(summary.metrics)
    try:
        today = measured_today(folder)
    except StoreError as error:
        reason = f"it was stored by an earlier definition, and can't be measured again: {error}"
        left_out = (name for name in CORRECTED if name in summary.metrics)
        return replace(summary, metrics=kept, no_value=summary.no_value | dict.fromkeys(left_out, reason))
    metrics = today.metrics | kept
    reasons = without_corrected(summary.no_value)
    reasons |= {name: reason for name, reason in today.no_value.items() if _is_corrected(name)}
    no_value = {name: reason for name, reason in reasons.items() if name not in metrics}
    return replace(summary, metrics=metrics, no_value=no_value, metrics_version=METRICS_VERSION)


def without_corrected[T](by_metric: Mapping[str, T]) -> dict[str, T]:
    """What is still true of the stored values, or reasons, of a run with old metrics."""
    return {name: value for name, value in by_metric.items() if not _is_corrected(name)}


def _is_corrected(name: str) -> bool:
    parsed = MetricName.parse(name)
    if parsed.metric in CORRECTED or any(map(parsed.get, CORRECTED_LABELS)):
        return True
    return parsed.metric in CORRECTED_BY_FUNCTION and parsed.get("op") is not None


def may_need_metrics(text: str) -> bool:
    """Whether a condition or a list of columns names a built-in metric, or has SQL that can read any."""
    words = set(re.findall(r"\w+", text.lower()))
    return not words.isdisjoint((*METRICS, *SHORT_METRICS, *STARTS_OF_QUERIES, "columns"))


def measured_anew(folder: Path, summary: Summary) -> Summary:
    """A run's summary with today's values of all its metrics. Raises StoreError if its recording can't be read."""
    metrics, no_value = measured_today(folder)
    return replace(summary, metrics=metrics, no_value=no_value, metrics_version=METRICS_VERSION)


def measured_today(folder: Path) -> Measured:
    """The metrics of a run's recording. The user's functions are not called: their values are the stored ones.

    Raises: StoreError if the recording can't be read.
    """
    from splitbrain.experiments.results.store.derived import remembered  # lazy: the index needs only `CORRECTED`

    return remembered([folder], "metrics", Measured, partial(_measure, folder))


def _measure(folder: Path) -> Measured:
    from splitbrain.experiments.results.store.recorded import as_damage, recording_of  # lazy, as above

    run = read_run(folder)
    recording, was_stopped = recording_of(run), run.state != "complete"
    if was_stopped and not recording.history:
        return Measured({}, {})
    with as_damage(folder):  # a long run's events are read only now
        metrics, no_value = measure_stored(recording)
    if was_stopped and not recording.traffic.sent:
        metrics = {name: value for name, value in metrics.items() if not name.startswith(OF_TRAFFIC)}
    return Measured(metrics, no_value)

"""Which metrics a comparison shows, and which of them vote, that is, count towards the verdict."""

from collections.abc import Sequence

from splitbrain.experiments.compare.metrics.measuring import OF_STALE_READS
from splitbrain.experiments.compare.metrics.rows import metric_names
from splitbrain.experiments.compare.sides.pairing import is_closed_loop
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import METRICS, own_among
from splitbrain.experiments.measure.metrics.reading import counts_all_losses, shows_lost_writes
from splitbrain.experiments.results.overview.results import named_metrics
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean

COMPARED = (
    "latency_p99_ms",
    "latency_p50_ms",
    "throughput_ops_s",
    "availability",
    *OF_STALE_READS,
    "writes_lost",
    "writes_missing",
    "recovery_max_ms",
    "leaderless_ms",
    "elections",
)
"""The metrics shown by default. They are few, since each further one makes a change in the others harder to detect."""
_STALE_SHARES = [metric.name for metric in METRICS.values() if metric.is_stale_share]


def judged_metrics(runs: Sequence[StoredRun]) -> list[str]:
    """The metrics that vote beside the users: those that the files define, expect or claim, and `_stale_shares`."""
    names = (*own_among(metric_names(runs)), *named_metrics(run.plan for run in runs), *_stale_shares(runs))
    return list(dict.fromkeys(names))


def _stale_shares(runs: Sequence[StoredRun]) -> list[str]:
    """The metrics by which some run has stale reads that the table of users does not count."""
    measured = [run.summary.metrics for run in runs if run.summary]
    return [name for name in _STALE_SHARES if any(metrics.get(name) for metrics in measured)]


def shown_metrics(runs: Sequence[StoredRun], metrics: Sequence[str], *, every: bool, labelled: bool) -> list[str]:
    """The names of the metrics to be shown. The arguments are those of `compare_sides`. Raises BadRequest."""
    available = metric_names(runs)
    requested = [_stored_name(name, available) for name in metrics]
    if not (requested or every or labelled):
        return _usual_metrics(runs, available)
    shown = list(requested)
    if requested and labelled and not every:
        for metric in requested:
            shown += [name for name in available if MetricName.parse(name).metric == metric]
    elif labelled:
        shown += available
    elif every:
        shown += [name for name in available if not MetricName.parse(name).labels]
    return list(dict.fromkeys(shown))


def _usual_metrics(runs: Sequence[StoredRun], available: Sequence[str]) -> list[str]:
    """The metrics shown if the user asks for none. One that says nothing here is left out, unless a file names it."""
    in_expectations = named_metrics(run.plan for run in runs)
    wanted = (*own_among(available), *COMPARED, *in_expectations, *_stale_shares(runs))
    shown = [name for name in dict.fromkeys(wanted) if name in available]
    if "writes_missing" not in in_expectations and not any(map(_has_only_bound_of_losses, runs)):
        shown = [name for name in shown if name != "writes_missing"]
    measured = (run.summary.metrics for run in runs if run.summary)
    if "writes_lost" not in in_expectations and not any(map(shows_lost_writes, measured)):
        shown = [name for name in shown if name != "writes_lost"]
    # In a closed loop the availability hides outages, since a waiting client sends nothing. The uptime takes its place.
    if "uptime" in available and "availability" not in in_expectations and any(map(is_closed_loop, runs)):
        shown = ["uptime" if name == "availability" else name for name in shown if name != "uptime"]
    return shown


def _has_only_bound_of_losses(run: StoredRun) -> bool:
    """Whether a run has `writes_missing` but no exact `writes_lost`, as with registers. Otherwise they are equal."""
    metrics = run.summary.metrics if run.summary else {}
    return "writes_missing" in metrics and not counts_all_losses(metrics)


def _stored_name(text: str, available: Sequence[str]) -> str:
    """The name of a metric that `--metric` gives, with its labels in their stored order."""
    if text in available:
        return text
    if MetricName.parse(text).metric not in METRICS:
        raise BadRequest(f"--metric {text}: {did_you_mean(text, available)}")
    try:
        reference = expect.reference(text)
    except expect.MalformedExpectation as error:
        raise BadRequest(f"--metric {text}: {error}") from error
    if (name := reference.name + reference.labels) in available:
        return name
    problem = f"--metric {text}: no run has a value"
    parsed_names = map(MetricName.parse, available)
    labelled = [str(parsed) for parsed in parsed_names if parsed.metric == reference.name and parsed.labels]
    if reference.labels and labelled:
        problem += f"; {did_you_mean(name, labelled)}"
    raise BadRequest(problem)

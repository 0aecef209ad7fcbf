"""The columns of `list`, each with the order that `--sort` gives it."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.cli.list_groups import when
from splitbrain.experiments.define.plan.plan import last_word, plain_text
from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.store.condition_terms import SHORT_METRICS
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.folder import read_summary
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.listed_plans import ListedPlans, no_such_name, paths_ending_in
from splitbrain.experiments.text.amounts import ROUGH, share_text, time_text
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.sort_keys import SortKey, sort_keys, sorted_indexes
from splitbrain.experiments.views.terminal.output import run_label

NO_ANSWERS = "no_answers_ms"
ALIASES = {
    "when": "created_ns",
    "created": "created_ns",
    "on": "fabric",
    "result": "ok",
    "available": "availability",
    "total outage": NO_ANSWERS,
    **SHORT_METRICS,
}
"""What `--sort` takes for the name of a column."""

RESULTS: Mapping[str, Callable[[Entry], Mapping[str, bool | str]]] = {
    "checks": lambda entry: entry.verdicts,
    "expectations": lambda entry: entry.unmet,
}
"""The keys of `--sort` that count a run's failures. The column `result` shows them."""


class Column(NamedTuple):
    """A column of the list."""

    name: str  # for `--sort`
    title: str
    text: Callable[[Entry], str]
    is_number: bool = False


def result_label(entry: Entry) -> str:
    """How a run ended, without the reason."""
    label = run_label(entry.state, ok=entry.ok)
    return label + (" (stopped)" if entry.stopped else "") + (" (small)" if entry.too_small else "")


def _result_text(entry: Entry) -> str:
    """With the first check or expectation that did not pass: `NOT OK: linearizable +1`. Failures come first."""
    results = {name: result for name, result in (entry.verdicts | entry.unmet).items() if result is not True}
    if entry.ok or entry.state != "complete" or not results:
        return result_label(entry)
    first = min(results, key=lambda name: results[name] is not False)
    reason = first if results[first] is False else f"{first} unknown"
    more = f" +{len(results) - 1}" if len(results) > 1 else ""
    return f"{result_label(entry)}: {reason}{more}"


def _availability_text(entry: Entry) -> str:
    share = entry.metrics.get("availability")
    if share is None:
        return ""
    return bounded(share_text(share), is_bound=False, lag_bound=entry.lag_bounds.get("availability", ""))


def _no_answers_text(entry: Entry) -> str:
    length_ms = entry.metrics.get(NO_ANSWERS)
    if not length_ms:
        return "" if length_ms is None else "0 s"
    text, lag_bound = time_text(length_ms, ROUGH), entry.lag_bounds.get(NO_ANSWERS, "")
    return bounded(text, is_bound=NO_ANSWERS in entry.bounds, lag_bound=lag_bound)


USUAL = (
    Column("run", "run", lambda entry: entry.run),
    Column("created_ns", "when", when),
    Column("experiment", "experiment", lambda entry: entry.experiment),
    Column("fabric", "on", lambda entry: entry.fabric),
    Column("seed", "seed", lambda entry: str(entry.seed), is_number=True),
    Column("ok", "result", _result_text),
    Column("availability", "available", _availability_text, is_number=True),
    Column(NO_ANSWERS, "total outage", _no_answers_text, is_number=True),
    Column("tags", "tags", lambda entry: " ".join(entry.tags)),
)


def with_whole_paths(runs: Sequence[Entry], plans: ListedPlans, keys: Sequence[SortKey]) -> list[SortKey]:
    """The keys with the path of a setting in place of its end, such as `fsync`, if only one ends so."""
    columns = {*Entry.__struct_fields__, *RESULTS, NO_ANSWERS}
    whole_keys = []
    for key in keys:
        paths = []
        if key.name not in columns and not any(key.name in entry.metrics for entry in runs):
            paths = paths_ending_in(key.name, (path for entry in runs for path in plans.settings(entry)))
        whole_keys.append(key._replace(name=paths[0]) if len(paths) == 1 else key)
    return whole_keys


def sort_keys_of(options: Sequence[str] | None) -> list[SortKey]:
    """The keys of `--sort` with the names of their columns."""
    keys = sort_keys(options or ())
    return [key._replace(name=ALIASES.get(key.name, key.name)) for key in keys]


def columns_of(runs: Sequence[Entry], plans: ListedPlans, names: Sequence[str]) -> list[Column]:
    """The usual columns, and before the tags the named ones."""
    usual = {*(column.name for column in USUAL), *RESULTS}
    named = [_column(runs, plans, name) for name in dict.fromkeys(names) if name not in usual]
    return [*USUAL[:-1], *named, USUAL[-1]]


def _column(runs: Sequence[Entry], plans: ListedPlans, name: str) -> Column:
    if name in Entry.__struct_fields__:
        return Column(name, name, partial(_field_text, name))
    if any(name in plans.settings(entry) for entry in runs if name not in entry.metrics):
        return Column(name, last_word(name), lambda entry: plans.settings(entry).get(name, ""), is_number=True)
    return _metric_column(runs, plans, name)


def _metric_column(runs: Sequence[Entry], plans: ListedPlans, name: str) -> Column:
    # lazy: these load all metrics and checkers, which only a list that is sorted by a metric needs
    from splitbrain.experiments.measure.metric_titles import short_value, title_of
    from splitbrain.experiments.measure.metrics.reading import is_lower_bound
    from splitbrain.experiments.results.overview.margins import with_margin

    def text(entry: Entry) -> str:
        value = entry.metrics.get(name)
        if value is None:
            return ""
        is_bound = is_lower_bound(name, entry.metrics)
        return bounded(short_value(name, value), is_bound=is_bound, lag_bound=entry.lag_bounds.get(name, ""))

    title = with_margin(title_of(name), name, (run.plan for run in map(plans.run_like, runs) if run))
    return Column(name, title, text, is_number=True)


def _field_text(name: str, entry: Entry) -> str:
    value = getattr(entry, name)
    if isinstance(value, float):
        return f"{value:,.3f}"
    return "" if value is None else plain_text(value)


def with_labelled_metrics(
    runs: list[Entry], plans: ListedPlans, keys: Sequence[SortKey]
) -> tuple[list[Entry], list[SortKey]]:
    """The runs with those metrics among the keys that have labels, which the index lacks; and the keys as stored.

    Raises: BadRequest if no run has such a metric.
    """
    if not runs or not any("[" in key.name for key in keys):
        return runs, list(keys)
    from splitbrain.experiments.measure.metric_name import is_shown, same_metric  # lazy: few keys have labels

    metrics_by_run = [_all_metrics(entry, plans) for entry in runs]
    known = dict.fromkeys(name for metrics in metrics_by_run for name in metrics if is_shown(name))
    stored_keys = [key._replace(name=same_metric(key.name, known) or key.name) for key in keys]
    for key in stored_keys:
        if "[" in key.name and key.name not in known and not any(key.name in plans.settings(run) for run in runs):
            raise BadRequest(f"--sort {key}: {no_such_name(key.name, known, ())}")
    completed = []
    for entry, metrics in zip(runs, metrics_by_run, strict=True):
        wanted = {key.name: metrics[key.name] for key in stored_keys if key.name in metrics}
        completed.append(replace(entry, metrics=entry.metrics | wanted))
    return completed, stored_keys


def _all_metrics(entry: Entry, plans: ListedPlans) -> Mapping[str, float]:
    """None at all if the run has no summary, or was removed or damaged since it was listed."""
    with suppress(StoreError):
        if summary := read_summary(plans.store / entry.folder):
            return summary.metrics
    return {}


def sorted_runs(runs: list[Entry], plans: ListedPlans, keys: Sequence[SortKey]) -> list[Entry]:
    """Sort runs by columns, metrics or settings; those without a value come last. Raises BadRequest."""
    indexes = list(range(len(runs)))
    for key in reversed(keys):
        indexes = sorted_indexes(indexes, _sort_values(runs, plans, key), is_descending=key.is_descending)
    return [runs[index] for index in indexes]


def _sort_values(runs: Sequence[Entry], plans: ListedPlans, key: SortKey) -> list[Any]:
    name = key.name
    if name in Entry.__struct_fields__:
        fields = (getattr(entry, name) for entry in runs)
        return [str(value) if isinstance(value, dict) else value for value in fields]
    if not runs or name == NO_ANSWERS or any(name in entry.metrics for entry in runs):
        return [entry.metrics.get(name) for entry in runs]
    if name in RESULTS:
        return [_failed_and_unknown(RESULTS[name](entry)) for entry in runs]
    from splitbrain.experiments.define.spec.amounts import size_order  # lazy: only settings need units

    texts = [plans.settings(entry).get(name) for entry in runs]
    if not any(texts):
        columns = dict.fromkeys((*Entry.__struct_fields__, *(metric for entry in runs for metric in entry.metrics)))
        paths = dict.fromkeys(path for entry in runs for path in plans.settings(entry))
        raise BadRequest(f"--sort {key}: {no_such_name(name, columns, paths)}")
    return [None if text is None else (size_order(text), text) for text in texts]


def _failed_and_unknown(results: Mapping[str, bool | str]) -> tuple[int, int]:
    values = list(results.values())
    return values.count(False), values.count("unknown")

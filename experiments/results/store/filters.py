"""Selects runs of a store by the filters that `list`, `compare`, `report` and `load_runs` share."""

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from splitbrain.experiments.define.selection import Selection, selected, selects
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.folder import read_run
from splitbrain.experiments.results.store.index import Entry, entries, with_todays_metrics
from splitbrain.experiments.results.store.naming import group_entries, latest_folders, looked_in
from splitbrain.experiments.results.store.run_result import OK, results_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean

if TYPE_CHECKING:
    from splitbrain.experiments.results.store.conditions import Conditions

STATES = ("complete", "running", "cut off", "interrupted", "failed")
BY_NAME = ("experiment", "variant", "fabric", "state")  # the fields that a filter and an entry share


class RunFilter(NamedTuple):
    """The filters on runs; None and () match all."""

    experiment: str | None = None
    variant: Selection = ()
    fabric: str | None = None
    group: str | None = None
    state: str | None = None
    tags: Sequence[str] = ()
    ok: bool | None = None
    since: str | None = None
    where: str | None = None
    by_design: bool = False  # whether the terms of `where` on metrics and checks keep or drop whole designs


NO_FILTER = RunFilter()


def select_entries(store: Path, filters: RunFilter, name: str | None = None, *, all_groups: bool = True) -> list[Entry]:
    """The runs that match the filters, oldest first.

    Args:
        name: only runs that it names.
        all_groups: an experiment's name means all its groups, and not only the last.

    Raises:
        BadRequest: a filter is wrong, or no run matches.
        StoreError: the store is empty, or the name matches nothing or a run that can't be read.
    """
    readable = _readable(store)
    matches = list(filtered(store, readable, filters))
    if name is not None:
        named = _folders_named(store, readable, name, all_groups=all_groups)
        matches = [entry for entry in matches if entry.folder in named]
    if not matches:
        among = f"runs of {name}" if name else f"{len(readable):,} runs in {store}"
        remedy = advice_on_tags(filters) or "`splitbrain list` takes the same ones"
        if filters.by_design and filters.where:
            remedy += "; here a design must meet a limit in its worst seed"
        raise BadRequest(f"none of the {among} matches the filters; {remedy}")
    return matches


def compared_entries(store: Path, filters: RunFilter, names: Sequence[str]) -> list[list[Entry]]:
    """The runs of each name that a comparison takes, or without names one list. Raises as `select_entries`.

    Several names are a side each, so they mean what they do without filters. Otherwise an experiment's name would take
    in the group of the baseline.
    """
    filters = filters._replace(by_design=True)
    if not names:
        return [select_entries(store, filters)]
    return [select_entries(store, filters, name, all_groups=len(names) == 1) for name in names]


def without_results(store: Path, filters: RunFilter) -> RunFilter:
    """Only the filters that don't depend on what happened in a run. Raises as `select_entries`."""
    where = None
    if filters.where is not None:
        with _conditions(store, _readable(store), filters.where) as conditions:
            where = conditions.without_results(filters.where) or None
    return filters._replace(state=None, ok=None, where=where)


def dropped_by_results(store: Path, filters: RunFilter) -> list[Entry]:
    """The runs that would match if it were not for their results. Raises as `select_entries`."""
    wider = without_results(store, filters)
    if wider == filters:
        return []
    readable = _readable(store)
    matching = {entry.folder for entry in filtered(store, readable, filters)}
    return [entry for entry in filtered(store, readable, wider) if entry.folder not in matching]


def _readable(store: Path) -> list[Entry]:
    readable = [entry for entry in entries(store) if entry.state != "unreadable"]
    if not readable:
        raise StoreError(f"there is no run in {looked_in(store)}; `splitbrain run FILE` makes one")
    return readable


def advice_on_tags(filters: RunFilter) -> str:
    """For a user whose filters match nothing, and who may have meant any of several tags; else empty."""
    if len(set(filters.tags)) < 2:
        return ""
    return f'a run needs every --tag; for any of them, write --where "list_has_any(tags, {list(filters.tags)})"'


def _folders_named(store: Path, readable: Sequence[Entry], name: str, *, all_groups: bool) -> set[str]:
    of_experiment = {entry.folder for entry in readable if entry.experiment == name}
    if all_groups and of_experiment and not any(name in entry.tags for entry in readable):
        return of_experiment
    return {read_run(folder).path.name for folder in latest_folders(store, name)}


def filtered(store: Path, candidates: Sequence[Entry], filters: RunFilter) -> Iterator[Entry]:
    """The runs that match the filters, in the order given."""
    if filters.state is not None and filters.state not in STATES:
        raise BadRequest(f"--state {filters.state}: {did_you_mean(filters.state, STATES)}")
    after_ns = 0 if filters.since is None else _moment_ns(filters.since)
    group = _group(store, filters.group) if filters.group is not None else None
    for name in ("experiment", "variant"):
        values = {str(getattr(entry, name)) for entry in candidates}
        for wanted in selected(getattr(filters, name)):
            if candidates and wanted not in values:
                raise BadRequest(f"--{name} {wanted}: no run has this {name}; {did_you_mean(wanted, sorted(values))}")
    where = None if filters.where is None or not candidates else _where(store, candidates, filters.where, filters)
    for entry in candidates:
        if (
            all(selects(getattr(filters, name), getattr(entry, name)) for name in BY_NAME)
            and (group is None or entry.group == group)
            and (filters.ok is None or (OK in results_of(entry)) == filters.ok)
            and set(filters.tags) <= set(entry.tags)
            and entry.created_ns >= after_ns
            and (where is None or entry.folder in where)
        ):
            yield entry


def _group(store: Path, name: str) -> str:
    members = group_entries(store, name)
    if not members:
        raise BadRequest(f"--group {name}: there is no such group; `splitbrain list groups` shows them")
    return members[0].group


def _where(store: Path, candidates: Sequence[Entry], condition: str, filters: RunFilter) -> set[str]:
    with _conditions(store, candidates, condition) as conditions:
        return conditions.matches(condition, by_design=filters.by_design)


@contextmanager
def _conditions(store: Path, candidates: Sequence[Entry], condition: str) -> Iterator[Conditions]:
    """What evaluates the condition. An error in the block gets the option's name."""
    from splitbrain.experiments.results.store.conditions import Conditions  # lazy: it loads DuckDB

    try:
        yield Conditions(store, with_todays_metrics(store, candidates, if_named_in=condition))
    except BadRequest as error:
        raise BadRequest(f"--where {condition}: {error}") from error


def _moment_ns(text: str) -> int:
    """Parse an age such as 2h, or a local date with or without a time, into ns since 1970."""
    from splitbrain.experiments.define.spec.quantities import duration_ns

    for form in ("%Y-%m-%d", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S"):
        try:
            return int(time.mktime(time.strptime(text, form))) * 1_000_000_000
        except ValueError, OverflowError:
            continue
    try:
        return time.time_ns() - duration_ns(text)
    except ValueError as error:
        raise BadRequest(f"--since {text}: write a time ago such as 2h or 7d, or a date such as 2026-11-25") from error

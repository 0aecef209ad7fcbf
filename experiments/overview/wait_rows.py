"""The rows on how long users waited. Unlike the latency metrics, they count unanswered requests as the slowest."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import product
from math import inf
from statistics import median
from typing import TypeAlias

from splitbrain.experiments.harms.user_names import requests_text
from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metric_titles import digits, short_value
from splitbrain.experiments.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.overview.cell import Cell, Row
from splitbrain.experiments.overview.readings import P50
from splitbrain.experiments.store import Summary
from splitbrain.experiments.store.timeline import UserGroup, Wait

Columns: TypeAlias = Sequence[Sequence[Summary]]  # the runs of each variant

NO_ANSWER = "no answer"
MOST_FUNCTIONS = 4  # with more, only the median has rows, and regions have none
MOST_WIDE_COLUMNS = 2  # more leave no room for the waits of the answered requests
REGIONS_APART = 1.5


def wait_rows(columns: Columns, *, by_workload: bool) -> Iterator[Row]:
    """The p50 and p99 of each function of each workload. A workload's only function needs no name."""
    called = [
        {(one.users.workload * by_workload, one.users.function) for one in _waits(run) if not one.users.region}
        for runs in columns
        for run in runs
    ]
    mixed = {workload for run in called for workload, count in Counter(name for name, _ in run).items() if count > 1}
    callers = Counter(function for _, function in set().union(*called))
    calls = sorted({(workload, function * (workload in mixed)) for run in called for workload, function in run})
    for percent, (workload, function) in product((50, 99) if len(calls) <= MOST_FUNCTIONS else (50,), calls):
        waits = [[_find(run, UserGroup("", workload, function), percent) for run in runs] for runs in columns]
        requests = requests_text(function, "operations") if function else "requests"
        is_ambiguous = bool(workload) and not (function and callers[function] == 1)
        yield Row(
            str(MetricName(f"wait_p{percent}_ms").with_labels(workload=workload or None, op=function or None)),
            f"latency p{percent}, all {requests}" + f" of {workload}" * is_ambiguous,
            tuple(_cell(each, is_wide=len(columns) <= MOST_WIDE_COLUMNS) for each in waits),
            tuple(values.median if values else None for values in map(_over_seeds, waits)),
        )


def region_waits(columns: Columns) -> tuple[str, list[Row]]:
    """A heading, and each region's median wait for each function. No rows if the regions are alike in every run."""
    every = [[one for one in _waits(run) if one.users.region] for runs in columns for run in runs]
    groups = {one.users for run in every for one in run}
    regions, functions = sorted({one.region for one in groups}), sorted({one.function for one in groups})
    spreads = ([_ms(one) for one in run if one.users.function == name] for run in every for name in functions)
    if len(functions) > MOST_FUNCTIONS or not any(max(each) > REGIONS_APART * min(each) for each in spreads if each):
        return "", []
    rows = [Row("", region, tuple(_medians(region, functions, runs) for runs in columns)) for region in regions]
    has_faults = any(run.effects and run.effects.faults for runs in columns for run in runs)
    return f"p50 in ms{' without faults' * has_faults}, {'/'.join(functions)}", rows


def _medians(region: str, functions: Sequence[str], runs: Sequence[Summary]) -> Cell:
    values = [_over_seeds([_find(run, UserGroup(region, "", name), 50) for run in runs]) for name in functions]
    texts = ["-" if not each else NO_ANSWER if each.median == inf else digits(each.median) for each in values]
    return Cell(NO_ANSWER if set(texts) == {NO_ANSWER} else "/".join(texts) * any(values))


def _cell(waits: Sequence[Wait | None], *, is_wide: bool) -> Cell:
    """If the percentile falls on the unanswered in every run, that of the others still tells variants apart."""
    if not (values := _over_seeds(waits)):
        return Cell("")
    others_ms = [one.answered_ms for one in waits if one and one.answered_ms is not None]
    note = f"({_text(median(others_ms))} if answered)" if is_wide and values.low == inf and others_ms else ""
    return Cell(values.median_text(_text), values.short_spread_text(_text), note=note)


def _find(run: Summary, users: UserGroup, percent: int) -> Wait | None:
    """An empty workload or function matches any."""
    for one in _waits(run):
        is_called = users.workload in ("", one.users.workload) and users.function in ("", one.users.function)
        if is_called and (one.users.region, one.percent) == (users.region, percent):
            return one
    return None


def _waits(run: Summary) -> Sequence[Wait]:
    return run.users.percentiles if run.users else ()


def _over_seeds(waits: Sequence[Wait | None]) -> OverSeeds | None:
    return over_seeds(_ms(one) if one else None for one in waits)


def _ms(wait: Wait) -> float:
    return inf if wait.wait_ms is None else wait.wait_ms


def _text(wait_ms: float) -> str:
    return NO_ANSWER if wait_ms == inf else short_value(P50, wait_ms)

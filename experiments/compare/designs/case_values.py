"""Reads one value of the table of designs from a case: the runs of one design under one failure, one for each seed.

A value is the median over all seeds.
"""

from collections.abc import Sequence
from math import ceil
from typing import Protocol

from splitbrain.experiments.compare.designs.cases import Case
from splitbrain.experiments.compare.designs.values import SeedValue, Value, metric_text
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.reading import is_lower_bound, may_miss_losses
from splitbrain.experiments.measure.over_seeds import bounded, over_seeds
from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.overview.check_results import (
    EXPECTED_FAILURE,
    FAILED,
    UNEXPECTED_PASS,
    UNKNOWN,
    result_word,
)
from splitbrain.experiments.results.overview.results import results_by_check
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.lag import has_lag, lag_range

NONE_FOUND = "none found"  # the text of a count of 0 that is only a lower bound
RESULT_TEXTS = {
    FAILED: "fails",
    EXPECTED_FAILURE: "fails, as expected",
    UNEXPECTED_PASS: UNEXPECTED_PASS,
    UNKNOWN: UNKNOWN,
}
"""The text for each result of a check or an expectation, except a pass. The worst comes first."""


class _Format(Protocol):
    """Writes a number with its unit."""

    def __call__(self, number: float, *, is_bound: bool) -> str: ...


def metric_value(name: str, case: Case) -> Value:
    """The median of a metric over the seeds that have it.

    It is written as a bound if the machine's lag leaves it open, or if it counts lost writes and may miss some.
    """
    summaries = [summary for summary in case.summaries if name in summary.metrics]
    seed_values = [SeedValue(run, run.metrics[name], is_lower_bound(name, run.metrics)) for run in summaries]
    value = median_value(seed_values, _format_of(name))

    lag = lag_range(name, summaries) if any(map(has_lag, summaries)) else None
    if lag and lag.bound:
        text = bounded(metric_text(name, lag.measured), is_bound=value.is_bound, lag_bound=lag.bound)
        value = value._replace(text=text, without_lag=lag.best)
    if any(may_miss_losses(name, summary.metrics) for summary in summaries):
        text = f"at least {value.text}" if value.number else NONE_FOUND
        value = value._replace(text=text, is_bound=True)
    return of_some_runs(value, len(seed_values), case)


def median_value(seed_values: Sequence[SeedValue], text_of: _Format) -> Value:
    """The median of some seeds' values; an empty value if there are none."""
    numbers = [seed_value.number for seed_value in seed_values]
    are_bounds = [seed_value.is_bound for seed_value in seed_values]
    spread = over_seeds(numbers, are_bounds)
    if spread is None:
        return Value()
    return Value(
        text=text_of(spread.median, is_bound=spread.median_is_bound),
        number=spread.median,
        seed_values=tuple(seed._replace(text=text_of(seed.number, is_bound=seed.is_bound)) for seed in seed_values),
        is_bound=spread.median_is_bound,
    )


def _format_of(name: str) -> _Format:
    """Writes a number in the unit and with the precision of a metric."""
    if MetricName.parse(name).metric == "failed":  # so that the median of two seeds reads as in the blocks
        return count_text
    return lambda number, is_bound: bounded(metric_text(name, number), is_bound=is_bound)


def count_text(number: float, *, is_bound: bool) -> str:
    """As in a cell, a half is rounded up."""
    return f"at least {ceil(number):,}" if is_bound else f"{ceil(number):,}"


def check_value(name: str, case: Case) -> Value:
    """The worst result of a check in any run."""
    results = [results_by_check(summary).get(name) for summary in case.summaries]
    return _worst_result_value(results, case)


def expectation_value(text: str, case: Case) -> Value:
    """The worst result of an expectation in any run."""
    results = [_result_of_expectation(text, summary) for summary in case.summaries]
    return _worst_result_value(results, case)


def _result_of_expectation(text: str, summary: Summary) -> str | None:
    return next((result_word(expectation.holds) for expectation in summary.expect if expectation.text == text), None)


def _worst_result_value(result_of_each_run: Sequence[str | None], case: Case) -> Value:
    """The worst result, such as `fails (2 of 5 runs)`. Its number is the share of results that fail."""
    results = [result for result in result_of_each_run if result]
    if not results:
        return Value()
    failed_share = (results.count(FAILED) + results.count(EXPECTED_FAILURE)) / len(results)
    for result, text in RESULT_TEXTS.items():
        if result in results:
            value = Value(text) if result == UNKNOWN else Value(text, failed_share, is_bad=True)
            return of_some_runs(value, results.count(result), case)
    return Value("passes", 0)


def untested_value(case: Case) -> Value:
    """The faults of the steps that some run did not test."""
    incomplete_runs = [summary for summary in case.summaries if summary.untested_steps]
    if not incomplete_runs:
        return Value("none", 0)
    steps = [step for summary in incomplete_runs for step in summary.untested_steps]
    faults = list(dict.fromkeys(step.fault for step in steps))
    return of_some_runs(Value(words.some(faults), len(faults), is_bad=True), len(incomplete_runs), case)


def of_some_runs(value: Value, count: int, case: Case) -> Value:
    """A value that says `2 of 5 runs`, unless the count is none of the runs, or all."""
    entry = words.in_runs_entry(count, len(case.runs))
    return value._replace(in_runs=entry).noted(f"{count} of {len(case.runs)} runs") if entry else value

"""Reads one value of the table of designs from the runs of a case."""

from collections.abc import Callable, Iterator, Sequence
from math import inf
from typing import NamedTuple

from splitbrain.experiments.compare.anomalies import Stated, stated_by
from splitbrain.experiments.compare.design_rows import Case
from splitbrain.experiments.harms import words
from splitbrain.experiments.harms.result import Result
from splitbrain.experiments.harms.seed import Shown, topics_of
from splitbrain.experiments.harms.table import checks_losses
from splitbrain.experiments.harms.unanswered import longest_outage
from splitbrain.experiments.metric_titles import short_value
from splitbrain.experiments.metrics import metric_definition
from splitbrain.experiments.metrics.reading import counts_all_losses, is_lower_bound
from splitbrain.experiments.over_seeds import bounded, over_seeds
from splitbrain.experiments.overview.check_results import (
    EXPECTED_FAILURE,
    FAILED,
    UNEXPECTED_PASS,
    UNKNOWN,
    result_word,
)
from splitbrain.experiments.overview.readings import ANSWERED, LOST, STALE, THROUGHPUT
from splitbrain.experiments.overview.results import results_by_check
from splitbrain.experiments.overview.user_rows import refused_share
from splitbrain.experiments.store import Summary

NONE_FOUND = "none found"  # a lower bound of 0
RESULTS = {FAILED: "fails", EXPECTED_FAILURE: "fails, as expected", UNEXPECTED_PASS: UNEXPECTED_PASS, UNKNOWN: UNKNOWN}
"""The text for each result of a check or an expectation but a pass, the worst first."""


class SeedValue(NamedTuple):
    """The value of one seed, for a chart."""

    run: Summary
    number: float
    is_bound: bool = False


class Value(NamedTuple):
    """A cell of the table of designs."""

    text: str = ""  # `131 ms`; empty if the side has no value
    number: float | None = None  # in the unit of its column
    note: str = ""  # `in eu`, `2 of 5 runs`, `machine down`
    points: tuple[SeedValue, ...] = ()
    is_bound: bool = False  # the true value may be larger
    is_bad: bool = False  # a loss, or a check that fails
    is_best: bool = False

    @property
    def whole_text(self) -> str:
        return f"{self.text} ({self.note})" if self.note else self.text

    def noted(self, note: str) -> "Value":
        """A copy with a further note."""
        return self._replace(note=", ".join(filter(None, (self.note, note))))


def metric_text(name: str, number: float) -> str:
    """Availabilities often differ by less than a point, so they get a decimal."""
    if name == ANSWERED and 0.01 < number < 0.99:
        return f"{number:.1%}"
    return short_value(name, number)


def metric_value(name: str, case: Case) -> Value:
    """The median over the seeds. A machine that was too small gives no value of performance."""
    of_performance = metric_definition(name).of_performance
    points = []
    for _, run in case.runs:
        if name in run.metrics and not (run.too_small and of_performance):
            points.append(SeedValue(run, run.metrics[name], is_lower_bound(name, run.metrics)))
    value = _median(name, points)
    if name == LOST and not all(counts_all_losses(point.run.metrics) for point in points):
        value = value._replace(text=f"at least {value.text}" if value.number else NONE_FOUND, is_bound=True)
    if 0 < len(points) < len(case.runs):
        return value.noted(_some_runs(len(points), case))
    if name == STALE and value.number == 0 and (highest := max(point.number for point in points)):
        return value.noted(f"up to {short_value(name, highest)}")
    return value


def refused_value(case: Case) -> Value:
    """The share of requests that a service refused."""
    return _median(ANSWERED, [SeedValue(run, refused_share(run)) for _, run in case.runs])


def slow_value(case: Case) -> Value:
    """The share of all requests that the case's cells call slow, in open loops."""
    points = []
    for index, (_, run) in enumerate(case.runs):
        harms = (harm for cell in case.cells for harm in cell.seeds[index].of_kinds("slow"))
        count = sum(harm.count for harm in harms if harm.throughput_ops_s is None)
        points.append(SeedValue(run, count / max(1, count, run.metrics.get("operations", 0))))
    return _median(STALE, points)


def lowest_rate_value(case: Case) -> Value:
    """The lowest throughput of a closed loop that the case's cells state, or else that of the whole run."""
    points = []
    for index, (_, run) in enumerate(case.runs):
        seeds = [cell.seeds[index] for cell in case.cells]
        stated = (shown for seed in seeds for shown in topics_of(seed).values() if shown.topic in ("outage", "slow"))
        harmed = (shown.harm.throughput_ops_s for shown in stated)
        rates = [*(rate for rate in harmed if rate is not None), *seeds[0].impact.usual_throughputs_ops_s.values()]
        if rates:
            points.append(SeedValue(run, min(*rates, run.metrics.get(THROUGHPUT, inf))))
    return _median(THROUGHPUT, points)


def _median(name: str, points: Sequence[SeedValue]) -> Value:
    spread = over_seeds((point.number for point in points), (point.is_bound for point in points))
    if spread is None:
        return Value()
    text = bounded(metric_text(name, spread.median), is_bound=spread.median_is_bound)
    return Value(text, spread.median, points=tuple(points), is_bound=spread.median_is_bound)


def outage_value(case: Case) -> Value:
    """The time without answers of the users who had the most, under all steps together."""
    if not any(run.impact and run.impact.users for _, run in case.runs):
        return Value()
    points = tuple(_outage_points(case))
    outages = filter(None, map(longest_outage, case.periods))
    outage = max(outages, key=lambda stated: stated.length_ms, default=None)
    if outage is None:
        return Value("0 s", 0, points=points)
    is_bound = outage.harm.lasts_to_end
    text = bounded(words.length_text(outage.length_ms), is_bound=is_bound)
    value = Value(text, outage.length_ms, outage.whom, points, is_bound)
    if len(outage.harm.spans_ms) > 1:
        value = value.noted(f"{len(outage.harm.spans_ms):,} bursts")
    return value.noted(_some_runs(outage.shown.runs, case))


def _outage_points(case: Case) -> Iterator[SeedValue]:
    periods = case.periods
    for index, (_, run) in enumerate(case.runs):
        outages = filter(None, (longest_outage(Result((cell.seeds[index],))) for cell in periods))
        outage = max(outages, key=lambda stated: stated.length_ms, default=None)
        yield SeedValue(run, outage.length_ms, outage.harm.lasts_to_end) if outage else SeedValue(run, 0)


def losses_in(case: Case) -> dict[Stated, list[Shown]]:
    """The phrases on losses and doubles at the end of a case, the known ones first."""
    losses: dict[Stated, list[Shown]] = {}
    for shown in case.cells[-1].shown:
        if stated := stated_by(shown.harm):
            losses.setdefault(stated, []).append(shown)
    return losses


def loss_value(loss: Stated, case: Case) -> Value:
    """The count that the case's cell states, if any run has this loss or doubling."""
    points = []
    for seed in case.cells[-1].seeds:
        harms = (harm for harm in seed.of_kinds(loss.kind) if stated_by(harm) == loss)
        points.append(SeedValue(seed.run[1], sum(harm.count for harm in harms)))
    phrases = losses_in(case).get(loss)
    if not phrases:
        is_checked = loss.kind == "doubled" or checks_losses(case.runs)
        return Value("0", 0, points=tuple(points)) if is_checked else Value("not checked")
    shown = phrases[0]
    count = shown.total
    if shown.harm.is_unknown:
        value = Value(f"{count:,} may be" if count else UNKNOWN)
    else:
        text = f"at least {count:,}" if shown.harm.is_lower_bound else f"{count:,}"
        value = Value(text, count, points=tuple(points), is_bound=shown.harm.is_lower_bound, is_bad=True)
    return value.noted(_some_runs(shown.runs, case))


def check_value(name: str, case: Case) -> Value:
    """The worst result of a check in any run."""
    return _result_value(case, lambda run: results_by_check(run).get(name))


def expectation_value(text: str, case: Case) -> Value:
    """The worst result of an expectation in any run."""
    return _result_value(
        case, lambda run: next((result_word(line.holds) for line in run.expect if line.text == text), None)
    )


def _result_value(case: Case, result_of: Callable[[Summary], str | None]) -> Value:
    results = [result for _, run in case.runs if (result := result_of(run))]
    if not results:
        return Value()
    failed = (results.count(FAILED) + results.count(EXPECTED_FAILURE)) / len(results)
    for result, text in RESULTS.items():
        if result in results:
            note = _some_runs(results.count(result), case)
            return Value(text, None if result == UNKNOWN else failed, note, is_bad=result != UNKNOWN)
    return Value("passes", 0)


def untested_value(case: Case) -> Value:
    """The faults of the steps that some run did not test."""
    by_run = [run.untested_steps for _, run in case.runs if run.untested_steps]
    if not by_run:
        return Value("none", 0)
    faults = list(dict.fromkeys(step.fault for steps in by_run for step in steps))
    return Value(words.some(faults), len(faults), _some_runs(len(by_run), case), is_bad=True)


def _some_runs(count: int, case: Case) -> str:
    return f"{count} of {len(case.runs)} runs" if 0 < count < len(case.runs) else ""

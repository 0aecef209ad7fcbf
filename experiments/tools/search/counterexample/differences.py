"""What is worse in a run with some faults than in the run of the same seed without them."""

from collections.abc import Iterator
from math import sqrt
from typing import Literal, NamedTuple

from splitbrain.experiments.measure.metrics.reading import is_lower_bound
from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.harms.cells.design_cell import at_the_end
from splitbrain.experiments.results.harms.cells.phrases import grave_text
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.check_results import other_expectations
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.readings import DOWNTIME, NO_ANSWERS, OUTAGE, metric_text
from splitbrain.experiments.results.overview.results import named_metrics
from splitbrain.experiments.results.store.harms import Harm
from splitbrain.experiments.results.store.summary import Effects, Summary
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.tools.search.counterexample.counts import ANSWERS, FAILED, Counts, differ, value_text

REPORTED_METRICS = {  # metric -> (sign of worse, smallest difference to report, smallest factor to report)
    "availability": (-1, 0.005, 1.0),
    "downtime_ms": (1, 50.0, 1.2),
    "longest_outage_ms": (1, 50.0, 1.2),
    "recovery_max_ms": (1, 50.0, 1.2),
    "latency_p99_ms": (1, 1.0, 1.2),
    "elections": (1, 1.0, 1.0),
}
NO_ANSWERS_NAME = "no answers"  # in the JSON
_COUNT_NAMES = {
    "no_answers_ms": "time without answers",
    "slow": "slow answers",
    "slow_wait_ms": "wait of slow answers",
    "answers": "answers",
}
"""A column's key -> the name of its difference in the JSON, where that is not the column's noun."""


class Difference(NamedTuple):
    """One figure that is worse with the faults."""

    kind: Literal["failure", "loss", "command", "outage", "count", "metric"]
    name: str  # a check, an expectation, `lost writes`, a command's title, `no answers`, a count or a metric
    value: float  # with the faults; 1 for a failure or a command
    value_without: float | None  # None if it is unknown
    text: str  # the same two in words: `total outage: 5 s`
    text_without: str  # `0 s`
    is_stated: bool = True  # false: only the JSON has it, since the total outage says the same

    @property
    def size(self) -> float:
        """In the figure's own unit; above 0."""
        return abs(self.value - (self.value_without or 0))

    @property
    def is_main(self) -> bool:
        """Whether it is about what users lose: guarantees, writes, commands or answers."""
        return self.kind not in ("count", "metric") or self.name in (FAILED.noun, "availability")

    def line(self, *, is_of_several: bool) -> str:
        """`total outage: 5 s with this fault, 0 s without it`."""
        faults, them = ("these faults", "them") if is_of_several else ("this fault", "it")
        joint = " and" if self.kind in ("failure", "command") else ","
        return f"{self.text} with {faults}{joint} {self.text_without} without {them}"


def differences(run: Run, without: Run) -> list[Difference]:
    """All that is worse in a run than in another, by enough to be reported. The gravest come first."""
    finders = _failures, _losses, _commands, _outages, _metrics
    return [difference for find in finders for difference in find(run, without)]


def count_differences(counts: Counts, without: Counts) -> Iterator[Difference]:
    """The columns of `why` in which a run is worse than another, except the losses, which `differences` has."""
    for column, value in counts.values.items():
        value_without = without.of(column)
        is_worse = value < value_without if column is ANSWERS else value > value_without
        if is_worse and not column.is_loss and differ(column, counts, without):
            text = f"{column.noun}: {value_text(column, value)}"
            name = _COUNT_NAMES.get(column.key, column.noun)
            yield Difference("count", name, value, value_without, text, value_text(column, value_without))


def failures(summary: Summary) -> list[str]:
    """The checks that found a run invalid, and the expectations that don't hold."""
    checks = [name for name, verdict in summary.verdicts.items() if verdict.valid is False]
    return checks + [line.text for line in summary.expect if line.holds is not True]


def results_of(run: Run) -> Iterator[tuple[str, str]]:
    """Each check, expectation and command, with a word for its result."""
    words: dict[object, str] = {True: "passes", False: "fails"}
    for name, verdict in run.summary.verdicts.items():
        yield f"check {name}", words.get(verdict.valid, "unknown")
    for line in other_expectations(run.summary.verdicts, run.summary.expect):
        yield line.text, words.get(line.holds, "unknown")
    for title, times in _done_by_command(run).items():
        yield title, "done" if all(times) else "not done"


def _failures(run: Run, without: Run) -> Iterator[Difference]:
    (_, summary), (_, summary_without) = run, without
    still = failures(summary_without)
    for failure in failures(summary):
        if failure not in still:
            yield Difference("failure", failure, 1, 0, f"{failure} fails", "passes")


def _losses(run: Run, without: Run) -> Iterator[Difference]:
    losses_without = _losses_by_name(without)
    for name, loss in _losses_by_name(run).items():
        other = losses_without.get(name)
        is_known = other is None or not other.is_unknown
        count_without = other.count if other and is_known else 0
        # Where writes are lost anyway, any step changes which ones. Such a count varies by about its square root.
        if loss.is_unknown or loss.count - count_without < max(1, sqrt(count_without)):
            continue
        text_without = grave_text(other) if other else "none"
        yield Difference("loss", name, loss.count, count_without if is_known else None, grave_text(loss), text_without)


def _losses_by_name(run: Run) -> dict[str, Harm]:
    """The losses that the end of a run's table states, by names such as `lost writes`. A proven one hides a doubt."""
    losses: dict[str, Harm] = {}
    for topic_harms in at_the_end([run]).grave_topics:
        if topic_harms.topic == "lost":
            fate = "overwritten" if topic_harms.harm.is_overwritten else "lost"
            losses.setdefault(f"{fate} {topic_harms.harm.item}s", topic_harms.harm)
    return losses


def _commands(run: Run, without: Run) -> Iterator[Difference]:
    """The operator's commands that both runs give equally often, and that only the second carries out in time."""
    done, done_without = _done_by_command(run), _done_by_command(without)
    for title, times in done.items():
        if not all(times) and done_without.get(title) == [True] * len(times):
            yield Difference("command", title, 1, 0, f"{title} is not done", "is done")


def _done_by_command(run: Run) -> dict[str, list[bool]]:
    """By a command's title, whether it was done in time, for each time that it was given."""
    _, summary = run
    done: dict[str, list[bool]] = {}
    for command in (summary.effects or Effects()).commands or ():
        done.setdefault(command.title, []).append(command.is_done_in_time)
    return done


def _outages(run: Run, without: Run) -> Iterator[Difference]:
    (length_ms, text), (without_ms, text_without) = _no_answers(run), _no_answers(without)
    if _is_worse(OUTAGE, length_ms, without_ms):
        yield Difference("outage", NO_ANSWERS_NAME, length_ms, without_ms, f"total outage: {text}", text_without)


def _no_answers(run: Run) -> tuple[float, str]:
    """A run's time without answers, in ms and in words."""
    metrics = run.summary.metrics
    if not (length_ms := metrics.get(NO_ANSWERS)):
        return 0, "0 s"
    return length_ms, bounded(time_text(length_ms, ROUGH), is_bound=is_lower_bound(NO_ANSWERS, metrics))


def _metrics(run: Run, without: Run) -> Iterator[Difference]:
    (plan, summary), (_, summary_without) = run, without
    for metric in REPORTED_METRICS:
        value, value_without = summary.metrics.get(metric), summary_without.metrics.get(metric)
        if value is None or value_without is None:  # such as the recovery time of a run without faults
            continue
        if _is_worse(metric, value, value_without):
            text = f"{with_margin(metric, metric, [plan])}: {metric_text(metric, [summary.metrics], precise_value)}"
            text_without = metric_text(metric, [summary_without.metrics], precise_value)
            is_stated = metric not in (DOWNTIME, OUTAGE) or metric in named_metrics([plan])
            yield Difference("metric", metric, value, value_without, text, text_without, is_stated)


def _is_worse(metric: str, value: float, without: float) -> bool:
    """Whether a metric is worse with the faults, by enough to be reported."""
    sign, least, factor = REPORTED_METRICS[metric]
    worse, better = (value, without) if sign > 0 else (without, value)
    return worse - better >= least and worse >= factor * better

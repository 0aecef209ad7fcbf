"""The numbers of a trade-off chart: for each metric, the designs' values over the seeds, and its limits."""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.measure.expect import Expectation, limited_percentile
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.metrics.reading import is_lower_bound
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.decision.decision import by_scenario_title
from splitbrain.experiments.results.decision.objectives import judged_value, limit_of, objectives_of
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.measured import metrics_named
from splitbrain.experiments.results.overview.readings import ANSWERED, P50, P99, STALE
from splitbrain.experiments.views.overview.tradeoff import LATENCY

Designs: TypeAlias = Mapping[str, Sequence[Run]]
"""The runs of each design, by its name."""

USUAL = (P99, STALE, ANSWERED, P50, LATENCY)  # offered first, after the metrics with limits


class LimitLine(NamedTuple):
    """A limit on a metric."""

    operator: str  # with the metric on its left
    bound: float  # in the metric's own unit
    variants: tuple[str, ...] = ()  # those that it applies to; () for all
    share: float | None = None  # of the runs in which it must hold; None for all


class Reading(NamedTuple):
    """One design's values of a metric. A latency is infinite if it falls on a request without an answer."""

    seeds: OverSeeds
    scenario: str = ""  # the one with the worst seed, if the design ran under several

    @property
    def lacks_seeds(self) -> bool:
        return self.seeds.known < self.seeds.runs


class Measure(NamedTuple):
    """What an axis can show."""

    metric: str
    title: str
    readings: Sequence[Reading | None]  # for each design; None if it lacks the metric
    limits: Sequence[LimitLine] = ()

    @property
    def tells_designs_apart(self) -> bool:
        return len({reading.seeds.median for reading in self.readings if reading}) > 1


class TradeOff(NamedTuple):
    """All that a chart needs, whichever two measures it shows."""

    names: Sequence[str]  # of the designs
    meets: Sequence[bool | None]  # for each design, whether it meets the expectations; None without a decision
    measures: Sequence[Measure]  # the first two are shown unless the reader chooses others

    @property
    def readings(self) -> list[Reading]:
        """Those of all measures and designs."""
        return [reading for measure in self.measures for reading in measure.readings if reading]


class _Subject(NamedTuple):
    """What a limit judges. Limits share an axis only if they judge the same values."""

    metric: str
    is_of_all_requests: bool
    scenarios: tuple[str, ...]


def trade_off(designs: Designs, meets: Mapping[str, bool], *, metrics: Sequence[str] = ()) -> TradeOff:
    """The measures of some designs: those in which they differ first, and among these the ones with limits.

    Args:
        meets: by a design's name, whether it meets the expectations; empty without a decision.
        metrics: those that come before all others, even if no design has them.
    """
    limited = [_measure(designs, subject.metric, lines) for subject, lines in _limits_by_subject(designs).items()]
    named = metrics_named((plan, summary.metrics) for runs in designs.values() for plan, summary in runs)
    titles = {measure.title for measure in limited}
    unlimited = [_measure(designs, metric, ()) for metric in dict.fromkeys((*USUAL, *named))]
    measures = [measure for measure in limited if any(measure.readings)]
    for measure in unlimited:
        if any(measure.readings) and measure.title not in titles:
            measures.append(measure)
    measures.sort(key=lambda measure: not measure.tells_designs_apart)
    _put_another_metric_second(measures)

    asked_for = []
    for metric in metrics:
        with_limits = (measure for measure in limited if measure.metric == metric)
        asked_for.append(next(with_limits, None) or _measure(designs, metric, ()))
    others = [measure for measure in measures if measure not in asked_for]
    return TradeOff(list(designs), [meets.get(name) for name in designs], [*asked_for, *others])


def _put_another_metric_second(measures: list[Measure]) -> None:
    """Two availabilities rise and fall together, so they show no trade-off."""
    for index, measure in enumerate(measures):
        is_another = MetricName.parse(measure.metric).metric != MetricName.parse(measures[0].metric).metric
        if is_another and measure.tells_designs_apart:
            measures.insert(1, measures.pop(index))
            return


def _limits_by_subject(designs: Designs) -> dict[_Subject, list[Expectation]]:
    """The objectives that compare one metric with a constant, in the order of the file."""
    plans = [plan for runs in designs.values() for plan, _ in runs]
    lines = {line.text: line for plan in plans for line in objectives_of(plan)}
    by_subject: dict[_Subject, list[Expectation]] = {}
    for line in lines.values():
        if limit := limit_of(line):
            subject = _Subject(limit.name, limited_percentile(line.claim) is not None, line.scenarios)
            by_subject.setdefault(subject, []).append(line)
    return by_subject


def _measure(designs: Designs, metric: str, lines: Sequence[Expectation]) -> Measure:
    """A metric as `lines` judge it, which all have one subject; without any, as it was measured."""
    line = lines[0] if lines else None
    limits = _limit_lines(lines)
    is_low_worse = _is_low_worse(metric, limits)
    readings = []
    for runs in designs.values():
        judged_runs = _in_scope(runs, lines) if line and line.scenarios else runs
        readings.append(_worst_reading(judged_runs, metric, line, is_low_worse=is_low_worse))
    title = with_margin(title_of(metric), metric, (plan for runs in designs.values() for plan, _ in runs))
    if line and line.references[0].of_answers:
        title += " of answered requests"
    if line and line.scenarios:
        title += f" under {', '.join(line.scenarios)}"
    return Measure(metric, title, readings, limits)


def _is_low_worse(metric: str, limits: Sequence[LimitLine]) -> bool:
    if limits:
        return limits[0].operator in (">", ">=")
    return metric_definition(metric).better == "higher"


def _limit_lines(lines: Iterable[Expectation]) -> list[LimitLine]:
    limits = []
    for line in lines:
        if limit := limit_of(line):
            limits.append(LimitLine(limit.operator, limit.bound, line.variants, line.share))
    return limits


def _in_scope(runs: Sequence[Run], lines: Sequence[Expectation]) -> list[Run]:
    """The runs to which one of these lines applies."""
    return [run for run in runs if any(line in lines for line in objectives_of(run.plan))]


def _worst_reading(runs: Sequence[Run], metric: str, line: Expectation | None, *, is_low_worse: bool) -> Reading | None:
    """The values in the scenario with the worst seed, so that their range ends at the value that decides."""
    readings = []
    for scenario, of_scenario in by_scenario_title(runs).items():
        values = [judged_value(line, summary) if line else summary.metrics.get(metric) for _, summary in of_scenario]
        bounds = [is_lower_bound(metric, summary.metrics) for _, summary in of_scenario]
        if seeds := over_seeds(values, bounds):
            readings.append(Reading(seeds, scenario))
    if is_low_worse:
        return min(readings, key=lambda reading: (reading.seeds.low, reading.seeds.median), default=None)
    return max(readings, key=lambda reading: (reading.seeds.high, reading.seeds.median), default=None)

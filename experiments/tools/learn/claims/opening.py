"""The top of a chapter: the answer to its question, and the picture that shows it. Both come from the runs."""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import Plan, plain_text
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import short_value, title_of
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds, statistic_name
from splitbrain.experiments.results.judge.judge import group_runs
from splitbrain.experiments.results.overview.readings import over_runs
from splitbrain.experiments.results.store.lag import exact_metrics
from splitbrain.experiments.tools.learn.claims.chapter import Bar, Chapter, Chart
from splitbrain.experiments.tools.learn.claims.judged import JudgedRow
from splitbrain.experiments.tools.learn.claims.runs import Runs
from splitbrain.experiments.views.report.cluster_picture import cluster_picture
from splitbrain.experiments.views.report.markup import Child, Markup, h

UNCONFIRMED = "These runs do not confirm the expected answer."
SHARE = "share"  # the scale of the bars of statements


class Reading(NamedTuple):
    """What the runs measured for a bar."""

    bar: Bar
    values: OverSeeds
    number: Callable[[float], str]

    @property
    def scale(self) -> str:
        """Bars with the same scale have the same length for the same value, in all charts of a chapter."""
        return SHARE if self.bar.statement else MetricName.parse(self.bar.metric).metric


def answer(chapter: Chapter, row: JudgedRow, runs: Runs) -> str:
    """The chapter's answer if the runs confirm it, else UNCONFIRMED."""
    judged = (expect.judge_group(expect.parse(line), group_runs(runs))[0] for line in chapter.shown_by)
    is_confirmed = not row.lost and row.headline_verdict == "holds" and all(holds is True for holds in judged)
    return chapter.answer if is_confirmed else UNCONFIRMED


def picture(chapter: Chapter, row: JudgedRow, runs: Runs) -> Markup:
    """The chapter's charts, or its Venn diagram. Variants that were not run, as some on Ray, are left out."""
    if chapter.checks:
        return _venn(chapter.checks, runs)
    charts = [(chart, _readings(chapter.bars(chart), row, runs)) for chart in chapter.charts]
    ends: dict[str, float] = {}
    for chart, readings in charts:
        shown = [reading for reading in readings.values() if reading]
        end = max((max(reading.values.high, _limit(chart, reading) or 0) for reading in shown), default=0)
        for reading in shown:
            ends[reading.scale] = max(ends.get(reading.scale, 0), end)
    return h("div", [_chart(chart, readings, ends) for chart, readings in charts if readings], cls="charts")


def cluster(chapter: Chapter, plan: Plan) -> Markup | None:
    """The servers of the chapter's service, and the round trips between their regions. None for a single region."""
    whole = topology_of(plan)
    service = chapter.service or next(iter(whole.services))
    regions = [whole.regions[server] for server in whole.services[service]]
    if len(set(regions)) < 2:
        return None
    caption = h("figcaption", h("h3", "Round trips"), h("span", plan.variant, cls="key"))
    return h("figure", caption, cluster_picture(plan, Topology.of({service: regions})))


def _readings(bars: Mapping[str, Bar], row: JudgedRow, runs: Runs) -> dict[str, Reading | None]:
    """The readings by label; None where the runs have no value."""
    return {
        label: _of_statement(bar, row) if bar.statement else _of_metric(bar, selected)
        for label, bar in bars.items()
        if (selected := runs if bar.statement else _selected(bar, runs))
    }


def _selected(bar: Bar, runs: Runs) -> Runs:
    return [
        (plan, summary)
        for plan, summary in runs
        if (plan.variant, tuple(map(plain_text, plan.matrix.values()))) == (bar.variant, bar.matrix)
    ]


def _of_metric(bar: Bar, runs: Runs) -> Reading | None:
    values = over_runs(bar.metric, [exact_metrics(summary) for _, summary in runs])
    return Reading(bar, values, partial(short_value, bar.metric)) if values else None


def _of_statement(bar: Bar, row: JudgedRow) -> Reading | None:
    on_first_fabric = next(iter(row.statements.values()))
    statement = next(statement for statement in on_first_fabric if statement.says == bar.statement)
    values = over_seeds([statement.measured])
    return Reading(bar, values, lambda _: statement.shown_by) if values else None


def _limit(chart: Chart, reading: Reading) -> float | None:
    """The chart's limit, in the unit of the bar's metric."""
    if chart.limit is None:
        return None
    return expect.quantity(str(chart.limit)).value / expect.reference(reading.bar.metric).in_base_units(1)


def _chart(chart: Chart, readings: Mapping[str, Reading | None], ends: Mapping[str, float]) -> Markup:
    shown = [reading for reading in readings.values() if reading]
    metrics = dict.fromkeys(reading.scale for reading in shown if reading.scale != SHARE)
    about = [*map(title_of, metrics), statistic_name(max((reading.values.runs for reading in shown), default=0))]
    rows = [
        [h("span", label, " ", _variant(reading), cls="name"), _track(chart, reading, ends) if reading else _no_value()]
        for label, reading in readings.items()
    ]
    limit = None
    if shown and (value := _limit(chart, shown[0])) is not None:
        label = h("span", shown[0].number(value), style=f"left:{_percent(value, ends[shown[0].scale])}")
        limit = h("div", label, cls="track limit")
    caption = h("figcaption", h("h3", chart.title), h("span", ", ".join(filter(None, about)), cls="key"))
    return h("figure", caption, h("div", rows, limit, cls="bars"))


def _variant(reading: Reading | None) -> Markup | None:
    """The variant's name, which the chapter's text and commands use."""
    return h("code", reading.bar.variant) if reading and reading.bar.variant else None


def _no_value() -> Markup:
    return h("div", h("span", "no value", cls="value"), cls="track")


def _track(chart: Chart, reading: Reading, ends: Mapping[str, float]) -> Markup:
    """A bar up to the median, a whisker over the range of the runs, the limit, and the value as text."""
    values, end, limit = reading.values, ends[reading.scale], _limit(chart, reading)
    is_above = limit is not None and reading.number(values.median) != reading.number(limit) and values.median > limit
    parts: list[Child] = []
    if values.median:
        parts.append(h("i", cls="fill above" if is_above else "fill", style=f"width:{_percent(values.median, end)}"))
    if values.low < values.high:
        span = f"left:{_percent(values.low, end)};width:{_percent(values.high - values.low, end)}"
        parts.append(h("i", cls="range", style=span))
    if limit is not None:
        parts.append(h("i", cls="line", style=f"left:{_percent(limit, end)}"))
    spread = values.spread_text(reading.number)
    text = [values.median_text(reading.number), h("small", spread) if spread else None]
    return h("div", parts, h("span", text, cls="value", style=f"left:{_percent(values.high, end)}"), cls="track")


def _percent(value: float, end: float) -> str:
    return f"{100 * value / end if end else 0:.1f}%"


def _venn(checks: Sequence[str], runs: Runs) -> Markup:
    """Two overlapping sets, one for each check, with the variants that passed it in all runs."""
    areas: dict[tuple[bool | None, ...], list[str]] = {}
    for variant in dict.fromkeys(plan.variant or "" for plan, _ in runs):
        verdicts = [summary.verdicts for plan, summary in runs if plan.variant == variant]
        passed = tuple(_passed([run[check].valid if check in run else None for run in verdicts]) for check in checks)
        areas.setdefault(passed, []).append(variant)
    inside = {(True, False): "first", (True, True): "both", (False, True): "second"}
    outside = [
        f"{variant}: {'a check is unknown' if None in passed else 'both checks failed'}"
        for passed, variants in areas.items()
        if passed not in inside
        for variant in variants
    ]
    sets = [h("div", h("b", check), cls=f"set {side}") for check, side in zip(checks, ("first", "second"), strict=True)]
    members = [h("div", [h("code", name) for name in areas.get(key, ())], cls=area) for key, area in inside.items()]
    caption = h("figcaption", h("h3", "The checks that each variant passed"))
    return h("figure", caption, h("div", sets, members, cls="venn"), [h("p", text, cls="note") for text in outside])


def _passed(verdicts: Sequence[bool | str | None]) -> bool | None:
    """False if a check failed in some run, True if it passed in all, else None."""
    return False if False in verdicts else all(valid is True for valid in verdicts) or None

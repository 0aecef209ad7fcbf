"""The page of several runs: a group by its variants, or named sides. The first side is the baseline."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from types import MappingProxyType
from typing import Any, NamedTuple

from splitbrain.experiments.compare.answer.verdict import verdict_sentences
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.compare.sides.apart import with_distinct_names
from splitbrain.experiments.compare.sides.pairing import Runs, by_point
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.define.plan import point_name
from splitbrain.experiments.define.plan.scenarios import has_designs
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out_in
from splitbrain.experiments.results.decision.decision import Decision
from splitbrain.experiments.results.harms.cells.statements import untested_count
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.broken import untested_in
from splitbrain.experiments.results.overview.results import Overview
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.designs.screen import DesignScreen
from splitbrain.experiments.views.designs.sides import ShownTable
from splitbrain.experiments.views.overview.leader_groups import leader_lines
from splitbrain.experiments.views.report import changes, first_screen, harms_view, overlay, side_sections, verdicts
from splitbrain.experiments.views.report.budgets_view import budgets_section
from splitbrain.experiments.views.report.checks_table import checks_table
from splitbrain.experiments.views.report.decision_view import decision_view
from splitbrain.experiments.views.report.design_charts import design_charts
from splitbrain.experiments.views.report.design_view import blocks_view, design_view
from splitbrain.experiments.views.report.elements import caveat, note
from splitbrain.experiments.views.report.group_outcome import GroupOutcome, group_outcome
from splitbrain.experiments.views.report.markup import Child, Markup, h, with_code
from splitbrain.experiments.views.report.page import Page, Section, details_section, optional_section
from splitbrain.experiments.views.report.scene import scene
from splitbrain.experiments.views.report.tally import is_ok
from splitbrain.experiments.views.report.tradeoff.figure import overview_figure
from splitbrain.experiments.views.report.users_view import users_compared
from splitbrain.experiments.views.report.words import as_sentence

MOST_SCENES = 12  # sides with strips


class Drawn(NamedTuple):
    """What was read from the runs' recordings, by the id of a run. A large group has only some."""

    pages: Mapping[str, str] = MappingProxyType({})  # the addresses of the runs' own pages
    timelines: Mapping[str, overlay.Timeline] = MappingProxyType({})
    scenes: Mapping[str, dict[str, Any]] = MappingProxyType({})
    notes: Sequence[str] = ()  # sentences on what is left out


class PageOptions(NamedTuple):
    """What the command adds to the sides of a page."""

    commands: dict[str, str]  # what a suggested command does -> the command
    lost: Sequence[str] = ()  # a line for each run that the sides lack
    metrics: Sequence[str] = ()  # those that are compared, in place of the usual ones
    sort: Sequence[str] = ()  # the values of `--sort`, for the table of designs
    is_baseline_chosen: bool = False  # the user named the baseline, so that a table of designs has outcomes
    selection: str = ""  # which filters chose the runs, and how many designs they left out


class ComparedSides(NamedTuple):
    """The sides of a page, and how they compare."""

    columns: Sequence[Runs]  # see `columns_of`
    comparison: Comparison | None  # None unless two sides are compared
    left_out: Sequence[str]  # sentences on the sides that it lacks
    designs: tuple[DesignTable, DesignScreen] | None  # of three or more sides
    decision: Decision | None  # with all its budgets

    @property
    def decided(self) -> set[str]:
        """The texts of the expectations whose results are in the table of the decision."""
        results = self.decision.results if self.decision else ()
        return {result.line.text for result in results}


class SideTables(NamedTuple):
    """What was counted from the requests of the sides."""

    periods: Sequence[ShownTable]
    numbers: Sequence[ShownTable]  # without cells; none if `periods` have those rows
    by_users: Comparison | None  # only its `users` are shown
    curves: list[dict[str, Any]]  # the distribution of each side's waits


def sides_page(compared: ComparedSides, tables: SideTables, drawn: Drawn, *, options: PageOptions) -> Page:
    """The whole page: the answer, then the charts over time, the checks and the details."""
    columns, comparison, left_out, designs, decision = compared
    runs = [run for column in columns for run in column.runs]
    outcome = group_outcome(runs, options.lost)
    strips, strip_data = _strips(columns, drawn.scenes)
    results = first_screen.overview_of(columns, is_group_ok=outcome.is_met)
    figures = first_screen.figures(results, users_compared(tables.by_users) if tables.by_users else None)
    changed = changes.details(comparison) if comparison else []
    has_many = designs is not None
    cells = [harms_view.drawn(table, title=title) for title, table in tables.periods]
    numbers = harms_view.numbers(tables.numbers)
    periods_title = "Periods" if cells else "Metrics"
    asked_for = None if has_many else first_screen.asked_for(results)  # the table of designs has them
    periods = optional_section("harms", periods_title, *cells, *numbers, asked_for, cls="answer")
    sections = [
        *(periods + strips if has_many else strips + periods),
        *([Section("time", "Over time", overlay.section(runs, drawn.timelines))] if drawn.timelines else []),
        *optional_section("checks", "Checks", checks_table(columns, drawn.pages), outcome.tables()),
        *side_sections.charts(columns, tables.curves, has_decision=decision is not None),
        details_section(figures, changed, side_sections.details(columns, options.commands, drawn.pages)),
    ]
    title = ", ".join(dict.fromkeys(run.plan.experiment for run in runs))
    state = state_of(results, outcome, first_screen.judged_runs(columns).values())
    against = changes.sides_text(comparison) if comparison else None
    has_checks = any(run.summary and run.summary.verdicts for run in runs)
    failures = first_screen.failures(columns, drawn.pages, stated=compared.decided)
    answer = (
        answer_of(results, compared, outcome),
        failures,
        overview_figure(columns) if has_many and not decision else None,
        blocks_and_charts(compared, drawn.pages),
        map(caveat, (*caveats_of(columns, compared), *left_out, *drawn.notes)),
    )
    checks_fact = None if has_checks else "no checks"
    if decision:
        heading = first_screen.heading(title, [results.facts, checks_fact], runs, selection=options.selection)
        head = decision_head(decision, heading, compared, outcome)
        sections[:0] = sections_after_decision(decision, answer)
    else:
        facts = [against, first_screen.only_design(runs), results.facts, checks_fact, state]
        heading = first_screen.heading(title, facts, runs, selection=options.selection)
        head = h("header", heading, answer, cls="head answer")
    data = {"curves": tables.curves, "overlay": overlay.data(columns, drawn.timelines, drawn.pages), **strip_data}
    return Page(title=f"{title}, {counted(len(runs), 'run')}", head=head, sections=sections, data=data)


def decision_head(decision: Decision, heading: Child, compared: ComparedSides, outcome: GroupOutcome) -> Markup:
    """The decision, with all else that is amiss. A design that it rejects is a result, and so gets no banner."""
    problems = [h("p", with_code(line), cls="unmet") for line in outcome.without(compared.decided).problems]
    return decision_view(decision, heading, (problems, map(caveat, _untested(compared.columns))))


def sections_after_decision(decision: Decision, answer: Child) -> list[Section]:
    """The error budgets, and the answer with which the page would otherwise begin."""
    return [*budgets_section(decision), *optional_section("comparison", "Comparison", answer, cls="answer")]


def columns_of(sides: Sequence[Runs], comparison: Comparison | None) -> list[Runs]:
    """The sides under their titles. One with several variants is split, since no client saw a median over them."""
    has_all = comparison and len(comparison.sides) == len(sides)
    titles = [side.title for side in comparison.sides] if comparison and has_all else name_sides(sides).screen_titles
    columns = []
    for side, title in zip(sides, titles, strict=True):
        points: dict[str, list[StoredRun]] = {}
        for _, runs in by_point(with_distinct_names(side.runs)):
            points.setdefault(point_name(without_seed_axis(runs[0].plan)), []).extend(runs)
        short = short_names(without_seed_axis(runs[0].plan) for runs in points.values())
        for name, runs in points.items():
            columns.append(Runs(title if len(points) == 1 else _point_title(title, short[name]), runs))
    return columns


def _point_title(side: str, point: str) -> str:
    return point if point.startswith(f"{side} ") else f"{side}: {point}"


def answer_of(results: Overview, compared: ComparedSides, outcome: GroupOutcome) -> Child:
    """Why the runs are not ok, and then the sentence on two sides, or the table of more."""
    problems: list[Markup] = []
    banner: Child = None
    if not compared.decision:  # which states what is amiss
        problems = [h("p", with_code(line), cls="unmet") for line in outcome.problems]
        banner = _banner(results, compared.columns, outcome, problems=problems)
    comparison = compared.comparison
    if comparison is None:
        return banner
    is_of_group = is_of_one_group(comparison)
    if compared.designs:
        table, screen = compared.designs
        amiss = banner if is_of_group else problems
        return amiss, design_view(table, screen), changes.warnings(comparison)
    requested = changes.requested(comparison) if comparison.requested else None
    settings = _settings_beside_titles(comparison, is_of_group=is_of_group)
    if is_of_group or compared.decision:
        sentences = [h("p", line) for line in verdict_sentences(comparison)]
        verdict = h("div", sentences, id="verdict") if sentences else None
        return banner, verdict, settings, changes.warnings(comparison), requested
    return changes.verdict(comparison), settings, problems, requested


def blocks_and_charts(compared: ComparedSides, pages: Mapping[str, str]) -> list[Markup | None]:
    """What explains the table of designs; nothing if there is none."""
    if not compared.designs:
        return []
    table, screen = compared.designs
    is_by_period = not any(row.has_failures for row in table.rows)
    return [blocks_view(screen, is_by_period=is_by_period), design_charts(table, pages)]


def _settings_beside_titles(comparison: Comparison, *, is_of_group: bool) -> Child:
    """What differs between two sides beyond their titles, such as tags. A group's file explains its variants."""
    assert comparison.names is not None  # only a point has none
    titles, texts = comparison.names.screen_titles, []
    for setting in comparison.names.settings:
        is_in_titles = all(word in title for word, title in zip(setting.words, titles, strict=True))
        if not is_in_titles and (setting.is_axis or not is_of_group):
            texts.append(f"{setting.title} ({', '.join(setting.texts)})")
    return note(f"{' and '.join(titles)} differ in {some(texts)}.") if texts else None


def is_of_one_group(comparison: Comparison) -> bool:
    """Whether the sides are designs of one group, which get the answer of `run`."""
    runs = [run for of_side in comparison.runs.values() for run in of_side]
    return len({run.origin.group for run in runs}) == 1 and has_designs(run.plan for run in runs)


def _banner(results: Overview, columns: Sequence[Runs], outcome: GroupOutcome, *, problems: Sequence[Child]) -> Child:
    if results.ok and not problems:
        return None
    if not outcome.is_complete:
        return verdicts.banner("unsure", "Not complete:", f"{results.verdict}.", problems)
    are_ok = [is_ok(run) for _, runs in columns for run in runs]
    sentence = f"{are_ok.count(False):,} of {counted(len(are_ok), 'run')} did not pass."
    if all(are_ok):
        sentence = "each run passed, but the group as a whole did not."
    return verdicts.banner("bad", "Not ok:", sentence, problems)


def state_of(results: Overview, outcome: GroupOutcome, cases: Iterable[Sequence[Run]]) -> Markup:
    """`16 of 16 runs ok`. `cases` are as for `untested_count`."""
    untested = untested_count(cases)
    state = "bad" if not results.ok else "unsure" if outcome.problems or untested else "ok"
    return h("b", results.verdict + untested, cls=f"word {state}", id="ok")


def _strips(columns: Sequence[Runs], scenes: Mapping[str, dict[str, Any]]) -> tuple[list[Section], dict[str, Any]]:
    by_name = {name: [scenes[run.origin.run] for run in runs if run.origin.run in scenes] for name, runs in columns}
    if not (names := [name for name, of_runs in by_name.items() if of_runs]):
        return [], {}
    markup, data = scene({name: by_name[name] for name in names[:MOST_SCENES]})
    more = f"The timelines show the first {MOST_SCENES} of {len(names)} designs." if len(names) > MOST_SCENES else None
    return [Section("strips", "What happened", h("div", markup, note(more)))], data


def caveats_of(columns: Sequence[Runs], compared: ComparedSides) -> Iterator[str]:
    """What limits the meaning of the results."""
    summaries = {name: [run.summary for run in runs if run.summary] for name, runs in columns}
    if not compared.decision:  # which has them beside it
        yield from _untested(columns)
    yield from map(as_sentence, leader_lines(summaries))
    ran_out = clients_ran_out_in({name: side_sections.measured(runs) for name, runs in columns})
    if ran_out and not compared.comparison:  # which has its own warning
        yield f"Note: {ran_out}."


def _untested(columns: Sequence[Runs]) -> list[str]:
    untested = untested_in((run.plan, run.summary) for _, runs in columns for run in runs)
    return [f"Untested: {'; '.join(untested)}."] if untested else []

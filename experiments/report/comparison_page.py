"""The page of several runs: a group by its variants, or named sides. The first side is the baseline."""

from collections.abc import Iterator, Mapping, Sequence
from types import MappingProxyType
from typing import Any, NamedTuple

from splitbrain.experiments.compare.builder import compare_sides
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs import verdict_on_designs
from splitbrain.experiments.compare.sides import MOST_SIDES, NewestRuns, Runs, by_point
from splitbrain.experiments.compare.tables import shown_tables
from splitbrain.experiments.harms.table import HarmTable, untested_count
from splitbrain.experiments.metrics.client_waits import clients_ran_out_in
from splitbrain.experiments.overview.broken import untested_in
from splitbrain.experiments.overview.leader_groups import leader_lines
from splitbrain.experiments.overview.results import Overview
from splitbrain.experiments.overview.stored import with_users
from splitbrain.experiments.plan.short_names import short_names
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.report import changes, first_screen, harms_view, overlay, side_sections, verdicts
from splitbrain.experiments.report.checks_table import checks_table
from splitbrain.experiments.report.curve import curve_chart
from splitbrain.experiments.report.group_outcome import GroupOutcome, group_outcome
from splitbrain.experiments.report.markup import Child, Markup, h, with_code
from splitbrain.experiments.report.page import Page, Section, details_section
from splitbrain.experiments.report.scene import scene
from splitbrain.experiments.report.users_view import users_alone, users_compared
from splitbrain.experiments.store import StoredRun

MOST_SCENES = 12  # sides with strips


class Drawn(NamedTuple):
    """What was read from the runs' recordings, by the id of a run. A large group has only some."""

    pages: Mapping[str, str] = MappingProxyType({})  # the addresses of the runs' own pages
    timelines: Mapping[str, overlay.Timeline] = MappingProxyType({})
    scenes: Mapping[str, dict[str, Any]] = MappingProxyType({})
    notes: Sequence[str] = ()  # sentences on what is left out


def sides_of_group(runs: Sequence[StoredRun], lost: Sequence[str]) -> list[Runs]:
    """A side for each variant and matrix point. If no run is lost, a resumed sweep has repeated each unfinished one."""
    return by_point(runs if lost else [run for run in runs if run.state == "complete"] or runs)


def sides_page(
    sides: Sequence[Runs],
    commands: dict[str, str],
    drawn: Drawn,
    *,
    lost: Sequence[str] = (),
    metrics: Sequence[str] = (),
) -> Page:
    """The whole page: the answer, then the charts over time, the checks and the details.

    Args:
        lost: a line for each run that the sides lack.
        metrics: those that are compared, in place of the usual ones.
    """
    sides = list(map(completed, sides))
    comparison, left_out = _compared(sides, metrics)
    columns = columns_of(sides, comparison)
    runs = [run for column in columns for run in column.runs]
    outcome = group_outcome(runs, lost)
    strips, strip_data = _strips(columns, drawn.scenes)
    curves = side_sections.latency_curves_of(columns, drawn.timelines)
    checks = [part for part in (checks_table(columns, drawn.pages), outcome.tables()) if part]
    results = first_screen.overview_of(columns, is_group_ok=outcome.is_met)
    figures = first_screen.figures(results, users_compared(comparison) if comparison else users_alone(*columns[0]))
    changed = changes.details(comparison) if comparison else []
    sections = [
        *([Section("strips", "What happened", strips)] if strips else []),
        *([Section("time", "Over time", overlay.section(runs, drawn.timelines))] if drawn.timelines else []),
        *([Section("checks", "Checks", h("div", h("h2", "Checks"), checks))] if checks else []),
        *side_sections.charts(columns, curves),
        details_section(figures, changed, side_sections.details(columns, commands, drawn.pages)),
    ]
    title = ", ".join(dict.fromkeys(run.plan.experiment for run in runs))
    caveats = (*caveats_of(columns, comparison), *left_out, *drawn.notes)
    notes = [h("p", with_code(caveat), cls="note caveat") for caveat in caveats]
    state = state_of(results, outcome, [first_screen.harms_of(columns)])
    heading = first_screen.heading(title, _facts(results, comparison, state), runs)
    answer = _answer(results, columns, comparison, outcome=outcome, pages=drawn.pages)
    head = h("header", heading, answer, notes, cls="head answer")
    data = {"curves": curves, "overlay": overlay.data(columns, drawn.timelines, drawn.pages), **strip_data}
    return Page(title=f"{title}, {counted(len(runs), 'run')}", head=head, sections=sections, data=data)


def completed(side: Runs) -> Runs:
    """The side with the users and harms of an earlier release's runs, so that a page derives them only once."""
    runs = list(map(with_users, side.runs))
    return side._replace(runs=NewestRuns(runs, side.runs.left_out) if isinstance(side.runs, NewestRuns) else runs)


def _compared(sides: Sequence[Runs], metrics: Sequence[str]) -> tuple[Comparison | None, list[str]]:
    """The comparison of the sides that have a complete run, if two have, and sentences on the others."""
    whole = [side for side in sides if any(run.state == "complete" for run in side.runs)]
    notes = [f"{side.name} has no complete run, so it is not compared." for side in sides if side not in whole]
    if len(whole) > MOST_SIDES:
        notes.append(f"The comparison covers the first {MOST_SIDES} of {len(whole)} sides.")
    comparison = compare_sides(whole[:MOST_SIDES], metrics=metrics, brief=True) if len(whole) > 1 else None
    return comparison, notes if len(sides) > 1 else []


def columns_of(sides: Sequence[Runs], comparison: Comparison | None) -> list[Runs]:
    """The sides under their titles. One with several variants is split, since no client saw a median over them."""
    titles: dict[str, list[str]] = {}
    for compared in comparison.sides if comparison else ():
        titles.setdefault(compared.name, []).append(compared.title)
    columns, short = [], short_names(run.plan for side in sides for run in side.runs)
    for side in sides:
        title, points = (titles.get(side.name) or [short.get(side.name, side.name)]).pop(0), by_point(side.runs)
        columns += [Runs(f"{title}: {short[name]}" if len(points) > 1 else title, runs) for name, runs in points]
    return columns


def _answer(
    results: Overview,
    columns: Sequence[Runs],
    comparison: Comparison | None,
    *,
    outcome: GroupOutcome,
    pages: Mapping[str, str],
) -> Child:
    runs = [run for column in columns for run in column.runs]
    are_designs = len({run.origin.group for run in runs}) == 1 and len(by_point(runs)) == len(columns)
    chosen = None if are_designs else comparison  # the designs of one group get the answer of `run`
    compared = shown_tables(chosen, full=True) if chosen else []
    harms = None if compared else first_screen.harms_of(columns)
    lines = verdict_on_designs(runs) if are_designs else []
    return (
        curve_chart(results.curve, columns, pages) if results.curve else None,
        verdict_of(results, chosen, outcome, lines),
        changes.warnings(comparison) if comparison and not chosen else None,
        [harms_view.drawn(table, title=title) for title, table in compared],
        first_screen.harms_table(harms),
        first_screen.asked_for(results),
        first_screen.failures(columns, pages),
    )


def _facts(results: Overview, comparison: Comparison | None, state: Markup) -> list[Child]:
    sides = changes.sides_text(comparison) if comparison else None
    return [sides, first_screen.facts_of(results), None if results.checks else "no checks", state]


def state_of(results: Overview, outcome: GroupOutcome, tables: Sequence[HarmTable | None]) -> Markup:
    """`16 of 16 runs ok`."""
    untested = untested_count(*filter(None, tables))
    state = "bad" if not results.ok else "unsure" if outcome.problems or untested else "ok"
    return h("b", results.verdict + untested, cls=f"word {state}", id="ok")


def verdict_of(results: Overview, comparison: Comparison | None, outcome: GroupOutcome, lines: Sequence[str]) -> Child:
    """The verdict on chosen sides, or else these lines on a group's designs. And why a group is not ok."""
    problems = [h("p", with_code(line), cls="unmet") for line in outcome.problems]
    if comparison:
        return changes.verdict(comparison), problems
    verdict = harms_view.verdict(lines)
    if results.ok and not problems:
        return verdict
    if outcome.is_complete:
        return verdicts.banner("bad", "Not ok", f"{results.verdict}.", problems), verdict
    return verdicts.banner("unsure", "Not complete", f"{results.verdict}.", problems), verdict


def _strips(columns: Sequence[Runs], scenes: Mapping[str, dict[str, Any]]) -> tuple[Markup | None, dict[str, Any]]:
    by_name = {name: [scenes[run.origin.run] for run in runs if run.origin.run in scenes] for name, runs in columns}
    if not (names := [name for name, of_runs in by_name.items() if of_runs]):
        return None, {}
    markup, data = scene({name: by_name[name] for name in names[:MOST_SCENES]})
    note = f"The strips show the first {MOST_SCENES} of {len(names)} sides." if len(names) > MOST_SCENES else None
    return h("div", markup, h("p", note, cls="note") if note else None), data


def caveats_of(columns: Sequence[Runs], comparison: Comparison | None) -> Iterator[str]:
    """What limits the meaning of the results."""
    summaries = {name: [run.summary for run in runs if run.summary] for name, runs in columns}
    if untested := untested_in((run.plan, run.summary) for _, runs in columns for run in runs):
        yield f"Untested: {'; '.join(untested)}."
    yield from (f"{line[0].upper()}{line[1:]}." for line in leader_lines(summaries))
    ran_out = clients_ran_out_in({name: side_sections.measured(runs) for name, runs in columns})
    if ran_out and not comparison:  # which has its own warning
        yield f"Note: {ran_out}."

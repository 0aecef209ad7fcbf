"""The screen of a group whose designs ran under scenarios."""

import shlex
from collections.abc import Iterable, Iterator, Sequence

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.define.plan.repeatable import why_no_changes
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out
from splitbrain.experiments.results.judge.group import GroupJudgement
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.results.overview.check_results import EXPECTED_FAILURE
from splitbrain.experiments.results.overview.formatting import first_few
from splitbrain.experiments.results.overview.results import fabrics_text, verdict_of
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.summary import untested_line
from splitbrain.experiments.results.survival.table import Place, Survival
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.overview.claim_words import unmet_lines
from splitbrain.experiments.views.scenarios import words
from splitbrain.experiments.views.scenarios.lines import fitted_lines
from splitbrain.experiments.views.tables.layout import wrapped
from splitbrain.experiments.views.tables.lines import table_lines
from splitbrain.experiments.views.tables.table import HarmTable
from splitbrain.experiments.views.terminal.ending import NO_ENDING, Ending
from splitbrain.experiments.views.terminal.fitting import Lines, print_lines
from splitbrain.experiments.views.terminal.group_view import more_and_page, store_option_of
from splitbrain.experiments.views.terminal.harms_view import whole_width
from splitbrain.experiments.views.terminal.run_view import print_claims
from splitbrain.experiments.views.terminal.screen_notes import heading, met_lines

MOST_LIMITS = 3  # `show` has all


def print_survival(
    out: Console,
    done: Sequence[Finished],
    group: str,
    together: GroupJudgement,
    *,
    total: int,
    table: Survival,
    harms: HarmTable | None,
    is_full: bool = False,
    more: Lines = (),
    ending: Ending = NO_ENDING,
) -> None:
    """Print the table of these runs.

    Args:
        harms: the table's cells; None if the blocks of the `ending` take their place.
        is_full: add each place, and all notes.
        more: a command's own lines.
        ending: the comparison of the designs.
    """
    width = whole_width(out)
    plan = done[0].plan  # with `scenarios`, its description may be about the file's own schedule, and not this table
    descriptions = [plan.description] if plan.description and (is_full or not scenario_of(plan)) else []
    plans, summaries = zip(*table.runs, strict=True)
    title = f"{plans[0].experiment}: {fabrics_text(plans)}, {words.size_text(table, designs=len(table.designs))}"
    verdict = verdict_of(summaries, total, is_group_ok=together.is_met)
    name = shlex.quote(group) + store_option_of(done[0].path.parent)
    commands = [*more, *_commands(table, name, width, is_full=is_full)]

    def print_wrapped(texts: Iterable[str]) -> None:
        print_lines(out, (line for text in texts for line in wrapped(text, width)))

    print_lines(out, heading(title, verdict, table.cases, width, ok=together.ok))
    print_wrapped([*descriptions, *words.facts(table, None if is_full else width)])
    out.print()
    harms = harms and ending.with_numbers(harms)
    if harms is None:
        print_lines(out, [*ending.block_lines(width), ""])
    else:
        print_lines(out, (table_lines if is_full else fitted_lines)(harms, width, words.heads(table)))
    print_wrapped([*_problems(table, ending), *unmet_lines(ending.undecided(together)), *words.left_out(table)])
    limits = list(_limits(table))
    print_wrapped(limits if is_full else first_few(limits, MOST_LIMITS, "notes"))
    print_wrapped(met_lines(table.runs, together, ending, is_full=is_full))
    if harms is None:
        print_lines(out, [*commands, "", *ending.lines(width)])
        return
    print_lines(out, ["", *ending.lines(width)] if ending.is_table else ending.lines(width))
    if is_full:
        if _texts(harms.by_place()) != _texts(harms):
            by_place = harms.by_place()._replace(more=())
            print_lines(out, ["", Text("Impact at each target", "bold"), *table_lines(by_place, width), ""])
        print_claims(out, together.claims)
    print_lines(out, commands)


def print_cell(out: Console, cell: Survival, harms: HarmTable) -> None:
    """Print all harms at each place of a table that has only one cell, beside the calm one."""
    print_lines(out, [*table_lines(harms.by_place(), whole_width(out), heads=words.heads(cell)), ""])


def _texts(table: HarmTable) -> dict[str, list[str]]:
    return {row.title: [cell.text for cell in row.cells] for row in table.all_rows}


def _places(table: Survival) -> Iterator[tuple[str, str, Place]]:
    """Each place of each cell, with its design and its value of `--scenario`."""
    for row in table.rows:
        for design, cell in zip(table.designs, row.cells, strict=True):
            yield from ((design, "@".join(filter(None, (row.name, one.name))), one) for one in cell.places)


def gravest_place(table: Survival, variant: str | None = None) -> tuple[str, str, Place]:
    """Of all designs or of one: a place that is not ok, or else the one to which its failure added most."""
    places = list(_places(table))
    if variant is not None:
        places = [(design, selector, place) for design, selector, place in places if design == variant]
    return max(places, key=lambda one: ("not_ok" in one[2].marks, one[2].design_cell.gravity))


def _named_runs(table: Survival) -> Iterator[tuple[str, Summary]]:
    """Each run, with its design and its value of `--scenario`."""
    for design, selector, place in _places(table):
        yield from ((f"{design} under {selector}", run) for _, run in place.runs)
    for design, runs in zip(table.designs, table.baselines, strict=False):
        yield from ((f"{design} under {plan.scenario.name}", run) for plan, run in runs if plan.scenario)


def _problems(table: Survival, ending: Ending) -> Iterator[str]:
    """Why runs are not ok: each check and expectation, with the first run in which it did not pass."""
    found: dict[str, list[str]] = {}
    for where, run in _named_runs(table):
        if run.ok:
            continue
        for broken in all_broken(run.beside_harms):
            if broken.outcome != EXPECTED_FAILURE and not ending.has_decided(broken):
                found.setdefault(broken.headline, []).append(f"{where}: {broken.because}")
    yield from (f"{headline} in {counted(len(runs), 'run')}; {runs[0]}" for headline, runs in found.items())


def _limits(table: Survival) -> Iterator[str]:
    """What limits the results."""
    runs = [summary for _, summary in table.runs]
    noted = list(_named_runs(table))
    if short := [where for where, run in noted if clients_ran_out(run.metrics)]:
        yield f"note: the clients ran out in {counted(len(short), 'run')}, such as {short[0]}"
    if untested := [text for text in runs[0].untested if all(text in run.untested for run in runs)]:
        yield untested_line(untested)
    notes = {note: where for where, run in noted for note in run.notes if note != clients_ran_out(run.metrics)}
    yield from (f"note: {where}: {short_lists(note)}" for note, where in notes.items())


def _commands(table: Survival, group: str, width: int, *, is_full: bool) -> Iterator[str]:
    """They explain or open the gravest cell."""
    design, selector, place = gravest_place(table)
    variant = f" --variant {shlex.quote(design)}" if len(table.designs) > 1 else ""
    can_try = place.design_cell.topics and not why_no_changes(place.shown[0])
    command = "why:    splitbrain why" if can_try else "result: splitbrain show"
    yield f"{command} {group}{variant} --scenario {shlex.quote(selector.partition('@')[0])}"
    yield from [f"report: splitbrain report {group} --open"] if is_full else more_and_page(group, width)

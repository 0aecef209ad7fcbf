"""The screen of `run` and `sweep`. It has a fixed shape, and ends with its answer."""

import shlex
from collections.abc import Iterator, Sequence
from enum import IntEnum
from functools import cache, partial
from itertools import product

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.define.plan.repeatable import known_to_repeat, why_not_repeatable
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.judge.group import GroupJudgement
from splitbrain.experiments.results.overview.readings import USUAL
from splitbrain.experiments.results.overview.results import overview
from splitbrain.experiments.results.store.what_ran import what_ran_in_short
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.views.overview.metric_lines import metric_rows, usual_rows
from splitbrain.experiments.views.periods.final_state import final_statements
from splitbrain.experiments.views.strips.timeline import RunSeries
from splitbrain.experiments.views.terminal.ending import NO_ENDING, Ending
from splitbrain.experiments.views.terminal.fitting import COLUMNS, LINES, Lines, height, print_lines
from splitbrain.experiments.views.terminal.group_view import more_and_page, runs_by_variant, store_option_of
from splitbrain.experiments.views.terminal.harms_view import MOST_SIDE_BY_SIDE, PeriodsView, whole_width, width_of
from splitbrain.experiments.views.terminal.run_view import replay_of
from splitbrain.experiments.views.terminal.screen_notes import as_expected_lines, heading, problem_lines
from splitbrain.experiments.views.terminal.strips_view import strip_lines

FEW_LINES = 24  # for one or two designs, if their table allows it


class Form(IntEnum):
    """A screen takes the first form that fits, or else the last. Each lacks what those before it lack, but no harm."""

    WHOLE = 0
    NO_CONTEXT = 1  # the description, what went as the file expects, and the metrics that repeat the table
    NO_LEADERS = 2  # their strips, for many designs
    ONE_STRIP = 3  # for each of many designs
    NO_CHART = 4  # a command's own


def print_screen(
    out: Console,
    done: Sequence[Finished],
    group: str,
    together: GroupJudgement,
    *,
    total: int,
    periods: PeriodsView | None,
    series: RunSeries | None,
    chart: Sequence[str] = (),
    more: Sequence[str] = (),
    ending: Ending = NO_ENDING,
    is_whole: bool = False,
) -> None:
    """Print the results of one run or of a group.

    Args:
        periods: None if the blocks of the `ending` take their place.
        series: None for a screen without strips.
        chart: a command's own chart, which only the last form lacks.
        more: a command's own lines.
        ending: the comparison of its designs.
        is_whole: take the first form, however long it is.
    """
    variants, width = runs_by_variant(done), out.width if is_whole else width_of(out)
    results = overview(variants, total=total, is_group_ok=together.is_met)
    is_few = len(variants) <= MOST_SIDE_BY_SIDE
    setup = what_ran_in_short([(run.plan, run.summary) for run in done], width)
    descriptions = [" ".join(text.split()) for text in results.descriptions]
    remarks = [
        *problem_lines(variants, together, ending),
        *more,
        *_commands(done, group, total, width),
    ]
    table_width = whole_width(out) if ending.is_table and not is_whole else width
    answer = ending.lines(table_width)
    has_requests = any(run.impact.users for runs in variants.values() for run in runs)
    usual = usual_rows(variants) if len(variants) == 1 and has_requests else []

    @cache
    def table(*, has_context: bool) -> list[Text]:
        if periods is None:
            return ending.block_lines(table_width)
        named = metric_rows(results, is_brief=not has_context) if is_few else []
        rows = {row.name: row for row in (*usual, *named)}
        return periods.lines(width, list(rows.values()), ending=ending)

    strips_in = cache(partial(strip_lines, variants, series or {}, width))

    def draw(form: Form) -> list[Text | str]:
        has_context, is_short = form < Form.NO_CONTEXT, form >= Form.NO_CHART
        parts: list[Lines] = [
            [
                *heading(results.title, results.verdict, variants.values(), width, ok=results.ok),
                *(descriptions if has_context else ()),
                *setup,
            ],
            () if is_short else chart,
        ]
        if series is not None:
            strip_form = Form.WHOLE if is_few else form
            parts.append(strips_in(has_leaders=strip_form < Form.NO_LEADERS, is_brief=strip_form >= Form.ONE_STRIP))
        parts += [
            table(has_context=has_context and is_few),
            [*(as_expected_lines(variants, together, ending) if has_context else ()), *remarks],
            answer,
        ]
        return _joined(parts)

    # The usual numbers, the blocks and the table of designs push nothing else off the screen.
    of_many = len(answer) + (len(table(has_context=False)) if ending.is_table else 0)
    sizes = [FEW_LINES + len(USUAL), LINES + len(USUAL)] if is_few else [LINES + of_many]
    for most, form in product(sizes, Form):
        lines = draw(form)
        if is_whole or height(lines, max(table_width, COLUMNS)) <= most:
            break
    print_lines(out, lines)


def _joined(parts: Sequence[Lines]) -> list[Text | str]:
    """The parts that have lines, with an empty one between them."""
    return [line for part in parts if part for line in ("", *part)][1:]


def _commands(done: Sequence[Finished], group: str, total: int, width: int) -> Iterator[str]:
    """A single run's digest, and the commands that repeat a failure, show more, and open the page."""
    if not done:
        return
    first = min(done, key=lambda run: run.summary.ok)
    if total == 1 and first.summary.digest:
        yield f"digest: {first.summary.digest[:16]} (a hash of all events; equal for identical runs)"
    if not first.summary.ok:
        yield replay_of(first.path, fabric=first.plan.fabric, repeats=known_to_repeat(first.plan))
    arguments = shlex.quote(group or first.summary.run) + store_option_of(first.path.parent)
    if any(_is_blame_open(run) for run in done):
        yield f"steps overlap; to measure the impact of each: `splitbrain why {arguments}`"
    yield from more_and_page(arguments, width)


def _is_blame_open(run: Finished) -> bool:
    """Whether users were harmed in a run with overlapping steps, which `why` can repeat."""
    impact = run.summary.impact
    if impact is None or not impact.has_overlapping_steps or why_not_repeatable(run.plan):
        return False
    return any(not harm.is_unknown for harm in impact.harms) or any(final_statements([Run(run.plan, run.summary)]))

"""Prints the table of `why`, and what follows from it."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from rich.console import Console
from rich.markup import escape
from rich.text import Text

from splitbrain.experiments.results.harms.cells.loss_proof import checks_losses
from splitbrain.experiments.results.harms.cells.words import in_runs_entry, spaced
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.tools.search.counterexample.counts import (
    COUNT_OF_WAIT,
    FAILED,
    NO_ANSWERS,
    Column,
    value_text,
)
from splitbrain.experiments.tools.search.counterexample.omissions import Place, number_of, step_text
from splitbrain.experiments.tools.search.counterexample.why import Together
from splitbrain.experiments.tools.search.counterexample.why_table import WhyRow, WhyTable
from splitbrain.experiments.views.periods.at_the_end import NO_WRITE_LOST
from splitbrain.experiments.views.tables.layout import wrapped
from splitbrain.experiments.views.tables.summary import NOT_CHECKED
from splitbrain.experiments.views.tables.text_table import TextTable
from splitbrain.experiments.views.terminal.fitting import print_lines

ALIKE_TIMES = 0.8  # if some users had a lower share of the longest time without answers, the entry is a range
SLOW_NOTE = (
    "Slow requests took at least twice their latency without faults, as in an outage; the time shown is their median."
)


def print_tables(out: Console, tables: dict[str, WhyTable]) -> None:
    """The table of each design, by its name."""
    for design, table in tables.items():
        seeds = [runs.plan.seed for runs in table.runs]
        of_seeds = f"seed {seeds[0]}" if len(seeds) == 1 else f"medians of {len(seeds)} seeds"
        out.print(Text(f"{design}: the whole run, and the same run without each step ({of_seeds})", "bold"))
        out.print(_text_table(table))
        print_lines(out, [*(line for text in _findings(table) for line in wrapped(text, out.width, " " * 4)), ""])
    notes = []
    if any(column in COUNT_OF_WAIT for table in tables.values() for column in table.columns):
        notes.append(SLOW_NOTE)
    if not checks_losses([runs.whole for table in tables.values() for runs in table.runs]):
        notes.append(NOT_CHECKED)
    if notes:
        print_lines(out, [*(Text(line, "dim") for note in notes for line in wrapped(note, out.width)), ""])


def document_of(design: str, table: WhyTable) -> dict[str, Any]:
    rows = [
        {
            "without": list(map(number_of, row.without)),
            "counts": {column.key: value for column, value in row.medians.values.items()},
            "results": row.results,
            "other_targets": {number_of(target.place): target.hit for target in row.other_targets},
        }
        for row in table.rows
    ]
    seeds = [runs.plan.seed for runs in table.runs]
    return {"design": design, "seeds": seeds, "rows": rows, "harmless": list(map(number_of, table.harmless))}


def _text_table(table: WhyTable) -> TextTable:
    columns, results = list(dict.fromkeys((FAILED, *table.columns))), table.differing_results
    text_table = TextTable("", *(column.title for column in columns), *map(escape, results), right=1)
    for row in table.rows:
        texts = [_row_title(table, row), *(_count_text(row, column) for column in columns)]
        texts += [_result_text(row.results.get(name, ())) for name in results]
        text_table.add_row(*map(Text, texts))
    return text_table


def _row_title(table: WhyTable, row: WhyRow) -> str:
    if not row.without:
        return "all steps"
    if len(row.without) == 1:
        return f"without {_step_text(table, row.without[0])}"
    if table.runs[0].without(row.without) is table.runs[0].without(table.runs[0].outermost):
        return "without any step"
    return f"without steps {_numbers_text(row.without)}"


def _count_text(row: WhyRow, column: Column) -> str:
    medians = row.medians
    text = value_text(column, medians.of(column))
    if column is NO_ANSWERS and medians.of(column):
        if 0 < medians.least_unanswered_ms < ALIKE_TIMES * medians.of(column):
            text = f"{value_text(column, medians.least_unanswered_ms)} to {text}"
        text = spaced(text, medians.unanswered_users)
    if column.unit == "items":
        seeds_with_any = sum(bool(counts.of(column)) for counts in row.seeds)
        text = spaced(text, in_runs_entry(seeds_with_any, len(row.seeds)))
    if worst := row.far_worst(column):
        text += f" (worst {value_text(column, worst)})"
    return text


def _result_text(words: Sequence[str]) -> str:
    """The commonest word that is not a success, if any seed has one."""
    bad = Counter(word for word in words if word not in ("passes", "done")).most_common(1)
    if not bad:
        return words[0] if words else "-"
    ((word, count),) = bad
    return spaced(word, in_runs_entry(count, len(words)))


def _findings(table: WhyTable) -> Iterator[str]:
    # A column of zeros is left out, and would look like one that was not measured.
    absent = {"no stale read": table.has_no_stale_read, NO_WRITE_LOST.text: table.has_no_lost_write}
    if phrases := [phrase for phrase, holds in absent.items() if holds]:
        yield f"in every row: {'; '.join(phrases)}"
    for row in table.rows:
        if len(row.without) != 1:
            continue
        for place, hit, hit_with_all in row.other_targets:
            change = f"hits {hit or 'nothing'}, not {hit_with_all}" if hit_with_all else f"hits {hit}, not nothing"
            yield short_lists(f"without step {number_of(row.without[0])}, step {number_of(place)} {change}")
    for place, reason in table.untested.items():
        yield f"{_step_text(table, place)} was not tested: {reason}"
    for place in table.harmless:
        if place not in table.untested:
            yield f"{_step_text(table, place)} had no measurable effect"
    for group in table.together:
        yield from _group_lines(table, group)
    if failures := [name for name in table.found[0].without_any if all(name in why.without_any for why in table.found)]:
        yield f"fails without any fault: {'; '.join(failures)}"


def _group_lines(table: WhyTable, group: Together) -> Iterator[str]:
    """Nothing if the steps differ only in metrics that the table lacks."""
    harms = [harm for harm in group.harms if harm not in group.metrics]
    faults = zip(table.runs[0].steps, table.found[0].faults, strict=True)
    places = {fault.step: place for place, fault in faults if fault.step in group.steps}
    if not harms:
        return
    numbers = _numbers_text(list(places.values()))
    yield f"leaving out all of steps {numbers} helps, although leaving out only one does not, with: {', '.join(harms)}"
    if len(table.runs) > 1:  # which step suffices may differ between the seeds
        return
    for name, place in places.items():
        if own := [harm for harm in group.suffice.get(name, ()) if harm in harms]:
            yield f"  {_step_text(table, place)} suffices for: {', '.join(own)}"


def _step_text(table: WhyTable, place: Place) -> str:
    return step_text(number_of(place), table.title_of(place))


def _numbers_text(places: Sequence[Place]) -> str:
    *first, last = map(number_of, places)
    return f"{', '.join(first)} and {last}"

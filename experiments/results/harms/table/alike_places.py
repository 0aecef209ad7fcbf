"""Shortens a long table of harms, in which each failure has a row for each *place*, such as a region, that it hit.

Places with about the same harm share a line, and places without harm move into a sentence below the table.
For example, `eu down 10 s` at eu and `us down 9 s` at us are alike, but `us down 5 s` at us is not.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from math import isclose

from splitbrain.experiments.results.harms.cells.captions import captioned
from splitbrain.experiments.results.harms.cells.commands import OUTCOMES
from splitbrain.experiments.results.harms.cells.medians import TopicHarms, median_count
from splitbrain.experiments.results.harms.measure.severity import GRAVE
from splitbrain.experiments.results.harms.table.harm_table import NO_HARM, HarmCell, HarmRow, HarmTable

CLOSE = 0.2  # two values are close if they differ by at most this share of the larger
NOT_DRAWN = (*GRAVE, "exit", "unknown", "untested")  # the aspects that no strip shows


def joined_places(rows: Sequence[HarmRow]) -> Iterator[HarmRow]:
    """Alike places of a failure share the line of the first, which names the others: `at us; eu alike`."""
    for _, rows_of_failure in groupby(rows, lambda row: (row.names, row.titles)):
        alike_sets = _alike_sets(rows_of_failure)
        for first, *others in sorted(alike_sets, key=len):  # the exceptions come first
            if not others:
                yield first
            elif len(alike_sets) == 1 and not first.is_sampled:
                yield first._replace(where=f"{first.where}; all alike")
            else:
                names = ", ".join(name for row in others for name in row.place_names)
                yield first._replace(where=f"{first.where}; {names} alike")


def _alike_sets(rows: Iterable[HarmRow]) -> list[list[HarmRow]]:
    """Each row joins the first set whose first row is like it, or else begins a new set."""
    alike_sets: list[list[HarmRow]] = []
    for row in rows:
        for alike in alike_sets:
            if _are_alike(alike[0], row):
                alike.append(row)
                break
        else:
            alike_sets.append([row])
    return alike_sets


def without_harmless_places(table: HarmTable) -> HarmTable:
    """Replaces the rows of a place at which several failures harm no design by a sentence: `No harm at eu: a, b.`"""
    by_place: dict[str, list[HarmRow]] = {}
    for row in table.rows:
        if row.where and all(cell.statements == (NO_HARM,) for cell in row.cells):
            by_place.setdefault(row.where, []).append(row)
    replaced = {where: rows for where, rows in by_place.items() if len(rows) > 1}
    sentences = []
    for where, rows in replaced.items():
        titles = ", ".join(title for row in rows for title in row.titles)
        sentences.append(f"No harm {where}: {titles}.")
    remaining = tuple(row for row in table.rows if row not in replaced.get(row.where, ()))
    return table._replace(rows=remaining, harmless=tuple(sentences))


def _are_alike(row: HarmRow, other_row: HarmRow) -> bool:
    """Whether each design has the same kinds of harm at both places, and captions with close values."""
    for cell, other_cell in zip(row.cells, other_row.cells, strict=True):
        if _statements_without_values(cell) != _statements_without_values(other_cell):
            return False
        topics = captioned(cell.design_cell) if cell.design_cell else []
        other_topics = captioned(other_cell.design_cell) if other_cell.design_cell else []
        if len(topics) != len(other_topics):
            return False
        for topic_harms, other in zip(topics, other_topics, strict=True):
            if _caption_without_values(topic_harms, row) != _caption_without_values(other, other_row):
                return False
            if not _have_close_values(topic_harms, other):
                return False
    return True


def _statements_without_values(cell: HarmCell) -> list[object]:
    """What a cell says, without the values that a strip shows. What no strip shows must agree word for word."""
    return [
        statement.text if statement.aspect in (*NOT_DRAWN, *OUTCOMES) else (statement.aspect, statement.note)
        for statement in cell.statements
    ]


def _have_close_values(topic_harms: TopicHarms, other: TopicHarms) -> bool:
    pairs = zip(_caption_values(topic_harms), _caption_values(other), strict=True)
    return all(isclose(value, other_value, rel_tol=CLOSE) for value, other_value in pairs)


def _caption_without_values(topic_harms: TopicHarms, row: HarmRow) -> object:
    """What a caption says apart from its numbers, as a value to compare."""
    harm = topic_harms.harm
    is_local = all(group.region in row.places for group in harm.users)
    users = set(harm.users)
    if is_local:  # without their regions, the writers in eu at eu equal those in us at us
        users = {group._replace(region="") for group in users}
    cause_kind = harm.cause.kind if harm.cause else None
    runs = "all" if topic_harms.is_in_all_runs else topic_harms.runs
    return harm.slot, harm.is_total, harm.lasts_to_end, cause_kind, users, runs


def _caption_values(topic_harms: TopicHarms) -> tuple[float, ...]:
    """A caption's numbers. Its count is a share of all such harm in its cell, since places differ in their traffic."""
    harm = topic_harms.harm
    counts_by_run = []
    for in_run in topic_harms.by_run:
        counts_by_run.append(sum(other.count for other in in_run.run_cell.of_kinds(harm.kind)))
    return (
        harm.count / max(median_count(counts_by_run), 1),
        harm.throughput_ops_s or 0,
        harm.share or 0,
        harm.length_ms or 0,
        harm.mean_wait_ms or harm.wait_ms or 0,
    )

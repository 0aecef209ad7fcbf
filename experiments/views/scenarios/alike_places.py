"""Shortens a long table of scenarios, in which each failure has a row for each *place*, such as a region, that it hit.

Places with about the same harm share a line, and places without harm move into a sentence below the table.
For example, `eu down 10 s` at eu and `us down 9 s` at us are alike, but `us down 5 s` at us is not.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import groupby
from math import isclose

from splitbrain.experiments.results.alike import clustered
from splitbrain.experiments.results.harms.severity import GRAVE
from splitbrain.experiments.views.periods.commands import OUTCOMES
from splitbrain.experiments.views.tables.table import NO_HARM, HarmCell, HarmRow, HarmTable

CLOSE = 0.2  # two values are close if they differ by at most this share of the larger
NOT_DRAWN = (*GRAVE, "exit", "unknown", "untested")  # the aspects that no strip shows


def joined_places(rows: Sequence[HarmRow]) -> Iterator[HarmRow]:
    """Alike places of a failure share the line of the first, which names the others: `at us; eu alike`."""
    for _, rows_of_failure in groupby(rows, lambda row: (row.names, row.titles)):
        alike_sets = clustered(rows_of_failure, lambda row, members: _are_alike(members[0], row))
        for first, *others in sorted(alike_sets, key=len):  # the exceptions come first
            if not others:
                yield first
            elif len(alike_sets) == 1 and not first.is_sampled:
                yield first._replace(where=f"{first.where}; all alike")
            else:
                names = ", ".join(name for row in others for name in row.place_names)
                yield first._replace(where=f"{first.where}; {names} alike")


def without_harmless_places(table: HarmTable) -> HarmTable:
    """Replaces the rows of a place at which several failures harm no design by a sentence: `No impact at eu: a, b.`"""
    by_place: dict[str, list[HarmRow]] = {}
    for row in table.rows:
        if row.where and all(cell.statements == (NO_HARM,) for cell in row.cells):
            by_place.setdefault(row.where, []).append(row)
    replaced = {where: rows for where, rows in by_place.items() if len(rows) > 1}
    sentences = []
    for where, rows in replaced.items():
        titles = ", ".join(title for row in rows for title in row.titles)
        sentences.append(f"No impact {where}: {titles}.")
    remaining = tuple(row for row in table.rows if row not in replaced.get(row.where, ()))
    return table._replace(rows=remaining, harmless=tuple(sentences))


def _are_alike(row: HarmRow, other_row: HarmRow) -> bool:
    """Whether each design has captions of the same kinds at both places, with close values."""
    for cell, other_cell in zip(row.cells, other_row.cells, strict=True):
        if _without_values(cell, row) != _without_values(other_cell, other_row):
            return False
        for caption, other in zip(cell.in_short.beside_strip, other_cell.in_short.beside_strip, strict=True):
            if not all(map(partial(isclose, rel_tol=CLOSE), caption.values, other.values)):
                return False
    return True


def _without_values(cell: HarmCell, row: HarmRow) -> list[object]:
    """What a cell's line says apart from its numbers, as a value to compare."""
    parts: list[object] = [statement for statement in cell.statements if statement.aspect in (*NOT_DRAWN, *OUTCOMES)]
    captions, cause = cell.in_short.beside_strip, cell.in_short.cause
    if not captions:
        parts += cell.statements
    if cause:
        parts.append(cause.kind)
    for caption in captions:
        users = set(caption.users)
        if all(group.region in row.places for group in users):  # the writers in eu at eu equal those in us at us
            users = {group._replace(region="") for group in users}
        parts.append(
            (caption.kind, caption.is_after_heal, len(caption.values), users, caption.worst, caption.lasts_to_end)
        )
    return parts

"""The cells of a comparison's table of users that changed, or may have."""

from typing import NamedTuple

from splitbrain.experiments.compare.users.user_changes import Certainty


class ChangedCell(NamedTuple):
    measure: str
    window: str
    users: str
    a: float | None
    b: float | None
    word: str
    certainty: Certainty


def changed_cells(comparison):
    cells = []
    for section in (section for part in comparison.parts for section in part.users):
        for row in section.rows:
            a, *others = (spread.median if spread else None for spread in row.spreads)
            for b, change in zip(others, row.changes[1:], strict=True):
                if change:
                    place = section.measure_name, section.when, row.title
                    cells.append(ChangedCell(*place, a, b, change.word, change.certainty))
    return cells

"""Finds the best values in a column of the table of designs, which screens highlight."""

from collections.abc import Mapping, Sequence

from splitbrain.experiments.compare.designs.fewer_answers import answering_fewer
from splitbrain.experiments.compare.designs.rows import DesignRow
from splitbrain.experiments.compare.designs.values import SLOW, DesignColumn, Value
from splitbrain.experiments.measure.metric_name import MetricName


def with_best(column: DesignColumn, rows: Sequence[DesignRow]) -> DesignColumn:
    """The column with `is_best` set in its best values. Only rows of the same variant or matrix point compete."""
    if not column.better:
        return column
    rivals_by_point: dict[str, dict[int, Value]] = {}
    for index, (row, value) in enumerate(zip(rows, column.values, strict=True)):
        if value.number is not None:
            rivals_by_point.setdefault(row.point, {})[index] = value
    values = list(column.values)
    for rivals in rivals_by_point.values():
        for index in _winners(rivals, column, rows):
            values[index] = values[index]._replace(is_best=True)
    return column._replace(values=tuple(values))


def favours_fewer_answers(column: DesignColumn) -> bool:
    """Whether a column covers only the answered requests."""
    return column.name == SLOW or MetricName.parse(column.name).metric.startswith("latency_")


def _winners(rivals: Mapping[int, Value], column: DesignColumn, rows: Sequence[DesignRow]) -> list[int]:
    """The rows that have the best value, or read the same. If none of those may win, the second best does not."""
    # A lower bound can't win, since the true value may be any larger.
    exact = {index: value for index, value in rivals.items() if not value.is_bound}
    if not exact or len({_text_that_competes(value) for value in rivals.values()}) == 1:
        return []
    best_of = max if column.better == "higher" else min
    best = best_of(exact.values(), key=_rank)
    if any(value.without_lag is not None and _may_beat(value.without_lag, best, column) for value in rivals.values()):
        return []  # a value that is mostly lag neither wins nor loses
    tied = [index for index, value in exact.items() if _reads_the_same(value, best)]
    if any(exact[index].is_bad and not exact[index].number for index in tied):
        return []  # every row has a loss, which a best median of 0 would deny

    if favours_fewer_answers(column):
        only_looking_fast = answering_fewer(rivals.keys(), rows)
        tied = [index for index in tied if index not in only_looking_fast]
        if all(exact[index].number != best.number for index in tied):
            return []
    return [index for index in tied if _may_win(rows[index], column)]


def _may_beat(number: float, best: Value, column: DesignColumn) -> bool:
    assert best.number is not None  # only such values compete
    return number >= best.number if column.better == "higher" else number <= best.number


def _text_that_competes(value: Value) -> str:
    """Medians compete. The worst seed counts only beside a 0, for the reason that `_rank` gives."""
    return value._replace(worst=None).whole_text if value.number else value.whole_text


def _rank(value: Value) -> tuple[float | None, bool, float]:
    """A key that sorts values by number. A median of 0 with a note has runs above 0, of which the worst decides."""
    if value.number:
        return value.number, False, 0
    return value.number, bool(value.whole_note), value.worst.value.number if value.worst else 0


def _reads_the_same(value: Value, best: Value) -> bool:
    """Whether a value ties with the best. Notes count only beside a 0, for the reason that `_rank` gives."""
    if value.text != best.text:
        return False
    return bool(value.number) or value.whole_note == best.whole_note


def _may_win(row: DesignRow, column: DesignColumn) -> bool:
    """False if the row may owe its value to a fault that did not happen to it."""
    if row.not_run and not column.is_calm:
        return False
    if row.verdict is None:
        return True
    return not any(finding.word == "better" for finding in row.verdict.unearned)

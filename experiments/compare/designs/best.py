"""Finds the best values in a column of the table of designs, which screens highlight.

The best median wins, and so does any that reads the same. Notes count only beside a 0, where they tell that some runs
had the harm: `0` beats `0 (worst 9 s)`, but `5 s` ties with `5 s (worst 9 s)`. Nothing is highlighted where that
would mislead, and the second best then does not move up.

A `Value` with a median of 5 s, the note `kill` and a much worse seed has:

    number      5000, in the unit of its column
    text        `5 s`
    worst       that seed, with the number 9000 and the text `9 s`
    whole_note  `kill; worst 9 s`
    whole_text  `5 s (kill; worst 9 s)`
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.designs.fewer_answers import answering_fewer
from splitbrain.experiments.compare.designs.rows import DesignRow, indexes_by_point
from splitbrain.experiments.compare.designs.values import DesignColumn, Value
from splitbrain.experiments.measure.metric_name import MetricName


class _Rank(NamedTuple):
    """A key that sorts values by their median. The other fields only break ties between medians of 0."""

    median: float | None
    has_note: bool = False
    worst: float = 0  # the value of the worst seed


def with_best(column: DesignColumn, rows: Sequence[DesignRow]) -> DesignColumn:
    """The column with `is_best` set in its best values. Only rows of the same variant or matrix point compete."""
    if not column.better:
        return column
    values = list(column.values)
    for indexes in indexes_by_point(rows):
        rivals = {index: values[index] for index in indexes if values[index].number is not None}
        for index in _winners(rivals, column, rows):
            values[index] = values[index]._replace(is_best=True)
    return column._replace(values=tuple(values))


def favours_fewer_answers(column: DesignColumn) -> bool:
    """Whether a column covers only the answered requests, so that a design can look good by answering few."""
    return MetricName.parse(column.name).metric.startswith("latency_")


def _winners(rivals: Mapping[int, Value], column: DesignColumn, rows: Sequence[DesignRow]) -> list[int]:
    """The indexes of the rows to highlight. `rivals` has the values that compete, by the index of their row."""
    all_read_the_same = len({_text_that_competes(value) for value in rivals.values()}) == 1
    # A lower bound can't win, since the true value may be any larger.
    exact = {index: value for index, value in rivals.items() if not value.is_bound}
    if all_read_the_same or not exact:
        return []
    best_of = max if column.better == "higher" else min
    best = best_of(exact.values(), key=_rank)
    tied = {index: value for index, value in exact.items() if _reads_the_same(value, best)}

    lag_may_decide = any(_may_be_best_without_lag(value, best, column) for value in rivals.values())
    # The median is 0, but some run has a loss, which a highlighted 0 would deny.
    zero_hides_loss = any(value.number == 0 and value.is_bad for value in tied.values())
    if lag_may_decide or zero_hides_loss:
        return []

    if favours_fewer_answers(column):
        only_looking_fast = answering_fewer(rivals.keys(), rows)
        tied = {index: value for index, value in tied.items() if index not in only_looking_fast}
        rest_only_rounds_to_best = all(value.number != best.number for value in tied.values())
        if rest_only_rounds_to_best:
            return []
    return [index for index in tied if _may_win(rows[index], column)]


def _may_be_best_without_lag(value: Value, best: Value, column: DesignColumn) -> bool:
    """Whether lag leaves a value open, which might otherwise be at least as good as the best."""
    if value.without_lag is None:
        return False
    assert best.number is not None  # only such values compete
    if column.better == "higher":
        return value.without_lag >= best.number
    return value.without_lag <= best.number


def _text_that_competes(value: Value) -> str:
    """A value's text with its note, and with its worst seed only if the median is 0."""
    return value.whole_text if value.number == 0 else value._replace(worst=None).whole_text


def _rank(value: Value) -> _Rank:
    if value.number != 0:
        return _Rank(value.number)
    return _Rank(value.number, has_note=bool(value.whole_note), worst=value.worst.value.number if value.worst else 0)


def _reads_the_same(value: Value, best: Value) -> bool:
    """Whether a value ties with the best. Beside a 0, the notes must be the same too."""
    if value.text != best.text:
        return False
    return value.number != 0 or value.whole_note == best.whole_note


def _may_win(row: DesignRow, column: DesignColumn) -> bool:
    """False if the row may owe its value to a fault that did not happen to it, or to results that are wrong."""
    verdicts = (verdict for run in row.case_runs for verdict in run.summary.verdicts.values())
    if any(verdict.valid is False for verdict in verdicts):
        return False
    if row.not_run and not column.is_calm:
        return False
    if row.verdict is None:
        return True
    return not any(finding.word == "better" for finding in row.verdict.unearned)

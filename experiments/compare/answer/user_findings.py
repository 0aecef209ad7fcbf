"""Turns the changed cells of the table of users into findings: the main gain and the main loss of each measure.

That table has a section for each measure (such as downtime or latency p50) and period, a row for each group of users,
and a column for each side. A period is one window of time, such as `during crash`, or several *joined*.

A *move* is a cell that differs from the baseline's. Its size is in *levels*, a scale that all measures share: a p50
from 100 to 150 ms is one level worse. Moves that only follow from something else are dropped; of the others, the
one of each measure and direction that changes most for its users becomes a finding.

A sentence has a row's *quoted* values: a downtime as the share of requests served, a percentile of only the answers.
"""

from collections.abc import Iterator, Sequence
from math import inf
from statistics import median
from typing import NamedTuple

from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.compare.answer.finding import NEARLY_LARGEST, Finding
from splitbrain.experiments.compare.answer.leaders import ends_with_other_leader
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.sides.pairing import is_closed_loop
from splitbrain.experiments.compare.users.measures import (
    ALL_LATENCIES,
    DOWNTIME,
    LATENCY_PERCENTILES,
    MEASURES,
    MEDIAN,
    SERVED,
    THROUGHPUT,
    Measure,
    quoted_measure,
)
from splitbrain.experiments.compare.users.periods import STEADY, WHOLE_RUN
from splitbrain.experiments.compare.users.user_changes import CellChange, Section, UserRow
from splitbrain.experiments.compare.words import has_lag_bound, side_texts
from splitbrain.experiments.measure.metrics.users import NO_ANSWERS
from splitbrain.experiments.results.store import StoredRun

ALL_USERS = "all users"
LONGER = 1.2  # one side's outage counts as longer if it is more than this many times the other's
LEAST_OUTAGE_MS = LATE_MARGIN_NS / 1e6  # it must also be longer than the time by which an answer may be late


class _Move(NamedTuple):
    """A cell of the table of users that changed."""

    section: Section
    row: UserRow
    change: CellChange

    @property
    def measure(self) -> Measure:
        return self.section.measure

    @property
    def is_confirmed(self) -> bool:
        return self.change.is_confirmed

    @property
    def is_before_faults(self) -> bool:
        return self.section.phase == STEADY and not self.section.is_joined

    @property
    def is_after_first_fault(self) -> bool:
        return self.section.phase not in (WHOLE_RUN, STEADY)

    @property
    def rank(self) -> tuple[bool, bool, float, str]:
        """A key by which the move that says most about its measure is the highest."""
        levels = abs(self.change.levels)
        if self.measure is DOWNTIME:
            # Downtime adds up, so a total over several windows says more than any one of them.
            return self.is_confirmed, self.section.is_joined, levels, self.row.title
        # For other measures, a long period says more only if the change holds in most of its windows.
        extent = levels * self.row.share * self.section.seconds
        return self.is_confirmed, self.change.holds_throughout, extent, self.row.title

    def amount(self, column: int) -> float:
        """How much its value changed, in the measure's unit. Unlike levels, this puts 1 to 80 ms before 0.1 to 9 ms."""
        spreads, minority = self.section.reported_spreads(self.row), self.row.minorities[column]
        if minority and self.measure is not DOWNTIME:  # that of a downtime is in shares
            return abs(minority.b - minority.a)
        baseline, side = spreads[0], spreads[column]
        return abs(side.median - baseline.median) if baseline and side else 0

    def is_of_few_answers(self, column: int) -> bool:
        """Whether it is a median latency of users of whom most got no response on one side. It then describes few."""
        spreads = (self.row.spreads[0], self.row.spreads[column])
        return self.measure is MEDIAN and any(spread and spread.median == inf for spread in spreads)

    def is_shown_by(self, baseline: float, side: float) -> bool:
        """Whether two quoted values read differently, and lie in its direction. They are not always the tested ones."""
        measure = quoted_measure(self.measure)
        is_same_way = (measure.level(side) - measure.level(baseline)) * self.change.levels > 0
        return is_same_way and measure.text(baseline) != measure.text(side)


def findings_on_users(part: Comparison, letter: str) -> Iterator[Finding]:
    """For each measure and direction in which a side moved, the finding of its main cell."""
    column = [side.letter for side in part.sides].index(letter)
    moves = _moves_in_column(part, column)
    if ends_with_other_leader(part, letter):
        moves = _without_latencies_due_to_election(moves)
    moves = _without_downtime_against_throughput(moves, part, letter)
    for measure in MEASURES:
        for word in ("worse", "better"):
            similar_moves = [move for move in moves if move.measure is measure and move.change.word == word]
            if similar_moves:
                yield _finding(similar_moves, part, column)


def _moves_in_column(part: Comparison, column: int) -> list[_Move]:
    moves = []
    for section in (*part.users, *part.failovers):
        for row in section.rows:
            if change := row.changes[column]:
                moves.append(_Move(section, row, change))
    return moves


def _without_latencies_due_to_election(moves: Sequence[_Move]) -> list[_Move]:
    """Keep a move of any latency only if a percentile had moved in that direction before the faults.

    This is for sides whose new leaders fell into different regions by chance, which changes the latencies by itself.
    The mean is no such evidence, since its period may include the time after the faults.
    """
    of_percentiles = [move for move in moves if move.measure in LATENCY_PERCENTILES]
    words_before_faults = {move.change.word for move in of_percentiles if move.is_before_faults}
    return [move for move in moves if move.measure not in ALL_LATENCIES or move.change.word in words_before_faults]


def _without_downtime_against_throughput(moves: list[_Move], part: Comparison, letter: str) -> list[_Move]:
    """Drop the moves of downtime that contradict a confirmed change of a closed loop's throughput.

    Clients that all wait just short of the limit for a late answer have little throughput, but no downtime. So a side
    with a worse throughput gains nothing by less downtime. And one with a better throughput loses nothing by more
    downtime, unless it also has the longer time without any answers.
    """
    pair = part.matched.get(letter)
    if not pair or not any(is_closed_loop(run) for run in pair.b):
        return moves
    word = _direction_of_throughput(part, letter)
    if not any(move.measure is THROUGHPUT and move.change.word == word and move.is_confirmed for move in moves):
        return moves
    if word == "better" and _outage_ms(pair.b) > max(LONGER * _outage_ms(pair.a), LEAST_OUTAGE_MS):
        return moves
    return [move for move in moves if move.measure not in (DOWNTIME, SERVED) or move.change.word == word]


def _direction_of_throughput(part: Comparison, letter: str) -> str | None:
    """Whether a side's throughput over the whole run is `worse` or `better`; None if a value is missing."""
    for row in part.metrics:
        if row.of == letter and row.name == THROUGHPUT.metric and row.a is not None and row.b is not None:
            return "worse" if row.b < row.a else "better"
    return None


def _outage_ms(runs: Sequence[StoredRun]) -> float:
    """The median time without answers of the runs that had any; else 0."""
    lengths_ms = (run.summary.metrics.get(NO_ANSWERS.name) for run in runs if run.summary)
    return median([length_ms for length_ms in lengths_ms if length_ms] or [0])


def _finding(moves: Sequence[_Move], part: Comparison, column: int) -> Finding:
    """The finding for the moves of one measure in one direction."""
    main = _main_move(moves, column)
    row = main.row
    spreads = main.section.reported_spreads(row)
    both = (spreads[0], spreads[column])
    finding = Finding(
        word=main.change.word,
        certainty=max(move.change.certainty for move in moves),
        kind="users",
        name=main.measure.name,
        title=main.measure.title,
        texts=_value_texts(main, [side.letter for side in part.sides], column),
        values=tuple(spread.median if spread else None for spread in both),
        point=part.point_title,
        measure=main.measure,
        users="" if row.title == ALL_USERS else row.title,
        when=main.section.when,
        size=abs(main.change.levels),
        amount=main.amount(column),
        has_others=any(move.row.title != row.title and move.is_confirmed for move in moves),
        has_lag=has_lag_bound(both),
    )
    minority = row.minorities[column]
    if minority and main.is_shown_by(minority.a, minority.b):
        return finding.of_minority(minority, part.sides[column].letter, quoted_measure(main.measure).text)
    return finding


def _main_move(moves: Sequence[_Move], column: int) -> _Move:
    """The move of the users for whom a measure changed most, in the period that best describes so large a change."""
    moves = [move for move in moves if move.is_confirmed] or moves
    moves = [move for move in moves if not move.is_of_few_answers(column)] or moves
    largest = max(move.amount(column) for move in moves)
    large_moves = [move for move in moves if move.amount(column) >= NEARLY_LARGEST * largest]
    # If a median latency did not move before the faults, a period of the faults describes it better than the whole run.
    if moves[0].measure is MEDIAN and not any(move.is_before_faults for move in moves):
        large_moves = [move for move in large_moves if move.is_after_first_fault] or large_moves
    section = max(large_moves, key=lambda move: move.rank).section
    return max((move for move in large_moves if move.section is section), key=lambda move: move.amount(column))


def _value_texts(move: _Move, letters: Sequence[str], column: int) -> dict[str, str]:
    """By letter, each side's median, or its range if the medians don't show the change."""
    baseline, side = move.row.quoted[0], move.row.quoted[column]
    as_range = not (baseline and side and move.is_shown_by(baseline.median, side.median))
    spreads = dict(zip(letters, move.row.quoted, strict=True))
    return side_texts(spreads, quoted_measure(move.measure).text, as_range=as_range)

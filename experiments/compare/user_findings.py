"""Chooses among the cells of users that changed: the main gain and the main loss of each measure."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.leaders import ends_with_other_leader
from splitbrain.experiments.compare.measures import (
    ANSWERED,
    DOWNTIME,
    LATENCIES,
    MEASURES,
    MEDIAN,
    SERVED,
    THROUGHPUT,
    Measure,
)
from splitbrain.experiments.compare.periods import STEADY
from splitbrain.experiments.compare.sides import is_closed_loop
from splitbrain.experiments.compare.user_changes import CellChange, Section, UserRow
from splitbrain.experiments.compare.words import side_texts
from splitbrain.experiments.harms.result import whole
from splitbrain.experiments.harms.unanswered import longest_outage
from splitbrain.experiments.over_seeds import OverSeeds
from splitbrain.experiments.store import StoredRun

ALL_USERS = "all users"
LONGER = 1.2  # the factor from which one side's outage is longer than the other's


class _Move(NamedTuple):
    """A cell of users that changed."""

    section: Section
    row: UserRow
    change: CellChange

    @property
    def measure(self) -> Measure:
        return self.section.measure

    @property
    def is_before_faults(self) -> bool:
        return self.section.phase == STEADY and not self.section.is_joined

    @property
    def rank(self) -> tuple[bool, bool, float, str]:
        """A total of downtime says more than its parts. Other joined windows do only if the change holds throughout."""
        is_confirmed, levels = bool(self.change.mark), abs(self.change.levels)
        if self.measure is DOWNTIME:
            return is_confirmed, self.section.is_joined, levels, self.row.title
        return is_confirmed, self.change.is_even, levels * self.row.share * self.section.seconds, self.row.title


def findings_on_users(part: Comparison, of: str) -> Iterator[Finding]:
    """For each measure and direction in which a side moved, the finding of its main cell."""
    column = [side.letter for side in part.sides].index(of)
    moves = []
    for section in (*part.users, *part.failovers):
        for row in section.rows:
            if change := row.changes[column]:
                moves.append(_Move(section, row, change))
    if ends_with_other_leader(part, of):
        moves = _without_later_latencies(moves)
    moves = [move for move in moves if not _is_due_to_failures(move, moves, column)]
    moves = _without_idle_gains(moves, part, of)
    for measure in MEASURES:
        for word in ("worse", "better"):
            if alike := [move for move in moves if move.measure is measure and move.change.word == word]:
                yield _finding(alike, part, column)


def _without_later_latencies(moves: Sequence[_Move]) -> list[_Move]:
    """After an election that chance decided, a latency counts only if it had moved that way before."""
    usual_words = {move.change.word for move in moves if move.measure in LATENCIES and move.is_before_faults}
    return [move for move in moves if move.measure not in LATENCIES or move.change.word in usual_words]


def _is_due_to_failures(move: _Move, moves: Sequence[_Move], column: int) -> bool:
    """Whether a percentile moved only since unanswered requests count as the slowest, and those are a finding too."""
    if move.measure not in LATENCIES:
        return False
    answered = move.row.quoted
    if answered == move.row.spreads or _medians_show(move.measure, answered[0], answered[column], move.change):
        return False
    failures = [other for other in moves if other.measure in (ANSWERED, SERVED, DOWNTIME)]
    return any(failure.change.kind == move.change.kind for failure in failures)


def _without_idle_gains(moves: Sequence[_Move], part: Comparison, of: str) -> list[_Move]:
    """In a closed loop, the side whose throughput fell gains nothing by less downtime.

    Its clients may all wait just short of the limit for a late answer. If that side is the baseline, the other's
    downtime is no loss either, unless it has the longer time without answers.
    """
    runs = part.matched.get(of)
    rate = next((row for row in part.metrics if row.of == of and row.name == THROUGHPUT.metric), None)
    if not runs or not rate or rate.a is None or rate.b is None or not any(map(is_closed_loop, runs.b)):
        return list(moves)
    word = "worse" if rate.b < rate.a else "better"
    if not any(move.measure is THROUGHPUT and move.change.word == word and move.change.mark for move in moves):
        return list(moves)
    if word == "better" and _outage_ms(runs.b) > max(LONGER * _outage_ms(runs.a), LATE_MARGIN_NS / 1e6):
        return list(moves)
    return [move for move in moves if move.measure not in (DOWNTIME, SERVED) or move.change.word == word]


def _outage_ms(runs: Sequence[StoredRun]) -> float:
    outage = longest_outage(whole([(run.plan, run.summary) for run in runs if run.summary]))
    return outage.length_ms if outage else 0


def _finding(moves: Sequence[_Move], part: Comparison, column: int) -> Finding:
    """The finding for the moves of one measure in one direction."""
    section, row, change = main = _main(moves)
    spreads = row.quoted if row.quoted and main.measure in LATENCIES else row.spreads
    pair = spreads[0], spreads[column]
    return Finding(
        word=change.word,
        certainty=max(move.change.certainty for move in moves),
        kind="users",
        name=main.measure.name,
        title=main.measure.title,
        texts=_texts(main, [side.letter for side in part.sides], column),
        values=tuple(spread.median if spread else None for spread in pair),
        point=part.point_title,
        measure=main.measure,
        users="" if row.title == ALL_USERS else row.title,
        when=section.when,
        size=abs(change.levels) * row.share,
        has_others=any(move.row.title != row.title and move.change.mark for move in moves),
    )


def _main(moves: Sequence[_Move]) -> _Move:
    """The largest of one measure. A median that moved only after a fault began is given for such a period."""
    if moves[0].measure is MEDIAN and not any(move.is_before_faults for move in moves):
        in_faults = [move for move in moves if move.section.phase not in ("", STEADY) and move.change.mark]
        moves = in_faults or moves
    return max(moves, key=lambda move: move.rank)


def _texts(move: _Move, letters: Sequence[str], column: int) -> dict[str, str]:
    """Each side's median, or its range if the medians don't show the change."""
    measure = SERVED if move.measure is DOWNTIME else move.measure
    spreads = move.row.quoted or move.row.spreads
    as_range = not _medians_show(measure, spreads[0], spreads[column], move.change)
    return side_texts(dict(zip(letters, spreads, strict=True)), measure.text, as_range=as_range)


def _medians_show(measure: Measure, a: OverSeeds | None, b: OverSeeds | None, change: CellChange) -> bool:
    """Whether two medians read differently, and lie in the direction of a change."""
    if not a or not b or measure.text(a.median) == measure.text(b.median):
        return False
    return (measure.level(b.median) - measure.level(a.median)) * change.levels > 0

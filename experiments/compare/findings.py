"""The changes that the tests found in one part of a comparison, in one form for checks, metrics and users."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from math import isfinite
from typing import Any, Literal, NamedTuple

from splitbrain.experiments.compare.comparison import (
    CHANGES,
    Certainty,
    Change,
    Comparison,
    JudgedRow,
    MetricRow,
    Section,
    UserRow,
)
from splitbrain.experiments.compare.estimate import FEWEST
from splitbrain.experiments.compare.faults import LOSSES
from splitbrain.experiments.compare.leaders import ends_with_other_leader
from splitbrain.experiments.compare.measures import (
    ANSWERED,
    DOWNTIME,
    LATENCIES,
    MEASURES,
    MEDIAN,
    SERVED,
    TAIL,
    THROUGHPUT,
    Measure,
)
from splitbrain.experiments.compare.periods import STEADY
from splitbrain.experiments.compare.sides import Matched
from splitbrain.experiments.compare.words import judgement
from splitbrain.experiments.metric_titles import short_value, title_of
from splitbrain.experiments.over_seeds import OverSeeds
from splitbrain.experiments.overview.expectations import expectation_words
from splitbrain.experiments.overview.readings import LOST
from splitbrain.experiments.store.harms import Impact

ALL_USERS = "all users"
USUAL = (ANSWERED, THROUGHPUT, MEDIAN, TAIL)  # whose metrics stand below the table


class Finding(NamedTuple):
    """A change of one side against the baseline."""

    word: str  # one of CHANGES
    certainty: Certainty
    kind: Literal["check", "expect", "metric", "users"]
    name: str  # of the check, the expectation, the metric or the measure
    title: str  # that name for people
    texts: Mapping[str, str]  # the value of each side, by its letter
    values: tuple[float | None, ...]  # the baseline's median and this side's; of a check, the runs that fail it
    point: str = ""  # the scenario, variant or matrix point, if the sides share several
    measure: Measure | None = None  # of users
    users: str = ""  # `reads from eu-west-1`; empty for all
    when: str = ""  # `during crash (5 to 10 s)`; empty for the whole run
    size: float = 0.0  # the levels that the measure moved, times the share of requests concerned
    has_others: bool = False  # whether it moved the same way for further users
    quote: str = ""  # its clause with the values of a row of the table of harms, if one shows it
    is_calm: bool = False  # whether its runs have no faults
    is_unearned: bool = False  # whether it favours a side that was spared a step

    @property
    def is_confirmed(self) -> bool:
        """Whether it counts in a gate."""
        return self.certainty > Certainty.POSSIBLE

    @property
    def is_of_safety(self) -> bool:
        """Whether it is about a check or about lost writes."""
        return self.kind == "check" or self.name in LOSSES

    @property
    def label(self) -> str:
        """`latency p99, reads from eu-west-1, during crash (5 to 10 s)`."""
        return ", ".join(filter(None, (self.title, self.users, self.point, self.when)))

    @property
    def rank(self) -> tuple[bool, bool, float, float, str]:
        """Sorts confirmed findings first; among them checks and lost writes; and then the largest."""
        a, b = (value or 0 for value in self.values)
        difference = 0 if self.measure else abs(b - a)
        return not self.is_confirmed, not self.is_of_safety, -self.size, -difference, self.label

    def to_json(self) -> dict[str, Any]:
        """Plain values. The latency of requests that got no answer is None."""
        a, b = (value if value is not None and isfinite(value) else None for value in self.values)
        place = {"users": self.users, "point": self.point, "when": self.when}
        return {"kind": self.kind, "name": self.name, **place, "certainty": self.certainty.name.lower(), "a": a, "b": b}


def findings_of(part: Comparison, of: str) -> Iterator[Finding]:
    """Each check, expectation and voting metric that changed, and then the main gain and loss of each measure."""
    runs = part.matched.get(of)
    is_calm = runs is not None and not any(run.plan.chaos for run in (*runs.a, *runs.b))
    findings = list(_findings(part, of))
    if runs and not any(finding.name in LOSSES for finding in findings):
        findings += _of_proven_losses(runs, of, part.point_title)
    unearned = {"better" if spared.side == of else "worse" for spared in part.spared if spared.of == of}
    return (finding._replace(is_calm=is_calm, is_unearned=finding.word in unearned) for finding in findings)


def _of_proven_losses(runs: Matched, of: str, point: str) -> Iterator[Finding]:
    """Lost writes in the cells of one side alone. Their metric may have no value, as when only the servers prove them.

    Both sides must look for losses alike. Between different seeds, each of several runs must have some.
    """
    sides = [[run.summary.impact for run in side if run.summary and run.summary.impact] for side in (runs.a, runs.b)]
    if not all(sides) or len({(run.plan.final is None, frozenset(run.plan.check)) for run in (*runs.a, *runs.b)}) > 1:
        return
    a, b = (list(map(_lost_writes, side)) for side in sides)
    is_repeated = min(len(a), len(b)) >= FEWEST and (all(a) or all(b))
    if any(a) != any(b) and (runs.is_controlled or is_repeated):
        word, texts = "worse" if any(b) else "better", {"a": f"{max(a):,}", of: f"{max(b):,}"}
        yield Finding(word, Certainty.PROBABLE, "metric", LOST, title_of(LOST), texts, (max(a), max(b)), point)


def _lost_writes(impact: Impact) -> int:
    lost = (harm for harm in (*impact.harms, *impact.usual_harms) if (harm.kind, harm.item) == ("lost", "write"))
    return sum(harm.count for harm in lost if not (harm.is_unknown or harm.is_overwritten))


def _findings(part: Comparison, of: str) -> Iterator[Finding]:
    point = part.point_title
    for judged in part.judged:
        if judged.of == of and judged.word in CHANGES:
            failed = judged.counts_a.get("false", 0), judged.counts_b.get("false", 0)
            title, texts = judged_title(judged), judged_texts(part, judged)
            yield Finding(judged.word, Certainty.SURE, judged.kind, judged.name, title, texts, failed, point)
    for row in part.shown:
        if row.of == of and row.votes and (word := row.looks or row.word) in CHANGES:
            certainty = Certainty.PROBABLE if row.looks else Certainty.SURE
            title, texts = metric_title(part, row), metric_texts(part, row)
            yield Finding(word, certainty, "metric", row.name, title, texts, (row.a, row.b), point)
    yield from _of_users(part, of)


def judged_title(row: JudgedRow) -> str:
    return f"check {row.name}" if row.kind == "check" else expectation_words(row.name)


def judged_texts(part: Comparison, row: JudgedRow) -> dict[str, str]:
    """Each side's result of a check or an expectation."""
    same = (one for one in part.judged if (one.name, one.kind) == (row.name, row.kind))
    return {"a": judgement(row, "a")} | {one.of: judgement(one, "b") for one in same}


def metric_title(part: Comparison, row: MetricRow) -> str:
    """Without final reads, lost writes may only lag."""
    is_open = row.name == LOST and any(one.name == f"{LOST}_is_bound" and (one.a or one.b) for one in part.metrics)
    return "lost or lagging writes" if is_open else title_of(row.name)


def metric_texts(part: Comparison, row: MetricRow) -> dict[str, str]:
    """Each side's value of a metric."""
    same = [one for one in part.metrics if one.name == row.name]
    spreads = {"a": row.spread_a} | {one.of: one.spread_b for one in same}
    is_hidden = any((one.looks or one.word) in CHANGES and (one.medians_disagree or one.a == one.b) for one in same)
    return _texts(spreads, partial(short_value, row.name), as_range=is_hidden)


def _texts(
    spreads: Mapping[str, OverSeeds | None], number: Callable[[float], str], *, as_range: bool
) -> dict[str, str]:
    """The medians, or the ranges if those don't show a change."""
    text = OverSeeds.range_text if as_range else OverSeeds.median_text
    return {letter: text(spread, number) for letter, spread in spreads.items() if spread}


class _Moved(NamedTuple):
    section: Section
    row: UserRow
    change: Change

    @property
    def is_before_faults(self) -> bool:
        return self.section.phase == STEADY and not self.section.is_joined

    @property
    def rank(self) -> tuple[bool, bool, float, str]:
        """A total of downtime says more than its parts. Other joined windows do only if the change holds throughout."""
        section, row, change = self
        is_time = section.measure is DOWNTIME
        weight = abs(change.levels) * (1 if is_time else row.share * section.seconds)
        return bool(change.mark), section.is_joined if is_time else change.is_even, weight, row.title


def _of_users(part: Comparison, of: str) -> Iterator[Finding]:
    letters = [side.letter for side in part.sides]
    column = letters.index(of)
    every = [
        _Moved(section, row, change)
        for section in (*part.users, *part.failovers)
        for row in section.rows
        if (change := row.changes[column])
    ]
    if ends_with_other_leader(part, of):
        usual = {moved.change.word for moved in every if moved.section.measure in LATENCIES and moved.is_before_faults}
        every = [moved for moved in every if moved.section.measure not in LATENCIES or moved.change.word in usual]
    every = [moved for moved in every if not _is_due_to_failures(moved, every, column)]
    for measure in MEASURES:
        for word in ("worse", "better"):
            if own := [one for one in every if one.section.measure is measure and one.change.word == word]:
                section, row, change = _main(own)
                shown = row.answered or row.spreads
                spreads = shown[0], shown[column]
                as_range = not _medians_show(measure, *spreads, change)
                yield Finding(
                    word,
                    max(moved.change.certainty for moved in own),
                    "users",
                    measure.name,
                    measure.title,
                    _texts(dict(zip(letters, shown, strict=True)), measure.text, as_range=as_range),
                    tuple(spread.median if spread else None for spread in spreads),
                    part.point_title,
                    measure,
                    users=row.title * (row.title != ALL_USERS),
                    when=section.when,
                    size=abs(change.levels) * row.share,
                    has_others=any(moved.row.title != row.title and moved.change.mark for moved in own),
                )


def _main(moves: Sequence[_Moved]) -> _Moved:
    """The largest of one measure. A median that moved only after a fault began is given for such a period."""
    if moves[0].section.measure is MEDIAN and not any(moved.is_before_faults for moved in moves):
        moves = [moved for moved in moves if moved.section.phase not in ("", STEADY) and moved.change.mark] or moves
    return max(moves, key=lambda moved: moved.rank)


def _is_due_to_failures(moved: _Moved, every: Sequence[_Moved], column: int) -> bool:
    """Whether a percentile moved only since unanswered requests count as the slowest, and those are a finding too."""
    section, row, change = moved
    if not row.answered or _medians_show(section.measure, row.answered[0], row.answered[column], change):
        return False
    failures = (other.change for other in every if other.section.measure in (ANSWERED, SERVED, DOWNTIME))
    return row.answered != row.spreads and any(other.kind == change.kind for other in failures)


def _medians_show(measure: Measure, a: OverSeeds | None, b: OverSeeds | None, change: Change) -> bool:
    if not (a and b) or measure.text(a.median) == measure.text(b.median):
        return False
    return (measure.level(b.median) - measure.level(a.median)) * change.levels > 0


def direction_of_changes(found: Sequence[Finding]) -> str:
    """Empty unless some change is at least probable."""
    loss, gain, other = (
        max((one.certainty for one in found if one.word == word), default=Certainty.POSSIBLE) for word in CHANGES
    )
    for word, certainty in (("a trade-off", min(loss, gain)), ("worse", loss), ("better", gain), ("different", other)):
        if certainty > Certainty.POSSIBLE:
            return "probably " * (certainty is Certainty.PROBABLE) + word
    return ""

"""The verdict on each side of a comparison, as data. Its sentence, the gate and the JSON all follow from it.

A verdict has the side's findings from all parts, and what is left open: what could not be compared, and what the seeds
are too few to decide. A finding is confirmed if it is at least probable, and otherwise only possible. It is unearned if
it favours a side that was spared a step of the faults.

There are three degrees of a loss that is not confirmed: a possible finding; worse values without any finding
(`look_worse`); and an interval that merely leaves room for one (`may_be_worse`). Each keeps a gate from passing, and
the first two keep a side from being called better.
"""

from collections.abc import Iterator, Sequence
from typing import Any, Literal, NamedTuple

from splitbrain.experiments.compare.answer.clauses import clause
from splitbrain.experiments.compare.answer.doubts import FEW_REQUESTS, fewest_seeds, has_few_requests, lacks_seeds
from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.findings import findings_of, unjudged_latencies
from splitbrain.experiments.compare.answer.possible_losses import (
    OF_USERS,
    TitledRow,
    titles_that_look_worse,
    titles_that_may_be_worse,
)
from splitbrain.experiments.compare.answer.quotes import quoted_findings
from splitbrain.experiments.compare.answer.spared import clauses_on_spared_steps
from splitbrain.experiments.compare.comparison import UNDECIDED, Comparison, JudgedRow
from splitbrain.experiments.compare.metrics.estimate import FEWEST
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.users.user_changes import Certainty
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.text.lists import listed

Outcome = Literal["better", "worse", "trade", "different", "same", "identical", "undecided"]


class OpenQuestion(NamedTuple):
    """Something of which the seeds can't tell whether it changed."""

    title: str
    metric: str = ""  # its name with any labels, if it is a metric

    @property
    def title_in_json(self) -> str:
        """Scripts know the metric `availability` by its earlier title, `answered`."""
        metric, labels = MetricName.parse(self.metric)
        if metric == "availability":
            return title_of(str(MetricName("answered", labels)))
        return self.title


class SideVerdict(NamedTuple):
    """The verdict on one side against the baseline."""

    of: str  # the side's letter
    side: str  # the side's title
    baseline: str  # the baseline's title
    findings: tuple[Finding, ...]  # by their rank
    not_compared: tuple[str, ...]  # a clause for each thing that could not be compared, with the reason
    undecided: tuple[OpenQuestion, ...]  # what the seeds are too few for, besides the findings that are only possible
    may_be_worse: tuple[str, ...]  # the titles of what is undecided and leaves room for a loss
    seeds: int  # the number of seeds of the side that has fewer
    is_identical: bool
    not_tested: tuple[str, ...] = ()  # the clauses of `not_compared` that name a step which one side was spared
    unearned: tuple[Finding, ...] = ()  # confirmed, but in favour of such a side; only a gate counts them
    look_worse: tuple[str, ...] = ()  # the titles of what is undecided, and has worse values than the baseline
    words_open_by_lag: frozenset[str] = frozenset()  # the directions of the large changes that lag leaves open
    left_to_chance: tuple[str, ...] = ()  # the clauses of `not_compared` on checks whose change may be chance
    has_too_few_seeds: bool = False  # whether, in some part, the runs differ and are too few to show their noise

    @property
    def lacks_evidence(self) -> bool:
        """Whether more than noise leaves the verdict open, so that a loss could have gone unseen."""
        return self.has_too_few_seeds or any(gap not in self.left_to_chance for gap in self.not_compared)

    def confirmed(self, word: str) -> tuple[Finding, ...]:
        """The findings that are at least probable, in one direction: worse, better or changed."""
        return tuple(finding for finding in self.findings if finding.word == word and finding.is_confirmed)

    def gated(self, word: str) -> tuple[Finding, ...]:
        """The findings in one direction that fail a gate. The unearned ones do too: an untested step is no excuse."""
        unearned = tuple(finding for finding in self.unearned if finding.word == word)
        return self.confirmed(word) + unearned

    @property
    def gains(self) -> tuple[Finding, ...]:
        return self.confirmed("better")

    @property
    def losses(self) -> tuple[Finding, ...]:
        return self.confirmed("worse")

    @property
    def has_gains_set_aside(self) -> bool:
        """Whether it has confirmed gains that don't count, since it was spared a step."""
        return any(finding.word == "better" for finding in self.unearned)

    @property
    def possible(self) -> tuple[Finding, ...]:
        return tuple(finding for finding in self.findings if not finding.is_confirmed)

    @property
    def stated(self) -> tuple[Finding, ...]:
        """The findings that a sentence may have. A merely possible change needs numbers, which must not be open."""
        return tuple(finding for finding in self.findings if finding.is_confirmed or finding.has_figures(self.of))

    @property
    def contrary(self) -> tuple[Finding, ...]:
        """The possible losses of a side with only gains, or the possible gains of one with only losses."""
        if self.gains and not self.losses:
            return tuple(finding for finding in self.possible if finding.word == "worse")
        if self.losses and not self.gains:
            return tuple(finding for finding in self.possible if finding.word == "better")
        return ()

    @property
    def outcome(self) -> Outcome:
        """The verdict in one word. It is `different` if only metrics without a better direction changed.

        Gains and losses are not treated alike. A gain beside a loss that may be real is `undecided`, but a loss beside
        a gain that may be chance is still `worse`. Both are `undecided` if the machine's lag leaves open a large change
        the other way, and a loss is if gains were set aside.
        """
        if self.losses and self.gains:
            return "trade"
        if self.losses:
            return "undecided" if self.has_gains_set_aside or "better" in self.words_open_by_lag else "worse"
        if self.gains:
            may_have_loss = self.contrary or self.look_worse or "worse" in self.words_open_by_lag
            return "undecided" if may_have_loss else "better"
        if self.confirmed("changed"):
            return "different"
        if self.possible or self.undecided or self.not_compared:
            return "undecided"
        return "identical" if self.is_identical else "same"

    def to_json(self) -> dict[str, Any]:
        """The verdict as plain values."""
        undecided = [OpenQuestion(finding.title, finding.metric) for finding in self.possible]
        undecided += self.undecided
        return {
            "side": self.side,
            "baseline": self.baseline,
            "outcome": self.outcome,
            "losses": [finding.to_json() for finding in self.losses],
            "gains": [finding.to_json() for finding in self.gains],
            "changes": [finding.to_json() for finding in self.confirmed("changed")],
            "undecided": list(dict.fromkeys(question.title_in_json for question in undecided)),
            "not_compared": list(self.not_compared),
        }


def verdicts_of(comparison: Comparison) -> list[SideVerdict]:
    """A verdict for each side but the first, over all parts. They are computed once for each comparison."""
    letters = [side.letter for side in comparison.sides[1:]]
    for letter in letters:
        if letter not in comparison.verdict_cache:
            comparison.verdict_cache[letter] = verdict_in(comparison, comparison.parts, letter)
    return [comparison.verdict_cache[letter] for letter in letters]


def verdict_in(
    comparison: Comparison, among: Sequence[Comparison], letter: str, *, with_quotes: bool = True
) -> SideVerdict:
    """The verdict on one side in some parts of a comparison. Only sentences need quotes, which read every request."""
    parts = [part for part in among if any(side.letter == letter for side in part.sides)]
    findings: list[Finding] = []
    for part in parts:
        findings += quoted_findings(comparison, part, letter) if with_quotes else findings_of(part, letter)
    findings.sort(key=lambda finding: finding.rank)

    voting_rows = _voting_rows(parts, letter)
    # A row that `looks` changed has a probable finding already.
    undecided_rows = [titled for titled in voting_rows if titled.row.word in UNDECIDED and not titled.row.looks]
    undecided = [OpenQuestion(OF_USERS)] if any(lacks_seeds(part, letter) for part in parts) else []
    undecided += [OpenQuestion(title, row.name) for row, title in undecided_rows]
    due_to_lag = [change for part in parts for change in part.due_to_lag if change.of == letter]
    not_tested = tuple(clauses_on_spared_steps(parts, letter))
    unknowns = _clauses_on_unknowns(parts, letter, voting_rows)
    left_to_chance = _clause_on_open_rows([row.name for row in _unknown_checks(parts, letter) if row.note])
    return SideVerdict(
        of=letter,
        side=comparison.title(letter),
        baseline=comparison.title(BASELINE),
        findings=_earned(findings),
        not_compared=(*not_tested, *comparison.gaps.get(letter, ()), *unknowns, *left_to_chance),
        undecided=tuple(dict.fromkeys(undecided)),
        may_be_worse=titles_that_may_be_worse(parts, letter, undecided_rows),
        seeds=fewest_seeds(comparison, letter),
        is_identical=_metric_words(parts, letter) == {"identical"},
        not_tested=not_tested,
        unearned=tuple(finding for finding in findings if finding.is_unearned and finding.is_confirmed),
        look_worse=titles_that_look_worse(parts, letter, undecided_rows),
        words_open_by_lag=frozenset(change.word for change in due_to_lag if change.is_large),
        left_to_chance=left_to_chance,
        has_too_few_seeds=any(_has_too_few_seeds(part, letter) for part in parts),
    )


def _has_too_few_seeds(part: Comparison, letter: str) -> bool:
    """Whether a side differs from the baseline, and too few seeds are compared. Those without a partner don't count."""
    if part.identical or _metric_words([part], letter) == {"identical"}:
        return False
    return all(min(row.seeds_a, row.seeds_b) < FEWEST for row in part.shown if row.of == letter)


def _voting_rows(parts: Sequence[Comparison], letter: str) -> list[TitledRow]:
    """Each metric and anomaly that enters a side's verdict."""
    titled_rows = []
    for part in parts:
        anomaly_titles = {row: anomaly.title for anomaly, row in part.anomalies}
        for row in part.voting:
            if row.of == letter:
                titled_rows.append(TitledRow(row, anomaly_titles.get(row) or title_of(row.name)))
    return titled_rows


def _earned(findings: Sequence[Finding]) -> tuple[Finding, ...]:
    """The findings without the unearned ones, so that no side wins by a step that it was spared.

    If the side has a confirmed gain, its unearned losses remain as possible ones, since it may be a trade after all.
    """
    earned = [finding for finding in findings if not finding.is_unearned]
    if any(finding.word == "better" and finding.is_confirmed for finding in earned):
        for finding in findings:
            if finding.is_unearned and finding.word == "worse":
                earned.append(finding._replace(certainty=Certainty.POSSIBLE))
    return tuple(earned)


def _metric_words(parts: Sequence[Comparison], letter: str) -> set[str]:
    """The classifications of a side's shown metrics that have a value on both sides."""
    words: set[str] = set()
    for part in parts:
        words.update(row.word for row in part.shown if row.of == letter)
    return words - {"not comparable"}


def _clauses_on_unknowns(parts: Sequence[Comparison], letter: str, voting_rows: Sequence[TitledRow]) -> Iterator[str]:
    """A clause for each kind of thing that the runs don't show."""
    if any(has_few_requests(part, letter) for part in parts):
        yield FEW_REQUESTS
    unknown = [row.name for row in _unknown_checks(parts, letter) if not row.note]
    unknown += [title for row, title in voting_rows if row.word == "unknown"]
    yield from _clause_on_open_rows(unknown)
    for part in parts:
        for finding in unjudged_latencies(part, letter):
            yield f"{part.title(letter)} {clause(finding, letter)}; `--metric {finding.metric}` compares that"
    if not _metric_words(parts, letter):
        yield "no metric has a value for both designs"


def _unknown_checks(parts: Sequence[Comparison], letter: str) -> Iterator[JudgedRow]:
    """The checks and expectations whose change is unknown. One has a note if it changed, but perhaps by chance."""
    for part in parts:
        yield from (row for row in part.judged if row.of == letter and row.word == "unknown")


def _clause_on_open_rows(titles: Sequence[str]) -> tuple[str, ...]:
    """One clause on all of these, or none if there are none."""
    return (f"these runs don't show whether {listed(list(dict.fromkeys(titles)))} changed",) if titles else ()

"""The verdict on each side of a comparison, as data. Its sentence, the gate and the JSON all follow from it."""

from collections.abc import Iterator, Sequence
from typing import Any, Literal, NamedTuple

from splitbrain.experiments.compare.comparison import CHANGES, UNDECIDED, Comparison, MetricRow
from splitbrain.experiments.compare.doubts import FEW_REQUESTS, has_few_requests, lacks_intervals, lacks_seeds
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.quotes import quoted_findings
from splitbrain.experiments.compare.user_changes import Certainty
from splitbrain.experiments.compare.words import listed
from splitbrain.experiments.metric_titles import title_of

OF_USERS = "what users saw"
Outcome = Literal["better", "worse", "trade", "different", "same", "identical", "undecided"]


class SideVerdict(NamedTuple):
    """One side against the baseline."""

    of: str  # the side's letter
    side: str  # its title
    baseline: str
    findings: tuple[Finding, ...]  # by their rank
    not_compared: tuple[str, ...]  # each a clause with the reason
    undecided: tuple[str, ...]  # what the seeds are too few for, besides the findings that are only possible
    may_be_worse: tuple[str, ...]  # those of them that leave room for a loss
    seeds: int  # of the side with fewer
    is_identical: bool
    not_tested: tuple[str, ...] = ()  # those of `not_compared` that name a step which one side was spared
    unearned: tuple[Finding, ...] = ()  # confirmed, but in favour of such a side; only a gate counts them
    seeds_needed: int = 0  # a side, to decide `may_be_worse`; 0 if that is not known

    def confirmed(self, word: str) -> tuple[Finding, ...]:
        """The findings with one of CHANGES that are at least probable."""
        return tuple(finding for finding in self.findings if finding.word == word and finding.is_confirmed)

    def gated(self, word: str) -> tuple[Finding, ...]:
        """The findings with one of CHANGES that fail a gate. An untested step excuses none."""
        return (*self.confirmed(word), *(finding for finding in self.unearned if finding.word == word))

    @property
    def gains(self) -> tuple[Finding, ...]:
        return self.confirmed("better")

    @property
    def losses(self) -> tuple[Finding, ...]:
        return self.confirmed("worse")

    @property
    def possible(self) -> tuple[Finding, ...]:
        return tuple(finding for finding in self.findings if not finding.is_confirmed)

    @property
    def contrary(self) -> tuple[Finding, ...]:
        """The possible losses of a side with only gains, or the possible gains of one with only losses."""
        if bool(self.gains) == bool(self.losses):
            return ()
        return tuple(finding for finding in self.possible if finding.word == ("worse" if self.gains else "better"))

    @property
    def outcome(self) -> Outcome:
        """`different`: only metrics without a better direction changed."""
        if self.losses:
            return "trade" if self.gains else "worse"
        if self.gains:
            return "better"
        if self.confirmed("changed"):
            return "different"
        if self.possible or self.undecided or self.not_compared:
            return "undecided"
        return "identical" if self.is_identical else "same"

    def to_json(self) -> dict[str, Any]:
        """Plain values."""
        keys = zip(("losses", "gains", "changes"), CHANGES, strict=True)
        undecided = (*(finding.title for finding in self.possible), *self.undecided)
        return {
            "side": self.side,
            "baseline": self.baseline,
            "outcome": self.outcome,
            **{key: [finding.to_json() for finding in self.confirmed(word)] for key, word in keys},
            "undecided": list(dict.fromkeys(map(_title_in_json, undecided))),
            "not_compared": list(self.not_compared),
        }


def _title_in_json(title: str) -> str:
    """Scripts know the metric `availability` by the title `answered`."""
    metric, comma, labels = title.partition(",")
    return f"answered{comma}{labels}" if metric == "availability" else title


def verdicts_of(comparison: Comparison) -> list[SideVerdict]:
    """A verdict for each side but the first, over all the scenarios, variants and matrix points that they share."""
    if not (cache := comparison.verdict_cache):
        cache.update(
            {side.letter: verdict_in(comparison, comparison.parts, side.letter) for side in comparison.sides[1:]}
        )
    return list(cache.values())


def verdict_in(comparison: Comparison, among: Sequence[Comparison], of: str) -> SideVerdict:
    """The verdict on one side in some parts of a comparison."""
    parts = [part for part in among if any(side.letter == of for side in part.sides)]
    findings = [finding for part in parts for finding in quoted_findings(comparison, part, of)]
    metrics = [row for part in parts for row in part.shown if row.of == of]
    users = []
    if any(lacks_seeds(part, of) for part in parts):
        users.append(OF_USERS)
    of_users = [part.undecided[of] for part in parts if of in part.undecided]
    measures = [title for undecided in of_users for title in undecided.may_be_worse]
    if any(lacks_intervals(part, of) for part in parts):
        measures = [OF_USERS]
    undecided = [(row, title) for row, title in _voting(parts, of) if row.word in UNDECIDED and not row.looks]
    unbounded = [(row, title) for row, title in undecided if _may_be_worse(row)]
    needed = (*(undecided.seeds_needed for undecided in of_users), *(row.needed or 0 for row, _ in unbounded))
    findings.sort(key=lambda finding: finding.rank)
    not_tested = tuple(_not_tested(parts, of))
    return SideVerdict(
        of,
        comparison.title(of),
        comparison.title("a"),
        _earned(findings),
        not_compared=(*not_tested, *comparison.gaps.get(of, ()), *_not_compared(parts, of)),
        undecided=tuple(dict.fromkeys((*users, *(title for _, title in undecided)))),
        may_be_worse=tuple(dict.fromkeys((*measures, *(title for _, title in unbounded)))),
        seeds_needed=max(needed, default=0),
        seeds=min(len(set(side.seeds)) for side in comparison.sides if side.letter in ("a", of)),
        is_identical={row.word for row in metrics} - {"not comparable"} == {"identical"},
        not_tested=not_tested,
        unearned=tuple(finding for finding in findings if finding.is_unearned and finding.is_confirmed),
    )


def _voting(parts: Sequence[Comparison], of: str) -> Iterator[tuple[MetricRow, str]]:
    """Each metric and anomaly that enters a side's verdict, with its title."""
    for part in parts:
        titles = {row: anomaly.title for anomaly, row in part.anomalies}
        yield from ((row, titles.get(row) or title_of(row.name)) for row in part.voting if row.of == of)


def _earned(findings: list[Finding]) -> tuple[Finding, ...]:
    """No side wins by a step that it was spared. Beside a gain, a loss to such a baseline remains as possible."""
    earned = [finding for finding in findings if not finding.is_unearned]
    if any(finding.word == "better" and finding.is_confirmed for finding in earned):
        losses = (finding for finding in findings if finding.is_unearned and finding.word == "worse")
        earned += (loss._replace(certainty=Certainty.POSSIBLE) for loss in losses)
    return tuple(earned)


def _not_tested(parts: list[Comparison], of: str) -> Iterator[str]:
    """A clause for each of the two sides that was spared a step, with the first such step."""
    for side in ("a", of):
        found = [(part, each.step) for part in parts for each in part.spared if (each.of, each.side) == (of, side)]
        for first, step in found[:1]:
            where = f" in {listed([part.point_title for part, _ in found], most=2)}" if first.point else ""
            yield f"{first.title(side)} was not tested{where} ({step.text})"


def _not_compared(parts: list[Comparison], of: str) -> Iterator[str]:
    judged = [row for part in parts for row in part.judged if row.of == of]
    metrics = [row for part in parts for row in part.shown if row.of == of]
    if any(has_few_requests(part, of) for part in parts):
        yield FEW_REQUESTS
    unknown = [row.name for row in judged if row.word == "unknown"]
    if names := unknown + [title for row, title in _voting(parts, of) if row.word == "unknown"]:
        yield f"these runs don't show whether {listed(list(dict.fromkeys(names)))} changed"
    if all(row.word == "not comparable" for row in metrics):
        yield "no metric has a value on both sides"


def _may_be_worse(row: MetricRow) -> bool:
    """Not if its interval leaves no room for a loss that matters."""
    if not row.better or (row.better == "lower" and row.spread_b and not row.spread_b.high):
        return False
    if row.least_is == "absolute":
        low, high, bounds = row.difference_low, row.difference_high, (-row.least, row.least)
    else:
        low, high, bounds = row.low, row.high, (1 / (1 + row.least), 1 + row.least)
    return low is None or high is None or (high > bounds[1] if row.better == "lower" else low < bounds[0])

"""Claims: compare a figure from a text with the median of the measurements."""

from collections.abc import Iterator, Sequence
from statistics import median
from typing import Literal

import msgspec

from splitbrain.experiments import expect
from splitbrain.experiments.judge.judge import group_runs, variants_of
from splitbrain.experiments.metrics import trusted
from splitbrain.experiments.plan import ClaimPlan, Plan
from splitbrain.experiments.store.summary import Summary

Word = Literal["holds", "disagrees", "unjudged"]


class Measured(msgspec.Struct, frozen=True):
    """A metric over the runs that have it, in its own unit."""

    metric: str  # with its labels
    median: float
    low: float
    high: float


class JudgedClaim(msgspec.Struct, frozen=True, kw_only=True):
    """A claim with its measurement and verdict."""

    id: str
    says: str
    metric: str
    figure: str
    shown_by: str = ""  # the expectation, in place of metric and figure
    measured: float | None  # the median over the runs, in the metric's own unit
    low: float | None = None  # the least and the most of any run
    high: float | None = None
    runs: int
    verdict: Word  # computed
    declared: Word
    because: str
    values: tuple[Measured, ...] = ()  # of the metrics in `shown_by`, from left to right

    @property
    def as_declared(self) -> bool:
        """Whether the computed verdict equals the one that the file declares."""
        return self.verdict == self.declared


def judge_claims(runs: Sequence[tuple[Plan, Summary]]) -> tuple[JudgedClaim, ...]:
    """Judge a group's claims, each by all runs of the variant that it names.

    A claim about a variant that was not asked for, as with `--variant`, is left out, as expectations are.
    """
    there = {plan.variant for plan, _ in runs}
    claims = dict.fromkeys(claim for plan, _ in runs for claim in plan.claims)
    return tuple(_judge(claim, runs) for claim in claims if variants_claimed(claim) <= there)


def variants_claimed(claim: ClaimPlan) -> set[str | None]:
    """The variants without which a claim can't be judged; empty if it is about every run."""
    return variants_of(claim.shown_by) if claim.shown_by else {expect.reference(claim.metric).variant} - {None}


def _judge(claim: ClaimPlan, runs: Sequence[tuple[Plan, Summary]]) -> JudgedClaim:
    values = [] if claim.shown_by else _values(expect.reference(claim.metric), runs)
    measured = median(values) if values else None
    return JudgedClaim(
        id=claim.id,
        says=claim.says,
        metric=claim.metric,
        figure=claim.figure,
        shown_by=claim.shown_by,
        measured=measured,
        low=min(values, default=None),
        high=max(values, default=None),
        runs=len(runs) if claim.shown_by else len(values),
        verdict=_shown(claim.shown_by, runs) if claim.shown_by else _compared(claim, measured),
        declared=claim.verdict,
        because=claim.because,
        values=tuple(_measured_in(expect.parse(claim.shown_by), runs)) if claim.shown_by else (),
    )


def _measured_in(line: expect.Expectation, runs: Sequence[tuple[Plan, Summary]]) -> Iterator[Measured]:
    """The metrics that an expectation names, in the runs that it is about."""
    meant = [(plan, summary) for plan, summary in runs if not line.variants or plan.variant in line.variants]
    for reference in dict.fromkeys(line.references):
        if values := _values(reference, meant):
            yield Measured(reference.name + reference.labels, median(values), min(values), max(values))


def _shown(line: str, runs: Sequence[tuple[Plan, Summary]]) -> Word:
    """The verdict of an expectation."""
    holds, _, _ = expect.judge_group(expect.parse(line), group_runs(runs))
    return "unjudged" if holds == "unknown" else "holds" if holds else "disagrees"


def _compared(claim: ClaimPlan, measured: float | None) -> Word:
    """The verdict of a figure."""
    if measured is None:
        return "unjudged"
    figure = expect.quantity(claim.figure)
    off = abs(expect.reference(claim.metric).in_base_units(measured) - figure.value)
    return "holds" if off <= claim.within * abs(figure.value) else "disagrees"


def _values(reference: expect.Reference, runs: Sequence[tuple[Plan, Summary]]) -> list[float]:
    """A metric in each run that has it, of the variant that is meant."""
    name = reference.name + reference.labels
    meant = [summary for plan, summary in runs if reference.variant in (None, plan.variant)]
    known = [trusted(summary.metrics, too_small=summary.too_small) for summary in meant]
    return [value for metrics in known if (value := metrics.get(name)) is not None]

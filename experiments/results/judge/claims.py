"""Judges claims: compares a claimed value with the median of the measurements, or a bound with each of them."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Literal

import msgspec
from msgspec.structs import replace

from splitbrain.experiments.define.plan import ClaimPlan, Plan
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metrics.reading import is_lower_bound
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.results.judge.judge import by_scenario, group_runs, variants_of
from splitbrain.experiments.results.judge.unanswered_limits import why_unanswered
from splitbrain.experiments.results.store.lag import lag_range, with_lag_bound
from splitbrain.experiments.results.store.summary import Summary

Word = Literal["holds", "disagrees", "unjudged"]
Kind = Literal["text", "beyond", "other-inputs"]


class Measured(msgspec.Struct, frozen=True):
    """A metric over the runs that have it, in its own unit: its name, and the fields of `OverSeeds`."""

    metric: str  # with its labels
    median: float
    low: float
    high: float
    known: int = 0
    runs: int = 0
    median_is_bound: bool = False
    low_is_bound: bool = False
    high_is_bound: bool = False
    lag_bound: str = ""


class JudgedClaim(msgspec.Struct, frozen=True, kw_only=True):
    """A claim with its measurement and result."""

    id: str
    says: str
    metric: str
    figure: str  # or the bound; two bounds as `80ms..200ms`
    shown_by: str = ""  # the expectation that replaces `metric` and `figure`
    measured: float | None  # the median over the runs, in the metric's own unit
    low: float | None = None  # the minimum over the runs
    high: float | None = None
    runs: int
    verdict: Word  # computed
    declared: Word
    because: str
    values: tuple[Measured, ...] = ()  # of `metric`, or of those in `shown_by` from left to right
    within: float = 0.0  # the tolerance, as a share of the claimed value
    at_least: str = ""
    at_most: str = ""
    kind: Kind = "text"
    headline: bool = False
    measures: str = ""
    input: str = ""
    reason: str | msgspec.UnsetType = msgspec.UNSET  # if requests without an answer break its limit
    scenarios: tuple[str, ...] | msgspec.UnsetType = msgspec.UNSET  # those in which it has this verdict

    @property
    def as_declared(self) -> bool:
        """Whether the computed verdict equals the one that the file declares."""
        return self.verdict == self.declared


def judge_claims(runs: Sequence[tuple[Plan, Summary]]) -> tuple[JudgedClaim, ...]:
    """Judge a group's claims, each by all runs of the variant that it names.

    A claim about a variant that was not run, as with `--variant`, is left out, as expectations are.
    Each scenario is judged by itself; the result is that of the first whose verdict is not as declared, if any.
    """
    results: dict[ClaimPlan, dict[str, JudgedClaim]] = {}
    for name, of_scenario in by_scenario(runs).items():
        variants = {plan.variant for plan, _ in of_scenario}
        for claim in dict.fromkeys(claim for plan, _ in of_scenario for claim in plan.claims):
            if variants_claimed(claim) <= variants:
                results.setdefault(claim, {})[name] = _with_reason(_judge(claim, of_scenario), of_scenario)
    return tuple(map(_over_scenarios, results.values()))


def _over_scenarios(results: Mapping[str, JudgedClaim]) -> JudgedClaim:
    worst = min(results.values(), key=lambda result: result.as_declared)
    alike = tuple(name for name, result in results.items() if name and result.verdict == worst.verdict)
    return replace(worst, scenarios=alike) if alike else worst


def variants_claimed(claim: ClaimPlan) -> set[str | None]:
    """The variants without which a claim can't be judged; empty if it is about every run."""
    return variants_of(claim.shown_by) if claim.shown_by else {expect.reference(claim.metric).variant} - {None}


def combined(verdicts: Iterable[Word]) -> Word:
    """`disagrees` if any does, `holds` if there are some and all hold, else `unjudged`."""
    words = set(verdicts)
    return "disagrees" if "disagrees" in words else "holds" if words == {"holds"} else "unjudged"


def unmeasured(claim: ClaimPlan) -> JudgedClaim:
    """A claim without any run."""
    return JudgedClaim(
        id=claim.id,
        says=claim.says,
        metric=claim.metric,
        figure="..".join(claim.figures),
        shown_by=claim.shown_by,
        measured=None,
        runs=0,
        verdict="unjudged",
        declared=claim.verdict,
        because=claim.because,
        within=claim.within if claim.figure else 0.0,
        at_least=claim.at_least,
        at_most=claim.at_most,
        kind=claim.kind,
        headline=claim.headline,
        measures=claim.measures,
        input=claim.input,
    )


def _judge(claim: ClaimPlan, runs: Sequence[tuple[Plan, Summary]]) -> JudgedClaim:
    if claim.shown_by:
        named = tuple(_measured_in(expect.parse(claim.shown_by), runs))
        return replace(unmeasured(claim), runs=len(runs), verdict=_verdict_of_line(claim.shown_by, runs), values=named)
    reference = expect.reference(claim.metric)
    if (found := _measured(reference, runs)) is None:
        # A limit on a percentile fails if no request was answered.
        return replace(unmeasured(claim), verdict=_verdict_of_bounds(claim, runs))
    verdict = _verdict_of_figure(claim, runs) if claim.figure else _verdict_of_bounds(claim, runs)
    if verdict == "holds" and any(summary.why_partial for summary in _of_variant(reference, runs)):
        verdict = "unjudged"
    judged = replace(unmeasured(claim), runs=found.known, verdict=verdict, values=(found,))
    return replace(judged, measured=found.median, low=found.low, high=found.high)


def _with_reason(claim: JudgedClaim, runs: Sequence[tuple[Plan, Summary]]) -> JudgedClaim:
    limit = claim.shown_by or (claim.at_most and f"{claim.metric} <= {claim.at_most}")
    reason = why_unanswered(expect.parse(limit), group_runs(runs)) if limit else ""
    return replace(claim, reason=reason) if reason else claim


def _measured_in(line: expect.Expectation, runs: Sequence[tuple[Plan, Summary]]) -> Iterator[Measured]:
    """The metrics that an expectation names, in the runs that it is about."""
    meant = [(plan, summary) for plan, summary in runs if not line.variants or plan.variant in line.variants]
    for reference in dict.fromkeys(line.references):
        if found := _measured(reference, meant):
            yield found


def _verdict_of_line(line: str, runs: Sequence[tuple[Plan, Summary]]) -> Word:
    """The verdict of an expectation."""
    holds, _, _ = expect.judge_group(expect.parse(line), group_runs(runs))
    return "unjudged" if holds == "unknown" else "holds" if holds else "disagrees"


def _verdict_of_bounds(claim: ClaimPlan, runs: Sequence[tuple[Plan, Summary]]) -> Word:
    """The verdict of bounds. They have no tolerance, and one run beyond them is enough."""
    bounds = {">=": claim.at_least, "<=": claim.at_most}
    return combined(_verdict_of_line(f"{claim.metric} {sign} {bound}", runs) for sign, bound in bounds.items() if bound)


def _verdict_of_figure(claim: ClaimPlan, runs: Sequence[tuple[Plan, Summary]]) -> Word:
    """The verdict on a claimed value, within its tolerance. If a machine was too small, the median is a range."""
    reference, claimed = expect.reference(claim.metric), expect.quantity(claim.figure).value
    summaries = _of_variant(reference, runs)
    ends = lag_range(reference.name + reference.labels, summaries)
    assert ends  # since some run has the metric
    best = ends.best if any(summary.too_small for summary in summaries) else ends.measured
    low_error, high_error = sorted(reference.in_base_units(end) - claimed for end in (ends.measured, best))
    tolerance = claim.within * abs(claimed)
    if low_error > tolerance or high_error < -tolerance:
        return "disagrees"
    return "holds" if -tolerance <= low_error and high_error <= tolerance else "unjudged"


def _measured(reference: expect.Reference, runs: Sequence[tuple[Plan, Summary]]) -> Measured | None:
    """A metric over the runs of the referenced variant; None if none has it."""
    name = reference.name + reference.labels
    summaries = _of_variant(reference, runs)
    bounds = (is_lower_bound(name, summary.metrics) for summary in summaries)
    values = with_lag_bound(over_seeds((summary.metrics.get(name) for summary in summaries), bounds), name, summaries)
    return Measured(name, *values) if values else None


def _of_variant(reference: expect.Reference, runs: Sequence[tuple[Plan, Summary]]) -> list[Summary]:
    return [summary for plan, summary in runs if reference.variant in (None, plan.variant)]

"""What was measured of a claim, as text: the same in the terminal, in reports and in the course."""

from splitbrain.experiments import expect
from splitbrain.experiments.expect.grammar import VerdictIs
from splitbrain.experiments.judge.claims import JudgedClaim, Measured
from splitbrain.experiments.report.words import figure


class OwnStatement(JudgedClaim, frozen=True, kw_only=True):
    """A statement that a function judged, because no metric can. Its `shown_by` is the finding in words."""


def measured_text(claim: JudgedClaim) -> str:
    """The median with the range of several runs, a checker's verdict, or the finding of an `OwnStatement`."""
    if isinstance(claim, OwnStatement):
        return claim.shown_by
    if claim.verdict == "unjudged":
        return "no value"
    if claim.measured is not None and claim.low is not None and claim.high is not None:
        metric = expect.reference(claim.metric)
        return with_range(Measured(metric.name + metric.labels, claim.measured, claim.low, claim.high))
    line = expect.parse(claim.shown_by).claim
    if isinstance(line, VerdictIs):
        return f"{line.checker} is {'valid' if line.valid == (claim.verdict == 'holds') else 'invalid'}"
    return values_text(claim) or claim.shown_by


def values_text(claim: JudgedClaim) -> str:
    """The metrics of its expectation, as `18` or `9.1 ms (8 ms to 11 ms) against 7 ms`; empty if it names none."""
    return (" against " if len(claim.values) == 2 else ", ").join(map(with_range, claim.values))


def with_range(one: Measured) -> str:
    """A metric's median, followed by its range if the runs differ."""
    middle, low, high = (str(figure(one.metric, value)) for value in (one.median, one.low, one.high))
    return middle if low == high else f"{middle} ({low} to {high})"

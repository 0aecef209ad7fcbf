"""One statement of a claim: how a function of the claim's own makes it, and its figure and measurement as text."""

from splitbrain.experiments import expect
from splitbrain.experiments.expect.grammar import Comparison, Number, VerdictIs
from splitbrain.experiments.judge.claims import JudgedClaim, Measured
from splitbrain.experiments.report.claim_words import values_text, with_range

BOUNDS = {">=": "{} or more", "<=": "{} or less", ">": "above {}", "<": "below {}", "==": "{}", "!=": "not {}"}


def own_statement(
    claim: str, says: str, *, figure: str, found: str, holds: bool | None, runs: int, measured: float | None = None
) -> JudgedClaim:
    """A statement that no metric can judge.

    Args:
        found: what was measured, in words.
        holds: None if the runs can't decide it.
    """
    return JudgedClaim(
        id=claim,
        says=says,
        metric="",
        figure=figure,
        shown_by=found,
        measured=measured,
        low=measured,
        high=measured,
        runs=runs,
        verdict="unjudged" if holds is None else "holds" if holds else "disagrees",
        declared="holds",
        because="",
    )


def figure_text(one: JudgedClaim) -> str:
    """The text's figure, or the bound that an expectation sets, as `1 or more`; empty if there is neither."""
    if one.figure or not one.shown_by:
        return one.figure
    line = expect.parse(one.shown_by).claim
    if isinstance(line, Comparison) and isinstance(line.right, Number):
        return BOUNDS[line.operator].format(one.shown_by.rpartition(line.operator)[2].split()[0])
    return ""


def measured_text(one: JudgedClaim) -> str:
    """What a fabric measured: the median with the range of several runs, or a checker's verdict."""
    if one.shown_by and one.figure:  # see `own_statement`
        return one.shown_by
    if one.verdict == "unjudged":
        return "no value"
    if one.measured is not None and one.low is not None and one.high is not None:
        metric = expect.reference(one.metric)
        return with_range(Measured(metric.name + metric.labels, one.measured, one.low, one.high))
    line = expect.parse(one.shown_by).claim
    if isinstance(line, VerdictIs):
        return f"{line.checker} is {'valid' if line.valid == (one.verdict == 'holds') else 'invalid'}"
    return values_text(one)

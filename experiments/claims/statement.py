"""One statement of a claim: how a function of the claim's own makes it, and its figure as text."""

from splitbrain.experiments import expect
from splitbrain.experiments.expect.grammar import Comparison, Number
from splitbrain.experiments.judge.claims import JudgedClaim
from splitbrain.experiments.report import claim_words

BOUNDS = {">=": "{} or more", "<=": "{} or less", ">": "above {}", "<": "below {}", "==": "{}", "!=": "not {}"}


def own_statement(
    claim: str, says: str, *, figure: str, found: str, holds: bool | None, runs: int, measured: float | None = None
) -> JudgedClaim:
    """A statement that no metric can judge.

    Args:
        found: what was measured, in words.
        holds: None if the runs can't decide it.
    """
    return claim_words.OwnStatement(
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
    """`claim_words.measured_text`, under the name and with the parameter of earlier releases."""
    return claim_words.measured_text(one)

"""Builds the statements that a claim's custom function returns: see `Claim.statements`."""

from splitbrain.experiments.results.judge.claims import JudgedClaim
from splitbrain.experiments.views.overview import claim_words


def custom_statement(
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

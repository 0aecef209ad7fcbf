"""The measured values of a claim that is shown by an expectation, as text."""

from splitbrain.experiments.judge.claims import JudgedClaim, Measured
from splitbrain.experiments.report.words import figure


def values_text(claim: JudgedClaim) -> str:
    """The metrics of its expectation, as `18` or `9.1 ms (8 ms to 11 ms) against 7 ms`; empty if it names none."""
    return (" against " if len(claim.values) == 2 else ", ").join(map(with_range, claim.values))


def with_range(one: Measured) -> str:
    """A metric's median, followed by its range if the runs differ."""
    middle, low, high = (str(figure(one.metric, value)) for value in (one.median, one.low, one.high))
    return middle if low == high else f"{middle} ({low} to {high})"

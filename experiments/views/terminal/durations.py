"""Options whose value is a duration."""

from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.text.bad_request import BadRequest


def option_ns(option: str, text: str, advice: str = "") -> int:
    """Parse a duration option into ns. Raises BadRequest, with `advice` appended, if it is not a duration."""
    try:
        return duration_ns(text)
    except ValueError as error:
        raise BadRequest(f"{option} {text}: {error}{advice and f'; {advice}'}") from error

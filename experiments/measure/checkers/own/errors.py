"""Tells an error in the user's own check or metric from a result. No expectation excuses such an error."""

from collections.abc import Mapping

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.text.bad_request import BadRequest

ERROR = "error_of_check"
"""The key in a verdict's evidence that marks an error in the check itself."""
LACKS_STATE = "lacks_final_state"
"""The key in a verdict's evidence that marks a check which reads a final state that the run lacks."""
METRIC_ERROR = "the metric has an error"
"""How the reason begins if an own metric has no value because its function is wrong."""


def is_error(verdict: Verdict) -> bool:
    """Whether a verdict is unknown because the user's check is wrong."""
    return ERROR in verdict.evidence


def check_errors(verdicts: Mapping[str, Verdict]) -> dict[str, str]:
    """The checks that are wrong themselves, each with its error."""
    return {name: verdict.reason for name, verdict in verdicts.items() if is_error(verdict)}


def metric_errors(no_value: Mapping[str, str]) -> dict[str, str]:
    """Of the metrics without a value, those that are wrong themselves, each with its error."""
    return {name: reason for name, reason in no_value.items() if reason.startswith(METRIC_ERROR)}


def stop_search(errors: Mapping[str, str], where: str) -> None:
    """Raise BadRequest if there is an error: the runs that a function can't judge may be those that are sought."""
    for name, reason in errors.items():
        raise BadRequest(f"{name}, {where}: {reason}; fix it, or raise MissingData for such a run")

"""Reads the failed compares of a system that does not report the values that they found."""

from msgspec.structs import replace

from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED
from splitbrain.experiments.measure.recording import Recording


def without_found_values(run: Recording) -> Recording | None:
    """The run in which each failed compare found any value but the expected one; None if one reports a value.

    In a reply, None means both an unset key and no value. The weaker meaning is true in either case.
    """
    found = (operation.result for operation in run.history if operation.error == "compare-failed")
    if next(found, False) is not None or any(value is not None for value in found):
        return None
    history = [replace(one, error=COMPARE_DIFFERED) if one.error == "compare-failed" else one for one in run.history]
    return replace(run, history=history)

"""What a benchmark does when it can't measure: it tries for longer, or ends with one error."""

from collections.abc import Callable
from typing import TypeVar

from splitbrain.cluster.failures import FabricError

T = TypeVar("T")

STRETCHES = (1, 4, 16)
LAST_LINES = 10


class BenchmarkFailed(FabricError, RuntimeError):
    """The work that a benchmark measures has failed, so its figures would be wrong. It exits as a lost run does."""


def command_failed(command: str, code: int | None, output: str) -> BenchmarkFailed:
    """The error for a command that has failed, with the end of its output."""
    lines = output.strip().splitlines()[-LAST_LINES:]
    return BenchmarkFailed("\n  ".join((f"`{command}` ended with exit code {code}", *lines)))


def until_measured(what: str, measure: Callable[[int], T | None]) -> T:
    """Measure in real time, and again for longer if that gave no data, as it may on a busy machine.

    Args:
        measure: takes the factor for its duration, and returns None if it has too little data.

    Raises: BenchmarkFailed if the longest try has none either.
    """
    for stretch in STRETCHES:
        if (result := measure(stretch)) is not None:
            return result
    raise BenchmarkFailed(f"too few {what} to measure, even in {STRETCHES[-1]} times the usual time")

"""Removes splitbrain's own frames from the tracebacks of failures and mistakes. Those of its bugs stay whole."""

from traceback import walk_tb
from types import TracebackType

from splitbrain.chaos.fault import NotInjected
from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.terminal.output import text

MISTAKES = (InvalidFile, BadRequest, StoreError, FabricError, NotInjected, TimeoutError)
CALLED_BY_TESTS = (
    "splitbrain.experiments.tools.testing.fixture",
    "splitbrain.simulation",
    "splitbrain.cluster.sim.node_state",
)
"""Whatever these modules raise is meant for the test."""


def _is_expected(error: BaseException) -> bool:
    modules = [frame.f_globals.get("__name__") for frame, _ in walk_tb(error.__traceback__)]
    return isinstance(error, MISTAKES) or (bool(modules) and modules[-1] in CALLED_BY_TESTS)


def message_of(error: BaseException) -> str | None:
    """All that there is to say of an expected error; None for any other."""
    if isinstance(error, InvalidFile):
        return "\n".join(map(text, error.problems))
    return str(error) if _is_expected(error) else None


def shorten(error: BaseException) -> BaseException:
    """Leave an expected error only the frames outside splitbrain, and only the causes that have such frames."""
    if not _is_expected(error):
        return error
    if isinstance(error, InvalidFile):
        error.args = (message_of(error),)  # with files and lines
    error.__traceback__ = _outside(error.__traceback__)
    cause = error.__cause__ or (None if error.__suppress_context__ else error.__context__)
    if cause is not None:
        cause.__traceback__ = _outside(cause.__traceback__)
        error.__cause__ = cause if cause.__traceback__ and not isinstance(error, InvalidFile) else None
    return error


def _outside(entry: TracebackType | None) -> TracebackType | None:
    """A traceback without our frames."""
    entries = []
    while entry is not None:
        if not entry.tb_frame.f_globals.get("__name__", "").startswith("splitbrain."):
            entries.append(entry)
        entry = entry.tb_next
    for kept in reversed(entries):
        entry = TracebackType(entry, kept.tb_frame, kept.tb_lasti, kept.tb_lineno)
    return entry

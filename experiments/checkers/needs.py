"""The memory that a checker needs for a history that is too long to hold.

Most checkers read the operations of a long run as a stream. For one that needs them all in memory, the size is
estimated first; if the machine has too little, the verdict is unknown.
"""

import msgspec

from splitbrain.experiments.checkers import CHECKERS
from splitbrain.experiments.checkers.available_memory import may_take_mb
from splitbrain.experiments.checkers.linearizable.models import UnknownFunction
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.recording.long_history import LongHistory

HELD_BYTES = 600
"""The size of an operation in memory; `Checker.bytes_an_operation` is what the checker needs besides."""


def verdict_of(name: str, run: Recording) -> Verdict:
    """A checker's verdict on a run; unknown if it needs too much memory, or does not know all functions."""
    try:
        return _verdict_of(name, run)
    except UnknownFunction as error:
        return Verdict(valid="unknown", checked=0, reason=str(error))


def _verdict_of(name: str, run: Recording) -> Verdict:
    checker = CHECKERS[name]
    if not isinstance(run.history, LongHistory) or not checker.bytes_an_operation:
        return checker(run)
    count = len(run.history)
    needs_mb = count * (HELD_BYTES + checker.bytes_an_operation) // 1_000_000
    may_mb = may_take_mb()
    if needs_mb > may_mb:
        needs = f"{name} holds all operations at once, and {count:,} of them take about {needs_mb:,} MB"
        reason = f"{needs}; {may_mb:,} MB are allowed, half of the free memory. A shorter run needs less"
        return Verdict(valid="unknown", checked=0, reason=reason)
    return checker(msgspec.structs.replace(run, history=list(run.history)))

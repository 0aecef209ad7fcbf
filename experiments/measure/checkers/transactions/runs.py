"""Applies a checker of transactions to a run."""

from collections.abc import Callable, Sequence
from functools import partial

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.transactions.levels import DEFAULT
from splitbrain.experiments.measure.checkers.verdict import Verdict, worst_of
from splitbrain.experiments.measure.recording import Recording

PROGRAM_MODELS = ("txn-list-append", "txn-rw-register")
READ_FINALLY = ("list-append", "rw-register", "txn-list-append")
"""The models whose final reads show a lost write."""


def at_level(check: Callable[..., Verdict], history: Sequence[Operation], run: Recording, level: str) -> Verdict:
    """The verdict on some of a run's transactions, and on their final reads."""
    verdict = _isolation(check, history, run, level)
    if run.final is None:
        return verdict
    # Imported late: few runs have the phase.
    from splitbrain.experiments.measure.checkers.transactions.lost_writes import with_lost_writes

    return with_lost_writes(verdict, replace(run, history=history))


def _isolation(check: Callable[..., Verdict], history: Sequence[Operation], run: Recording, level: str) -> Verdict:
    """The verdict on isolation alone. Programs follow Maelstrom's protocol, and Elle's levels."""
    if any(model in PROGRAM_MODELS for model in run.models.values()):
        check = partial(check, as_maelstrom=True)
    verdict = check(history, consistency=level, clock_bound_ns=run.clock_bound_ns)
    if verdict.valid is False and verdict.violations[0].property == "unwritten-read":
        return replace(verdict, reason=f"{verdict.reason}; a key that does not exist must be read as null")
    return verdict


def at_planned_levels(name: str, check: Callable[..., Verdict], run: Recording) -> Verdict:
    """The worst verdict on the levels that the experiment gives for the checker of this name."""
    return worst_of([at_level(check, run.history, run, level) for level in run.levels.get(name) or (DEFAULT,)])

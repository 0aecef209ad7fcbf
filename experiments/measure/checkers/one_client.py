"""A history in which one client made every call cannot show a property that is about several clients.

That happens by accident: an open loop starts each operation on its first idle process, so at a low rate the others
never get a turn.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.verdict import Verdict

if TYPE_CHECKING:
    from splitbrain.experiments.measure.checkers.columns import Columns

LOCKS = frozenset(("mutex", "fencing-lock", "lease", "fenced-lease"))
"""The models of linearizability whose property is mutual exclusion."""

OF_SEVERAL = frozenset(
    (
        *("read-committed", "cursor-stability", "repeatable-read", "snapshot-isolation"),
        *("serializable", "strict-serializable", "list-append", "rw-register", "predicate"),
        *("bank", "transfers-whole", "long-fork", "sequential", "causal", "pram", "writes-follow-reads"),
    )
)
"""The checkers of isolation between clients, and of the order in which one client sees the writes of another."""

NOTE = "one client made every call, so no two calls were concurrent"
ONLY_LACK = "lacks_only_contention"  # in the evidence of a verdict that would otherwise be valid
REMEDY = "use more clients and a higher rate, or leave the rate out"


def is_of_one_client(history: Iterable[Operation]) -> bool:
    """Whether there are operations, all by one client. After an unknown outcome a client takes a new process number."""
    last = None
    for operation in history:
        if last is not None and (
            operation.node != last.node or (operation.process != last.process and last.outcome != "info")
        ):
            return False
        last = operation
    return last is not None


def notes_on(history: Sequence[Operation]) -> tuple[str, ...]:
    """The note for a run in which one client made every call, each after the one before it had ended."""
    if not is_of_one_client(history):
        return ()
    overlaps = (call.ended_ns is None or later.invoke_ns < call.ended_ns for call, later in pairwise(history))
    return () if any(overlaps) else (NOTE,)


def is_of_one_process(history: Columns) -> bool:
    """Whether a file has operations, all by one process. It does not show which processes belong to one client."""
    return bool(len(history)) and bool((history.process == history.process[0]).all())


def without_contention(verdict: Verdict, name: str, remedy: str = REMEDY) -> Verdict:
    """Turn a valid verdict into unknown, because one client alone cannot test the property. A violation stands."""
    if verdict.valid is not True:
        return verdict
    reason = f"one client made every call, and {name} is a property of several; {remedy}"
    no_levels = {"keeps": [], "ladder": ""} if "keeps" in verdict.evidence else {}
    evidence = verdict.evidence | no_levels | {ONLY_LACK: True}
    return msgspec.structs.replace(verdict, valid="unknown", reason=reason, evidence=evidence)

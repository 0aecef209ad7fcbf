"""Causal consistency, decided by the patterns that a history must not contain.

Sources: Ahamad, Neiger, Burns, Kohli and Hutto, "Causal memory: definitions, implementation, and programming",
Distributed Computing 9(1), 1995; Bouajjani, Enea, Guerraoui and Hamza, "On verifying causal consistency", POPL 2017
(the bad patterns of causal memory, CM, for histories in which each value is written once).
"""

from collections.abc import Iterable, Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import verdict_of
from splitbrain.experiments.measure.checkers.checker import VALUES, Checker
from splitbrain.experiments.measure.checkers.history.causal_order import (
    Order,
    case_of,
    contradiction,
    is_cycle,
    unwritten,
)
from splitbrain.experiments.measure.checkers.history.session_views import suspect_sessions
from splitbrain.experiments.measure.checkers.history.sessions import why_unknown
from splitbrain.experiments.measure.checkers.history.versions import accesses
from splitbrain.experiments.measure.checkers.verdict import Verdict


def causal(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """A process that has seen a write also sees everything that the writer had seen before it.

    The causal order consists of each process's own order, and leads from each write to its reads. The check fails on a
    cycle in that order, on a read of a value that was never written, and on a read that misses a causally earlier
    write. It also fails if no causal order of all writes explains the reads of some process.

    Sound and complete for causal memory (CM) where each value is written once; other keys give unknown. A write of
    unknown outcome counts if it was read.
    """
    accessed = accesses(history, initial=initial)
    order = Order(accessed)
    patterns = {} if order.has_one_view() else _patterns(order, history)
    anomalies = {"never-written": unwritten(accessed, history), **patterns}
    keys = len({step.version[0] for step in accessed.steps})
    unknown = why_unknown(accessed, any(not step.writes for step in accessed.steps), "nobody read anything")
    method = "bad patterns of causal memory (Bouajjani et al. 2017)"
    return verdict_of(
        anomalies, history=history, checked=len(accessed.steps), method=method, unknown=unknown, keys=keys
    )


def _patterns(order: Order, history: Sequence[Operation]) -> dict[str, list[Any]]:
    """The cases of the first kind of bad pattern that the history has."""
    seen = {number: order.items.get(number) or [write] for number, write in order.reads() if write is not None}
    if not (sessions := suspect_sessions(order, seen)):
        return {}
    clocks = order.clocks(seen)
    if is_cycle(clocks):
        return {"cyclic": [_cycle(order, clocks, history)]}
    if stale := list(_overwritten(order, clocks, history)):  # type: ignore[arg-type]
        return {"stale": stale}
    cycles = (contradiction(order, session, seen) for session in sessions)
    return {"out-of-order": [case_of(order, cycle[:8], history) for cycle in cycles if cycle is not None]}


def _overwritten(order: Order, clocks: list[dict[int, int]], history: Sequence[Operation]) -> Iterable[dict[str, Any]]:
    """Reads that return a version, or nothing, although a causally newer version precedes them."""
    for read, write in order.reads():
        key = order.nodes[read].step.version[0]
        for other in order.last_writes(key, clocks[read], but=-1 if write is None else write):
            if write is None or order.is_before(write, clocks[other]):
                yield case_of(order, [*([] if write is None else [write]), other, read], history)
                break


def _cycle(order: Order, nodes: Any, history: Sequence[Operation]) -> dict[str, Any]:
    return case_of(order, nodes[:8], history, "the causal order has a cycle: ")


CAUSAL = Checker(
    "causal",
    causal,
    models=VALUES,
    names_servers=True,
    bytes_an_operation=5_000,
    finds=("cause-missed",),
    properties=("causal order",),
    any_order=True,
)

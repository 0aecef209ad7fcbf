"""PRAM, or pipelined RAM: all processes see each process's writes in their order.

Sources: Lipton and Sandberg, "PRAM: a scalable shared memory", Princeton TR-180-88, 1988; Wei, De Biasi, Huang, Cao and
Lu, "Verifying PRAM consistency over read/write traces of data replicas", 2013 (the closure that decides it).
"""

from collections.abc import Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import verdict_of
from splitbrain.experiments.measure.checkers.checker import VALUES, Checker
from splitbrain.experiments.measure.checkers.history.causal_order import Order, case_of, contradiction, unwritten
from splitbrain.experiments.measure.checkers.history.session_views import suspect_sessions
from splitbrain.experiments.measure.checkers.history.sessions import why_unknown
from splitbrain.experiments.measure.checkers.history.versions import accesses
from splitbrain.experiments.measure.checkers.verdict import Verdict


def pram(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """All processes see the writes of one process in the order in which it made them.

    For each process, the checker looks for one order of all writes and of that process's own reads. The check fails if
    the constraints on that order form a cycle.

    Sound and complete where each value is written once; other keys give unknown.
    """
    accessed = accesses(history, initial=initial)
    order = Order(accessed)
    anomalies: dict[str, list[Any]] = {"never-written": unwritten(accessed, history), "out-of-order": []}
    readers = dict.fromkeys(order.nodes[number].session for number, _ in order.reads())
    if not order.has_one_view():
        for session in suspect_sessions(order, {}):
            cycle = contradiction(order, session, {})
            if cycle is not None:
                anomalies["out-of-order"].append(case_of(order, cycle[:8], history))
    keys = len({step.version[0] for step in accessed.steps})
    unknown = why_unknown(accessed, bool(readers), "nobody read anything")
    method = "closure of each process's view (Wei et al. 2013)"
    return verdict_of(
        anomalies, history=history, checked=len(accessed.steps), method=method, unknown=unknown, keys=keys
    )


PRAM = Checker(
    "pram",
    pram,
    models=VALUES,
    names_servers=True,
    bytes_an_operation=3_000,
    finds=("writes-reordered",),
    any_order=True,
)

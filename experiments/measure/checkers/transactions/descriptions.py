"""Describes anomalies in sentences."""

from collections.abc import Iterable, Sequence
from typing import Any

from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.transactions.cycles import Hop
from splitbrain.experiments.measure.checkers.transactions.graph import FORCED, PROCESS, REALTIME, RW, WR
from splitbrain.experiments.measure.checkers.transactions.micro_ops import MicroOps

ENDING = 3  # list elements shown in a picture

Case = dict[str, Any]
"""One occurrence of an anomaly: `what` describes it, and `operations` holds the history indices of its transactions."""


def case(what: str, *operations: int, keys: Iterable[Any] = (), **facts: Any) -> Case:
    """One case of an anomaly."""
    about = {"keys": tuple(dict.fromkeys(map(str, keys)))}
    return {"what": what, "operations": sorted(set(operations)), **facts, "about": about}


def show_key(key: Any) -> str:
    """A key in a sentence. A bare number would look like a value."""
    return f"key {key}" if type(key) is int else show(key)


def txn(node: int, acts: MicroOps) -> str:
    """A transaction's name in a sentence. Writers that are not in the history have no number."""
    return f"txn {node}" if node < len(acts.history) else "an unknown txn"


def cycle_case(cycle: Sequence[Hop], acts: MicroOps) -> Case:
    """A cycle as a sentence: each transaction comes before the next, and the last before the first."""
    reasons = [_hop(hop, acts) for hop in cycle]
    nodes = [hop.source for hop in cycle if hop.source < len(acts.history)]
    keys = [acts.step(hop.row)[1] for hop in cycle if hop.kind not in (PROCESS, REALTIME) and hop.row >= 0]
    described = case(", ".join(reasons[:-1]) + f", but {reasons[-1]}", *nodes, keys=keys, cycle=[*nodes, nodes[0]])
    readers = {int(acts.node[hop.row]) for hop in cycle if _is_shown_by_read(hop, acts)}
    described["about"]["operations"] = sorted({*nodes, *readers})
    return described


def _is_shown_by_read(hop: Hop, acts: MicroOps) -> bool:
    """Whether two writes are ordered by what a third transaction read."""
    return hop.kind in (RW, FORCED) and hop.row >= 0 and acts.step(hop.row)[0] == "r"


def _hop(hop: Hop, acts: MicroOps) -> str:
    """Why one transaction comes before another."""
    source, target = txn(hop.source, acts), txn(hop.target, acts)
    if hop.kind == PROCESS:
        return f"process {acts.history.process[hop.source]} ran {source} before {target}"
    if hop.kind == REALTIME:
        return f"{source} had completed before {target} began"
    if hop.row < 0:
        return f"{source} came before {target}"
    function, key, value = acts.step(hop.row)
    if hop.kind == WR:
        last = _last_of(acts.of(hop.source), key, value) if isinstance(value, tuple) else value
        return f"{target} read {show(last)} in {show_key(key)} from {source}"
    if _is_shown_by_read(hop, acts):
        proof = f"txn {acts.node[hop.row]} later read its {show(value)}"
        return f"{source} wrote {show_key(key)} before {target} did ({proof})"
    if hop.kind in (RW, FORCED):
        return f"{source} read {show_key(key)} and missed the {show(value)} that {target} wrote"
    if function == "append":
        return f"{target} appended {show(value)} to {show_key(key)} after what {source} had appended"
    return f"{target} overwrote {source}'s value of {show_key(key)} with {show(value)}"


def _last_of(steps: Sequence[tuple[str, Any, Any]], key: Any, value: Sequence[Any]) -> Any:
    """The last element of `value` that these steps appended to the key, or else the last element of `value`."""
    appended = [element for function, step_key, element in steps if (function, step_key) == ("append", key)]
    return next((element for element in reversed(value) if element in appended), value[-1])


def in_short(steps: Sequence[tuple[str, Any, Any]]) -> str:
    """Abbreviate a transaction for a picture: `x=[1 2]` is a read, `y+3` an append, `a..d={b=1}` a range read."""
    return " ".join(
        _range(key, value) if function == "range" else f"{key}{MARKS[function]}{_value(value)}"
        for function, key, value in steps
    )


def _range(between: Sequence[Any], pairs: Sequence[Any] | None) -> str:
    shown = [f"{key}={_value(value)}" for key, value in (pairs or ())[:ENDING]]
    return f"{between[0]}..{between[1]}={{{' '.join(shown)}{' ..' if len(pairs or ()) > ENDING else ''}}}"


MARKS = {"r": "=", "append": "+", "w": ":="}


def _value(value: Any) -> str:
    if isinstance(value, tuple):
        last = " ".join(map(str, value[-ENDING:]))
        return f"[{'..' if len(value) > ENDING else ''}{last}]"
    return "nil" if value is None else str(value)

"""Describes anomalies in sentences."""

from collections.abc import Iterable, Sequence
from typing import Any

from splitbrain.experiments.checkers.linearizable.explanation import show
from splitbrain.experiments.checkers.transactions.acts import Acts
from splitbrain.experiments.checkers.transactions.cycles import Hop
from splitbrain.experiments.checkers.transactions.graph import FORCED, PROCESS, REALTIME, RW, WR

ENDING = 3  # elements of a list in a picture

Case = dict[str, Any]
"""`what` in a sentence, and the `operations` that it is about, by their places in the history."""


def case(what: str, *operations: int, keys: Iterable[Any] = (), **facts: Any) -> Case:
    """One case of an anomaly."""
    about = {"keys": tuple(dict.fromkeys(map(str, keys)))}
    return {"what": what, "operations": sorted(set(operations)), **facts, "about": about}


def txn(node: int, acts: Acts) -> str:
    """A transaction in a sentence; those that the history does not show have no number."""
    return f"txn {node}" if node < len(acts.history) else "an unknown txn"


def cycle_case(cycle: Sequence[Hop], acts: Acts) -> Case:
    """A cycle as a sentence: each transaction comes before the next, and the last before the first."""
    reasons = [_hop(hop, acts) for hop in cycle]
    nodes = [hop.source for hop in cycle if hop.source < len(acts.history)]
    keys = [acts.step(hop.row)[1] for hop in cycle if hop.kind not in (PROCESS, REALTIME) and hop.row >= 0]
    return case(", ".join(reasons[:-1]) + f", but {reasons[-1]}", *nodes, keys=keys, cycle=[*nodes, nodes[0]])


def _hop(hop: Hop, acts: Acts) -> str:
    """Why one transaction comes before another."""
    one, other = txn(hop.source, acts), txn(hop.target, acts)
    if hop.kind == PROCESS:
        return f"process {acts.history.process[hop.source]} ran {one} before {other}"
    if hop.kind == REALTIME:
        return f"{one} had completed before {other} began"
    if hop.row < 0:
        return f"{one} came before {other}"
    function, key, value = acts.step(hop.row)
    if hop.kind == WR:
        last = _last_of(acts.of(hop.source), key, value) if isinstance(value, tuple) else value
        return f"{other} read {show(last)} in {show(key)} from {one}"
    if hop.kind in (RW, FORCED) and function == "r":
        return f"{one} wrote {show(key)} before {other} did (txn {acts.node[hop.row]} later read its {show(value)})"
    if hop.kind in (RW, FORCED):
        return f"{one} read {show(key)} and missed the {show(value)} that {other} wrote"
    if function == "append":
        return f"{other} appended {show(value)} to {show(key)} after what {one} had appended"
    return f"{other} overwrote {one}'s value of {show(key)} with {show(value)}"


def _last_of(steps: Sequence[tuple[str, Any, Any]], key: Any, value: Sequence[Any]) -> Any:
    """The last element of a list that this transaction appended; if there is none, the list's last element."""
    own = [one for function, where, one in steps if (function, where) == ("append", key)]
    return next((one for one in reversed(value) if one in own), value[-1])


def in_short(steps: Sequence[tuple[str, Any, Any]]) -> str:
    """A transaction for a picture: `x=[1 2] y+3` read x and appended 3 to y, `a..d={b=1}` a range that held b."""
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

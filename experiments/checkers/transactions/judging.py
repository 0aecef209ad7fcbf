"""From anomalies and edges to a verdict: which levels a history keeps, and what breaks the next one."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from msgspec import structs

from splitbrain.actors.history import Operation
from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.anomalies import verdict_of
from splitbrain.experiments.checkers.columns import OK, Columns
from splitbrain.experiments.checkers.picture import text_picture
from splitbrain.experiments.checkers.transactions.acts import Acts
from splitbrain.experiments.checkers.transactions.cycles import Found, Times, find_cycles
from splitbrain.experiments.checkers.transactions.graph import Edges, together
from splitbrain.experiments.checkers.transactions.levels import (
    LEVELS,
    RUNGS,
    broken_by,
    certain,
    level_named,
    strongest,
    weakest,
)
from splitbrain.experiments.checkers.transactions.telling import Case, case, cycle_case, in_short
from splitbrain.experiments.checkers.transactions.time_order import process_order, realtime_order
from splitbrain.experiments.checkers.verdict import Verdict

NEVER = (1 << 63) - 1
Steps = Sequence[tuple[str, Any, Any]]

LITTLE_KNOWN = ("ROLA", "causal-cerone", "prefix", "monotonic-view", "consistent-view")  # names of levels


def judge(
    acts: Acts,
    anomalies: Mapping[str, Sequence[Case]],
    found: Found,
    *,
    level: str,
    method: str,
    steps: Callable[[int], Steps] | None = None,
) -> Verdict:
    """The verdict by one level, with all others in the evidence.

    Args:
        anomalies: all anomalies other than cycles.
        steps: what pictures show of a transaction; None: what `acts` have.
    """
    level = level_named(level)
    cases = {kind: list(some) for kind, some in anomalies.items() if some}
    for kind, cycles in found.cycles.items():
        cases[kind] = [*cases.get(kind, ()), *(cycle_case(cycle, acts) for cycle in cycles)]
    for kind, size in found.proven.items():
        if kind not in cases:
            cases[kind] = [case(f"{size:,} transactions contain such a cycle; the search for a short one gave up")]
    broken = broken_by(cases)
    unsure = broken_by(found.unfinished) - broken
    answered = int((acts.history.outcome == OK).sum())
    unknown = "" if answered else "no transaction succeeded"
    if level in unsure:
        unknown = f"the search for {', '.join(found.unfinished)} ran out of budget"
    evidence = ladder(acts, cases, broken, unsure, level, steps or acts.of)
    if not unknown and level not in certain(evidence["keeps"]):  # if it is broken, that is what the verdict says
        unknown = f"no anomaly found violates {level}, but it also forbids some that are not checked"
    harmless = [kind for kind in cases if level not in broken_by([kind])]
    verdict = verdict_of(
        cases, checked=answered, method=method, unknown=unknown, harmless=harmless, keys=acts.keys, consistency=level
    )
    verdict.evidence.update(evidence)
    return structs.replace(verdict, reason=evidence["ladder"]) if verdict.valid is False else verdict


def cycles_of(history: Columns, edges: tuple[Edges, int], clock_bound_ns: int = 0) -> Found:
    """Cycles of data, of processes and of real time.

    Args:
        edges: between transactions by what they read and wrote, and the number of nodes.
    """
    data, opaque = edges
    in_time, nodes = realtime_order(history, opaque, clock_bound_ns)
    began, ended = np.full(opaque, -NEVER), np.full(opaque, NEVER)
    answered = history.outcome == OK
    began[: len(history)] = history.invoke_ns
    ended[: len(history)][answered] = history.return_ns[answered] + 2 * clock_bound_ns
    return find_cycles(together((data, process_order(history), in_time)), nodes, Times(began, ended))


def ladder(
    acts: Acts,
    cases: Mapping[str, Sequence[Case]],
    broken: set[str],
    unsure: set[str],
    level: str,
    steps: Callable[[int], Steps],
) -> dict[str, Any]:
    """The strongest levels that hold, the weakest that do not, and the fewest transactions that break one of these.

    Args:
        level: if it is broken, the transactions that are shown break it.
    """
    kept = strongest([level for level in RUNGS if level not in broken and level not in unsure])
    lost = weakest([level for level in LEVELS if level in broken])
    satisfied = f"the history satisfies {_listed(kept)}" if kept else ""
    if not lost:
        return {"keeps": kept, "breaks": lost, "ladder": satisfied}
    shown_levels = certain([level]).intersection(lost) or lost
    breaking = [
        (kind, one) for kind, some in cases.items() if not broken_by([kind]).isdisjoint(shown_levels) for one in some
    ]
    kind, shown = min(breaking, key=lambda pair: len(pair[1]["operations"]) or len(acts.history))
    words = f"{satisfied}, but violates" if kept else "the history violates even"
    shown_as = window(acts, shown["operations"], steps)
    return {
        "keeps": kept,
        "breaks": lost,
        "ladder": f"{words} {_listed(lost)}; {kind}: {shown['what']}",
        "broken_by": {"anomaly": kind, **shown},
        "window": shown_as,
        "picture": text_picture(shown_as),
    }


def _listed(levels: Sequence[str]) -> str:
    """Levels in a sentence. Names that few readers know get their meaning."""
    return " and ".join(f"{name} ({LEVELS[name].meaning})" if name in LITTLE_KNOWN else name for name in levels)


def window(acts: Acts, nodes: Sequence[int], steps: Callable[[int], Steps] | None = None) -> list[dict[str, Any]]:
    """Some transactions as pictures need them.

    Args:
        steps: what is shown of each; None: what `acts` have.
    """
    steps_of = steps or acts.of
    return [_facts(acts.history[node], node, steps_of(node)) for node in nodes]


def _facts(one: Operation, node: int, steps: Steps) -> dict[str, Any]:
    """A transaction as pictures need it."""
    return {
        "operation": node,
        "name": f"txn {node}",
        "process": one.process,
        "function": f"txn {node}:",
        "value": in_short(steps),
        "outcome": one.outcome,
        "result": None,
        "invoke_ns": one.invoke_ns,
        "return_ns": one.return_ns,
    }

"""From anomalies and edges to a verdict: which levels a history keeps, and what breaks the next one."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from msgspec import structs

from splitbrain.actors.history import Operation
from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.anomalies import as_evidence, verdict_of, violation_of
from splitbrain.experiments.checkers.columns import OK, Columns
from splitbrain.experiments.checkers.picture import text_picture
from splitbrain.experiments.checkers.transactions.acts import Acts
from splitbrain.experiments.checkers.transactions.cycles import Found, Times, find_cycles
from splitbrain.experiments.checkers.transactions.descriptions import Case, in_short
from splitbrain.experiments.checkers.transactions.findings import Findings, findings_of
from splitbrain.experiments.checkers.transactions.graph import Edges, together
from splitbrain.experiments.checkers.transactions.levels import (
    LEVELS,
    OF_SINGLE_OBJECTS,
    RUNGS,
    broken_by,
    certain,
    level_named,
    strongest,
    weakest,
)
from splitbrain.experiments.checkers.transactions.time_order import process_order, realtime_order
from splitbrain.experiments.checkers.verdict import Verdict, first_in_reason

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
    further: Callable[[Findings, str], Findings] | None = None,
    notes: Sequence[str] = (),
) -> Verdict:
    """The verdict by one level, with the others in the evidence.

    Args:
        anomalies: all anomalies other than cycles.
        steps: what pictures show of a transaction; None: what `acts` have.
        further: completes the findings for a level, where anomalies and cycles do not decide it.
        notes: the assumptions that the history does not confirm.
    """
    asked = level_named(level)
    level = OF_SINGLE_OBJECTS.get(asked, asked)
    findings = findings_of(acts, anomalies, found, level)
    findings = findings if further is None else further(findings, level)
    cases, answered = findings.cases, int((acts.history.outcome == OK).sum())
    evidence = ladder(acts, cases, findings.broken, set(findings.unsure), level, steps or acts.of, findings.decided)
    is_broken = asked in findings.broken
    verdict = verdict_of(
        cases,
        history=acts.history,
        checked=answered,
        method=method,
        unknown=_why_unknown(findings, asked, level) if answered else "no transaction succeeded",
        harmless=[kind for kind in cases if not is_broken or level not in broken_by([kind])],
        keys=acts.keys,
        consistency=asked,
    )
    verdict.evidence.update(evidence | ({"assumed": list(notes)} if notes else {}))
    if verdict.valid is not False:
        return verdict
    smallest = violation_of(*_smallest(acts, cases, evidence["breaks"], level), acts.history)
    further_cases = (one for one in verdict.violations if structs.replace(one, in_reason=True) != smallest)
    return structs.replace(verdict, reason=evidence["ladder"], violations=first_in_reason((smallest, *further_cases)))


def _why_unknown(findings: Findings, asked: str, level: str) -> str:
    """Why a level is not known to hold; empty if it is."""
    if level in certain(findings.kept()):
        return ""
    if asked != level:
        return f"{asked} is a model of single objects; {level} would imply it, but was not shown to hold"
    return findings.unsure.get(
        level, f"no anomaly found violates {level}, but it also forbids some that are not checked"
    )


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
    decided: Sequence[str] = (),
) -> dict[str, Any]:
    """The strongest levels that hold, the weakest that do not, and the fewest transactions that break one of these.

    Args:
        level: if it is broken, the transactions that are shown break it.
        decided: levels beside the RUNGS that hold unless they are broken or unsure.
    """
    kept = strongest([level for level in (*RUNGS, *decided) if level not in broken and level not in unsure])
    lost = weakest([level for level in LEVELS if level in broken])
    satisfied = f"the history satisfies {_listed(kept)}" if kept else ""
    if not lost:
        return {"keeps": kept, "breaks": lost, "ladder": satisfied}
    kind, shown = _smallest(acts, cases, lost, level)
    words = f"{satisfied}, but violates" if kept else "the history violates even"
    shown_as = window(acts, shown["operations"], steps)
    return {
        "keeps": kept,
        "breaks": lost,
        "ladder": f"{words} {_listed(lost)}; {kind}: {shown['what']}",
        "broken_by": {"anomaly": kind, **as_evidence(shown)},
        "window": shown_as,
        "picture": text_picture(shown_as),
    }


def _smallest(acts: Acts, cases: Mapping[str, Sequence[Case]], lost: Sequence[str], level: str) -> tuple[str, Case]:
    """(kind, case) of the fewest transactions that break a `lost` level, if possible one that `level` implies."""
    shown_levels = certain([level]).intersection(lost) or lost
    breaking = [
        (kind, one) for kind, some in cases.items() if not broken_by([kind]).isdisjoint(shown_levels) for one in some
    ]
    return min(breaking, key=lambda pair: len(pair[1]["operations"]) or len(acts.history))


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

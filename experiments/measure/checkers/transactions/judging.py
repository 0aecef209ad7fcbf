"""Turns anomalies and edges into a verdict: which levels a history satisfies, and what violates the next one."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from msgspec import structs

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.anomalies import as_evidence, verdict_of, violation_of
from splitbrain.experiments.measure.checkers.columns import OK, Columns
from splitbrain.experiments.measure.checkers.picture import text_picture
from splitbrain.experiments.measure.checkers.transactions.cycles import Cycles, Times, find_cycles
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, in_short
from splitbrain.experiments.measure.checkers.transactions.findings import Findings, findings_of
from splitbrain.experiments.measure.checkers.transactions.graph import Edges, together
from splitbrain.experiments.measure.checkers.transactions.levels import (
    LEVELS,
    MAIN_LEVELS,
    OF_SINGLE_OBJECTS,
    broken_by,
    certain,
    level_named,
    strongest,
    weakest,
)
from splitbrain.experiments.measure.checkers.transactions.micro_ops import MicroOps
from splitbrain.experiments.measure.checkers.transactions.time_order import process_order, realtime_order
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import bounded

NEVER = (1 << 63) - 1
Steps = Sequence[tuple[str, Any, Any]]

LITTLE_KNOWN = ("ROLA", "causal-cerone", "prefix", "monotonic-view", "consistent-view")  # explained in verdicts


def judge(
    acts: MicroOps,
    anomalies: Mapping[str, Sequence[Case]],
    found: Cycles,
    *,
    level: str,
    method: str,
    steps: Callable[[int], Steps] | None = None,
    further: Callable[[Findings, str], Findings] | None = None,
) -> Verdict:
    """The verdict on one level. The evidence reports on the others.

    Args:
        anomalies: all anomalies other than cycles.
        steps: returns the micro-operations that pictures show for a transaction; by default those in `acts`.
        further: runs further searches for a level that anomalies and cycles do not decide.
    """
    requested = level_named(level)
    level = OF_SINGLE_OBJECTS.get(requested, requested)
    findings = findings_of(acts, anomalies, found, level)
    findings = findings if further is None else further(findings, level)
    cases, succeeded = findings.cases, int((acts.history.outcome == OK).sum())
    unsure = set(findings.unsure if succeeded else LEVELS)
    evidence = ladder(acts, cases, findings.broken, unsure, level, steps or acts.of, findings.decided)
    is_broken = requested in findings.broken
    verdict = verdict_of(
        cases,
        history=acts.history,
        checked=succeeded,
        method=method,
        unknown=_why_unknown(findings, requested, level) if succeeded else "no transaction succeeded",
        harmless=[kind for kind in cases if not is_broken or level not in broken_by([kind])],
        keys=acts.keys,
        consistency=requested,
    )
    verdict.evidence.update(evidence)
    if verdict.valid is not False:
        return verdict
    smallest = bounded(violation_of(*_smallest(acts, cases, evidence["breaks"], level), acts.history))
    further_cases = (
        violation for violation in verdict.violations if structs.replace(violation, in_reason=True) != smallest
    )
    return structs.replace(verdict, reason=evidence["ladder"], violations=first_in_reason((smallest, *further_cases)))


def _why_unknown(findings: Findings, requested: str, level: str) -> str:
    """Why a level is not known to hold; empty if it is."""
    if level in certain(findings.kept()):
        return ""
    if requested != level:
        return f"{requested} is a model of single objects; {level} would imply it, but was not shown to hold"
    return findings.unsure.get(
        level, f"no anomaly found violates {level}, but it also forbids some that are not checked"
    )


def cycles_of(history: Columns, edges: tuple[Edges, int], clock_bound_ns: int = 0) -> Cycles:
    """Find the cycles of data dependencies, process order and real-time order.

    Args:
        edges: the data dependencies between transactions, and the number of nodes.
    """
    data, data_nodes = edges
    in_time, nodes = realtime_order(history, data_nodes, clock_bound_ns)
    began, ended = np.full(data_nodes, -NEVER), np.full(data_nodes, NEVER)
    succeeded = history.outcome == OK
    began[: len(history)] = history.invoke_ns
    ended[: len(history)][succeeded] = history.return_ns[succeeded] + 2 * clock_bound_ns
    return find_cycles(together((data, process_order(history), in_time)), nodes, Times(began, ended))


def ladder(
    acts: MicroOps,
    cases: Mapping[str, Sequence[Case]],
    broken: set[str],
    unsure: set[str],
    level: str,
    steps: Callable[[int], Steps],
    decided: Sequence[str] = (),
) -> dict[str, Any]:
    """Evidence: the strongest satisfied levels, the weakest violated ones, and the smallest case that violates one.

    Args:
        level: if it is violated, the case that is shown violates it.
        decided: levels other than MAIN_LEVELS that hold unless they are in `broken` or `unsure`.
    """
    kept = strongest([level for level in (*MAIN_LEVELS, *decided) if level not in broken and level not in unsure])
    violated = weakest([level for level in LEVELS if level in broken])
    satisfied = f"the history satisfies {_listed(kept)}" if kept else ""
    if not violated:
        return {"keeps": kept, "breaks": violated, "ladder": satisfied}
    kind, shown = _smallest(acts, cases, violated, level)
    words = f"{satisfied}, but violates" if kept else "the history violates even"
    shown_as = window(acts, shown["operations"], steps)
    return {
        "keeps": kept,
        "breaks": violated,
        "ladder": f"{words} {_listed(violated)}; {kind}: {shown['what']}",
        "broken_by": {"anomaly": kind, **as_evidence(shown)},
        "window": shown_as,
        "picture": text_picture(shown_as),
    }


def _smallest(
    acts: MicroOps, cases: Mapping[str, Sequence[Case]], violated: Sequence[str], level: str
) -> tuple[str, Case]:
    """The smallest (kind, case) that violates one of `violated`, preferably one implied by `level`."""
    shown_levels = certain([level]).intersection(violated) or violated
    breaking = [
        (kind, example)
        for kind, of_kind in cases.items()
        if not broken_by([kind]).isdisjoint(shown_levels)
        for example in of_kind
    ]
    return min(breaking, key=lambda pair: len(pair[1]["operations"]) or len(acts.history))


def _listed(levels: Sequence[str]) -> str:
    """Join level names for a sentence, explaining the little-known ones."""
    return " and ".join(f"{name} ({LEVELS[name].meaning})" if name in LITTLE_KNOWN else name for name in levels)


def window(acts: MicroOps, nodes: Sequence[int], steps: Callable[[int], Steps] | None = None) -> list[dict[str, Any]]:
    """The rows of a picture for some transactions.

    Args:
        steps: returns the micro-operations to show for a transaction; by default those in `acts`.
    """
    steps_of = steps or acts.of
    return [_facts(acts.history[node], node, steps_of(node)) for node in nodes]


def _facts(operation: Operation, node: int, steps: Steps) -> dict[str, Any]:
    """One transaction as a row of a picture."""
    return {
        "operation": node,
        "name": f"txn {node}",
        "process": operation.process,
        "function": f"txn {node}:",
        "value": in_short(steps),
        "outcome": operation.outcome,
        "result": None,
        "invoke_ns": operation.invoke_ns,
        "return_ns": operation.return_ns,
    }

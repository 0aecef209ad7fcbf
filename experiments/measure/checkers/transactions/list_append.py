"""Transactions that read lists and append to them, after Elle (Kingsbury and Alvaro, VLDB 2020)."""

from collections.abc import Sequence
from functools import cache, partial
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.transactions import list_anomalies as wrong
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case
from splitbrain.experiments.measure.checkers.transactions.findings import (
    SEARCHES,
    Findings,
    searched,
    with_writes_ordered,
)
from splitbrain.experiments.measure.checkers.transactions.internal_consistency import contradictions
from splitbrain.experiments.measure.checkers.transactions.judging import cycles_of, judge
from splitbrain.experiments.measure.checkers.transactions.levels import DEFAULT, LEVELS, certain
from splitbrain.experiments.measure.checkers.transactions.list_edges import list_edges
from splitbrain.experiments.measure.checkers.transactions.lists import Lists, lists_of
from splitbrain.experiments.measure.checkers.transactions.micro_ops import micro_ops_of
from splitbrain.experiments.measure.checkers.transactions.observed import of_lists
from splitbrain.experiments.measure.checkers.transactions.runs import READ_FINALLY, at_planned_levels
from splitbrain.experiments.measure.checkers.verdict import Verdict

METHOD = "cycles of transactions, by the order of appends"


def list_append(
    history: Sequence[Operation],
    *,
    consistency: str = DEFAULT,
    clock_bound_ns: int = 0,
    initial: Any = None,
    as_maelstrom: bool = False,
) -> Verdict:
    """Transactions of `append` and `r` on lists satisfy an isolation level, by default strict serializability.

    Values are micro-operations [f, key, value]; a read returns the whole list, and no element is appended to a list
    twice. The longest read of a key shows the order of its appends; that gives the dependencies between transactions. A
    dependency cycle, or a read that no order allows, violates a level.

    Sound. Complete for what was read, since appends that were never read have no known order.

    Corner cases:

    An element that is appended twice makes the result unknown, unless a violation is found. The search for a short
    cycle has a budget of steps; if that runs out, a cycle is reported without its transactions.

    Args:
        consistency: the level, in LEVELS; the others are judged as well, and listed in the evidence.
        clock_bound_ns: how far each clock may be off.
        initial: the initial value of all lists, or a map from key to list; None: empty.
        as_maelstrom: reading another transaction's append after one's own is only `internal`, as in Elle.
    """
    lists = lists_of(micro_ops_of(history, ("append", "r"), "list-append"))
    internal: dict[str, list[Case]] = {"internal": [], "own-write-unseen": [], "future-read": []}
    for kind, example in contradictions(lists, dirty_writes=as_maelstrom):
        internal[kind].append(example)
    anomalies = {
        "duplicate-elements": list(wrong.duplicates(lists)),
        "G1a": list(wrong.aborted_reads(lists)),
        "G1b": list(wrong.intermediate_reads(lists)),
        "dirty-update": list(wrong.dirty_updates(lists)),
        "cyclic-versions": list(wrong.cyclic_versions(lists)),
        "incompatible-order": list(wrong.incompatible_orders(lists)),
        "unwritten-read": list(wrong.unwritten_reads(lists, initial)),
        **internal,
        "lost-update": list(wrong.lost_updates(lists)),
    }
    cycles = cycles_of(lists.acts.history, list_edges(lists), clock_bound_ns)
    further = partial(_further, lists, clock_bound_ns)
    return judge(lists.acts, anomalies, cycles, level=consistency, method=METHOD, further=further)


def _further(lists: Lists, clock_bound_ns: int, findings: Findings, level: str) -> Findings:
    """Decide a level that cycles leave undecided. An element that was appended twice makes all levels undecided."""
    observed = cache(partial(of_lists, lists, clock_bound_ns))
    findings = with_writes_ordered(findings, lists.acts, observed)
    if level in SEARCHES and level not in certain(findings.kept()):
        findings = searched(findings, level, observed)
    twice = lists.appends.row[lists.appends.twice]
    if not len(twice):
        return findings
    _, key, value = lists.acts.step(twice[0])
    return findings.doubting(LEVELS, f"{show(value)} was appended to {show(key)} twice, so its writer is unknown")


LIST_APPEND = Checker(
    "list-append",
    list_append,
    partial(at_planned_levels, "list-append", list_append),
    models=("list-append", "txn-list-append"),
    reads_files=True,
    finds_losses_in=READ_FINALLY,
    bytes_an_operation=2_000,
    finds=(
        *("G0", "G1a", "G1b", "G1c", "G-single", "G-nonadjacent", "G2-item", "lost-update", "dirty-update"),
        *("internal", "future-read", "incompatible-order", "duplicate-elements", "cyclic-versions", "unwritten-read"),
        *("own-write-unseen", "OTV", "fractured-read", "conflict-missed", "cause-missed", "long-fork", "lost-write"),
    ),
    any_order=True,
)

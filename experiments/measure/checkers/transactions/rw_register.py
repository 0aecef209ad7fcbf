"""Transactions that read and write registers, after Elle (Kingsbury and Alvaro, VLDB 2020)."""

from collections.abc import Sequence
from functools import partial
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.transactions import register_anomalies as wrong
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case
from splitbrain.experiments.measure.checkers.transactions.levels import DEFAULT, level_named
from splitbrain.experiments.measure.checkers.transactions.micro_ops import micro_ops_of
from splitbrain.experiments.measure.checkers.transactions.register_judging import (
    WEAK_LEVELS,
    RegisterModel,
    judge_registers,
    judge_weak_level,
)
from splitbrain.experiments.measure.checkers.transactions.registers import Registers, registers_of
from splitbrain.experiments.measure.checkers.transactions.runs import READ_FINALLY, at_planned_levels
from splitbrain.experiments.measure.checkers.verdict import Verdict

METHOD = "cycles of transactions, by who read whose writes"


def rw_register(
    history: Sequence[Operation],
    *,
    consistency: str = DEFAULT,
    clock_bound_ns: int = 0,
    initial: Any = None,
    as_maelstrom: bool = False,
) -> Verdict:
    """Transactions of `r` and `w` on registers satisfy an isolation level, by default strict serializability.

    Values are micro-operations [f, key, value]; a write of null deletes. A value that is written to a register once
    names its writer, but most writes have no known order, so that less is found than with `list-append`.

    Sound: a level that is reported as broken is broken.

    Corner cases:

    If one order of two writes would create a cycle, the other is assumed; this is done in windows of 1,000
    transactions. A read of a deleted key or of a repeated value has several possible writers. At most 200 choices are
    tried, and 4 in a long history; if they don't decide, the result is unknown.

    Args:
        consistency: the level, in LEVELS; the others are judged as well, and listed in the evidence.
        clock_bound_ns: how far each clock may be off.
        initial: the initial value of all registers, or a map from key to value; None: they start empty.
        as_maelstrom: reading another transaction's write after one's own is only `internal`, as in Elle, and a check
            of read-committed or read-uncommitted judges no stronger level.
    """
    acts = micro_ops_of(history, ("r", "w"), "rw-register")
    registers = registers_of(acts, initial, clock_bound_ns=clock_bound_ns, dirty_writes=as_maelstrom)
    model = RegisterModel(METHOD, _anomalies, clock_bound_ns)
    if as_maelstrom and level_named(consistency) in WEAK_LEVELS and initial is None and not registers.ambiguous:
        return judge_weak_level(registers, model, level=consistency)
    return judge_registers(registers, model, level=consistency)


def _anomalies(registers: Registers) -> dict[str, list[Case]]:
    return {
        "cyclic-versions": list(wrong.cyclic_versions(registers)),
        "G1b": list(wrong.intermediate_reads(registers)),
        "lost-update": list(wrong.lost_updates(registers)),
        **registers.wrong,
    }


RW_REGISTER = Checker(
    "rw-register",
    rw_register,
    partial(at_planned_levels, "rw-register", rw_register),
    models=("rw-register", "txn-rw-register"),
    reads_files=True,
    finds_losses_in=READ_FINALLY,
    bytes_an_operation=4_000,
    finds=(
        *("G0", "G1a", "G1b", "G1c", "G-single", "G-nonadjacent", "G2-item", "lost-update"),
        *("internal", "future-read", "cyclic-versions", "unwritten-read"),
        *("own-write-unseen", "OTV", "fractured-read", "conflict-missed", "cause-missed", "long-fork", "lost-write"),
    ),
    any_order=True,
)

"""The verdict on registers, with or without ranges: cycles first, then searches for the levels left undecided."""

from collections.abc import Callable, Mapping, Sequence
from functools import cache, partial
from typing import NamedTuple

from splitbrain.experiments.measure.checkers.transactions.ambiguous import IN_TIME, with_sources_tried
from splitbrain.experiments.measure.checkers.transactions.cycles import Cycles
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case
from splitbrain.experiments.measure.checkers.transactions.findings import (
    SEARCHES,
    Findings,
    findings_of,
    searched,
    with_writes_ordered,
)
from splitbrain.experiments.measure.checkers.transactions.graph import Edges
from splitbrain.experiments.measure.checkers.transactions.judging import Steps, cycles_of, judge
from splitbrain.experiments.measure.checkers.transactions.levels import LEVELS, certain
from splitbrain.experiments.measure.checkers.transactions.observed import of_registers
from splitbrain.experiments.measure.checkers.transactions.register_edges import read_edges, register_edges
from splitbrain.experiments.measure.checkers.transactions.registers import Registers
from splitbrain.experiments.measure.checkers.transactions.serial_order import has_serial_order
from splitbrain.experiments.measure.checkers.verdict import Verdict

SNAPSHOTS = "strong-snapshot-isolation"
WEAK_LEVELS = ("read-uncommitted", "read-committed")


class RegisterModel(NamedTuple):
    """The parts in which the rw-register and predicate checkers differ."""

    method: str
    anomalies: Callable[[Registers], Mapping[str, Sequence[Case]]]  # finds all anomalies except cycles
    clock_bound_ns: int
    without_reported: Callable[[Cycles], Cycles] = lambda found: found  # drops cycles that are already reported
    steps: Callable[[int], Steps] | None = None  # the micro-operations that pictures show for a transaction


def judge_registers(registers: Registers, model: RegisterModel, *, level: str) -> Verdict:
    """The verdict on one level."""
    edges = register_edges(registers, model.clock_bound_ns)

    def further(findings: Findings, level: str) -> Findings:
        if registers.ambiguous:
            return _with_ambiguous(registers, model, edges, findings, level)
        return _searched(registers, model, findings, level)

    return judge(
        registers.acts,
        model.anomalies(registers),
        _cycles(registers, edges, model),
        level=level,
        method=model.method,
        steps=model.steps,
        further=further,
    )


def judge_weak_level(registers: Registers, model: RegisterModel, *, level: str) -> Verdict:
    """The verdict on one of WEAK_LEVELS, for unique values. It leaves the stronger levels undecided.

    Those need the order of writes, whose inference takes long for a store that is far from serializable.
    """

    def further(findings: Findings, _: str) -> Findings:
        return findings.doubting(LEVELS.keys() - WEAK_LEVELS, "only read-committed was checked")

    cycles = _cycles(registers, read_edges(registers), model)
    return judge(registers.acts, model.anomalies(registers), cycles, level=level, method=model.method, further=further)


def _with_ambiguous(
    registers: Registers, model: RegisterModel, edges: tuple[Edges, int], findings: Findings, level: str
) -> Findings:
    """Extend findings to the ambiguous reads: look for an order that explains all reads, or else try their sources."""
    bound_ns = model.clock_bound_ns
    if not findings.cases and has_serial_order(registers, edges, bound_ns):
        return findings
    shown = certain([SNAPSHOTS])
    has_order = SNAPSHOTS not in findings.broken and has_serial_order(registers, edges, bound_ns, snapshots=True)
    if has_order and level in shown | findings.broken:
        return findings.doubting(LEVELS.keys() - shown, "some reads have several possible sources")
    check = partial(_findings, model=model, level=level)
    findings = _searched(registers, model, findings, level)
    return with_sources_tried(registers, findings, check, level=level, clock_bound_ns=bound_ns)


def _cycles(registers: Registers, edges: tuple[Edges, int], model: RegisterModel) -> Cycles:
    return model.without_reported(cycles_of(registers.acts.history, edges, model.clock_bound_ns))


def _findings(registers: Registers, *, model: RegisterModel, level: str) -> Findings:
    cycles = _cycles(registers, register_edges(registers, model.clock_bound_ns), model)
    return _searched(registers, model, findings_of(registers.acts, model.anomalies(registers), cycles, level), level)


def _searched(registers: Registers, model: RegisterModel, findings: Findings, level: str) -> Findings:
    """Run the searches that a level needs.

    Cycles reveal a causal violation only where the order of its writes was inferred, and windows limit that inference.
    So search for causal violations before reporting that a stronger level holds, unless real time orders those writes.
    """
    kept, observed = certain(findings.kept()), cache(partial(of_registers, registers, model.clock_bound_ns))
    if "causal-cerone" in kept and (findings.cases or level not in IN_TIME):
        strongest = "causal" if "causal" in kept else "causal-cerone"
        findings = searched(findings, strongest, partial(observed, gaps=False))
    findings = with_writes_ordered(findings, registers.acts, partial(observed, gaps=True))
    if level in SEARCHES and level not in certain(findings.kept()):
        findings = searched(findings, level, partial(observed, gaps=True))
    return findings

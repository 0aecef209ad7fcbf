"""Acknowledged writes that no server has at the end of a run.

Below the levels of real time, a read may be ordered before any write that it lacks, so no cycle shows such a loss. But
final reads come after the system has settled, and every level assumes that a commit lasts. Weak levels don't require
servers to agree, so a write that one server still has is not lost.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.anomalies import verdict_of
from splitbrain.experiments.measure.checkers.final_reads import why_unfinished
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, case, show_key
from splitbrain.experiments.measure.checkers.transactions.levels import LEVELS, weakest
from splitbrain.experiments.measure.checkers.transactions.runs import READ_FINALLY
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads, final_servers
from splitbrain.experiments.measure.recording.long_history import Placed

OF_ONE_CASE = ("broken_by", "window", "picture")  # the evidence on the case that a verdict's reason describes


class FinalState(NamedTuple):
    """What the final reads of all servers show of one key."""

    read: int  # the index of one of them
    values: set[Any]  # the elements of a list, or the values of a register


def with_lost_writes(verdict: Verdict, run: Recording) -> Verdict:
    """The verdict on a level, made invalid if a write is lost, or unknown if final reads are missing."""
    reads = [read for read in final_reads(run) if run.models.get(read.operation.workload) in READ_FINALLY]
    if not reads:
        return verdict
    states = _final_states(reads, final_servers(run))
    if cases := list(_lost_writes(run.history, states, reads[0].operation.invoke_ns)):
        return _failed(verdict, cases, run.history)
    if verdict.valid is True and (reason := why_unfinished(run, reads)):
        return replace(verdict, valid="unknown", reason=reason, evidence=verdict.evidence | {"keeps": [], "ladder": ""})
    return verdict


def _final_states(reads: Sequence[Placed], servers: Mapping[int, NodeId]) -> dict[Any, FinalState]:
    """The state of each key whose final read has succeeded at every server. `servers` is by process."""
    states: dict[Any, FinalState] = {}
    answered: dict[Any, set[NodeId]] = defaultdict(set)
    for index, read in reads:
        for function, key, value in _committed_steps(read):
            if function == "r":
                state = states.setdefault(key, FinalState(index, set()))
                state.values.update(value if isinstance(value, tuple) else (value,))
                answered[key].add(servers[read.process])
    requested = {servers[read.process] for _, read in reads}
    return {key: state for key, state in states.items() if answered[key] == requested}


def _lost_writes(history: Sequence[Operation], states: Mapping[Any, FinalState], before_ns: int) -> Iterator[Case]:
    """The lost writes among those that were acknowledged before a time.

    Any other write may have replaced that of a register. So it is lost only if the register ends in a state that is
    known to be older: empty, or with a value that was committed before the writer began, and that the writer read.
    """
    ambiguous = _ambiguous_registers(history)
    committed_ns = {step[1:]: txn.return_ns or 0 for txn in history for step in _committed_steps(txn) if step[0] == "w"}
    for index, txn in enumerate(history):
        if txn.return_ns is None or txn.return_ns >= before_ns:
            continue
        older: dict[Any, set[Any]] = defaultdict(lambda: {None})
        for function, key, value in _committed_steps(txn):
            if key not in states or key in ambiguous:
                continue
            read, values = states[key]
            if function == "r" and committed_ns.get((key, value), before_ns) < txn.invoke_ns:
                older[key].add(value)
            elif function == "append" and value not in values:
                what = f"txn {index} appended {show(value)} to {show_key(key)} and committed, but no final read has it"
                yield case(what, index, read, keys=[key])
            elif function == "w" and values <= older[key]:
                what = f"txn {index} wrote {show(value)} to {show_key(key)} and committed"
                yield case(f"{what}, but every final read shows an older state", index, read, keys=[key])


def _ambiguous_registers(history: Sequence[Operation]) -> set[Any]:
    """The registers that may have returned to an older state, by a delete or a repeated value, or that hold lists."""
    written, ambiguous = set(), set()
    for txn in history:
        requested: Any = txn.value or ()
        done: Any = txn.result or ()
        for function, key, value in max(done, requested, key=len):
            if function == "w":
                if value is None or isinstance(value, tuple) or (key, value) in written:
                    ambiguous.add(key)
                written.add((key, value))
    return ambiguous


def _committed_steps(txn: Operation) -> Any:
    return (txn.result or ()) if txn.outcome == "ok" else ()


def _failed(verdict: Verdict, cases: Sequence[Case], history: Sequence[Operation]) -> Verdict:
    """A verdict in which lost writes violate every level. It still lists the other anomalies."""
    lost = verdict_of({"lost-write": cases}, history=history, checked=verdict.checked, method=verdict.method)
    evidence = {name: fact for name, fact in verdict.evidence.items() if name not in OF_ONE_CASE}
    evidence |= {name: lost.evidence[name] | evidence[name] for name in ("anomalies", "counts")}
    evidence |= {"keeps": [], "breaks": weakest(LEVELS), "ladder": lost.reason}
    return replace(lost, evidence=evidence, violations=first_in_reason((*lost.violations, *verdict.violations)))

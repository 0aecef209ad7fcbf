"""Convergence: soon after writes have ended, all processes read the same value."""

from collections.abc import Sequence
from typing import Any, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers import functions
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of, violation_of
from splitbrain.experiments.measure.checkers.checker import SIBLINGS, VALUES, Checker
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.long_history import by_key

READS = (*functions.READS, "r")
WITHIN_NS = 10_000_000_000  # how long replicas may differ after the last write and the last fault

Read: TypeAlias = tuple[int, Operation]
"""(index in the history, operation)"""


def convergence(
    history: Sequence[Operation],
    *,
    initial: Any = None,
    faults: Sequence[FaultRecord] = (),
    within_ns: int = WITHIN_NS,
) -> Verdict:
    """Once all writes to a key and all faults have been over for `within`, all reads of it return the same value.

    Replicas that are never read can't be checked. In a run with a final phase, the final reads of each key must agree,
    even after writes that got no response.

    Corner cases:

    A key is left out if some write was never answered, or if fewer than two processes read it after the last one. If it
    was not read twice after that time, it is enough that the last reads of all processes agree; if they don't, it is
    unknown. Lists are compared item by item, in order.
    """
    healed_ns = max((fault.healed_ns or fault.injected_ns for fault in faults), default=-1)
    diverged, too_early, judged, keys = [], [], 0, 0
    named_reads: dict[int, Operation] = {}  # a long history is not held in memory
    for key, operations in by_key(history):
        keys += 1
        quiet_ns, reads = _after_all_writes(operations)
        last = _last_of_each(reads)
        if len(last) < 2:
            continue
        judged += 1
        from_ns = max(quiet_ns, healed_ns) + within_ns
        late = [(position, operation) for position, operation in reads if operation.invoke_ns > from_ns]
        if differing := _differing(late):
            diverged.append(_case(key, *differing))
        elif len(late) < 2 and (differing := _differing(last)):
            too_early.append(_case(key, *differing))
        named_reads.update(differing or ())
    unknown = "" if judged else "no key was read by two processes after its last write had ended"
    if too_early:
        bound = f"replicas have {within_ns / 1e9:g} s to agree after the last write and fault (`within`)"
        unknown = (
            f"{too_early[0]['what']}, but the reads came too early: {bound}. Read all keys again after that (`settle`)"
        )
    suspected = violation_of("diverged", too_early[0], named_reads) if too_early else None
    return verdict_of(
        {"diverged": diverged},
        history=named_reads,
        suspected=suspected,
        checked=judged,
        method="last reads",
        unknown=unknown,
        keys=keys,
    )


def _of_run(run: Recording) -> Verdict:
    within_ns = run.within_ns["convergence"]
    verdict = convergence(run.history, faults=run.faults, within_ns=within_ns)
    if verdict.valid is False or not run.is_settled or run.final is None or within_ns > run.final.wait_ns:
        return verdict
    by_call: dict[tuple[str, str], list[Read]] = {}
    for index, read in final_reads(run):
        if read.outcome == "ok":
            by_call.setdefault((read.key, read.function), []).append((index, read))
    compared = {call: reads for call, reads in by_call.items() if len(reads) > 1}
    diverged = [_case(key, *pair) for (key, _), reads in compared.items() if (pair := _differing(reads))]
    if not compared:  # there is one server
        return verdict
    return verdict_of({"diverged": diverged}, checked=len(compared), method="final reads", keys=len(by_call))


def _after_all_writes(operations: Sequence[Read]) -> tuple[int, list[Read]]:
    """When a key's last write ended, and all reads that began later; none if a write may still take effect."""
    writes = [
        operation for _, operation in operations if operation.function not in READS and operation.outcome != "fail"
    ]
    if any(operation.return_ns is None or operation.outcome == "info" for operation in writes):
        return -1, []
    quiet_ns = max((operation.return_ns or 0 for operation in writes), default=-1)
    reads = [
        (index, operation)
        for index, operation in operations
        if operation.function in READS and operation.outcome == "ok"
    ]
    return quiet_ns, [(index, operation) for index, operation in reads if operation.invoke_ns > quiet_ns]


def _last_of_each(reads: Sequence[Read]) -> list[Read]:
    """The last read of each process."""
    return list({read.process: (index, read) for index, read in reads}.values())


def _differing(reads: Sequence[Read]) -> tuple[Read, Read] | None:
    """Two reads that don't agree."""
    return next(((reads[0], other) for other in reads[1:] if other[1].result != reads[0][1].result), None)


def _case(key: str, first: Read, second: Read) -> dict[str, Any]:
    what = f"the last reads differ: {named(first[1], first[0])} returned {first[1].result!r}, "
    what += f"but {named(second[1], second[0])} returned {second[1].result!r}"
    return {"key": key, "operations": [first[0], second[0]], "what": f"{key}: {what}" if key else what}


CONVERGENCE = Checker(
    "convergence",
    convergence,
    _of_run,
    models=(*VALUES, *SIBLINGS),
    within_ns=WITHIN_NS,
    bounds_convergence=True,
    reads_files=True,
    reads_the_end=True,
    finds=("divergence",),
    properties=("everybody hears the latest",),
    bytes_an_operation=0,
    why_delay_fails="it gives the replicas a limited time to agree",
)

"""Sequential consistency: one order of all operations, on all keys, that keeps the order of each process.

Sources: Lamport, "How to make a multiprocessor computer that correctly executes multiprocess programs", IEEE
Transactions on Computers C-28(9), 1979; Gibbons and Korach, "Testing shared memories", SIAM J. Computing 26(4), 1997
(deciding it is NP-complete, even if each value is written once).
"""

import time
from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import VALUES, Checker
from splitbrain.experiments.measure.checkers.history.versions import never_written
from splitbrain.experiments.measure.checkers.linearizable.checker import TIMEOUT_S, linearizable
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.linearizable.models import NOTHING, BadOperation, KeyValue
from splitbrain.experiments.measure.checkers.sequential.search import Finding, search
from splitbrain.experiments.measure.checkers.sequential.steps import Step, Steps
from splitbrain.experiments.measure.checkers.verdict import Verdict

SEARCH = "search for one order of all keys, with learning"
FIRST_S = 1.0  # how long the search runs before linearizability is tried
SHOWN = 16  # most operations in an explanation


def sequential(history: Sequence[Operation], *, initial: Any = None, timeout_s: float = TIMEOUT_S) -> Verdict:
    """All operations fit one order that keeps each process's own order; real time plays no part.

    So reads may be stale, but all processes see the same sequence of writes, and none goes back in it. It applies to
    registers with read, write, compare-and-set and delete. Unlike linearizability it does not follow from each key
    having it, so all keys are checked together. An operation of unknown outcome takes effect at any point after the
    earlier ones of its process, or never.

    Sound and complete, also if values are written more than once.

    Corner cases:

    The problem is NP-complete. The search is fastest if each value is written once, and gives up after 60 s or
    `--timeout`. Long histories with few distinct values, stale reads and many unanswered writes may stay unknown.

    Returns: unknown if nothing was read, or if the search reached its limit of time or memory.
    Raises: BadOperation.
    """
    deadline_s = time.monotonic() + timeout_s
    steps = Steps(history, initial)
    reads = [step for step in steps.all if step.definite and step.needs is not NOTHING]
    anomalies = {"never-written": _never_written(reads, steps, history), "no-order": _refused_compares(reads, history)}
    unknown = "" if reads else "nobody read anything"
    if reads and not any(anomalies.values()):
        finding = _decided(steps, history, deadline_s)
        if finding.ordered is None:
            unknown = _undecided(finding, timeout_s)
        elif not finding.ordered:
            anomalies["no-order"] = [_no_order([steps.all[number] for number in finding.steps], history)]
    keys = len({step.key for step in steps.all})
    return verdict_of(anomalies, history=history, checked=len(steps.all), method=SEARCH, unknown=unknown, keys=keys)


def sequential_run(history: Sequence[Operation]) -> Verdict:
    """The verdict on a run; unknown if its workload has operations that registers lack."""
    try:
        return sequential(history)
    except BadOperation as error:
        return Verdict(valid="unknown", checked=0, reason=str(error))


def _decided(steps: Steps, history: Sequence[Operation], deadline_s: float) -> Finding:
    """Run the search. If it is slow, try linearizability, which implies the property and is checked per key."""
    finding = search(steps, min(deadline_s, time.monotonic() + FIRST_S))
    left_s = deadline_s - time.monotonic()
    if finding.ordered is not None or left_s <= 0:
        return finding
    operations = list(history)
    strict = _without_ties([operations[step.operation] for step in steps.all])
    if linearizable(strict, model=KeyValue().starting_from(steps.initial), timeout_s=left_s / 4).valid is True:
        return Finding(True, [], finding.dead_ends)
    return search(steps, deadline_s)


def _without_ties(history: Sequence[Operation]) -> list[Operation]:
    """The history with each time replaced by its rank, so that no two intervals touch.

    Touching intervals count as concurrent, so the orders found for two keys could contradict the order of a process.
    """
    ends = [(operation.invoke_ns, index, 0) for index, operation in enumerate(history)]
    ends += [
        (operation.return_ns, index, 1) for index, operation in enumerate(history) if operation.return_ns is not None
    ]
    rank = {(index, end): number for number, (_, index, end) in enumerate(sorted(ends))}
    return [
        replace(operation, invoke_ns=rank[index, 0], return_ns=rank.get((index, 1)))
        for index, operation in enumerate(history)
    ]


def _never_written(reads: Sequence[Step], steps: Steps, history: Sequence[Operation]) -> list[dict[str, Any]]:
    wrong = [step for step in reads if not (step.differs or step.accepts(steps.initial) or steps.sources(step))]
    return never_written([(step.operation, step.needs) for step in wrong], history)


def _refused_compares(reads: Sequence[Step], history: Sequence[Operation]) -> list[dict[str, Any]]:
    """Compares that failed although they found what they expected."""
    observed = {step.operation: step.needs for step in reads if step.leaves is NOTHING and not step.differs}
    return [
        {"operations": [index], "what": f"{named(operation, index)} failed, but it found the value that it expected"}
        for index, operation in enumerate(history)
        if operation.outcome == "fail"
        and index in observed
        and isinstance(operation.value, tuple)
        and operation.value[0] == observed[index]
    ]


def _undecided(finding: Finding, timeout_s: float) -> str:
    limit = f"ran out of time ({timeout_s:.3g} s)" if finding.limit == "time" else "reached its limit of memory"
    return f"the search {limit} after {finding.dead_ends:,} dead ends; values that are written only once make it faster"


def _no_order(proof: Sequence[Step], history: Sequence[Operation]) -> dict[str, Any]:
    """The operations that contradict each other, process by process."""
    by_process: dict[int, list[str]] = defaultdict(list)
    for step in proof[-SHOWN:]:
        by_process[history[step.operation].process].append(f"{_did(step)} (operation {step.operation})")
    parts = "; ".join(f"process {process} {', then '.join(did)}" for process, did in by_process.items())
    more = f"; and {len(proof) - SHOWN:,} earlier operations" if len(proof) > SHOWN else ""
    description = f"no sequence of all operations keeps the order of each process and explains these: {parts}{more}"
    return {"operations": [step.operation for step in proof[-SHOWN:]], "what": description}


def _did(step: Step) -> str:
    if step.leaves is NOTHING:
        did = f"found another value than {show(step.needs)}" if step.differs else f"read {show(step.needs)}"
    elif step.needs is NOTHING:
        did = f"wrote {show(step.leaves)}"
    else:
        did = f"changed {show(step.needs)} to {show(step.leaves)}"
    return f"{'' if step.definite else 'perhaps '}{did}{f' in {step.key}' if step.key else ''}"


SEQUENTIAL = Checker(
    "sequential",
    sequential,
    lambda run: sequential_run(run.history),
    models=VALUES,
    reads_files=True,
    bytes_an_operation=1_500,
    finds=("non-monotonic-read", "own-write-missed", "writes-reordered", "cause-missed", "long-fork", "lost-update"),
    any_order=True,
)

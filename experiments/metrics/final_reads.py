"""Lost writes as clients see them. It needs no event of the servers, so real and emulated systems can be compared."""

from collections import defaultdict
from collections.abc import Sequence

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.checker import VALUES
from splitbrain.experiments.metrics.sample import Metric, Sample, total
from splitbrain.experiments.recording.final_phase import final_reads

WRITES, ADDS = ("write", "cas"), ("add", "append", "broadcast")
MODELS = {*VALUES, "linearizable-set"}  # under others, the same functions mean something else


def _missing(sample: Sample) -> float | None:
    run = sample.recording
    if run.final is None or not set(run.models.values()) <= MODELS:
        return None
    return total([_missing_in(system) for system in sample.systems])


def _missing_in(sample: Sample) -> float | None:
    """The count of one system; None unless each key that was changed is a register, set or list with a final read."""
    run = sample.recording
    reads, changes = defaultdict(list), defaultdict(list)
    for _, read in final_reads(run):
        if read.outcome == "ok" and read.function == "read":
            reads[read.key].append(read)
    for operation in run.history if reads else ():
        if operation.function != "read" and operation.outcome != "fail":
            changes[operation.key].append(operation)
    counts = [_missing_of_key(of_key, reads[key]) for key, of_key in changes.items()]
    return total(counts)


def _missing_of_key(changes: Sequence[Operation], reads: Sequence[Operation]) -> int | None:
    functions = {change.function for change in changes}
    by_value = {_written(change): change for change in changes}
    if not reads or len(by_value) < len(changes) or not (functions <= {*WRITES} or functions <= {*ADDS}):
        return None
    acknowledged = {value: change for value, change in by_value.items() if change.outcome == "ok"}
    missing = set[object]()
    for shown in {read.result for read in reads}:
        if shown is None and None not in by_value:
            missing |= acknowledged.keys()
        elif functions <= {*ADDS} and isinstance(shown, tuple):
            missing |= acknowledged.keys() - set(shown)
        elif functions <= {*ADDS} or shown not in by_value:
            return None
        elif (ended_ns := by_value[shown].return_ns) is not None:
            missing |= {value for value, change in acknowledged.items() if change.invoke_ns > ended_ns}
    return len(missing)


def _written(change: Operation) -> object:
    return change.value[1] if change.function == "cas" and isinstance(change.value, tuple) else change.value


FINAL_READS = (
    Metric(
        "writes_missing",
        "count",
        "acknowledged writes to a register, set or list that a final read lacks",
        _missing,
        "lower",
        more="It needs `final`, and values that are written once. A register lacks the writes that began after the "
        "write of its final value had ended, so a lost write that was overwritten later does not count.",
        of_final_state=True,
    ),
)

"""Lost writes as clients see them. It needs no event of the servers, so real and emulated systems can be compared."""

from collections import defaultdict
from collections.abc import Sequence

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.final_reads import why_too_early, why_unfinished, why_unread
from splitbrain.experiments.measure.checkers.functions import READS
from splitbrain.experiments.measure.metrics import stale_reads
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.metrics.reading import LOSSES
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Outcome, Sample, total
from splitbrain.experiments.measure.metrics.stale_reads import has_registers_or_sets, histories_by_store
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import final_reads

WRITES, ADDS = ("write", "cas"), ("add", "append", "broadcast")


def lost_writes(run: Recording) -> float:
    """The acknowledged writes that the last reads of registers and sets lack. Raises NoValue if those can't show it."""
    if shows_all_losses(run):
        return sum(filter(None, _missing_by_key(run)))
    found = stale_reads.stale_reads(run)
    assert found is not None, "the run has registers or sets"
    return stale_reads.lost_writes(run, found)


def unless_unproven(metric: Metric, outcome: Outcome, run: Recording) -> Outcome:
    """The outcome of a metric in a run with a final phase. A count of losses needs final reads that prove it."""
    if metric.name not in LOSSES or outcome is None or isinstance(outcome, NoValue):
        return outcome
    if outcome:
        reason = why_too_early(run) if metric.is_anomaly else ""  # a backlog counts whether or not it is late
    else:
        reason = why_unread(run)
        if not reason and why_unfinished(run, final_reads(run)):
            reason = "some final reads did not succeed; raise `final.timeout`"
    return NoValue(reason) if reason else outcome


@once_per_history
def shows_all_losses(run: Recording) -> bool:
    """Whether each key that was written has a final read, and no write can hide the loss of another."""
    counts = _missing_by_key(run) if run.final else []
    return bool(counts) and None not in counts and not any(map(_overwrites, histories_by_store(run)))


def _overwrites(history: Sequence[Operation]) -> bool:
    """Whether some key got two writes that replace its value, unlike adds and appends."""
    written = set[str]()
    for operation in history:
        if operation.function not in READS + ADDS and operation.outcome != "fail":
            if operation.key in written:
                return True
            written.add(operation.key)
    return False


def _missing(sample: Sample) -> float | None:
    run = sample.recording
    return total(_missing_by_key(run)) if run.final and has_registers_or_sets(run) else None


@once_per_history
def _missing_by_key(run: Recording) -> list[int | None]:
    """The count of each key with an acknowledged write; None without a final read or unique values."""
    counts = []
    for history in histories_by_store(run):
        reads, changes = defaultdict(list), defaultdict(list)
        for _, read in final_reads(replace(run, history=history)):
            if read.outcome == "ok" and read.function in READS:
                reads[read.key].append(read)
        for operation in history:
            if operation.function not in READS and operation.outcome != "fail":
                changes[operation.key].append(operation)
        acknowledged = (key for key in changes if any(change.outcome == "ok" for change in changes[key]))
        counts += [_missing_of_key(changes[key], reads[key]) for key in acknowledged]
    return counts


def _missing_of_key(changes: Sequence[Operation], reads: Sequence[Operation]) -> int | None:
    functions = {change.function for change in changes}
    by_value = {_written(change): change for change in changes}
    if not reads or len(by_value) < len(changes) or not (functions <= {*WRITES} or functions <= {*ADDS}):
        return None
    acknowledged = {value: change for value, change in by_value.items() if change.outcome == "ok"}
    try:
        results = {read.result for read in reads}
    except TypeError:  # a user's class has answered with a mutable value, which no client has written
        return None
    missing = set[object]()
    for shown in results:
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
        more="It needs final reads, and values that are written once. A register lacks the writes that began after the "
        "write of its final value had ended, so a lost write that was overwritten later does not count.",
        of_final_state=True,
        models=MODELS,
        is_anomaly=True,
        harm=("lost", "write"),
    ),
)

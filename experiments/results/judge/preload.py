"""Whether the keys of each `preload` were written within the warm-up, so that a run had the data of its file."""

import math
from collections import Counter, defaultdict
from collections.abc import Sequence
from itertools import takewhile

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import SECOND
from splitbrain.actors.workload import preload_of
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import key_prefixes, workloads_of
from splitbrain.experiments.define.plan.preload import preloaded_keys
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.text.printable import one_line

MARGIN = 1.25  # on the estimated warm-up, since other seeds may take longer


def preload_verdict(plan: Plan, run: Recording) -> Verdict | None:
    """Unknown, with the remedy, if some workload has not written all its keys; else None."""
    if plan.begins_with_order:
        return None
    for index, (planned, workload) in enumerate(zip(plan.workloads, workloads_of(plan), strict=True)):
        if not (key_count := preload_of(workload)):
            continue
        writes = _preload_writes(plan, run, index)
        written_count = len(_acknowledged_ns(writes, run))
        if written_count < key_count:
            problem = f"{planned.called} preloaded only {written_count:,} of {key_count:,} keys within the warm-up"
            reason = f"{problem}; {_remedy(run, writes, key_count)}"
            violation = Violation(property="keys are preloaded", text=problem, time_ns=run.warm_up_ns)
            return Verdict(valid="unknown", checked=key_count, reason=reason, violations=(violation,))
    return None


def _preload_writes(plan: Plan, run: Recording, index: int) -> list[Operation]:
    """All attempts in the warm-up to write the preloaded keys of the workload with this index."""
    workloads = workloads_of(plan)
    prefix, functions = key_prefixes(plan, workloads)[index], workloads[index]._preload_functions
    assert functions is not None
    keys = {prefix + key for key in preloaded_keys(plan, workloads, index).names()}
    early = takewhile(lambda operation: operation.invoke_ns < run.warm_up_ns, run.history)
    return [operation for operation in early if operation.function == functions.write and operation.key in keys]


def _acknowledged_ns(writes: Sequence[Operation], run: Recording) -> list[int]:
    """The times at which writes succeeded, up to the end of the warm-up."""
    times_ns = (write.return_ns or 0 for write in writes if write.outcome == "ok")
    return [time_ns for time_ns in times_ns if time_ns <= run.warm_up_ns]


def _remedy(run: Recording, writes: Sequence[Operation], key_count: int) -> str:
    by_pool: dict[NodeId, list[Operation]] = defaultdict(list)
    for write in writes:
        by_pool[write.node].append(write)
    if by_pool and all(_is_progressing(of_pool, run) for of_pool in by_pool.values()):
        keys_per_pool = math.ceil(key_count / len(by_pool))
        needed_ns = max(_needed_ns(of_pool, keys_per_pool, run) for of_pool in by_pool.values())
        warm_up = duration_text(math.ceil(needed_ns / SECOND) * SECOND)
        return f"write `warm_up: {warm_up}` and begin the faults after it, or preload fewer keys"
    if any(fault.injected_ns < run.warm_up_ns for fault in run.faults):
        return "begin the faults after it, or lengthen `warm_up`"
    if errors := Counter(write.error for write in writes if write.error):
        error, _ = errors.most_common(1)[0]
        return f"writes ended with {one_line(error)}; if the system needs time to start, lengthen `warm_up`"
    return "lengthen `warm_up`, so that the system has time to start"


def _is_progressing(writes: Sequence[Operation], run: Recording) -> bool:
    """Whether a pool of clients only lacks time: the last of its writes to end within the warm-up has succeeded."""
    ended = [write for write in writes if write.ended_ns is not None and write.ended_ns <= run.warm_up_ns]
    return bool(ended) and max(ended, key=lambda write: write.ended_ns or 0).outcome == "ok"


def _needed_ns(writes: Sequence[Operation], key_count: int, run: Recording) -> float:
    """How long a pool needs for its keys at the rate that it has had. More keys don't lengthen the system's start."""
    written_ns = _acknowledged_ns(writes, run)
    started_ns = min(written_ns)
    return MARGIN * (started_ns + (run.warm_up_ns - started_ns) * key_count / len(written_ns))

"""Metrics of clock errors in a last-writer-wins store."""

from collections import defaultdict
from collections.abc import Sequence

from splitbrain.actors.events.clocks import Stamped
from splitbrain.actors.history import Operation
from splitbrain.cluster.engine.drive import WALL_CLOCK_AT_START_NS
from splitbrain.experiments.checkers.versions import Step, accesses
from splitbrain.experiments.metrics.sample import Metric, Sample, in_ms
from splitbrain.experiments.recording import of_kinds
from splitbrain.experiments.recording.long_history import of_functions


def lost_to_older(history: Sequence[Operation]) -> int:
    """See the metric `writes_lost_to_older`."""
    of_key: dict[str, list[Step]] = defaultdict(list)
    accessed = accesses(of_functions(history, "read", "write"))
    for step in accessed.steps:
        of_key[step.version[0]].append(step)
    return sum(_lost_of_key(steps, accessed.writers) for steps in of_key.values())


def _lost_of_key(steps: list[Step], writers: dict[tuple[str, object], Step]) -> int:
    """The number of writes that began after an older write ended, and ended before a read that still returns it."""
    ends = [
        (read.invoke_ns, shown.return_ns)
        for read in steps
        if not read.writes and (shown := writers.get(read.version)) is not None and shown.return_ns is not None
    ]
    ends.sort()
    lost, oldest_ns = 0, 1 << 62  # earliest end of a write whose value a later read returned
    writes = (step for step in steps if step.writes and step.return_ns is not None)
    for write in sorted(writes, key=lambda step: -(step.return_ns or 0)):
        while ends and ends[-1][0] > (write.return_ns or 0):
            oldest_ns = min(oldest_ns, ends.pop()[1])
        lost += oldest_ns < write.invoke_ns
    return lost


def _most_off_ms(sample: Sample) -> float | None:
    """See the metric `stamp_error_max_ms`."""
    found = of_kinds(sample.recording.events, Stamped)
    off_ns = [abs(one.event.time_ns - WALL_CLOCK_AT_START_NS - one.time_ns) for one in found]  # type: ignore[attr-defined]
    return in_ms(max(off_ns, default=None))


CLOCKS = (
    Metric(
        "writes_lost_to_older",
        "count",
        "acknowledged writes that a later read missed: it showed a value whose write had ended before theirs began",
        lambda sample: lost_to_older(sample.recording.history),
        "lower",
        events=(Stamped,),
    ),
    Metric(
        "stamp_error_max_ms",
        "ms",
        "largest difference between the timestamp of a write and the true time",
        _most_off_ms,
        "lower",
        0.1,
        events=(Stamped,),
    ),
)

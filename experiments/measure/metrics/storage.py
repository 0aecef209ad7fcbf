"""Metrics of storage engines: write amplification."""

from splitbrain.actors.events.storage import RowsWritten
from splitbrain.experiments.measure.metrics.sample import Metric, Sample
from splitbrain.experiments.measure.recording import of_kinds


def _amplification(sample: Sample) -> float | None:
    given = written = 0
    for observed in of_kinds(sample.recording.events, RowsWritten):
        assert isinstance(observed.event, RowsWritten)
        if observed.time_ns >= sample.recording.warm_up_ns:
            given += observed.event.row_bytes
            written += observed.event.disk_bytes
    return written / given if given else None


STORAGE = (
    Metric(
        "write_amplification",
        "count",
        "bytes that a store wrote to disk per byte of the rows that it received",
        _amplification,
        "lower",
        0.05,
        events=(RowsWritten,),
    ),
)

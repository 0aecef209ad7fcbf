"""Histories as a long run leaves them: in a file, of which little is held at a time."""

import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.results.store import tables


@contextmanager
def on_disk(history: Sequence[Operation], topology: Topology) -> Iterator[LongHistory]:
    """The same operations where they lie."""
    with tempfile.TemporaryDirectory() as name:
        recording = Recording(
            topology=topology, duration_ns=1, warm_up_ns=0, end_ns=1, history=history, events=[], faults=[],
            skipped=[], traffic=Traffic(sent=0, dropped=0, delivered=0, bytes=0),
        )  # fmt: skip
        tables.write_history(Path(name), recording)
        yield LongHistory(Path(name) / tables.HISTORY, len(history))


@contextmanager
def lengthened(recording: Recording) -> Iterator[Recording]:
    """A recording whose history lies on disk."""
    with on_disk(recording.history, recording.topology) as history:
        yield msgspec.structs.replace(recording, history=history)

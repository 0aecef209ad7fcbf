"""A `Recording` holds the data of a run that checkers and metrics read: operations, events and faults. Read
`recording.py` first: it defines one. `recorder.py` builds one from the journal, `long_history.py` and `many_events.py`
keep large histories and frequent events on disk, and `services.py` gives the view of one service.
"""

from splitbrain.experiments.measure.recording.many_events import FrequentEvents, LazyEvents, too_many
from splitbrain.experiments.measure.recording.recorder import Recorder, record
from splitbrain.experiments.measure.recording.recording import (
    FaultRecord,
    Observed,
    Recording,
    ServiceInfo,
    Unsent,
    derived_from,
    of_kinds,
)

__all__ = [
    "FaultRecord",
    "FrequentEvents",
    "LazyEvents",
    "Observed",
    "Recorder",
    "Recording",
    "ServiceInfo",
    "Unsent",
    "derived_from",
    "of_kinds",
    "record",
    "too_many",
]

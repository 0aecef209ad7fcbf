"""A `Recording` holds the data of a run that checkers and metrics read: operations, events and faults. Read
`recording.py` first: it defines one. `recorder.py` builds one from the journal, `long_history.py` and `many_events.py`
keep large histories and frequent events on disk, and `services.py` gives the view of one service.
"""

from splitbrain.experiments.measure.recording.many_events import (
    MANY,
    MANY_OF_A_KIND,
    Events,
    FrequentEvents,
    LazyEvents,
    too_many,
)
from splitbrain.experiments.measure.recording.recorder import HeldHistory, History, Recorder, record
from splitbrain.experiments.measure.recording.recording import (
    ELSEWHERE,
    TRACED,
    FaultRecord,
    HeldEvents,
    Observed,
    Recording,
    ServiceInfo,
    Unsent,
    derived_from,
    of_kinds,
)

__all__ = [
    "ELSEWHERE",
    "MANY",
    "MANY_OF_A_KIND",
    "TRACED",
    "Events",
    "FaultRecord",
    "FrequentEvents",
    "HeldEvents",
    "HeldHistory",
    "History",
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

"""For user-defined checkers and models, which `splitbrain.check` takes.

from splitbrain.checks import REFUSED, Model, Operation, Verdict

An experiment names a model as `{linearizable: {model: file.py:ClassName}}`.
"""

from typing import TYPE_CHECKING

from splitbrain.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from splitbrain.actors.history import Operation, Outcome
    from splitbrain.actors.message import Value
    from splitbrain.experiments.measure.checkers.checker import Checker
    from splitbrain.experiments.measure.checkers.linearizable.models.base import REFUSED, UNSEEN, Model
    from splitbrain.experiments.measure.checkers.linearizable.models.collections import (
        Counter,
        FifoQueue,
        Set,
        Stack,
        UnorderedQueue,
    )
    from splitbrain.experiments.measure.checkers.linearizable.models.key_value import CasRegister, KeyValue, Register
    from splitbrain.experiments.measure.checkers.linearizable.models.locks import FencingLock, Lease, Mutex
    from splitbrain.experiments.measure.checkers.linearizable.models.registers import MultiRegister
    from splitbrain.experiments.measure.checkers.own.run import FinishedRun, MissingData, Server
    from splitbrain.experiments.measure.checkers.verdict import Verdict
    from splitbrain.experiments.measure.checkers.violation import OperationRef, Violation
    from splitbrain.experiments.measure.metrics.sample import Metric, Sample
    from splitbrain.experiments.measure.recording.meters import Reading
    from splitbrain.experiments.measure.recording.recording import FaultRecord, Observed, Recording
else:
    __getattr__, __dir__ = lazy_exports(__name__)

# fmt: off
__all__ = [  # noqa: RUF022 - by topic; the comments are the headings of the reference
    # Checks and metrics of your own
    "FinishedRun", "Server", "Reading", "MissingData",
    # Checkers
    "Checker", "Verdict", "Violation", "OperationRef",
    "Operation", "Outcome", "Value", "Recording", "Observed", "FaultRecord",
    # Models
    "Model", "REFUSED", "UNSEEN",
    # Built-in models
    "Register", "CasRegister", "KeyValue", "MultiRegister", "Counter", "Set", "FifoQueue", "UnorderedQueue", "Stack",
    "Mutex", "FencingLock", "Lease",
    # Metrics
    "Metric", "Sample",
]
# fmt: on

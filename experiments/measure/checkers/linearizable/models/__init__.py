"""Sequential models of objects, which `--model` can name. Read `base.py` first. To add one, write a class in one of
these files and add its line to MODELS.
"""

from collections.abc import Callable
from difflib import get_close_matches

from splitbrain.experiments.measure.checkers.linearizable.models.base import (
    COMPARE_DIFFERED,
    NOTHING,
    REFUSED,
    UNSEEN,
    BadOperation,
    Model,
    State,
    UnknownFunction,
    UnusableModel,
)
from splitbrain.experiments.measure.checkers.linearizable.models.collections import (
    Counter,
    FifoQueue,
    Set,
    Stack,
    UnorderedQueue,
)
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import (
    CasRegister,
    KeyValue,
    Register,
    change_of,
)
from splitbrain.experiments.measure.checkers.linearizable.models.locks import FencedLease, FencingLock, Lease, Mutex
from splitbrain.experiments.measure.checkers.linearizable.models.registers import MultiRegister

__all__ = [
    "COMPARE_DIFFERED",
    "MODELS",
    "NOTHING",
    "REFUSED",
    "UNSEEN",
    "BadOperation",
    "KeyValue",
    "Model",
    "State",
    "UnknownFunction",
    "UnusableModel",
    "change_of",
    "model_named",
]

MODELS: dict[str, Callable[[], Model]] = {
    "cas-register": CasRegister,
    "fenced-lease": FencedLease,
    "fencing-lock": FencingLock,
    "fifo-queue": FifoQueue,
    "kv": KeyValue,
    "lease": Lease,
    "linearizable-counter": Counter,
    "linearizable-set": Set,
    "multi-register": MultiRegister,
    "mutex": Mutex,
    "register": Register,
    "stack": Stack,
    "unordered-queue": UnorderedQueue,
}


def model_named(name: str) -> Model:
    """The model of a name in MODELS, or of `path/to/file.py:ClassName`. Raises UnusableModel."""
    if name in MODELS:
        return MODELS[name]()
    if ".py:" in name:
        # lazy: few runs have a user's model
        from splitbrain.experiments.measure.checkers.linearizable.models.user_defined import load_model

        return load_model(name)
    near = get_close_matches(name, MODELS, 1, cutoff=0.4) or sorted(MODELS)
    raise UnusableModel(f"there is no model {name!r}; did you mean {near[0]!r}?")

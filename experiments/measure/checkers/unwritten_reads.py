"""A history whose reads could meet no write tests nothing: a store that drops every write gives the same answers.

That happens by accident, since each workload has its own keys unless the file gives them one `keyspace`.
"""

from collections.abc import Iterable, Iterator
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.checker import SIBLINGS, VALUES
from splitbrain.experiments.measure.checkers.coverage import as_untested
from splitbrain.experiments.measure.checkers.functions import ONLY_READS, ONLY_WRITES
from splitbrain.experiments.measure.checkers.verdict import Verdict

MODELS = frozenset((*VALUES, *SIBLINGS, "linearizable-set", "linearizable-counter", "fifo-queue", "unordered-queue"))
"""The models in which an operation reads or writes the one key that it names."""
OF_STEPS = frozenset(("list-append", "rw-register", "txn-list-append", "txn-rw-register", "predicate"))
"""Those in which each step of a transaction does."""

REASON = "the workloads read no key that they write, so nothing was tested; add writes, or give them one `keyspace`"


def unless_reads_meet_writes(verdict: Verdict, history: Iterable[Operation]) -> Verdict:
    """Turn a valid verdict into unknown if no read could have seen a write. A violation stands."""
    if verdict.valid is not True or _may_meet(history):
        return verdict
    return as_untested(verdict, REASON, "idle")


def _may_meet(history: Iterable[Operation]) -> bool:
    """Whether a read found data, or had a key to which a write was sent. Other functions, such as cas, do both."""
    read, written = set[object](), set[object]()
    for operation in history:
        for function, key, result in _steps(operation):
            if function not in ONLY_READS:
                written.add(key)
            if function not in ONLY_WRITES and operation.outcome != "info":
                read.add(key)
            if (function in ONLY_READS and result) or (key in read and key in written):
                return True
    return False


def _steps(operation: Operation) -> Iterator[tuple[str, object, object]]:
    """The function, key and result of an operation, or of each step of a transaction."""
    steps: Any = (operation.result or operation.value) if operation.function == "txn" else None
    if isinstance(steps, tuple) and all(isinstance(step, tuple) and len(step) == 3 for step in steps):
        yield from steps
    else:
        yield operation.function, operation.key, operation.result

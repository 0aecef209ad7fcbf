"""A history of registers as steps: the value that each must read, the value that it writes, and its predecessor."""

from collections import defaultdict
from collections.abc import Hashable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.functions import COMPARES, READS, WRITES, refuse_unknown
from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED, NOTHING, BadOperation

DELETES = ("delete", "del", "remove")
NONE = -1
"""Used instead of a step number for "no predecessor", and for the writer of the initial value."""


class Step(NamedTuple):
    """An operation that may have changed a register, or that shows its value."""

    operation: int  # its index in the history
    key: str
    needs: Hashable  # the value that it found; NOTHING for a plain write
    differs: bool  # whether it saw any value other than `needs`, as a failed compare does
    leaves: Hashable  # the value that it wrote, or NOTHING
    definite: bool  # False: its outcome is unknown, so it may be left out
    chain: int  # the definite steps of a process are one chain; each other step is a chain of its own
    previous: int  # the last definite step of its process before it, or NONE

    def accepts(self, value: Hashable) -> bool:
        """Whether it can take effect while its register has this value."""
        return self.needs is NOTHING or (value == self.needs) != self.differs


class Steps:
    """The steps of a history, numbered in order of invocation, with indexes of who writes and reads each value."""

    def __init__(self, history: Sequence[Operation], initial: Hashable) -> None:
        """Raises BadOperation, also for a function that registers lack."""
        refuse_unknown(history, (READS, WRITES, COMPARES, DELETES), "sequential")
        self.initial = initial
        self.all: list[Step] = []
        self.chains: list[list[int]] = []
        self.times_ns: list[int] = []  # of each step: its return, or its call if it has none
        self.calls_ns: list[int] = []
        self._chain_of: dict[int, int] = {}  # by process
        # (key, value) -> chain -> the steps that write it; under (key, NOTHING) all that write to the key.
        self._writers: dict[tuple[str, Hashable], dict[int, list[int]]] = defaultdict(dict)
        for index, operation in enumerate(history):
            if (access := _access(operation, index)) is not None:
                self._add(operation, index, access)

    def _add(self, operation: Operation, index: int, access: tuple[Hashable, bool, Hashable]) -> None:
        number, definite = len(self.all), _is_definite(operation)
        chain = self._chain_of.get(operation.process)
        previous = NONE if chain is None else self.chains[chain][-1]
        if chain is None or not definite:
            chain = len(self.chains)
            self.chains.append([])
        if definite:
            self._chain_of[operation.process] = chain
        step = Step(index, operation.key, *access, definite, chain, previous)
        self.all.append(step)
        self.chains[chain].append(number)
        self.times_ns.append((operation.return_ns if definite else None) or operation.invoke_ns)
        self.calls_ns.append(operation.invoke_ns)
        if step.leaves is NOTHING:
            return
        for value in (step.leaves, NOTHING):
            self._writers[operation.key, value].setdefault(chain, []).append(number)

    def sources(self, step: Step) -> dict[int, list[int]]:
        """By chain, the steps whose value a step may have found; for one that `differs`, all writers of its key."""
        return self._writers.get((step.key, NOTHING if step.differs else step.needs), {})

    def only_source(self, step: Step) -> int | None:
        """The one step whose value a step can have found, NONE for the initial value; None if there is a choice."""
        sources = self.sources(step)
        if step.differs or len(sources) > 1:
            return None
        writers = next(iter(sources.values()), [])
        if step.needs == self.initial:
            return None if writers else NONE
        return writers[0] if len(writers) == 1 else None


def _is_definite(operation: Operation) -> bool:
    return operation.outcome != "info" and operation.return_ns is not None


def _access(operation: Operation, index: int) -> tuple[Any, bool, Any] | None:
    """(needs, differs, leaves) of an operation; None if it neither changes nor shows anything."""
    if operation.function in READS:
        return (operation.result, False, NOTHING) if operation.outcome == "ok" and _is_definite(operation) else None
    if operation.function not in COMPARES:
        return (
            None
            if operation.outcome == "fail"
            else (NOTHING, False, None if operation.function in DELETES else operation.value)
        )
    if operation.outcome == "fail" and not (
        operation.error in (COMPARE_DIFFERED, "compare-failed") and _is_definite(operation)
    ):
        return None
    if not isinstance(operation.value, tuple) or len(operation.value) != 2:
        why = f"{operation.function}: its value is {operation.value!r}, which is not a pair [expected, new]"
        raise BadOperation(why, place=index)
    expected, new = operation.value
    if operation.outcome != "fail":
        return expected, False, new
    return (expected, True, NOTHING) if operation.error == COMPARE_DIFFERED else (operation.result, False, NOTHING)

"""What a story gives priority: the operations, keys, log entries and elections of a verdict's violations."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.internal.raft_replay import LOG_MATCHING
from splitbrain.experiments.measure.checkers.violation import Violation, located
from splitbrain.experiments.measure.recording import Recording


class Focus(NamedTuple):
    """The violations that a reason describes, resolved in one recording."""

    operations: frozenset[int]  # indexes in the history
    commands: frozenset[tuple[int, int]]  # (process, serial)
    keys: frozenset[str]
    indices: frozenset[int]  # of log entries
    terms: frozenset[int]  # whose leaders are marked
    elections: frozenset[int] | None  # terms whose votes are shown; empty: all, if there is room; None: none
    message: int | None  # the first one, of a workload that sends messages
    values: tuple[Any, ...]  # values to look for in a long list

    def names(self, operation: Operation, serial: int, place: int | None = None) -> bool:
        """Whether a violation refers to this operation.

        Args:
            serial: its number within its process, from 1.
            place: its index in the history.
        """
        return place in self.operations or (operation.process, serial) in self.commands


def focus_on(violations: Sequence[Violation], recording: Recording) -> Focus:
    """The focus of a story about these violations. Further cases, which the reason does not describe, are left out."""
    violations = [violation for violation in violations if violation.in_reason]
    references = [reference for violation in violations for reference in violation.operations]
    # The term of a log matching violation is that of an entry; marking its leader would end the story there.
    terms = frozenset(
        term for violation in violations if violation.property != LOG_MATCHING for term in violation.terms
    )
    sends = any(operation.function == "send" for operation in recording.history)
    named = [value for violation in violations for value in violation.values]
    values = tuple(value for index, value in enumerate(named) if value not in named[:index])  # may be unhashable
    # A broken invariant or a stall names only nodes, so any election may explain it.
    is_of_nodes = any(violation.nodes and not violation.log_indexes for violation in violations)
    return Focus(
        operations=frozenset(located(references, enumerate(recording.history)).values()),
        commands=frozenset(command for violation in violations for command in violation.commands),
        keys=frozenset(key for violation in violations for key in violation.keys),
        indices=frozenset(index for violation in violations for index in violation.log_indexes),
        terms=terms,
        elections=terms if terms or is_of_nodes else None,
        message=next((value for value in values if sends and isinstance(value, int)), None),
        values=values,
    )

"""Names that earlier releases offered and the checkers no longer use."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.internal.ring_membership import (
    done_despite_refusal,
    reversed_for_good,
    reversed_late,
)
from splitbrain.experiments.measure.checkers.linearizable.single import numbered_steps
from splitbrain.experiments.measure.checkers.messages.dependencies import cycles
from splitbrain.experiments.measure.checkers.messages.polls import traffic_of
from splitbrain.experiments.measure.recording import Recording

Case: TypeAlias = tuple[str, dict[str, Any]]


def done_but_not_kept(recording: Recording, until_ns: int) -> Iterator[str]:
    """The sentences of `reversed_for_good`."""
    return (violation.text for violation in reversed_for_good(recording, until_ns))


def moved_long_after_command(recording: Recording, within_ns: int) -> Iterator[str]:
    """The sentences of `reversed_late`."""
    return (violation.text for violation in reversed_late(recording, within_ns))


def done_long_after_refusal(recording: Recording, within_ns: int) -> Iterator[str]:
    """The sentences of `done_despite_refusal`."""
    return (violation.text for violation in done_despite_refusal(recording, within_ns))


def taken_apart(history: Iterable[Operation]) -> list[Operation]:
    """Every read and write of every transaction, as an operation with the transaction's interval.

    So atomicity is not checked. A transaction that failed or has an unknown outcome has no reads. A process keeps its
    order, but only for the first step on each key in a transaction; further steps on that key get other process
    numbers. An operation that is no transaction stays as it is.

    Raises: BadOperation for a read of a range.
    """
    return numbered_steps(history)[1]


def circles(history: Sequence[Operation]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Like `cycles`, but computes the traffic from the history."""
    return cycles(history, traffic_of(history))

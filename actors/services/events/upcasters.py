"""Upcasters convert old events to the latest schema version, here called a form.

Events stay as they were written, but code changes. Each change adds a step to the chain: for each kind of event, a
function that converts its data to the next form. Kinds that a step does not name stay as they are.

    FORMS = Upcasters(
        {"paid": lambda euros: ("paid", euros * 100)},  # form 2 counts in cents
        {"paid": lambda cents: ("moved", -cents)},  # form 3 has one kind for both directions
    )

Readers must know a form before any writer uses it.
"""

from collections.abc import Callable, Mapping
from typing import Any, TypeAlias

from splitbrain.actors.message import Value

Step: TypeAlias = Mapping[str, Callable[[Any], tuple[str, Value]]]
"""Kind -> the function from data of one form to (kind, data) of the next."""


class Upcasters:
    """A chain of functions that convert events from schema version 1 to the latest one."""

    def __init__(self, *steps: Step) -> None:
        self.steps = steps

    @property
    def latest(self) -> int:
        """The form in which events are read."""
        return len(self.steps) + 1

    def upcast(self, form: int, kind: str, data: Value) -> tuple[str, Value]:
        """An event of some form in the latest one. Raises LookupError for a form that is newer than the chain."""
        if form > self.latest:
            raise LookupError(
                f"an event of form {form}, and this code reads {self.latest}: upgrade it before its writers"
            )
        for step in self.steps[form - 1 :]:
            if kind in step:
                kind, data = step[kind](data)
        return kind, data

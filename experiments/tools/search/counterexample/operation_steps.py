"""Finds the clients' operations that each step and each message works for, also through calls between services."""

import re
from typing import Any

from splitbrain.actors.history import CallBegan, Invoke, Return
from splitbrain.actors.message import Message
from splitbrain.actors.request import Command
from splitbrain.experiments.tools.search.counterexample.steps import Execution, Sent, Step
from splitbrain.experiments.tools.search.counterexample.value_words import parts

REQUEST_NAME = re.compile(r"([0-9]{1,30})\.([0-9]{1,30})(?![0-9])")  # `Asked.name`, perhaps with a suffix
NONE: frozenset[int] = frozenset()


class OperationSteps:
    """An operation is its index in the history. A message that names none works for those of the step that sent it."""

    def __init__(self, execution: Execution) -> None:
        self.of_step: list[frozenset[int]] = []
        self._of_message: dict[Sent, frozenset[int]] = {}
        self.ends: dict[int, list[tuple[Invoke | Return, int]]] = {}  # step -> its events, each with its operation
        self.commands: dict[tuple[int, int], Command] = {}  # by (process, serial)
        self._open: dict[int, frozenset[int]] = {}  # process -> what its last operation or call works for
        self._owners: dict[tuple[int, int], frozenset[int]] = {}  # the same, by (process, serial)
        self._invoked = 0
        for step in execution.steps:
            self._take(step)

    def of(self, send: Sent | None) -> frozenset[int]:
        """The operations that a message works for."""
        return NONE if send is None else self._of_message.get(send, NONE)

    def named_in(self, value: Any) -> frozenset[int]:
        """The operations whose commands, replies or request names are inside a value."""
        found: set[int] = set()
        for part in parts(value):
            if isinstance(part, str) and (name := REQUEST_NAME.match(part)):
                found |= self._owners.get((int(name[1]), int(name[2])), NONE)
            elif (request := request_of(part)) is not None:
                if isinstance(part, Command):
                    self.commands.setdefault(request, part)
                found |= self._owners.setdefault(request, self._open.get(request[0], NONE))
        return frozenset(found)

    def _take(self, step: Step) -> None:
        inherited = self.of(step.received)
        for event in step.events:
            if isinstance(event, Invoke):
                inherited = self._open[event.process] = frozenset((self._invoked,))
                self._invoked += 1
            elif isinstance(event, CallBegan):
                self._open[event.process] = self._owners.get((event.cause, event.cause_serial), NONE)
            if isinstance(event, Invoke | Return):
                self.ends.setdefault(step.index, []).extend((event, index) for index in self._open[event.process])
        for send in step.sent:
            self._of_message[send] = self.named_in(send.message) or inherited
        ended = (index for _, index in self.ends.get(step.index, ()))
        self.of_step.append(self.of(step.received).union(ended, *(self._of_message[send] for send in step.sent)))


def request_of(value: Any) -> tuple[int, int] | None:
    """The (process, serial) of a command, a reply or another message that has these fields."""
    if isinstance(value, Message):
        process, serial = getattr(value, "process", None), getattr(value, "serial", None)
        if isinstance(process, int) and isinstance(serial, int):
            return process, serial
    return None

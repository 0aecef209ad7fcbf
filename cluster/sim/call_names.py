"""Names the calls of an order by their function: `call charge`, `reply to charge` and `redirect of charge`.

All calls share a few types of message, so a count of a type shifts with any call that the code gains. Files therefore
use these names. Searches keep to the types, which cost nothing to find; a step may use either.
"""

from collections import Counter
from typing import TYPE_CHECKING

from splitbrain.actors.message import NodeId
from splitbrain.actors.request import Redirect, Reply, Request
from splitbrain.cluster.order_steps import OrderStep

if TYPE_CHECKING:
    from splitbrain.cluster.sim.order import Sent

CALL, REPLY, REDIRECT = PREFIXES = "call ", "reply to ", "redirect of "


def function_in(name: str) -> str:
    """The function in the name of a call or an answer; any other name unchanged."""
    return next((name.removeprefix(prefix) for prefix in PREFIXES if name.startswith(prefix)), name)


class CallNames:
    """An index of a growing list of messages, which is updated when it is used."""

    def __init__(self, sent: list[Sent]) -> None:
        self._sent = sent
        self._functions: dict[tuple[NodeId, int, int], str] = {}  # by caller, process and serial
        self._counts = Counter[tuple[NodeId, NodeId, str]]()  # by receiver, sender and name
        self._deliveries: dict[OrderStep, OrderStep] = {}  # by type -> by function
        self._messages: dict[OrderStep, Sent] = {}  # by the latter

    def find(self, step: OrderStep) -> Sent | None:
        """The message that a step names by its function; None if it has not been sent."""
        self._update()
        return self._messages.get(OrderStep("deliver", step.node, step.sender, step.name, step.nth))

    def delivery(self, sent: Sent) -> OrderStep:
        """The step that delivers a message: by its function if it has one, else by its type."""
        self._update()
        return self._deliveries[sent.delivery]

    def _update(self) -> None:
        for sent in self._sent[len(self._deliveries) :]:
            step = sent.delivery
            if (name := self._name(sent)) is not None:
                kind = step.node, step.sender, name
                self._counts[kind] += 1
                step = OrderStep("deliver", *kind, self._counts[kind])
                self._messages[step] = sent
            self._deliveries[sent.delivery] = step

    def _name(self, sent: Sent) -> str | None:
        """None for other messages, and for the answer to a call that had arrived before the order began."""
        message, step = sent.message, sent.delivery
        if isinstance(message, Request):
            command = message.command
            self._functions[step.sender, command.process, command.serial] = command.function
            return f"{CALL}{command.function}"
        if isinstance(message, Reply | Redirect):
            function = self._functions.get((step.node, message.process, message.serial))
            if function is not None:
                return f"{REPLY if isinstance(message, Reply) else REDIRECT}{function}"
        return None

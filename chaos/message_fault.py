"""The base class of the faults that act on a single message in flight."""

from random import Random
from typing import ClassVar

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, NobodyToHit, Resolve
from splitbrain.cluster.control import Control, Heal
from splitbrain.cluster.engine.due import Due
from splitbrain.cluster.engine.in_flight import InFlight
from splitbrain.cluster.sim.control import SimControl


class MessageFault(Fault, kw_only=True, frozen=True):
    """A fault on one of the messages that are in flight when it begins."""

    action: ClassVar[str]  # its name in files
    may_target_clients: ClassVar = True

    sender: Target  # the message's sender; if the target selects several nodes, the first one
    to: Target  # the message's receiver; if the target selects several nodes, the first one
    message: str  # the message's class name, or the `type` in the body of a program's message
    nth: int = 1  # which of the matching messages, counted from 1 in the order in which they were sent

    def problems(self) -> list[tuple[str, str]]:
        return [("nth", "messages are counted from 1")] if self.nth < 1 else []

    def apply(self, in_flight: InFlight, due: Due) -> Heal:
        """Act on the message. Returns the function that heals."""
        raise NotImplementedError

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        assert isinstance(control, SimControl), "other fabrics refuse these faults"
        source, target, name = resolve(self.sender)[0], resolve(self.to)[0], control.topology.name
        detail = f"{self.message} from {name(source)} to {name(target)}"
        alike = control.in_flight.on_link(source, target, self.message)
        if len(alike) < self.nth:
            raise NobodyToHit(f"{detail}: {len(alike)} in flight, and nth is {self.nth}")
        due = alike[self.nth - 1]
        if (reason := control.in_flight.why_not(self.action, due)) is not None:
            raise NobodyToHit(f"{detail}: {reason}")
        injection, undo = control.injection, self.apply(control.in_flight, due)

        def heal() -> None:
            undo()
            control.in_flight.record_hit(injection)

        return Injected(tuple(sorted((source, target))), detail, heal)

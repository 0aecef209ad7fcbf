"""Drop: one message is lost."""

from typing import ClassVar

from splitbrain.chaos.message_fault import MessageFault
from splitbrain.cluster.control import Heal
from splitbrain.cluster.engine.due import Due
from splitbrain.cluster.engine.in_flight import InFlight
from splitbrain.cluster.fault_description import BuiltInWording


class Drop(MessageFault, kw_only=True, frozen=True):
    """Lose one message that is in flight or held. That is not possible over TCP."""

    action: ClassVar = "drop"
    effects: ClassVar = ("loss",)
    is_momentary: ClassVar = True
    is_on_links: ClassVar = True
    is_intermittent: ClassVar = True
    wording: ClassVar = BuiltInWording(begins="{detail} is dropped")

    def apply(self, in_flight: InFlight, due: Due) -> Heal:
        in_flight.drop(due)
        return lambda: None

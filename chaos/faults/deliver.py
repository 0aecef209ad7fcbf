"""Deliver: one message arrives now."""

from typing import ClassVar

from splitbrain.chaos.message_fault import MessageFault
from splitbrain.cluster.control import Heal
from splitbrain.cluster.engine.due import Due
from splitbrain.cluster.engine.in_flight import InFlight
from splitbrain.cluster.fault_description import BuiltInWording


class Deliver(MessageFault, kw_only=True, frozen=True):
    """Deliver now one message that is in flight or held. Over TCP, it must be the oldest message on its link."""

    action: ClassVar = "deliver"
    effects: ClassVar = ()
    is_momentary: ClassVar = True
    is_on_links: ClassVar = True
    cuts: ClassVar = False
    delays_work: ClassVar = False
    loses_requests: ClassVar = False
    wording: ClassVar = BuiltInWording(begins="{detail} is delivered now", noun="delivery")

    def apply(self, in_flight: InFlight, due: Due) -> Heal:
        in_flight.deliver(due)
        return lambda: None

"""Hold: one message is late."""

from typing import ClassVar

from splitbrain.chaos.message_fault import MessageFault
from splitbrain.cluster.control import Heal
from splitbrain.cluster.engine.due import Due
from splitbrain.cluster.engine.in_flight import InFlight
from splitbrain.cluster.fault_description import BuiltInWording


class Hold(MessageFault, kw_only=True, frozen=True):
    """Keep one message in flight until the heal. Over TCP, the later messages of its link wait behind it."""

    action: ClassVar = "hold"
    effects: ClassVar = ("delay",)
    is_on_links: ClassVar = True
    is_intermittent: ClassVar = True
    wording: ClassVar = BuiltInWording(begins="{detail} is held")

    def apply(self, in_flight: InFlight, due: Due) -> Heal:
        in_flight.hold(due)
        return lambda: in_flight.release(due)

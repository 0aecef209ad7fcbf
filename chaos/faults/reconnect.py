"""Thundering reconnect: all clients connect again at the same moment."""

from typing import ClassVar

from splitbrain.actors.load import Load
from splitbrain.chaos.load_fault import LoadFault
from splitbrain.cluster.fault_description import BuiltInWording


class Reconnect(LoadFault, kw_only=True, frozen=True):
    """Make every client forget its server, and resend all open operations to any server, all at once."""

    is_momentary: ClassVar = True
    wording: ClassVar = BuiltInWording(begins="all clients reconnect at once")

    def load(self) -> Load:
        return Load(reconnect=True)

    def detail(self) -> str:
        return "all at once"

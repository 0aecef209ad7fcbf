"""Clients of a store in several regions, and of the browsers in front of it."""

from splitbrain.actors.caller import NOBODY, Slot
from splitbrain.actors.settling import SettlingClient


class RegionClient(SettlingClient):
    """Retries a change only at the same server: another may not have received it yet, and would apply it twice."""

    def ask_next(self, slot: Slot) -> None:
        if slot.open is None or slot.open.function == "read" or slot.target == NOBODY:
            super().ask_next(slot)
        else:
            self.ask(slot, slot.target)

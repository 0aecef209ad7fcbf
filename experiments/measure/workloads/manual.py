"""Clients that send nothing by themselves: only the requests of `request` steps and of `Simulation.request`."""

from typing import Annotated, ClassVar

from splitbrain.actors.settings import Most
from splitbrain.actors.workload import MAX_CLIENTS, Workload


class Manual(Workload, frozen=True):
    """Send only the requests that the schedule or a simulation asks for.

    `clients` limits the open ones: if all clients of a region are busy, the oldest request there times out at once.
    """

    is_manual: ClassVar = True

    clients: Annotated[int, Most(MAX_CLIENTS)] = 1000  # processes in total, spread over the regions in turn

    def problems(self) -> list[tuple[str, str]]:
        rates = [name for name in ("rate", "phases") if getattr(self, name)]
        return super().problems() + [(name, "these clients send only when asked to; leave it out") for name in rates]

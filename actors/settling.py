"""Clients that only read during the last part of a run, so that work in progress can finish."""

from typing import Any, ClassVar

from splitbrain.actors.caller import Slot
from splitbrain.actors.client import Client
from splitbrain.actors.settings import DurationNs
from splitbrain.actors.workload import Call, Workload


class SettlingWorkload(Workload, frozen=True):
    """A workload that only reads during the last `settle` of the run."""

    settle_ns: DurationNs = 0

    def settled_call(self, number: int) -> Call:
        """The read with this number in the settling period."""
        raise NotImplementedError

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("settle_ns", "it can't be below 0")] if self.settle_ns < 0 else [])


class SettlingClient(Client):
    """A client pool for a `SettlingWorkload`. It runs other workloads as `Client` does."""

    volatile: ClassVar = {**Client.volatile, "settled": int}

    def __init__(self, node: Any, settings: Any) -> None:
        super().__init__(node, settings)
        self.settled = 0

    def next_call(self, slot: Slot) -> Call:
        workload = self.settings.workload
        if not isinstance(workload, SettlingWorkload) or not self.settles(workload):
            return super().next_call(slot)
        self.settled += 1
        return workload.settled_call(self.settled_number())

    def settles(self, workload: SettlingWorkload) -> bool:
        """Whether the settling period has begun."""
        return self.node.monotonic_ns() >= self.stop_ns - workload.settle_ns

    def settled_number(self) -> int:
        """The number of this read, unique across all pools."""
        return self.settled * self.settings.pools + self.settings.pool

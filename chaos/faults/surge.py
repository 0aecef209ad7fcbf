"""Surge: the arrival rate of operations is multiplied."""

from typing import Annotated, ClassVar

from splitbrain.actors.load import Load
from splitbrain.actors.settings import Most
from splitbrain.chaos.load_fault import LoadFault
from splitbrain.cluster.fault_description import BuiltInWording

_MAX_FACTOR = 1000


class Surge(LoadFault, kw_only=True, frozen=True):
    """Multiply the arrival rate of open-loop workloads by `factor`."""

    wording: ClassVar = BuiltInWording(
        begins="clients begin to send at {detail}",
        ends="the load surge ends",
        noun="load surge",
    )

    factor: Annotated[float, Most(_MAX_FACTOR)]

    def problems(self) -> list[tuple[str, str]]:
        if 0 < self.factor <= _MAX_FACTOR:
            return []
        return [("factor", f"the factor must be above 0, and at most {_MAX_FACTOR}")]

    def load(self) -> Load:
        return Load(rate_factor=self.factor)

    def detail(self) -> str:
        return f"{self.factor:g} times the rate"

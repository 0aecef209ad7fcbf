"""Configure: nodes are restarted one by one with another value of a setting, as by a change of their configuration."""

from random import Random
from typing import Annotated, Any, ClassVar, Union, get_args, get_origin

import msgspec

from splitbrain.actors.node import Actor
from splitbrain.actors.settings import MS, DurationNs, Most, Target, file_key
from splitbrain.chaos.fault import Injected, Resolve
from splitbrain.chaos.rollout import Rollout, roll_out
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class Configure(Rollout, kw_only=True, frozen=True):
    """Restart `nodes` one by one with another value of a `setting`, as `rolling_restart` does.

    The setting must be an integer, such as a service's `workers`. If the step has an end, the servers are then
    restarted one by one with the old value.
    """

    effects: ClassVar = ()
    stops: ClassVar = True
    stays: ClassVar = True
    _outlasts_orders: ClassVar = True
    wording: ClassVar = BuiltInWording(noun="configuration change")

    nodes: Target
    setting: str  # the name of the setting that changes, as written in the file
    to: int  # the setting's new value
    down_ns: DurationNs = 200 * MS
    pause_ns: DurationNs = 500 * MS

    def lacks(self, system: type[Actor]) -> str | None:
        fields = msgspec.structs.fields(system.settings_type)
        numbers = [field.name for field in fields if _without_limits(field.type) in NUMBERS]
        available = ", ".join(map(file_key, numbers)) or "none"
        return (
            super().lacks(system)
            if self.setting in numbers
            else f"has no number {self.setting!r} among its settings; it has {available}"
        )

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        change, detail = NodeImpairments(settings=((self.setting, self.to),)), f"with {self.setting}: {self.to}"
        nodes = self.servers_in_order(resolve, self.nodes)
        return roll_out(
            control, resolve, nodes, change, down_ns=self.down_ns, pause_ns=self.pause_ns, detail=detail, how=self
        )

    def process_exits(self, lasts_ns: int) -> int:
        return 2 * super().process_exits(lasts_ns)  # the heal restarts them again


NUMBERS = (int, int | None, int | dict)


def _without_limits(annotation: Any) -> Any:
    """A field's type without its `Most`, also if it is optional. A mapping loses its parameters."""
    if get_origin(annotation) is Union:
        return Union[tuple(map(_without_limits, get_args(annotation)))]  # noqa: UP007 - built at run time
    if get_origin(annotation) is dict:
        return dict
    is_limited = get_origin(annotation) is Annotated and all(
        isinstance(marker, Most) for marker in annotation.__metadata__
    )
    return annotation.__origin__ if is_limited else annotation

"""A request that the schedule sends, for a scenario that needs one exact call at one exact time."""

from random import Random
from typing import Any, ClassVar

from splitbrain.actors.client import StartOperation
from splitbrain.actors.service_caller import plain
from splitbrain.actors.settings import Target
from splitbrain.actors.workload import Call
from splitbrain.chaos.fault import Fault, Injected, NobodyToHit, Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class Request(Fault, kw_only=True, frozen=True):
    """Make a client of the workload `manual` call `function` at the first server of `to`. It breaks nothing."""

    effects: ClassVar = ()
    is_momentary: ClassVar = True
    cuts: ClassVar = False
    delays_work: ClassVar = False
    loses_requests: ClassVar = False
    wording: ClassVar = BuiltInWording(begins="{nodes} calls {detail}")

    to: Target  # the server to call, from its own region if that has a client
    function: str  # the function to call
    key: str = ""  # the call's key
    value: Any = None  # the call's value; not a mapping

    def problems(self) -> list[tuple[str, str]]:
        try:
            plain(self.value)
        except TypeError as error:
            return [("value", f"{error}; use numbers, strings, and lists of these")]
        return []

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        topology, server = control.topology, resolve(self.to)[0]
        service = topology.service_of(server)
        clients = [client for client in topology.manual_clients if topology.service_of(client) == service]
        if not clients:
            setting = "manual" if service == next(iter(topology.services)) else f"{{service: {service}, manual: {{}}}}"
            raise NobodyToHit(f"{topology.name(server)} has no client for requests; it needs `workload: {setting}`")
        client = min(clients, key=lambda client: topology.regions[client] != topology.regions[server])
        control.deliver((client,), StartOperation(server, Call(self.function, self.key, plain(self.value))))
        return Injected((client,), f"{self.function} {self.key}".strip() + f" at {topology.name(server)}", lambda: None)

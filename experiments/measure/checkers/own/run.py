"""A finished run, as the user's own checks and metrics see it."""

from collections.abc import Iterable, Sequence
from enum import EnumType
from functools import cached_property
from typing import Any, TypeVar

from splitbrain.actors.history import CallBegan, Operation
from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.final_state import FindClass, decoded
from splitbrain.cluster.journal import FABRIC_EVENTS, FinalState, NodeStarted, NodeStopped
from splitbrain.experiments.measure.recording import FaultRecord, Observed, Recording, of_kinds
from splitbrain.experiments.measure.recording.meters import Meter, Reading, meters_of
from splitbrain.experiments.measure.recording.partial import NotRecorded, require
from splitbrain.experiments.measure.recording.recording import ELSEWHERE
from splitbrain.experiments.measure.recording.services import by_service
from splitbrain.experiments.text.near_words import did_you_mean

Item = TypeVar("Item")


class MissingData(Exception):
    """The run lacks what a check or a metric needs, so the check is unknown and the metric has no value.

    Raise it with the reason if your function can't judge a run.
    """


class MissingState(MissingData):
    """A server is up, and the run has no final state of it."""


class Server:
    """A server at the end of a run. The public attributes of its actor are its own: `server.charges`.

    They are copies of the data: an object has its attributes but no methods, and a set is frozen. Test an object's
    class with `isinstance` or `match`, since `type(row) is Charge` is false for a copy. Reading an attribute raises
    `MissingData` if the server is down, or if its state was not recorded.

    Attributes:
        name: such as "db1".
        up: False if it had crashed, and did not start again.
    """

    def __init__(
        self,
        name: str,
        *,
        up: bool,
        state: FinalState | None,
        enums: Sequence[EnumType] = (),
        find_class: FindClass | None = None,
    ) -> None:
        self.name, self.up = name, up
        self._state, self._enums, self._find_class = state, enums, find_class

    def __getitem__(self, name: str) -> Any:
        """An attribute of the actor, even one that is called `name` or `up`."""
        if not self.up:
            raise MissingData(f"{self.name} is down at the end of the run, so it has no {name}; test `up` first")
        if self._state is None:
            raise MissingState(f"the final state of {self.name} was not recorded")
        values, left_out = dict(self._state.values), dict(self._state.left_out)
        if name in left_out:
            raise MissingData(f"{self.name}.{name} was not recorded: {left_out[name]}")
        if name not in values:
            raise AttributeError(f"{self.name} has no attribute {name!r}; {did_you_mean(name, values)}")
        return decoded(values[name], self._enums, self._find_class)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(f"{name} is private, and the final state has only public attributes")
        value = vars(self)[name] = self[name]
        return value

    def __repr__(self) -> str:
        return f"<server {self.name}: {'up' if self.up else 'down'}>"


class FinishedRun:
    """The argument of your own checks and metrics. It covers the whole run, with its warm-up; times are in ns.

    Attributes:
        faults: each `FaultRecord`, in order of injection.
        warm_up_ns, end_ns: when the warm-up and the run ended.
    """

    def __init__(
        self, recording: Recording, enums: Sequence[EnumType] = (), find_class: FindClass | None = None
    ) -> None:
        self._recording, self._enums, self._find_class = recording, enums, find_class
        self.faults: list[FaultRecord] = list(recording.faults)
        self.warm_up_ns, self.end_ns = recording.warm_up_ns, recording.end_ns
        self.read: dict[str, int] = {}  # what the function has asked for -> how many items it got
        self.lacks_operations = False  # it has asked for operations, and there were none

    @cached_property
    def history(self) -> list[Operation]:
        """The clients' operations, in order of invocation."""
        return self._operations("history", self._recording.history)

    def calls(self, service: str) -> list[Operation]:
        """The requests to one service, by clients and by other services, in order of invocation."""
        _known("service", service, self._recording.topology.services)
        if len(self._recording.topology.services) == 1:
            return self.history
        self._require([CallBegan])
        return self._operations(f"calls {service}", self._views[service].history)

    def events(self, kind: type[Event] | str) -> list[Observed]:
        """The events of one class, or of the class with this name, in order of time."""
        recording = self._recording
        known = (*(recording.system_events or ()), *recording.unrecorded, *FABRIC_EVENTS)
        # By name, because a file that imports the system's file gets classes of its own.
        name = kind if isinstance(kind, str) else kind.__name__
        _known("event", name, sorted({event.__name__ for event in known if event not in ELSEWHERE}))
        kinds = [event for event in dict.fromkeys(known) if event.__name__ == name]
        self._require(kinds)
        return self._noted(f"events {name}", of_kinds(recording.events, *kinds))

    def servers(self, service: str | None = None) -> list[Server]:
        """The final state of the servers of one service, or of all; those that are down are included."""
        topology = self._recording.topology
        if service is not None:
            _known("service", service, topology.services)
        nodes = topology.servers if service is None else topology.services[service]
        return [self.server(topology.name(node)) for node in nodes]

    def server(self, name: str) -> Server:
        """The final state of one server, such as "db1"."""
        _known("server", name, self._servers)
        self.read[f"server {name}"] = 1
        return self._servers[name]

    def readings(self, name: str) -> list[Reading]:
        """A counter or a gauge of the nodes over time."""
        _known("counter or gauge", name, self._meters)
        return self._noted(f"readings {name}", self._meters[name].readings)

    def name(self, node: NodeId) -> str:
        """The name of a node, as a `Violation` takes it."""
        return self._recording.topology.name(node)

    @cached_property
    def _views(self) -> dict[str, Recording]:
        return by_service(self._recording)

    @cached_property
    def _meters(self) -> dict[str, Meter]:
        return meters_of(self._recording)

    @cached_property
    def _servers(self) -> dict[str, Server]:
        events = of_kinds(self._recording.events, NodeStarted, NodeStopped, FinalState)
        last = {observed.node: observed.event for observed in events}
        servers = {}
        for node in self._recording.topology.servers:
            name, event = self.name(node), last.get(node)
            state = event if isinstance(event, FinalState) else None
            servers[name] = Server(
                name, up=not isinstance(event, NodeStopped), state=state, enums=self._enums, find_class=self._find_class
            )
        return servers

    def _require(self, kinds: Iterable[type[Event]]) -> None:
        try:
            require(kinds, self._recording.unrecorded)
        except NotRecorded as error:
            raise MissingData(str(error)) from None

    def _operations(self, what: str, operations: Iterable[Operation]) -> list[Operation]:
        listed = self._noted(what, operations)
        self.lacks_operations |= not listed
        return listed

    def _noted(self, what: str, items: Iterable[Item]) -> list[Item]:
        listed = list(items)
        self.read[what] = len(listed)
        return listed


def _known(what: str, name: str, names: Iterable[str]) -> None:
    """Raise ValueError, which is an error of the user's function, unless `names` has this name."""
    if name not in (names := list(names)):
        raise ValueError(f"there is no {what} {name!r}; {did_you_mean(str(name), names)}")

"""Turns calls between services into operations, each with its id and the id of the operation that caused it."""

from collections import Counter, deque
from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple, TypeAlias

from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import Entry
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording.open_calls import OpenCalls
from splitbrain.experiments.measure.recording.services import caller

KINDS = (CallBegan, CallEnded)

Name: TypeAlias = tuple[int, int]
"""The id of an operation: its process, and its serial number in that process, counted from 1."""


class Call(NamedTuple):
    """A call that has begun."""

    name: Name
    cause: Name | None  # the operation for which it was made; None: the service started it itself
    root: Name  # the start of its chain of causes: an operation that a client or a service began by itself
    node: NodeId  # the caller
    began_ns: int
    event: CallBegan


class Calls:
    """Pairs the start and end of each call. Entries must come in order of time."""

    def __init__(self, topology: Topology, workloads: Collection[str], before: Iterable[Entry] = ()) -> None:
        """Args:
        workloads: the names of the clients' workloads.
        before: the entries of calls before the period that is traced; calls that began there are left out.
        """
        self._topology = topology
        self._workloads = workloads
        self._serials: Counter[int] = Counter()
        self._open = OpenCalls[Call]()
        self._roots: dict[Name, tuple[int, Name]] = {}  # call -> its start time and its root cause
        self._ended: deque[tuple[Call, Operation]] = deque()
        for entry in before:
            self.take(entry)
        self._open.forget()
        self._ended.clear()

    def take(self, entry: Entry) -> None:
        """Add an entry; it is ignored unless it begins or ends a call."""
        time_ns, node, item = entry
        if isinstance(item, CallBegan):
            self._serials[item.process] += 1
            name = item.process, self._serials[item.process]
            cause = (item.cause, item.cause_serial) if item.cause >= 0 else None
            root = name if cause is None else self._roots.get(cause, (0, cause))[1]
            self._roots[name] = time_ns, root
            self._open.begin(node, item, Call(name, cause, root, node, time_ns, item))
            return
        for call, end in self._open.ended_by(node, item):
            self._ended.append((call, self._operation(call, end, time_ns)))

    def ended_before(self, time_ns: int | None) -> Iterator[tuple[Call, Operation]]:
        """Remove and yield the calls that ended before `time_ns`; all ended calls if it is None."""
        while self._ended:
            call, operation = self._ended[0]
            if time_ns is not None and (operation.ended_ns or 0) >= time_ns:
                return
            self._ended.popleft()
            yield call, operation

    def is_open(self, name: Name) -> bool:
        """Whether this call has begun and not ended."""
        call = self._open.note_of(name[0])
        return call is not None and call.name == name

    def oldest_ns(self, now_ns: int) -> int:
        """The start of the oldest open call; `now_ns` if none is open."""
        return min((call.began_ns for call in self._open.notes()), default=now_ns)

    def forget(self, before_ns: int) -> None:
        """Forget the root causes of calls that began before `before_ns`."""
        self._roots = {
            name: began_and_root for name, began_and_root in self._roots.items() if began_and_root[0] >= before_ns
        }

    def _operation(self, call: Call, end: CallEnded, ended_ns: int) -> Operation:
        began = call.event
        return Operation(
            process=began.process,
            node=call.node,
            workload=caller(self._topology.service_of(call.node), self._workloads),
            function=began.function,
            key=began.key,
            value=began.value,
            intended_ns=call.began_ns,
            invoke_ns=call.began_ns,
            return_ns=None if end.outcome == "info" else ended_ns,
            outcome=end.outcome,
            result=end.value,
            error=end.error,
            ended_ns=ended_ns,
        )

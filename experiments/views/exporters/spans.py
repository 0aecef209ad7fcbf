"""Spans of operations across nodes: where each one spent its time, from its invoke to its return.

An operation's span is filled, without gaps, by consecutive hops. A hop is a message from the handler run that sent it
to the one that handled it, or a wait inside a node. A hop is filled in turn by its parts: `handler` (real time), `disk`
(held at the durability barrier), `turn` (until the event loop released it, on the real clock), `link`, `queue` and
`cpu`. So the parts add up to the operation's latency.

The hops are found backwards, from the step that ended the operation to the message that caused that step, and so on. If
this leads to something older than the operation's request (a batch that an earlier acknowledgement triggered), the
request waited in that node until then. Other messages from the same steps that were handled while the operation was
open, such as those to a quorum's other members, are included with `on_path` false.

A call that a service made for the operation is a span with its own hops, and is a single hop of the operation's path. A
call that no caller waited for is off the path. One that outlasted the operation is a separate span that names its
parent.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Event
from splitbrain.actors.service_caller import FIRST_PROCESS
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.journal import MESSAGE_EVENTS, WITH_MESSAGES, NodeStopped
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.spec.catalogue import names_of_experiments
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.calls import KINDS, Calls, Name
from splitbrain.experiments.views.exporters.causes import Causes, Message, Step, Sync
from splitbrain.experiments.views.exporters.entries import begun_before, entries, longest_ns, operations
from splitbrain.experiments.views.exporters.paths import Traced, TracedCall, trace, trace_call


class TraceItem(msgspec.Struct, frozen=True, kw_only=True):
    """One item in the stream of a run; exactly one field is set."""

    step: Step | None = None
    sync: Sync | None = None
    lost: Message | None = None  # a message that its link dropped, or that was never handled
    traced: Traced | None = None


def check_recorded(stored: StoredRun) -> None:
    """Raises BadRequest if a run was recorded without its messages."""
    if stored.plan.record not in WITH_MESSAGES:
        variant = f" --variant {stored.plan.variant}" if stored.plan.variant else ""
        fabric = "" if stored.plan.fabric == SIMULATOR else f" --fabric {stored.plan.fabric}"
        file = stored.plan.experiment if stored.plan.experiment in names_of_experiments() else "FILE"
        raise BadRequest(
            f"{stored.path.name} was recorded without its messages (record: {stored.plan.record}), which traces are "
            f"made of; run it again: splitbrain run {file}{variant}{fabric} --set record=messages"
        )


def trace_items(stored: StoredRun, *, from_ns: int = 0, to_ns: int | None = None) -> Iterator[TraceItem]:
    """All steps and lost messages of a run and the operations that began and ended within a period.

    Steps come in order of time, and each operation after all that happened up to its end.

    Raises: BadRequest if the run was recorded without messages, StoreError if it can't be read.
    """
    check_recorded(stored)
    topology = topology_of(stored.plan)
    causes = Causes(topology)
    before = entries(stored, KINDS, to_ns=from_ns - 1) if from_ns else ()
    calls = Calls(topology, [part.called for part in stored.plan.workloads], before)
    tracer = Tracer(causes, calls, begun_before(stored, from_ns))
    waiting = Upcoming(operations(stored, from_ns=from_ns, to_ns=to_ns))
    horizon_ns = longest_ns(stored)
    kinds: tuple[type[Event], ...] = (*MESSAGE_EVENTS, NodeStopped, *KINDS)
    for entry in entries(stored, kinds, from_ns=from_ns, to_ns=to_ns):
        for traced in tracer.ended_before(entry.time_ns, waiting):
            yield TraceItem(traced=traced)
        if causes.is_time_to_forget():
            before_ns = min(entry.time_ns - horizon_ns, calls.oldest_ns(entry.time_ns))
            causes.forget(before_ns)
            calls.forget(before_ns)
        calls.take(entry)
        seen = causes.take(entry)
        if isinstance(seen, Step):
            yield TraceItem(step=seen)
        elif isinstance(seen, Sync):
            yield TraceItem(sync=seen)
        else:
            for message in seen or ():
                if message.due_ns is None:
                    yield TraceItem(lost=message)
    for traced in (*tracer.ended_before(None, waiting), *tracer.rest()):
        yield TraceItem(traced=traced)
    for message in causes.unhandled():
        yield TraceItem(lost=message)


class Upcoming:
    """Operations in order of their end, with a look-ahead of one; those that never ended are left out."""

    def __init__(self, found: Iterator[Operation]) -> None:
        self._operations = found
        self._next = next(found, None)

    def ended_before(self, time_ns: int | None) -> Iterator[Operation]:
        """Yield the next operations that ended before `time_ns`; all of them if it is None."""
        while self._next is not None and self._next.ended_ns is not None:
            if time_ns is not None and self._next.ended_ns >= time_ns:
                return
            yield self._next
            self._next = next(self._operations, None)


class Tracer:
    """Traces operations and calls as they end. A call is kept until its parent has ended."""

    def __init__(self, causes: Causes, calls: Calls, begun: Mapping[int, int]) -> None:
        """`begun`: by client process, the number of operations that precede the traced period."""
        self._causes = causes
        self._calls = calls
        self._serials = Counter(begun)
        self._made: dict[Name, list[TracedCall]] = defaultdict(list)

    def ended_before(self, time_ns: int | None, waiting: Upcoming) -> Iterator[Traced]:
        """Trace everything that ended before `time_ns` (None: no limit), except calls whose parent is still open."""
        for call, operation in self._calls.ended_before(time_ns):
            parts = self._made.pop(call.name, ())
            made = trace_call(operation, self._causes, parts, service=call.event.service, name=_id(call.name))
            if call.cause is not None and self._is_open(call.cause):
                self._made[call.cause].append(made)
            else:
                parent = "" if call.cause is None else _id(call.cause)
                yield msgspec.structs.replace(made.traced, parent=parent, root=_id(call.root))
        for operation in waiting.ended_before(time_ns):
            self._serials[operation.process] += 1
            name = operation.process, self._serials[operation.process]
            yield trace(operation, self._causes, self._made.pop(name, ()), name=_id(name))

    def rest(self) -> Iterator[Traced]:
        """The traces of calls whose parent operation never ended."""
        return (made.traced for calls in self._made.values() for made in calls)

    def _is_open(self, name: Name) -> bool:
        process, serial = name
        return self._calls.is_open(name) if process >= FIRST_PROCESS else self._serials[process] < serial


def _id(name: Name) -> str:
    return f"{name[0]}.{name[1]}"

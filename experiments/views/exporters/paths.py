"""The critical path of one operation across nodes: a span whose hops follow each other without a gap.

The hops are found backwards, from the step that ended the operation to the message that caused that step, and so on. A
call that a service made for the operation is one hop, with its own hops nested inside.
"""

from collections.abc import Sequence
from dataclasses import KW_ONLY, dataclass
from typing import Literal, NamedTuple, TypeAlias

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.actors.service_caller import FIRST_PROCESS
from splitbrain.experiments.views.exporters.causes import Causes, Message, Step

Kind: TypeAlias = Literal[
    "operation", "call", "message", "wait", "unknown", "backlog", "handler", "disk", "turn", "link", "queue", "cpu"
]


class Span(msgspec.Struct, frozen=True):
    """A period of activity at one node, or between two. Times are ns since the run's start."""

    kind: Kind
    name: str
    node: NodeId
    start_ns: int
    end_ns: int
    children: tuple[Span, ...] = ()
    target: NodeId | None = None  # set for a message and a link
    on_path: bool = True
    operation: Operation | None = None  # set for an operation and a call
    id: str = ""  # set for an operation and a call


class Traced(msgspec.Struct, frozen=True, kw_only=True):
    """An operation with its span, or a call that lies outside every operation's span."""

    operation: Operation
    span: Span
    whole: bool  # whether its path was found from end to end
    parent: str = ""  # for a call that outlasted the operation that caused it: that operation's id
    root: str = ""  # the id of its root cause; its own id if it has no parent


class TracedCall(NamedTuple):
    """A call that was made for an operation and has ended, with the steps in which it began and ended."""

    traced: Traced
    begin: Step | None
    last: Step | None


def _end(operation: Operation) -> int:
    assert operation.ended_ns is not None
    return operation.ended_ns


class Bounds(NamedTuple):
    """The bounds of an operation: its first and last step, and its start and end time."""

    process: int
    begin: Step | None
    last: Step | None
    start_ns: int
    end_ns: int


def trace(operation: Operation, causes: Causes, made: Sequence[TracedCall] = (), *, name: str = "") -> Traced:
    """The span of an operation that has ended, as far as its causes are known.

    Args:
        made: the calls that services made for it.
        name: the operation's id, which becomes `Span.id`.
    """
    begin, last = _steps(operation, causes)
    bounds = Bounds(operation.process, begin, last, operation.invoke_ns, _end(operation))
    children, whole = _children(bounds, causes, made)
    start_ns = min(operation.intended_ns, operation.invoke_ns)
    if start_ns < operation.invoke_ns:
        children = (Span("backlog", "backlog", operation.node, start_ns, operation.invoke_ns), *children)
    title = f"{operation.function} {operation.key}"
    span = Span("operation", title, operation.node, start_ns, bounds.end_ns, children, operation=operation, id=name)
    return Traced(operation=operation, span=span, whole=whole, root=name)


def trace_call(
    operation: Operation, causes: Causes, made: Sequence[TracedCall], *, service: str, name: str
) -> TracedCall:
    """Like `trace`, for a call. It lasts from step to step, so that it fits into the path of its parent."""
    begin, last = _steps(operation, causes)
    start_ns = operation.invoke_ns if begin is None else begin.time_ns
    end_ns = _end(operation) if last is None else last.time_ns
    bounds = Bounds(operation.process, begin, last, start_ns, end_ns)
    children, whole = _children(bounds, causes, made)
    title = f"{service} {operation.function} {operation.key}".rstrip()
    span = Span("call", title, operation.node, start_ns, end_ns, children, operation=operation, id=name)
    return TracedCall(Traced(operation=operation, span=span, whole=whole, root=name), begin, last)


def _steps(operation: Operation, causes: Causes) -> tuple[Step | None, Step | None]:
    """The steps in which an operation began and ended."""
    process = operation.process
    return causes.begin_step(process, operation.invoke_ns), causes.end_step(process, _end(operation))


def _children(bounds: Bounds, causes: Causes, made: Sequence[TracedCall]) -> tuple[tuple[Span, ...], bool]:
    """The spans on and off the critical path, and whether the path is known from end to end."""
    hops, whole = Path(bounds, causes, made).hops()
    children = [hop.span(causes) for hop in hops]
    if hops and (last := hops[-1].after).time_ns < bounds.end_ns:
        # On Ray, messages leave once all handlers that were due have run.
        children.append(Span("turn", "turn", last.node, last.time_ns, bounds.end_ns))
    children += _off_path(hops, causes, bounds)
    on_path = {hop.call.traced.span.id for hop in hops if hop.call is not None}
    for call in made:
        if call.traced.span.id in on_path:
            whole = whole and call.traced.whole
        else:
            children.append(msgspec.structs.replace(call.traced.span, on_path=False))
    return tuple(children), whole


@dataclass(eq=False)
class Hop:
    """One leg of an operation's path, from one step to another: a message, a call or a wait."""

    before: Step | None
    after: Step
    message: Message | None
    _: KW_ONLY
    start_ns: int
    call: TracedCall | None = None

    @property
    def is_wait(self) -> bool:
        """Whether the operation waited inside one node during this hop."""
        return self.call is None and self.message is None and self.before is not None

    def span(self, causes: Causes) -> Span:
        """The hop as a span, with its parts."""
        if self.call is not None:
            return self.call.traced.span
        if self.message is not None:
            return message_span(self.message, self.after, self.start_ns, causes=causes)
        kind: Kind = "wait" if self.before is not None else "unknown"
        return Span(kind, f"{kind}: {self.after.kind}", self.after.node, self.start_ns, self.after.time_ns)


class Path:
    """The path of one operation, traced back from its end to its start."""

    def __init__(self, way: Bounds, causes: Causes, made: Sequence[TracedCall] = ()) -> None:
        self._bounds = way
        self._causes = causes
        self._begin = way.begin
        self._anchors = causes.requests_since(way.process, way.start_ns)
        self._made = {(call.last.node, call.last.number): call for call in made if call.last is not None}

    def hops(self) -> tuple[list[Hop], bool]:
        """The hops in order of time, and whether they reach back to the operation's beginning by known causes."""
        last = self._bounds.last
        if last is None:
            return [], False
        backwards: list[Hop] = []
        step = last
        while step is not self._begin:
            chain = self._chain(step)
            if chain and chain[-1].before is self._begin:
                backwards += chain
                break
            cut = self._joined(step, chain)
            if cut is None:
                earliest = _before(chain[-1]) if chain else step
                backwards += [*chain, Hop(None, earliest, None, start_ns=self._bounds.start_ns)]
                return _merged_waits(backwards[::-1]), False
            hops, step = cut
            backwards += hops
        return _merged_waits(backwards[::-1]), True

    def _chain(self, step: Step) -> list[Hop]:
        """Follow the causes back from a step, as long as they belong to this operation."""
        hops = []
        while step is not self._begin and (hop := self._cause_of(step)) is not None:
            hops.append(hop)
            step = _before(hop)
        return hops

    def _cause_of(self, step: Step) -> Hop | None:
        """The hop that led to a step; None if it is unknown, belongs to another operation, or predates this one."""
        message = step.message
        made = self._made.get((step.node, step.number))
        if made is not None and made.begin is not None and not self._is_older(made.begin):
            return Hop(made.begin, step, None, start_ns=made.traced.span.start_ns, call=made)
        if message is not None and self._causes.is_request(message) and message.process != self._bounds.process:
            return None
        before = self._causes.steps.get((step.node, step.cause)) if message is None else message.sender
        if before is None or self._is_older(before):
            return None
        return Hop(before, step, message, start_ns=max(before.time_ns, self._bounds.start_ns))

    def _is_older(self, step: Step) -> bool:
        """Whether a step came before the operation, whose first step may have run a moment before it was recorded."""
        return step is not self._begin and step.time_ns < self._bounds.start_ns

    def _joined(self, last: Step, chain: list[Hop]) -> tuple[list[Hop], Step] | None:
        """Cut a chain that does not reach the start, at the first node that already had this operation's request.

        Returns: the hops from there on, including the wait in that node and the request's hop to it, and the step that
        sent the request. None if there is no such node.
        """
        steps = [last, *map(_before, chain)]
        for index, step in reversed(list(enumerate(steps))):
            if self._begin is not None and step.node == self._begin.node and step.number > self._begin.number:
                return [*chain[:index], Hop(self._begin, step, None, start_ns=self._bounds.start_ns)], self._begin
            for anchor in self._anchors:
                has_arrived = anchor.node == step.node and anchor.number <= step.number
                if not has_arrived or (hop := self._cause_of(anchor)) is None:
                    continue
                wait = [] if anchor is step else [Hop(anchor, step, None, start_ns=anchor.time_ns)]
                return [*chain[:index], *wait, hop], _before(hop)
        return None


def _merged_waits(hops: list[Hop]) -> list[Hop]:
    """Merge consecutive waits for the same timer: the node had reset it for other operations."""
    merged: list[Hop] = []
    for hop in hops:
        last = merged[-1] if merged else None
        if last is not None and last.is_wait and hop.is_wait and last.after.kind == hop.after.kind:
            merged[-1] = Hop(last.before, hop.after, None, start_ns=last.start_ns)
        else:
            merged.append(hop)
    return merged


def _before(hop: Hop) -> Step:
    assert hop.before is not None
    return hop.before


def message_span(message: Message, after: Step, start_ns: int, *, causes: Causes, on_path: bool = True) -> Span:
    """The span of a message from the sending handler to the receiving one, with its parts."""
    source, target = message.source, message.target
    left_ns = min(max(message.left_ns, start_ns), after.time_ns)
    handled_ns = min(left_ns, start_ns + (message.sender.took_ns if message.sender is not None else 0))
    due_ns = min(max(message.due_ns or left_ns, left_ns), after.arrived_ns if after.arrived_ns > left_ns else left_ns)
    served_ns = min(max(after.served_ns, due_ns), after.time_ns)
    held: Kind = "disk" if causes.waited_for_disk(source, handled_ns, left_ns) else "turn"
    ends: tuple[tuple[Kind, NodeId, int], ...] = (
        ("handler", source, handled_ns),
        (held, source, left_ns),
        ("link", source, due_ns),
        ("queue", target, served_ns),
        ("cpu", target, after.time_ns),
    )
    parts, at_ns = [], start_ns
    for kind, node, end_ns in ends:
        if end_ns > at_ns:
            parts.append(Span(kind, kind, node, at_ns, end_ns, target=target if kind == "link" else None))
            at_ns = end_ns
    return Span("message", message.kind, source, start_ns, after.time_ns, tuple(parts), target=target, on_path=on_path)


def _off_path(hops: list[Hop], causes: Causes, bounds: Bounds) -> list[Span]:
    """The spans of other messages that steps on the path sent, if they were handled before the operation ended.

    Messages of calls are left out, since they have their own spans; so are requests for other operations.
    """
    on_path = {id(hop.message) for hop in hops}
    spans = []
    for before in dict.fromkeys(hop.before for hop in hops if hop.before is not None):
        for message in before.sent:
            after = message.handled
            if after is None or after.time_ns > bounds.end_ns:
                continue
            if id(message) in on_path or message.source == message.target:
                continue
            is_request = message.process >= FIRST_PROCESS or causes.is_request(message)
            if is_request and message.process != bounds.process:
                continue
            start_ns = max(before.time_ns, bounds.start_ns)
            spans.append(message_span(message, after, start_ns, causes=causes, on_path=False))
    return spans

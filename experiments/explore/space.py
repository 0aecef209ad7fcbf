"""The states of a whole cluster, and the steps between them, by the rules of `cluster/sim/order.py`.

A state has the nodes' states, the messages in flight, the history, the clock, and what is left of each bound.

A timer moves the clock to its deadline. Other steps take no time, so that different orders meet in equal states, unless
the target has exact time. A message waits for the timers of its receiver that were overdue when it was sent. Timers
with equal deadlines fire in any order.

A delivery that has no effect is left out: any message may stay in flight for ever, so the state before it has all the
futures of the state after it. That is not so if steps take time, or if a final phase delivers the rest.

A crash and the next start are one step, since a server that is down looks like one whose messages and timers are late.
A crash before a sync looks like one before the handler, unless the server uses `send_unsaved`. Only then may a disk
stall, until the crash.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple, TypeAlias

import msgspec

from splitbrain.actors.client import StartOperation
from splitbrain.actors.message import NodeId
from splitbrain.actors.workload import Call
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import STEP_NS
from splitbrain.experiments.explore.histories import EMPTY, Histories, events_read_by
from splitbrain.experiments.explore.lone_node import Input
from splitbrain.experiments.explore.target import Target
from splitbrain.experiments.explore.transitions import UNBORN, Numbered, Transition, Transitions


class Left(NamedTuple):
    """How many more steps of each kind an order may have."""

    requests: int
    crashes: int
    losses: int
    duplicates: int
    timers: int


class Envelope(msgspec.Struct, frozen=True, gc=False):
    """A message in flight."""

    receiver: NodeId
    given: int  # the receiver's input
    waits_for: frozenset[str]  # timers of the receiver


State: TypeAlias = tuple[tuple[int, ...], tuple[int, ...], int, int, Left]
"""(the state of each node, the sorted envelopes, the history, the time in ns, what is left)."""

Move: TypeAlias = tuple[str, NodeId, int]
"""(action, node, input). A `duplicate` delivers a message and leaves it in flight."""


class Space:
    """The states of one target. A step that breaks a check leads to None."""

    def __init__(self, target: Target, *, stalls: bool) -> None:
        """Args:
        stalls: whether disks may stall before a crash.
        """
        self.target, self.stalls = target, stalls
        subject = target.subject
        self._step_ns = STEP_NS if target.has_exact_time else 0
        self._takes_all = target.has_exact_time or subject.plan.final is not None  # also deliveries without an effect
        self.transitions = Transitions(subject.setup, events_read_by(subject.plan.check))
        self.histories = Histories(subject, self.transitions.events)
        self._envelopes: Numbered[Envelope] = Numbered()
        number = self.transitions.input_number
        self._restart, self._stall = number(Input("restart")), number(Input("stall"))
        self._requests = [
            [
                (client, number(Input("deliver", what=StartOperation(server, call))))
                for client, call in calls
                for server in subject.topology.peers(client)
            ]
            for calls in reversed(target.calls)
        ]  # by the number of requests that are left afterwards
        self._timers: dict[str, int] = {}
        start, nodes = number(Input("start")), range(len(subject.topology.regions))
        self._starts = [self.transitions.compute(node, UNBORN, start, 0) for node in nodes]

    def first(self) -> State | None:
        """The state after all nodes have started."""
        if any(start.fails for start in self._starts):
            return None
        bounds = self.target.bounds
        left = Left(bounds.requests, bounds.crashes, bounds.losses, bounds.duplicates, bounds.timers)
        locals_, flying = tuple(start.local for start in self._starts), tuple[int, ...]()
        for start in self._starts:
            flying += self._envelopes_of(start, locals_, 0)
        events = tuple(event for start in self._starts for event in start.events)
        history = self.histories.after(EMPTY, events) if events else EMPTY
        return locals_, tuple(sorted(flying)), history, 0, left

    def moves(self, state: State) -> Iterator[tuple[Move, State | None]]:
        """Each possible step, with the state that it leads to."""
        locals_, flying, history, now_ns, left = state = self._later(state)
        for index, number in enumerate(flying):
            if index and flying[index - 1] == number:
                continue
            envelope, rest = self._envelopes[number], flying[:index] + flying[index + 1 :]
            node, given = envelope.receiver, envelope.given
            if not envelope.waits_for:
                arrived = locals_, rest, history, now_ns, left
                after = self._after(arrived, node, given)
                if after == arrived and not self._takes_all:
                    continue
                yield ("deliver", node, given), after
                if left.duplicates:
                    fewer = left._replace(duplicates=left.duplicates - 1)
                    yield ("duplicate", node, given), self._after((*state[:4], fewer), node, given)
            if left.losses:
                yield ("drop", node, given), (locals_, rest, history, now_ns, left._replace(losses=left.losses - 1))
        if left.requests:
            yield from self._request_moves(state)
        if left.crashes or self.stalls:
            yield from self._crash_moves(state)
        for node, local in enumerate(locals_):
            timers = self.transitions.locals[local].timers
            if timers and (left.timers or timers[0][0] <= now_ns):
                yield from self._timer_moves(state, node, timers)

    def _later(self, state: State) -> State:
        """The state after the time of one step."""
        return (*state[:3], state[3] + self._step_ns, state[4]) if self._step_ns else state

    def _request_moves(self, state: State) -> Iterator[tuple[Move, State | None]]:
        locals_, _, _, now_ns, left = state
        fewer = left._replace(requests=left.requests - 1)
        for client, given in self._requests[fewer.requests]:
            if not self._overdue(locals_[client], now_ns):
                yield ("request", client, given), self._after((*state[:4], fewer), client, given)

    def _crash_moves(self, state: State) -> Iterator[tuple[Move, State | None]]:
        locals_, left = state[0], state[4]
        spent = (*state[:4], left._replace(crashes=left.crashes - 1))  # a restart takes the time of a second step
        for server in self.target.crashing:
            if self.transitions.locals[locals_[server]].is_stalled:  # the stall has counted as the crash
                yield ("restart", server, self._restart), self._after(self._later(state), server, self._restart)
            elif left.crashes:
                yield ("restart", server, self._restart), self._after(self._later(spent), server, self._restart)
                if self.stalls:
                    yield ("stall", server, self._stall), self._after(spent, server, self._stall)

    def _timer_moves(
        self, state: State, node: NodeId, timers: Sequence[tuple[int, str, bool]]
    ) -> Iterator[tuple[Move, State | None]]:
        """The first timers of a node. One without a delay belongs to the step that set it, and does not count."""
        locals_, flying, history, now_ns, left = state
        for due_ns, name, is_immediate in timers:
            if due_ns == timers[0][0] and due_ns <= self.target.longest_ns and (left.timers or is_immediate):
                if name not in self._timers:
                    self._timers[name] = self.transitions.input_number(Input("timer", what=name))
                fewer = left if is_immediate else left._replace(timers=left.timers - 1)
                later = locals_, flying, history, max(now_ns, due_ns), fewer
                yield ("timer", node, self._timers[name]), self._after(later, node, self._timers[name])

    def _after(self, state: State, node: NodeId, given: int) -> State | None:
        """The state after a node has taken an input."""
        locals_, flying, history, now_ns, left = state
        transitions = self.transitions
        transition = transitions.of(node, locals_[node], given, now_ns)
        if transition.fails:
            return None
        locals_ = (*locals_[:node], transition.local, *locals_[node + 1 :])
        if node in transitions.read_by_peers and not transitions.peers_hold(node, transition, locals_, now_ns):
            return None
        if transition.events:
            history = self.histories.after(history, transition.events)
            if history in self.histories.invalid:
                return None
        if transition.changed_timers or transition.sent:
            flying = self._in_flight(flying, node, transition, locals_=locals_, now_ns=now_ns)
        return locals_, flying, history, now_ns, left

    def _in_flight(
        self, flying: tuple[int, ...], node: NodeId, transition: Transition, *, locals_: tuple[int, ...], now_ns: int
    ) -> tuple[int, ...]:
        """The envelopes after a transition: the new ones, and the old ones, which wait for no timer that it changed."""
        numbers = list(flying)
        for index, number in enumerate(flying) if transition.changed_timers else ():
            old = self._envelopes[number]
            if old.waits_for and old.receiver == node:
                numbers[index] = self._envelope(Envelope(node, old.given, old.waits_for - transition.changed_timers))
        return tuple(sorted((*numbers, *self._envelopes_of(transition, locals_, now_ns))))

    def _envelopes_of(self, transition: Transition, locals_: tuple[int, ...], now_ns: int) -> tuple[int, ...]:
        return tuple(
            self._envelope(Envelope(receiver, given, self._overdue(locals_[receiver], now_ns)))
            for receiver, given in transition.sent
            if 0 <= receiver < len(locals_)
        )

    def _overdue(self, local: int, now_ns: int) -> frozenset[str]:
        """The timers that fire before a message sent now. If steps take no time, one that is just due may be later."""
        timers = self.transitions.locals[local].timers
        if not timers or timers[0][0] > now_ns:
            return frozenset()
        last_ns = now_ns if self._step_ns else now_ns - 1
        return frozenset(name for due_ns, name, is_immediate in timers if due_ns <= last_ns or is_immediate)

    def _envelope(self, envelope: Envelope) -> int:
        return self._envelopes.number(envelope, envelope)

    def steps_of(self, path: Sequence[Move]) -> list[OrderStep]:
        """The order that takes the moves of a path from the first state. Of equal messages it takes the oldest."""
        numbering = _Numbering(self.transitions.inputs)
        for start in self._starts:
            numbering.add(start)
        locals_, steps = [start.local for start in self._starts], []
        now_ns = 0
        for action, node, given in path:
            what = self.transitions.inputs[given].what
            now_ns += self._step_ns * (2 if action == "restart" else 1)
            match action:
                case "deliver" | "duplicate" | "drop":
                    steps.append(numbering.step(action, node, given))
                case "request":
                    call = what.call or Call("", "", None)
                    steps.append(OrderStep("request", what.server, node, call.function, key=call.key, value=call.value))
                case "timer":
                    steps.append(OrderStep("timer", node, name=what))
                    now_ns = max(now_ns, self.transitions.locals[locals_[node]].timers[0][0])
                case "stall":
                    steps.append(OrderStep("stall", node))
                case "restart":
                    steps += OrderStep("crash", node), OrderStep("start", node)
            if action != "drop":
                transition = self.transitions.of(node, locals_[node], given, now_ns)
                locals_[node] = transition.local
                numbering.add(transition)
        return steps


class _Numbering:
    """Counts messages as an order does: by link and type."""

    def __init__(self, inputs: Sequence[Input]) -> None:
        self._inputs = inputs
        self._counts: dict[tuple[NodeId, NodeId, str], int] = {}
        self._flying: dict[tuple[NodeId, int], list[OrderStep]] = {}  # (receiver, input) -> their deliveries

    def add(self, transition: Transition) -> None:
        for receiver, given in transition.sent:
            kind = receiver, self._inputs[given].sender, type(self._inputs[given].what).__name__
            self._counts[kind] = nth = self._counts.get(kind, 0) + 1
            self._flying.setdefault((receiver, given), []).append(OrderStep("deliver", *kind, nth))

    def step(self, action: str, receiver: NodeId, given: int) -> OrderStep:
        alike = self._flying[receiver, given]
        step = alike[0] if action == "duplicate" else alike.pop(0)
        return msgspec.structs.replace(step, action="drop") if action == "drop" else step

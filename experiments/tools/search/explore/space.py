"""The states of a whole cluster, and the steps between them, by the rules of `cluster/sim/order.py`.

A node takes its timers in the order of their deadlines, and a message waits for those that were overdue when it was
sent, unless any timer may fire. How time passes is up to the subclasses, in `symbolic_space.py` and `fixed_space.py`.

If links are in order, they behave as TCP connections. Only the oldest message of a link can arrive. A crash loses all
messages to its server, and any number of the newest on each link from it. A reset does the latter to one link.

A delivery that has no effect is left out: any message may stay in flight for ever, so the state before it has all the
futures of the state after it. That is not so if steps take time, links are in order, or a final phase follows.

A crash and the next start are one step, since a server that is down looks like one whose messages and timers are late.

A slow sync looks like late messages, and a crash before it like one before the handler, unless the server sends to
itself, calls `load` after a save, or uses `send_unsaved`. Only then may a disk stall, from a step that saves until a
sync or a crash. As in a timed run, either may make just some of the records durable. No order can say that, so a
failure that needs it stays unconfirmed.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import chain, groupby, product
from typing import TypeAlias

import msgspec
from msgspec.structs import replace

from splitbrain.actors.client import StartOperation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import STEP_NS
from splitbrain.experiments.tools.search.explore.histories import EMPTY, Histories, events_read_by
from splitbrain.experiments.tools.search.explore.invariants import NO_VARIABLES, Invariants
from splitbrain.experiments.tools.search.explore.lone_node import Input
from splitbrain.experiments.tools.search.explore.moves import Lost, Move, steps_of
from splitbrain.experiments.tools.search.explore.start import Start
from splitbrain.experiments.tools.search.explore.target import Target
from splitbrain.experiments.tools.search.explore.transitions import Numbered, Transition, Transitions
from splitbrain.experiments.tools.search.explore.zone import Guard, Pace


class Left(msgspec.Struct, frozen=True, gc=False):
    """How many more steps of each kind an order may have."""

    requests: int
    crashes: int
    losses: int
    duplicates: int
    timers: int
    stalls: int


class Envelope(msgspec.Struct, frozen=True, gc=False):
    """A message in flight."""

    receiver: NodeId
    given: int  # the receiver's input
    waits_for: frozenset[str]  # timers of the receiver


class State(msgspec.Struct, frozen=True, gc=False):
    """The state of the whole cluster. Its parts are numbered, so that it is small and quick to hash."""

    locals: tuple[int, ...]  # the state of each node, in `Transitions.locals`
    flying: tuple[int, ...]  # the envelopes, sorted by their queues
    history: int  # in `Space.histories`
    variables: int  # the history variables of the invariants
    time: int  # each subclass of `Space` says what it means
    left: Left


Successor: TypeAlias = tuple[Move, State | None]


class Space(ABC):
    """The states of one target. A step that breaks a check leads to None."""

    def __init__(self, target: Target, *, stalls: bool) -> None:
        """Args:
        stalls: whether disks may stall.
        """
        self.target, self.stalls = target, stalls
        subject = target.subject
        self._pace = Pace(STEP_NS if target.has_exact_time else 0, target.longest_ns, target.prefix.end_ns)
        # Whether deliveries without an effect are taken too.
        self._takes_all = target.has_exact_time or target.is_in_order or subject.plan.final is not None
        self._any_timer = subject.setup.any_timer
        self._queue_of = cache(self._link_of) if target.is_in_order else None  # None: equal envelopes form a queue
        self.transitions = Transitions(subject.setup, events_read_by(subject.plan.check), self._pace, stalls=stalls)
        self._invariants = Invariants(subject.topology, self.transitions, follows=target.follows_invariants)
        self.histories = Histories(subject, self.transitions.events)
        self._envelopes: Numbered[Envelope] = Numbered()
        number = self.transitions.input_number
        self._input = cache(lambda action, what: number(Input(action, what=what)))
        self._requests = [
            [
                (client, number(Input("deliver", what=StartOperation(server, call))))
                for client, call in calls
                for server in subject.topology.peers(client)
            ]
            for calls in reversed(target.calls)
        ]  # by the number of requests that are left afterwards
        self._start = Start(self.transitions, len(subject.topology.regions), target.prefix)

    @abstractmethod
    def _take(self, action: str, state: State, node: NodeId, given: int) -> Iterator[Successor]:
        """Each way in which a node may take an input."""

    @abstractmethod
    def _waits_ns(self, path: Sequence[Move]) -> list[int] | None:
        """How long to wait before each move; None if no times fit the path."""

    def do_stalls_matter(self) -> bool:
        """Whether some step so far shows that a server can tell a slow disk from late messages."""
        transitions, has_crashes = self.transitions, self.target.bounds.crashes > 0
        if self.target.is_in_order:  # a message that waits for a disk can be overtaken, and outlasts a connection
            return transitions.may_wait or transitions.sends_unsaved or has_crashes
        return transitions.may_wait or (transitions.sends_unsaved and has_crashes)

    def lacks_stalls(self) -> bool:
        """Whether a proof needs a space with stalls instead of this one."""
        return not self.stalls and self.target.bounds.stalls > 0 and self.do_stalls_matter()

    def first(self) -> State | None:
        """The state after all nodes have started, and after the prefix."""
        start = self._start
        if start.fails:
            return None
        bounds = self.target.bounds
        left = Left(bounds.requests, bounds.crashes, bounds.losses, bounds.duplicates, bounds.timers, bounds.stalls)
        flying = [
            self._envelope(Envelope(step.node, sent.given, self._due_by(start.locals[step.node], sent.sent_ns)))
            for step, sent in start.flying.items()
        ]
        events = tuple(event for _, transition in start.taken for event in transition.events)
        history = self.histories.after(EMPTY, events) if events else EMPTY
        if (checked := self._checked_start()) is None:
            return None
        locals_, variables = checked
        return State(locals_, tuple(sorted(flying, key=self._queue_of)), history, variables, time=0, left=left)

    def _checked_start(self) -> tuple[tuple[int, ...], int] | None:
        """The nodes' states and the history variables after the invariants of the start; None if one is broken."""
        locals_, variables = tuple[int, ...](), NO_VARIABLES
        for node, transition in self._start.taken:
            locals_ = (*locals_[:node], transition.local, *locals_[node + 1 :])
            if node not in self.transitions.read_by_invariants:
                continue
            [(_, after)] = self._invariants.after(node, transition, locals_, variables)
            if not self.target.follows_invariants:  # that call only shows changes; the simulator knows who is up
                [(_, after)] = self._invariants.after(node, transition, (), variables)
            elif transition.between:  # on the simulator, the other nodes start in between
                self.transitions.kept.doubt(transition.between[0])
            if after is None:
                return None
            locals_, variables = after.applied_to(locals_), after.variables
        return locals_, variables

    def moves(self, state: State) -> Iterator[Successor]:
        """Each possible step, with the state that it leads to. Raises NeedsNumbers and BadRequest."""
        yield from self._message_moves(state)
        if state.left.duplicates:
            yield from self._repeat_moves(state)
        if state.left.losses and self.target.is_in_order:
            yield from self._reset_moves(state)
        if state.left.requests:
            yield from self._request_moves(state)
        if state.left.crashes:
            yield from self._crash_moves(state)
        if state.left.stalls < self.target.bounds.stalls or self.target.prefix.steps:
            yield from self._sync_moves(state)
        yield from self._timer_moves(state)

    def _message_moves(self, state: State) -> Iterator[Successor]:
        """The first message of each queue may arrive, arrive and stay in flight, or be lost."""
        flying, left = state.flying, state.left
        queues = flying if self._queue_of is None else tuple(map(self._queue_of, flying))
        for index, number in enumerate(flying):
            if index and queues[index - 1] == queues[index]:
                continue
            envelope = self._envelopes[number]
            node, given = envelope.receiver, envelope.given
            without = replace(state, flying=flying[:index] + flying[index + 1 :])
            if not envelope.waits_for:
                has_effect = False
                for move, after in self._take("deliver", without, node, given):
                    if self._takes_all or after != without:
                        has_effect = True
                        yield move, after
                if left.duplicates and has_effect:
                    spent = replace(state, left=replace(left, duplicates=left.duplicates - 1))
                    yield from self._take("duplicate", spent, node, given)
            if left.losses and not self.target.is_in_order:
                yield Move("drop", node, given), replace(without, left=replace(left, losses=left.losses - 1))

    def _repeat_moves(self, state: State) -> Iterator[Successor]:
        """A message that arrived in the prefix may arrive again."""
        spent = replace(state, left=replace(state.left, duplicates=state.left.duplicates - 1))
        for node, given in self._start.arrived:
            for move, after in self._take("repeat", spent, node, given):
                if after != spent:
                    yield move, after

    def _reset_moves(self, state: State) -> Iterator[Successor]:
        spent = replace(state, left=replace(state.left, losses=state.left.losses - 1))
        for (_, receiver), indexes in self._links(state):
            for kept in range(len(indexes)):
                lost, after = self._without(spent, indexes[kept:])
                yield Move("reset", receiver, self._input("reset", None), lost=lost), after

    def _request_moves(self, state: State) -> Iterator[Successor]:
        spent = replace(state, left=replace(state.left, requests=state.left.requests - 1))
        for client, given in self._requests[spent.left.requests]:
            if not self._overdue(state.locals[client], state.time):
                yield from self._take("request", spent, client, given)

    def _crash_moves(self, state: State) -> Iterator[Successor]:
        spent = replace(state, left=replace(state.left, crashes=state.left.crashes - 1))
        for server in self.target.crashing:
            local = self.transitions.locals[state.locals[server]]
            most_kept = local.unsynced if local.holds_own_message else 0  # of its unsynced records
            for kept in range(most_kept + 1):
                for lost, before in self._crash_losses(spent, server):
                    for move, after in self._take("restart", before, server, self._input("restart", kept)):
                        yield move._replace(lost=lost), after

    def _crash_losses(self, state: State, server: NodeId) -> list[tuple[Lost, State]]:
        """Each choice of the messages that are lost with a server's connections, and the state without them."""
        if not self.target.is_in_order:
            return [((), state)]
        choices = []
        for (sender, receiver), indexes in self._links(state):
            if receiver == server:
                choices.append([indexes])
            elif sender == server:
                choices.append([indexes[kept:] for kept in range(len(indexes), -1, -1)])
        return [self._without(state, list(chain(*choice))) for choice in product(*choices)]

    def _link_of(self, number: int) -> tuple[NodeId, NodeId]:
        """The sender and the receiver of an envelope."""
        envelope = self._envelopes[number]
        return self.transitions.inputs[envelope.given].sender, envelope.receiver

    def _links(self, state: State) -> Iterator[tuple[tuple[NodeId, NodeId], list[int]]]:
        """Each ordered link with the indexes of its envelopes, the oldest first."""
        for link, indexes in groupby(range(len(state.flying)), lambda index: self._link_of(state.flying[index])):
            yield link, list(indexes)

    def _without(self, state: State, indexes: list[int]) -> tuple[Lost, State]:
        lost = (self._envelopes[state.flying[index]] for index in indexes)
        rest = tuple(number for index, number in enumerate(state.flying) if index not in indexes)
        return tuple((envelope.receiver, envelope.given) for envelope in lost), replace(state, flying=rest)

    def _sync_moves(self, state: State) -> Iterator[Successor]:
        for node, number in enumerate(state.locals):
            local = self.transitions.locals[number]
            if local.unsynced:
                yield from self._take("sync", state, node, self._input("sync", None))
            if local.unsynced > 1 or local.holds_own_message:
                yield from self._take("sync", state, node, self._input("sync", 1))

    def _timer_moves(self, state: State) -> Iterator[Successor]:
        """A timer without a delay belongs to the step that set it, and does not count."""
        left = state.left
        for node, number in enumerate(state.locals):
            local = self.transitions.locals[number]
            for name in local.deadlines_ns:
                if name in local.immediate:
                    yield from self._take("timer", state, node, self._input("timer", name))
                elif left.timers:
                    spent = replace(state, left=replace(left, timers=left.timers - 1))
                    yield from self._take("timer", spent, node, self._input("timer", name))

    def _after(
        self, state: State, node: NodeId, transition: Transition
    ) -> list[tuple[tuple[Guard, ...], State | None]]:
        """The state after a transition, with the time unchanged. Invariants that compare times give several."""
        left, history, flying = state.left, state.history, state.flying
        if transition.stalls:
            if not left.stalls:
                return []
            left = replace(left, stalls=left.stalls - 1)
        if transition.fails:
            return [((), None)]
        locals_ = (*state.locals[:node], transition.local, *state.locals[node + 1 :])
        if transition.events:
            history = self.histories.after(history, transition.events)
            if history in self.histories.invalid:
                return [((), None)]
        if transition.changed_timers:
            flying = self._without_waits(flying, node, transition.changed_timers)
        if transition.changed_timers or transition.sent:
            sent = self._envelopes_of(transition, locals_, state.time)
            flying = tuple(sorted((*flying, *sent), key=self._queue_of))
        after = State(locals_, flying, history, state.variables, state.time, left)
        if node not in self.transitions.read_by_invariants:
            return [((), after)]
        return [
            (guards, checked and replace(after, locals=checked.applied_to(locals_), variables=checked.variables))
            for guards, checked in self._invariants.after(node, transition, locals_, state.variables)
        ]

    def _without_waits(self, flying: tuple[int, ...], node: NodeId, timers: frozenset[str]) -> tuple[int, ...]:
        """The envelopes, of which none waits for these timers of a node any more."""
        numbers = list(flying)
        for index, number in enumerate(flying):
            old = self._envelopes[number]
            if old.waits_for and old.receiver == node:
                numbers[index] = self._envelope(Envelope(node, old.given, old.waits_for - timers))
        return tuple(numbers)

    def _envelopes_of(self, transition: Transition, locals_: tuple[int, ...], time: int) -> tuple[int, ...]:
        return tuple(
            self._envelope(Envelope(receiver, given, self._overdue(locals_[receiver], time)))
            for receiver, given in transition.sent
            if 0 <= receiver < len(locals_)
        )

    def _overdue(self, local: int, time: int) -> frozenset[str]:
        """The timers that certainly fire before a message sent now."""
        return frozenset() if self._any_timer else self.transitions.locals[local].immediate

    def _due_by(self, local: int, time_ns: int) -> frozenset[str]:
        """The timers that fire before a message sent at this time, in a state whose times are numbers."""
        deadlines_ns = {} if self._any_timer else self.transitions.locals[local].deadlines_ns
        return frozenset(name for name, due_ns in deadlines_ns.items() if due_ns <= time_ns)

    def _envelope(self, envelope: Envelope) -> int:
        return self._envelopes.number(envelope, envelope)

    def steps_of(self, path: Sequence[Move]) -> list[OrderStep] | None:
        """The order that takes the moves of a path; None if no times fit it. Of equal messages it takes the oldest."""
        if (waits_ns := self._waits_ns(path)) is None:
            return None
        return [*self.target.prefix.steps, *steps_of(path, waits_ns, start=self._start, inputs=self.transitions.inputs)]

"""The states of single nodes, and the transitions between them. Each is computed once, and known by a number.

To compute a transition, a new node repeats the inputs that first led to the state. So nothing needs to be copied, not
even a service's coroutines. A state that can't be read is equal only to itself: it stands for its inputs.

If the time of a step is unknown, an input has one transition for each branch (see `symbolic_time.py`). States are equal
if they differ only in the names of their unknown times, unless a message has told another node such a name.
"""

from collections.abc import Callable, Hashable, Iterator, Mapping
from contextlib import suppress
from functools import partial
from typing import Any, Generic, NamedTuple, TypeVar

from msgspec.structs import replace

from splitbrain.actors.history import CallBegan, Invoke, Return
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.guard.exits import exiting_line, exits_as_errors
from splitbrain.cluster.journal import NOBODY, OUTSIDE_DIGEST, InvariantBroken
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.explore.fingerprint import Fingerprint, fingerprint
from splitbrain.experiments.tools.search.explore.hidden_state import HiddenState
from splitbrain.experiments.tools.search.explore.kept_actors import KeptActors, changes_from
from splitbrain.experiments.tools.search.explore.lone_node import Input, LoneNode
from splitbrain.experiments.tools.search.explore.symbolic_time import (
    Branch,
    NeedsNumbers,
    at_most,
    branches,
    no_later,
    time_of,
)
from splitbrain.experiments.tools.search.explore.zone import ZERO, Guard, Pace, Variable, Zone

T = TypeVar("T")
UNBORN = -1  # the state of a node before its first start
SENT: Variable = -1, 2  # when the message that a transition takes was sent
UNCHECKED: dict[type[Event], dict[str, Any]] = {
    Invoke: {"intended_ns": 0},
    Return: {"server": None},
    CallBegan: {"waited_ns": 0},
    Worked: {"waited_ns": 0, "worked_ns": 0},
}
"""The fields that only metrics read. Histories that differ in them get the same verdicts, so they are merged."""


class Numbered(list[T], Generic[T]):
    """Distinct values, each at its number."""

    def __init__(self) -> None:
        super().__init__()
        self._numbers: dict[Hashable, int] = {}

    def number(self, value: T, key: Hashable) -> int:
        """The number of the first value with this key. A value whose key is None is always new."""
        number = len(self) if key is None else self._numbers.setdefault(key, len(self))
        if number == len(self):
            self.append(value)
        return number


class Timing(NamedTuple):
    """When a transition happens."""

    now_ns: int  # a number, or `time_of(now)`
    now: Variable = ZERO
    guards: tuple[Guard, ...] = ()
    deadline: Guard | None = None  # the guard that keeps its timer from firing early
    names: tuple[tuple[Variable, Variable], ...] = ()  # (here, in the next state) of the times that the node keeps


class Local(NamedTuple):
    """A state of one node."""

    past: tuple[tuple[int, int, list[bool]], ...]  # the (input, time in ns, `Branch.results`) that first led to it
    deadlines_ns: Mapping[str, int]  # by timer
    zone: Zone  # what the node's own steps say of `times`
    times: tuple[Variable, ...] = ()  # the unknown times that it holds or has sent
    told: frozenset[Variable] = frozenset()  # its own times that it has sent
    immediate: frozenset[str] = frozenset()  # the timers that were set without a delay
    unsynced: int = 0  # the records that wait for a stalled disk
    holds_own_message: bool = False  # whether a message to itself waits for them
    digest: Fingerprint | None = None


class Transition(NamedTuple):
    """A result of one input in one state."""

    number: int
    local: int  # the next state
    timing: Timing
    sent: tuple[tuple[NodeId, int], ...] = ()  # (receiver, input)
    events: tuple[int, ...] = ()  # those that checkers read
    changed_timers: frozenset[str] = frozenset()
    between: tuple[Actor, ...] = ()  # copies of the actor before each of its messages to itself, if invariants read it
    synced: list[Actor] | None = None  # see `LoneNode.synced`
    saves: bool = False  # to a disk that is not stalled
    stalls: bool = False  # whether the disk stalls first
    is_sync: bool = False  # then no handler runs but those of its messages to itself
    fails: bool = False  # a handler raised an exception, or broke an invariant of its own node


class Transitions:
    """Computes and remembers the transitions of all nodes of a setup."""

    def __init__(self, setup: Setup, read_events: frozenset[type[Event]] | None, pace: Pace, *, stalls: bool) -> None:
        """Args:
        read_events: the events that checkers read; None: all.
        stalls: whether the disks of servers may stall.
        """
        self.locals: Numbered[Local] = Numbered()
        self.inputs: Numbered[Input] = Numbered()
        self.events: Numbered[tuple[NodeId, Event]] = Numbered()
        self.sends_unsaved = self.sends_to_itself = self.has_unread_states = False  # of any server so far
        self.may_wait = self.starts_early = False  # as in `LoneNode`, of any server so far
        self._stalling = setup.topology.servers if stalls else ()
        self.draws = False  # whether any node has drawn a random number
        self.hidden = HiddenState(setup)
        self.kept = KeptActors(self.hidden)
        with self.hidden.classes:
            with_peers = _servers_with(setup, "check_with_peers")
            self.with_history = _servers_with(setup, "check_with_history")
        self.read_by_peers = frozenset(peer for server in with_peers for peer in setup.topology.peers(server))
        self.read_by_invariants = self.read_by_peers | self.with_history
        self._setup, self._read_events, self._pace = setup, read_events, pace
        self._known: dict[tuple[NodeId, int, int, int | None], list[Transition]] = {}
        self._times_in: dict[int, tuple[Variable, ...]] = {}  # by input
        self._repeated = {UNBORN}  # the states that were reached again by repeating their inputs
        self._count = 0

    def input_number(self, given: Input) -> int:
        """The number of an input."""
        key = fingerprint(tuple(given))
        number = self.inputs.number(given, key)
        self._times_in[number] = () if key is None else key.times
        return number

    def of(self, node: NodeId, local: int, given: int, now_ns: int | None = None) -> list[Transition]:
        """The transitions of a node in the state `local` by the input `given`: at `now_ns`, or at any time.

        Raises: NeedsNumbers; BadRequest if the same inputs lead to a different state each time.
        """
        transitions = self._known.get((node, local, given, now_ns))
        if transitions is None:
            with self.hidden.classes:
                transitions, plain = self._at(node, local, given, now_ns), self.inputs[given]
                if (
                    node in self._stalling
                    and plain.action in ("deliver", "timer")
                    and any(one.saves for one in transitions)
                ):
                    stalled = self._at(node, local, self.input_number(plain._replace(stalls=True)), now_ns)
                    transitions += (
                        one._replace(stalls=True) for one in stalled if one.fails or self.locals[one.local].unsynced
                    )
            self._known[node, local, given, now_ns] = transitions
        return transitions

    def _at(self, node: NodeId, local: int, given: int, now_ns: int | None) -> list[Transition]:
        if now_ns is None:
            return list(self._at_any_time(node, local, given))
        return [self._compute(node, local, given, timing=Timing(now_ns), branch=Branch(Zone({}), ()))]

    def _at_any_time(self, node: NodeId, local: int, given: int) -> Iterator[Transition]:
        state = self.locals[local]
        timing = _timing(state, self.inputs[given], (node, len(state.past)), any_timer=self._setup.any_timer)
        known = [guard for guard in timing.guards if guard.left != SENT]
        for then in self._times_in[given]:
            known += Guard(ZERO, then, 0), Guard(then, timing.now, 0)
        if (zone := self._pace.begin(state.zone, timing.now, known)) is not None:
            for branch in branches(zone):
                yield self._compute(node, local, given, timing=timing, branch=branch)

    def _compute(self, node: NodeId, local: int, given: int, *, timing: Timing, branch: Branch) -> Transition:
        lone, between = self._node_in(node, local), list[Actor]()
        keep = (lambda actor: between.append(self.kept.copy_of(actor))) if node in self.read_by_invariants else None
        self._count += 1
        after = None
        try:
            with self.hidden.inputs:
                passes = branch.run(partial(_passes, lone, self.inputs[given], now_ns=timing.now_ns, between=keep))
            timing = timing._replace(guards=(*timing.guards, *branch.guards))
            if not passes:  # the simulator reports it, when it confirms the order
                return Transition(self._count, local, timing, fails=True)
            branch.require_no_text()
            sent = tuple((to, self.input_number(Input("deliver", node, message))) for to, message in lone.sent)
            before = self._state(local)
            assert branch.zone is not None
            told = before.told.union(time for _, what in sent for time in self._times_in[what] if time[0] == node)
            past = (*before.past, (given, timing.now_ns, branch.results))
            state = self._state_of(lone, self._pace.end(branch.zone, timing.now), told)._replace(past=past)
            after = self.locals.number(state, _key_of(node, state))
            if node in self.read_by_invariants and after not in self.kept.nodes:
                self.kept.keep(after, lone, state.digest)
            names = tuple(
                pair for pair in zip(state.times, self.locals[after].times, strict=True) if pair[0][0] == node
            )
            events, changed = tuple(self._events_of(lone)), frozenset(lone.changed_timers)
            timing = timing._replace(names=names)
            return Transition(
                self._count, after, timing, sent, events, changed, tuple(between), lone.synced, lone.has_saved
            )._replace(is_sync=self.inputs[given].action == "sync")
        finally:
            if after is None or self.kept.nodes.get(after) is not lone:
                lone.end()

    def _state(self, local: int) -> Local:
        return Local((), {}, Zone({})) if local == UNBORN else self.locals[local]

    def _state_of(self, lone: LoneNode, zone: Zone, told: frozenset[Variable]) -> Local:
        """The state of a node after a step, without its past."""
        node, digest = lone.node, lone.digest()
        self.draws = self.draws or bool(lone.drawn())
        if node.id < self._setup.topology.server_count:
            self.sends_unsaved |= lone.sends_unsaved or lone.sends_early
            self.starts_early |= lone.starts_early
            self.sends_to_itself |= lone.sends_to_itself
            self.has_unread_states |= digest is None
            self.may_wait |= lone.may_wait
            if lone.doubt:
                self.hidden.note(f"{type(node.actor).__name__} {lone.doubt}")
        times = tuple(zone.variables()) if digest is None else (*digest.times, *sorted(told))
        waiting = len(node.disk.unsynced()), node.holds_own_message()
        return Local((), node.deadlines(), zone.only(times), times, told, lone.immediate(), *waiting, digest)

    def after_invariants(self, locals_: Mapping[NodeId, int], history: object) -> dict[NodeId, int]:
        """The new state of each node whose kept actor invariants have just changed. Its old state gets a new actor."""
        kept = self.kept
        if not (changed := {node: local for node, local in locals_.items() if kept.is_changed(local)}):
            return {}
        expected = kept.together(locals_.values(), history)
        after = {node: self._with_changes(node, local) for node, local in changed.items()}
        if expected is None or kept.together({**locals_, **after}.values(), history) != expected:
            kept.doubt(kept.nodes[min(changed.values())].node.actor)
        return after

    def _with_changes(self, node: NodeId, local: int) -> int:
        """The state after an input that assigns the changed attributes; `local` if no input can stand for that."""
        state, changed = self.locals[local], self.kept.nodes[local]
        self.kept.keep(local, self._repeat(node, local), state.digest)
        digest, values = changed.digest(), changes_from(self.kept.nodes[local].node.actor, changed.node.actor)
        if node in self.with_history and (changed.node.disk.writes or state.unsynced):
            self.kept.doubt(changed.node.actor)  # until a save is durable, a timed run checks and changes a copy
        changed.end()
        if values is None or digest is None or state.digest is None or digest.times != state.digest.times:
            self.kept.doubt(changed.node.actor)
            return local
        past = *state.past, (self.input_number(Input("assign", what=values)), 0, list[bool]())
        state = state._replace(past=past, digest=digest)
        after = self.locals.number(state, key := _key_of(node, state))
        if self.locals[after].times != state.times:  # only a transition can rename times
            after = self.locals.number(state, (key, state.times))
        if after not in self.kept.nodes:
            self.kept.keep(after, self._repeat(node, after), digest)
        if self.kept.is_changed(after):  # a copy of the values differs from them
            self.kept.doubt(changed.node.actor)
            return local
        return after

    def _events_of(self, lone: LoneNode) -> Iterator[int]:
        for event in lone.events:
            if type(event) not in OUTSIDE_DIGEST and (self._read_events is None or type(event) in self._read_events):
                entry = lone.node.id, replace(event, **UNCHECKED.get(type(event), {}))
                key = fingerprint(entry)
                if key is not None and key.times:
                    raise NeedsNumbers(f"a check may read the time in the event {type(event).__name__}")
                yield self.events.number(entry, key)

    def _node_in(self, node: NodeId, local: int) -> LoneNode:
        """A new node in a state. Raises BadRequest if the same inputs lead to a different state each time."""
        lone = self._repeat(node, local)
        if local not in self._repeated and (digest := lone.digest()) != self.locals[local].digest:
            lone.end()
            lone = self._repeat(node, local)  # a shared cache is filled by now
            if lone.digest() != digest:
                raise self._unrepeatable(node, lone)
            self.hidden.note("nodes share a mutable value; give each its own")
        self._repeated.add(local)
        return lone

    def _repeat(self, node: NodeId, local: int) -> LoneNode:
        lone = LoneNode(self._setup, node, self.hidden.private)
        try:
            for given, then_ns, results in self._state(local).past:
                Branch(None, results).run(partial(lone.take, self.inputs[given], then_ns))
        except MemoryError:
            raise
        except Exception as error:
            raise self._unrepeatable(node, lone) from error
        return lone

    def _unrepeatable(self, node: NodeId, lone: LoneNode) -> BadRequest:
        lone.end()
        remedy = "keep all state in the actor, and take the time and random numbers from `self.node`"
        return BadRequest(
            f"{self._setup.topology.name(node)} reached another state when its steps were repeated, so it can't be "
            f"explored; {next(iter(self.hidden.causes()), remedy)}"
        )


def _key_of(node: NodeId, state: Local) -> Hashable:
    """What equal states share; None if the state can't be read."""
    if state.digest is None:
        return None
    private = (time for time in state.times if time[0] == node and time not in state.told)
    names = {time: (node, -index) for index, time in enumerate(private, 1)}
    times = tuple(names.get(time, time) for time in state.times)
    return node, state.digest.digest, times, state.zone.renamed(names).key()


def _timing(state: Local, given: Input, now: Variable, *, any_timer: bool) -> Timing:
    """When a node may take an input, by the rules of `cluster/sim/order.py`."""
    now_ns = time_of(now)
    deadlines_ns = () if any_timer else state.deadlines_ns.values()  # of the timers that may have to fire first
    if given.action == "timer":
        due_ns = state.deadlines_ns[given.what]
        return Timing(now_ns, now, tuple(no_later(due_ns, (now_ns, *deadlines_ns))), at_most(due_ns, now_ns))
    if given.action == "deliver":
        sent_ns = now_ns if given.sender == NOBODY else time_of(SENT)
        return Timing(now_ns, now, tuple(no_later(sent_ns + 1, deadlines_ns)))
    return Timing(now_ns, now)


def _passes(lone: LoneNode, given: Input, *, now_ns: int, between: Callable[[Actor], None] | None) -> bool:
    """Take a step. Returns False if it raises an exception, or breaks an invariant of the node."""
    try:
        lone.take(given, now_ns, between)
    except MemoryError:
        raise
    except SystemExit as exiting:
        if exiting_line(exiting) is None:
            raise
        return False
    except Exception:
        return False
    return not any(type(event) is InvariantBroken for event in lone.events)


def _servers_with(setup: Setup, invariant: str) -> frozenset[NodeId]:
    """The servers whose actors override this method. `made_for` decides an actor's class."""
    if not setup.checked:
        return frozenset()
    servers: set[NodeId] = set()
    for server in setup.topology.servers:
        lone = LoneNode(setup, server)
        with suppress(Exception), exits_as_errors():  # the first transition fails too
            lone.take(Input("start"), 0)
            if getattr(type(lone.node.actor), invariant) is not getattr(Actor, invariant):
                servers.add(server)
        lone.end()
    return frozenset(servers)

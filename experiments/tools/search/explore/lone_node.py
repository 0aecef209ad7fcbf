"""One node that runs without a cluster. Its inputs are given one by one, and its outputs are collected."""

from collections import defaultdict, deque
from collections.abc import Callable
from contextlib import suppress
from copy import deepcopy
from random import Random
from typing import Any, NamedTuple

from splitbrain.actors.caller import FOREVER
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Stored
from splitbrain.actors.service import Service
from splitbrain.cluster.engine.drive import DrivenNode, Effect
from splitbrain.cluster.engine.due import timer_key
from splitbrain.cluster.engine.invariant_checker import InvariantChecker
from splitbrain.cluster.engine.loop import with_early_sends
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.guard.private_state import Copy, PrivateState
from splitbrain.cluster.journal import NOBODY, NodeStarted, NodeStopped
from splitbrain.cluster.models.disk import Record
from splitbrain.cluster.sim.copies import detached
from splitbrain.experiments.tools.search.explore.fingerprint import Fingerprint, fingerprint
from splitbrain.experiments.tools.search.explore.symbolic_time import NeedsNumbers
from splitbrain.experiments.tools.search.explore.watched_disk import WatchedDisk

MOST_OWN_MESSAGES = 100_000  # in one step


class Input(NamedTuple):
    """What happens to a node in one step."""

    action: str  # start, deliver, timer, sync, restart, or assign: an invariant has changed the attributes in `what`
    sender: NodeId = NOBODY
    what: Any = None  # a message, a timer's name, or how many records a sync or a crash makes durable
    stalls: bool = False  # whether the disk stalls first


class Endless(Exception):
    """A node does not stop sending messages to itself."""


class WatchedNode(DrivenNode):
    """A node that notes what its actor depends on."""

    world: LoneNode
    disk: WatchedDisk

    def held(self) -> list[tuple[int, Effect]]:
        """The outputs behind the barrier, each with the number of records that it waits for."""
        return [(mark - self.disk.durable, effect) for mark, effects in self._held for effect in effects]

    def holds_own_message(self) -> bool:
        return any(isinstance(effect, tuple) and effect[0] == self.id for _, effect in self.held())

    def random(self, name: str) -> Random:
        generator = super().random(name)
        if name not in self.world.streams:
            self.world.streams[name] = generator, generator.getstate()
        return generator

    def load(self) -> Stored:
        self.world.note_wait("calls `load` while a save of `start` may not be durable; load only in `start`")
        return super().load()

    def send_unsaved(self, to: NodeId, message: Message) -> None:
        self.world.sends_unsaved = True
        super().send_unsaved(to, message)

    def set_timer(self, name: str, after_ns: int, value: Any = None) -> None:
        if value is not None:
            name = self.keep_timer_value(name, value)
        self.world.changed_timers.add(name)
        self.world.is_immediate[name] = after_ns <= 0
        self.forget_wake_ups()  # or the old deadline would be compared with the new one
        super().set_timer(name, after_ns)

    def cancel_timer(self, name: str, value: Any = None) -> None:
        self.world.changed_timers.add(timer_key(name, value))
        super().cancel_timer(name, value)


class LoneNode:
    """The `World` of one node. As in an order, its disk syncs at once unless it is stalled."""

    node: WatchedNode

    def __init__(self, setup: Setup, node_id: NodeId, private: PrivateState | None = None) -> None:
        self.now_ns, self.services = 0, setup.topology.services
        self.sent: list[tuple[NodeId, Message]] = []  # in the last step, as are the next four
        self.events: list[Event] = []
        self.changed_timers: set[str] = set()
        self.has_saved = False  # to a disk that is not stalled
        self.synced: list[Actor] | None = None  # the states that became durable; None if the disk was not stalled
        self.is_immediate: dict[str, bool] = {}  # timer -> whether it was last set without a delay
        self.streams: dict[str, tuple[Random, Any]] = {}  # each with its first state
        self.sends_unsaved = self.sends_to_itself = False
        self.sends_early = self.starts_early = False  # a send has preceded a first write: since its start; in `start`
        self.may_wait = False  # whether a `load` or a message to itself has followed a save
        self.doubt = ""  # what it does that a timed run can disturb and no order can, with a remedy
        self.page_caches = defaultdict[NodeId, list[Record]](list)
        self._writes_at_start = 0
        self._unsynced: deque[tuple[int, Actor]] = deque()  # for `check_with_history`: (mark, a copy after a handler)
        self.setup, self._id = setup, node_id
        self._own: deque[Message] = deque()
        self._private = private
        self._copy: Copy | None = None  # of the private state, if it is a server

    def take(self, given: Input, now_ns: int, between: Callable[[Actor], None] | None = None) -> None:
        """Take one step. Raises Endless, and whatever the actor raises.

        Args:
            between: called before each message that the node has sent to itself.
        """
        self.now_ns, self.sent, self.events, self.changed_timers = now_ns, [], [], set()
        self._use_copy()
        if given.action == "assign":
            for name, value in detached(given.what).items():
                object.__setattr__(self.node.actor, name, value)
            return
        if given.stalls:
            self.node.sync_at_once(False)
        self.synced = None if given.action == "start" or self.node.at_once else []
        writes = 0 if given.action in ("start", "restart") else self.node.disk.writes
        self._handle(given)
        for _ in range(MOST_OWN_MESSAGES):
            self.has_saved = self.node.disk.writes > writes
            if given.action in ("start", "restart"):
                self._writes_at_start = self.node.disk.writes
            if not self._own:
                self.node.sync_at_once(not self.node.dirty)
                return
            if between is not None:
                between(self.node.actor)
            if self.synced is None:
                self._note_own_message()
            self._handle(Input("own", what=self._own.popleft()))
        raise Endless

    def _use_copy(self) -> None:
        if self._private is not None:
            self._private.use(self._copy)

    def _handle(self, given: Input) -> None:
        match given.action:
            case "start":
                self._start(Stored(), 0)
            case "restart":
                self._restart(given.what)
            case "sync":
                self._sync(given.what)
                return
            case "timer":
                self.node.cancel_timer(given.what)
                self.node.take_timer(given.what)
            case "deliver":
                self.node.take_message(given.sender, _unshared(given.what))
            case "own":
                self.node.take_message(self._id, given.what)
        self.node.carry_out()
        if self.synced is not None and type(self.node.actor).check_with_history is not Actor.check_with_history:
            self._unsynced.append((self.node.disk.asked, detached(self.node.actor)))
            self._collect_synced()

    def note_wait(self, doubt: str) -> None:
        """Note a call that depends on earlier saves. `doubt` applies if all are of `start`, which no order stalls."""
        writes = self.node.disk.writes
        self.may_wait |= writes > 0
        if self.synced is None and 0 < writes == self._writes_at_start:
            self.doubt = doubt

    def _note_own_message(self) -> None:
        self.note_wait("sends itself a message that may wait for a save of `start`; call its handler instead")
        if self.immediate() and not self.has_saved:
            self.doubt = "sends itself a message that a timer without a delay may overtake; call its handler instead"

    def _sync(self, records: int | None) -> None:
        """Make some records durable; with None, all of them, which ends the stall."""
        disk = self.node.disk
        self.node.sync_at_once(records is None)
        self.node.sync_done(disk.asked if records is None else disk.durable + records)
        self._collect_synced()

    def _collect_synced(self) -> None:
        while self.synced is not None and self._unsynced and self._unsynced[0][0] <= self.node.disk.durable:
            self.synced.append(self._unsynced.popleft()[1])

    def _start(self, image: Stored, incarnation: int) -> None:
        setup, topology, spec = self.setup, self.setup.topology, self.setup.actors[self._id]
        self.streams, self.sends_early = {}, False
        if self._private is not None and self._id in topology.servers:
            self._copy = self._private.new_copy()
            self._use_copy()
        self.node = WatchedNode(
            self,
            self._id,
            incarnation=incarnation,
            peers=topology.peers(self._id),
            regions=topology.whole_regions,
            seed=setup.seed,
            disk=WatchedDisk(image),
            at_once=True,
        )
        self.events.append(NodeStarted(incarnation, "sim"))
        self.node.attach(spec.kind.made_for(with_early_sends(self.node, self.node, setup), spec.settings))
        self.starts_early |= self.sends_early
        if self._copy is not None:
            self._copy.actor = self.node.actor
        if isinstance(self.node.actor, Service):  # no copy of a request is older than `OLDEST_COPY_NS`, as it assumes
            self.node.actor._engine.silent.next_ns = FOREVER
        if setup.checked:
            checker = InvariantChecker(topology, lambda _, event: self.events.append(event))
            checker.attend(self.node)

    def _restart(self, kept_records: int) -> None:
        if kept_records:
            self.node.disk.end_sync(self.node.disk.durable + kept_records)
            self._collect_synced()
        self._unsynced.clear()
        self.page_caches.clear()
        image = self.node.disk.load()
        self.changed_timers.update(self.node.timer_deadlines)
        self.node.end()
        self.events.append(NodeStopped())
        self._start(image, self.node.incarnation + 1)

    def end(self) -> None:
        """Release the actor: a service closes its flows."""
        if hasattr(self.node, "actor"):  # else its constructor has failed
            self._use_copy()
            with suppress(NeedsNumbers):
                self.node.end()

    def immediate(self) -> frozenset[str]:
        """The timers that were set without a delay."""
        return frozenset(name for name in self.node.timer_deadlines if self.is_immediate[name])

    def drawn(self) -> list[tuple[str, Random]]:
        """The random streams that the actor has drawn from, with their names."""
        return [(name, stream) for name, (stream, first) in sorted(self.streams.items()) if stream.getstate() != first]

    def digest(self) -> Fingerprint | None:
        """The fingerprint of all that decides the node's later steps; None if some of that can't be read."""
        node, disk = self.node, self.node.disk.load()
        copies = [(mark - node.disk.durable, actor) for mark, actor in self._unsynced]
        waiting = (node.disk.unsynced(), node.held(), copies) if node.dirty else None
        stored = sorted(disk.facts.items()), sorted(disk.logs.items()), disk.snapshot, self.page_caches.get(self._id)
        timers = node.deadlines(), sorted(self.immediate())
        private = None if self._private is None or self._copy is None else self._private.contents(self._copy)
        return fingerprint((node.actor, stored, node.incarnation, waiting, timers, self.drawn(), private))

    # the node's side

    def push_timer(self, due_ns: int, node: NodeId, name: str) -> None:
        """Timers fire only as inputs."""

    def start_sync(self, node: DrivenNode) -> None:
        """Only a stalled disk gets here, and only an input ends its sync."""
        node.disk.begin_sync()

    def start_ailing_sync(self, node: DrivenNode) -> None:
        self.start_sync(node)

    def release(self, node: DrivenNode, effects: list[Effect]) -> None:
        for effect in effects:
            if not isinstance(effect, tuple):
                self.events.append(effect)
            elif effect[0] == self._id:
                self.sends_to_itself = True
                self._own.append(effect[1])
            else:
                self.sent.append(effect)


def _unshared(message: Message) -> Message:
    """The message, or a copy if its receiver could change it: it is delivered in many orders."""
    try:
        hash(message)
    except TypeError, NeedsNumbers:
        return deepcopy(message)
    return message

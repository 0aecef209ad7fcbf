"""A replica in each region: it answers at once, and sends changes to the others later (asynchronous replication).

Each key holds a replicated data type, so that concurrent changes in several regions merge. A server sends its changes
to the others as it makes them. Changes that are lost on the way, or were made while a region was away, arrive by
anti-entropy: each server regularly requests the ones that it lacks.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from itertools import islice
from typing import Any, ClassVar, Literal

from splitbrain.actors.client import Client
from splitbrain.actors.clocks.hybrid import FarAhead, HybridClock, Stamp
from splitbrain.actors.events.regions import CaughtUp, ChangeHeld
from splitbrain.actors.events.replicas import Configured, Held
from splitbrain.actors.flow import Failed, Promise, Refused
from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.replicated_types import State, overhead_bytes
from splitbrain.actors.replicated_types.dotted import order
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.regions.changes import Change, Changes
from splitbrain.actors.services.regions.client import RegionClient
from splitbrain.actors.settings import MS, SECOND, DurationNs, Int64, MutantName
from splitbrain.actors.state.fingerprint import fingerprint_of
from splitbrain.actors.versions.vector import Vector


class News(Message, frozen=True):
    """A batch of changes for another server, with the sender's clock."""

    changes: tuple[Change, ...]
    sent: Stamp


class ReplicaSettings(ServiceSettings, frozen=True):
    """The settings of a replica of a multi-region store."""

    sends: Literal["changes", "states"] = "changes"  # whether other servers receive a key's delta or its whole state
    waits_for: int = 0  # other servers that must have a change before it is acknowledged; 0: none
    push_every_ns: DurationNs = 0  # how long changes are collected before they are sent; 0: sent at once
    ask_every_ns: DurationNs = 1 * SECOND  # how often a server requests missing changes from the others
    batch: Int64 = 500  # the maximum changes in the response to a request for missing changes
    clock: Literal["hybrid", "wall"] = "hybrid"  # the clock that timestamps writes
    mutant: MutantName | None = None

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.waits_for < 0:
            problems.append(("waits_for", "it can't be below 0"))
        if self.push_every_ns < 0:
            problems.append(("push_every_ns", "it can't be below 0"))
        if self.ask_every_ns < 10 * MS:
            problems.append(
                ("ask_every_ns", "it must be at least 10ms, because it only fetches changes that were lost")
            )
        if self.batch < 1:
            problems.append(("batch", "at least 1 is needed"))
        return problems

    def misfits(self, servers: int) -> list[tuple[str, str]]:
        too_many = self.waits_for >= max(servers, 1)
        return [("waits_for", f"there are {servers - 1} other servers, at most")] if too_many else []


class Replica(Service):
    """One server. Each has all keys, and sends its changes to all others."""

    settings_type = ReplicaSettings
    settings: ReplicaSettings
    logs: ClassVar = {"changes": Change}
    events: ClassVar = (*Service.events, ChangeHeld, CaughtUp, Held, Configured)
    client_type: ClassVar[type[Client] | None] = RegionClient
    kind: type[State]  # the type of each key's value

    @classmethod
    def settle_times(cls, settings: ReplicaSettings, duration_ns: int) -> SettleTimes:
        """A change waits for its push; if that is lost, it may be too recent for the next anti-entropy round."""
        rounds_ns = 2 * settings.ask_every_ns + settings.timeout_ns
        return super().settle_times(settings, duration_ns).at_least(SettleTimes(2 * settings.push_every_ns, rounds_ns))

    def start(self) -> None:
        node = self.node
        self.service = next(name for name, servers in node.services.items() if node.id in servers)
        self.others = [server for server in node.peers if server != node.id]
        self.clock = HybridClock(node)
        self.values: dict[str, State] = {}
        self.stamps: dict[str, Stamp] = {}  # key -> the latest stamp of its changes
        self.changes = Changes()
        self.done: dict[int, int] = {}  # process -> the serial of its last request that made a change
        self.unsent: list[Change] = []
        self.caught_up = not node.incarnation  # at first there is nothing to miss
        self.news = self.promise()  # resolved when changes arrive from another server
        for change in self.recalled():
            self.take(change)
        if node.id == node.peers[0] and not node.incarnation:
            node.emit(Configured(len(node.peers), 1, 1, strict=False))
        if not self.caught_up:
            node.emit(CaughtUp(False))
        self.spawn(self.keep_up())

    def recalled(self) -> list[Change]:
        """All changes that are on the disk."""
        return self.node.load().logs.get("changes", [])

    # changes

    def value_of(self, key: str) -> Any:
        """The replicated data type that a key holds; an empty one for a new key."""
        return self.values.get(key) or self.kind()

    def now(self) -> Stamp:
        """A stamp for the current moment, from the clock that the settings select."""
        return Stamp(self.node.now_ns(), 0, self.node.id) if self.settings.clock == "wall" else self.clock.tick()

    def stamp_for(self, key: str) -> Stamp:
        """The stamp of a change. With a hybrid clock it is later than the key's, even if that is far ahead."""
        now, latest = self.now(), self.stamps.get(key, Stamp(0))
        if self.settings.clock == "wall" or now > latest:
            return now
        return Stamp(latest.time_ns, latest.counter + 1, self.node.id)

    def change(self, key: str, operation: Callable[[Any, Stamp], State]) -> None:
        """Make a change. It is on this disk before it is acknowledged or sent; other servers get it later.

        A duplicate request has no second effect. Raises Refused if the data type rejects the operation's argument.
        """
        me, command, value = self.node.id, self.request.command, self.value_of(key)
        if command.serial <= self.done.get(command.process, 0):
            return
        stamp = self.stamp_for(key)
        try:
            update = operation(value, stamp)
        except ValueError as why:
            raise Refused(str(why)) from why
        if self.settings.sends == "states":
            update = value.join(update)
        change = Change(me, self.changes.known(me) + 1, key, update, stamp, (command.process, command.serial))
        self.node.append("changes", [change])
        self.take(change)
        self.unsent.append(change)
        if len(self.unsent) == 1:
            self.spawn(self.push())

    def take(self, change: Change) -> bool:
        """Merge a change, if it is the next one of its origin."""
        if not self.changes.take(change, self.node.monotonic_ns()):
            return False
        key, (process, serial) = change.key, change.command
        self.stamps[key] = max(change.made, self.stamps.get(key, change.made))
        if not self.clock.is_far_ahead(change.made):  # else one wrong clock would set the time of all servers
            self.clock.latest = max(self.clock.latest, change.made)
        value = self.values[key] = self.value_of(key).join(change.what)
        self.done[process] = max(serial, self.done.get(process, 0))
        self.node.emit(ChangeHeld(change.origin, change.number))
        self.node.emit(Held(key, fingerprint_of(order(value)), 1, value.entries, overhead_bytes(value)))
        return True

    # replication

    async def push(self) -> None:
        """Collect changes for a while, then send them."""
        await self.sleep(self.settings.push_every_ns)
        self.push_now()

    def push_now(self) -> None:
        """Send the others the changes made since the last push."""
        changes, self.unsent = tuple(self.unsent), []
        if not changes:
            return
        for other in self.others:
            self.send_news(other, changes)

    async def confirmed(self) -> None:
        """Wait until `waits_for` other servers have all changes that were made here so far."""
        count = min(self.settings.waits_for, len(self.others))
        if count:
            self.push_now()
            number = self.changes.known(self.node.id)
            needed = self.node.id, number
            waiting = {other: self.call(self.service, "taken", "", needed, to=other) for other in self.others}
            for _ in range(count):  # the others may be waiting for this server's worker in the same way
                del waiting[await self._engine.without_worker(self.first(list(waiting.values())))]

    async def on_taken(self, _: str, wanted: Any) -> NodeId:
        """Answer with this server's id once it has the given number of an origin's changes."""
        origin, number = wanted
        while self.changes.known(origin) < number:
            await self._engine.without_worker(self.news)  # receiving the changes may need a worker
        return self.node.id

    def send_news(self, other: NodeId, changes: tuple[Change, ...]) -> None:
        """Send changes to another server."""
        self.node.send(other, News(changes, self.now()))

    def take_news(self, _: NodeId, news: News) -> None:
        """Merge and store changes from another server."""
        with suppress(FarAhead):  # the sender's clock is wrong, but its changes are valid
            self.clock.receive(news.sent)
        taken = [change for change in news.changes if self.take(change)]
        if taken:
            self.node.append("changes", taken)
            arrived, self.news = self.news, self.promise()
            arrived.end()

    def on_lacking(self, _: str, vector: Any) -> Vector:
        """Send another server the changes that it lacks, and return this server's vector.

        Recent changes are left out, since they may still be in flight, unless that server is catching up.
        """
        requester, known, is_catching_up = vector
        by_ns = self.node.monotonic_ns() - (0 if is_catching_up else self.settings.ask_every_ns)
        self.send_lacking(requester, dict(known), by_ns)
        return self.changes.vector

    def send_lacking(self, other: NodeId, known: Mapping[NodeId, int], came_by_ns: int) -> None:
        """Send a server a batch of the changes that it lacks, among those that arrived here by `came_by_ns`."""
        changes = tuple(islice(self.changes.beyond(known, came_by_ns), self.settings.batch))
        if changes:
            self.send_news(other, changes)

    async def keep_up(self) -> None:
        """Run anti-entropy rounds for ever. If no other server answers, this server counts as not caught up.

        It has caught up when it has all changes reported in the last round by the servers that still answer.
        """
        before: dict[NodeId, Vector] = {}
        while True:
            vectors = await self.ask_others()
            reported = [before[other] for other in vectors if other in before]
            if self.others and not vectors:
                self.tell_caught_up(False)
            elif not self.others or (reported and all(map(self.changes.covers, reported))):
                self.tell_caught_up(True)
            before = vectors
            if self.caught_up or not vectors:
                await self.sleep(self.settings.ask_every_ns)

    def ask(self, other: NodeId) -> Promise:
        """Request the changes that this server lacks from another server. The reply is that server's vector."""
        request = (self.node.id, self.changes.vector, not self.caught_up)
        return self.call(self.service, "lacking", "", request, to=other)

    async def ask_others(self) -> dict[NodeId, Vector]:
        """Request missing changes from all other servers. Returns the vectors of those that answer."""
        answers = {other: self.ask(other) for other in self.others}
        vectors = {}
        for other, answer in answers.items():
            try:
                vectors[other] = await answer
            except Failed:
                continue
        return vectors

    def tell_caught_up(self, yes: bool) -> None:
        """Note whether this server has caught up, and emit `CaughtUp` if that has changed."""
        if yes != self.caught_up:
            self.caught_up = yes
            self.node.emit(CaughtUp(yes))

    def on_health(self, _: str) -> bool:
        """Answer a health check: whether users may be sent here."""
        return self.caught_up

    handlers: ClassVar = {News: take_news}

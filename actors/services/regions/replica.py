"""A replica in each region: it answers at once, and sends changes to the others later (asynchronous replication).

Each key holds a replicated data type, so that concurrent changes in several regions merge. A server sends its changes
to the others as it makes them. Changes that are lost on the way, or were made while a region was away, arrive when that
region asks for the ones that it lacks.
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
    """Changes for another server, and when the sender sent them."""

    changes: tuple[Change, ...]
    sent: Stamp


class ReplicaSettings(ServiceSettings, frozen=True):
    """The settings of every such replica."""

    sends: Literal["changes", "states"] = "changes"  # what other servers get: a key's delta, or its whole state
    waits_for: int = 0  # other servers that must have a change before it is acknowledged; 0: none
    push_every_ns: DurationNs = 0  # how long changes are collected before they leave; 0: none waits
    ask_every_ns: DurationNs = 1 * SECOND  # how often a server asks the others for what it lacks
    batch: Int64 = 500  # the most changes in an answer to a server that asks for what it lacks
    clock: Literal["hybrid", "wall"] = "hybrid"  # the clock that gives writes their stamps
    mutant: MutantName | None = None

    def problems(self) -> list[tuple[str, str]]:
        found = super().problems()
        if self.waits_for < 0:
            found.append(("waits_for", "it can't be below 0"))
        if self.push_every_ns < 0:
            found.append(("push_every_ns", "it can't be below 0"))
        if self.ask_every_ns < 10 * MS:
            found.append(("ask_every_ns", "it must be 10 ms at least: it only fetches changes that were lost"))
        if self.batch < 1:
            found.append(("batch", "at least 1 is needed"))
        return found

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
        """See `Actor.settle_times`: a change waits for its push; a lost one may be too recent for the next round."""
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
        self.done: dict[int, int] = {}  # process -> the last serial of it that has changed something
        self.unsent: list[Change] = []
        self.caught_up = not node.incarnation  # at first there is nothing to miss
        self.news = self.promise()  # of the next changes from another server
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
        """What a key holds, as its type."""
        return self.values.get(key) or self.kind()

    def now(self) -> Stamp:
        """The stamp of what happens now."""
        return Stamp(self.node.now_ns(), 0, self.node.id) if self.settings.clock == "wall" else self.clock.tick()

    def stamp_for(self, key: str) -> Stamp:
        """The stamp of a change. With a hybrid clock it is later than the key's, even if that is far ahead."""
        now, latest = self.now(), self.stamps.get(key, Stamp(0))
        if self.settings.clock == "wall" or now > latest:
            return now
        return Stamp(latest.time_ns, latest.counter + 1, self.node.id)

    def change(self, key: str, operation: Callable[[Any, Stamp], State]) -> None:
        """Make a change. It is on this disk before it is acknowledged or sent; other servers get it later.

        A request that comes twice changes something once. Raises Refused if the type can't take what it is given.
        """
        me, asked, value = self.node.id, self.request.command, self.value_of(key)
        if asked.serial <= self.done.get(asked.process, 0):
            return
        made = self.stamp_for(key)
        try:
            what = operation(value, made)
        except ValueError as why:
            raise Refused(str(why)) from why
        if self.settings.sends == "states":
            what = value.join(what)
        change = Change(me, self.changes.known(me) + 1, key, what, made, (asked.process, asked.serial))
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
        for other in self.others if changes else ():
            self.send_news(other, changes)

    async def confirmed(self) -> None:
        """Wait until `waits_for` other servers have all changes that were made here so far."""
        count = min(self.settings.waits_for, len(self.others))
        if count:
            self.push_now()
            number = self.changes.known(self.node.id)
            mine = self.node.id, number
            waiting = {other: self.call(self.service, "taken", "", mine, to=other) for other in self.others}
            for _ in range(count):  # the others may be waiting for this server's worker in the same way
                del waiting[await self._engine.without_worker(self.first(list(waiting.values())))]

    async def on_taken(self, _: str, wanted: Any) -> NodeId:
        """Answer with this server's id once it has the given number of an origin's changes."""
        origin, number = wanted
        while self.changes.known(origin) < number:
            await self._engine.without_worker(self.news)  # which may have to come by a request
        return self.node.id

    def send_news(self, other: NodeId, changes: tuple[Change, ...]) -> None:
        """Send changes to another server."""
        self.node.send(other, News(changes, self.now()))

    def take_news(self, _: NodeId, news: News) -> None:
        """Changes from another server."""
        with suppress(FarAhead):  # a wrong clock; its changes are as good as any
            self.clock.receive(news.sent)
        taken = [change for change in news.changes if self.take(change)]
        if taken:
            self.node.append("changes", taken)
            came, self.news = self.news, self.promise()
            came.end()

    def on_lacking(self, _: str, vector: Any) -> Vector:
        """Send another server the changes that it lacks, and return this server's vector.

        Recent changes are left out, since they may still be on their way to it; unless it is catching up.
        """
        asker, known, hurry = vector
        by_ns = self.node.monotonic_ns() - (0 if hurry else self.settings.ask_every_ns)
        self.send_lacking(asker, dict(known), by_ns)
        return self.changes.vector

    def send_lacking(self, other: NodeId, known: Mapping[NodeId, int], came_by_ns: int) -> None:
        """Send a server the next of those changes that it lacks and that have been here since a time."""
        changes = tuple(islice(self.changes.beyond(known, came_by_ns), self.settings.batch))
        if changes:
            self.send_news(other, changes)

    async def keep_up(self) -> None:
        """Ask the others for missing changes, for ever. If none answers, this server counts as not caught up.

        It has caught up when it has all changes reported in the last round by the servers that still answer.
        """
        before: dict[NodeId, Vector] = {}
        while True:
            heard = await self.ask_others()
            seen = [before[other] for other in heard if other in before]
            if self.others and not heard:
                self.tell_caught_up(False)
            elif not self.others or (seen and all(map(self.changes.covers, seen))):
                self.tell_caught_up(True)
            before = heard
            if self.caught_up or not heard:
                await self.sleep(self.settings.ask_every_ns)

    def ask(self, other: NodeId) -> Promise:
        """Ask another server for the changes that this one lacks, and for its vector."""
        asked = (self.node.id, self.changes.vector, not self.caught_up)
        return self.call(self.service, "lacking", "", asked, to=other)

    async def ask_others(self) -> dict[NodeId, Vector]:
        """Ask all other servers. Returns the vectors of those that answer."""
        answers = {other: self.ask(other) for other in self.others}
        heard = {}
        for other, answer in answers.items():
            try:
                heard[other] = await answer
            except Failed:
                continue
        return heard

    def tell_caught_up(self, yes: bool) -> None:
        """Note whether this server has caught up, and emit `CaughtUp` if that has changed."""
        if yes != self.caught_up:
            self.caught_up = yes
            self.node.emit(CaughtUp(yes))

    def on_health(self, _: str) -> bool:
        """Answer a health check: whether users may be sent here."""
        return self.caught_up

    handlers: ClassVar = {News: take_news}

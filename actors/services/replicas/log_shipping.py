"""A database on several servers: the primary writes a log and ships it, standbys save and apply it.

`confirm` names the servers that must have a write on disk before it is acknowledged: `none` but the primary
(asynchronous), a `majority` of all servers including the primary, or `all` of them (synchronous). The service `monitor`
promotes a standby when the primary falls silent. Writes that only the old primary had are lost then, and it rolls them
back when it returns.

The old primary stops by itself: it may write and read only while its lease from the monitor lasts, and standbys that
know a later term reject its entries. A server with a new disk has forgotten its term, and must learn it from the
monitor.

Sources: the streaming replication of PostgreSQL; Raft for what a new primary may treat as confirmed ("Commitment from
previous terms"); Gray and Cheriton, "Leases", 1989.
"""

from typing import ClassVar, Literal

from splitbrain.actors.alternatives import Alternative, Alternatives
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed
from splitbrain.actors.events.standbys import Promoted
from splitbrain.actors.fault_model import Bound
from splitbrain.actors.flow import Busy, Failed
from splitbrain.actors.incarnations import disk_id
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.request import Redirect
from splitbrain.actors.server_names import first_named
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.service_caller import Asked
from splitbrain.actors.service_engine import ServiceEngine
from splitbrain.actors.services.replicas.leading import Leading
from splitbrain.actors.services.replicas.lease import LEASE, RATES
from splitbrain.actors.services.replicas.messages import Lacking, Saved, Shipped
from splitbrain.actors.services.replicas.write_ahead_log import NOBODY, Entry, WriteAheadLog
from splitbrain.actors.settings import MS, SECOND, DurationNs, MutantName

AT_ONCE = 1_000  # the most entries in one message
ELSEWHERE = "elsewhere"


class LogShippingSettings(ServiceSettings, frozen=True):
    """The settings of a database with standbys."""

    confirm: Literal["none", "majority", "all"] = "none"  # the servers besides the primary that must save a write first
    reads: Literal["primary", "any"] = "primary"  # the servers that serve reads; standbys lag behind
    resend_ns: DurationNs = 500 * MS  # entries that a standby has not confirmed after this time are sent again
    monitor: str = "monitor"  # the service that promotes standbys
    mutant: MutantName | None = None
    first_leader: str | None = None  # the server or region of the first primary; later promotions ignore it

    _alternatives: ClassVar[Alternatives] = (
        Alternative({"confirm": "majority"}, ("lost", "check", "failed", "slow")),
        Alternative({"confirm": "none"}, ("failed", "slow", "too_few_replicas")),
        Alternative({"reads": "primary"}, ("stale", "check")),
        Alternative({"reads": "any"}, ("no_leader",)),
    )

    def problems(self) -> list[tuple[str, str]]:
        short = [("resend_ns", "it must be at least 1ms")] if self.resend_ns < MS else []
        return super().problems() + short

    @property
    def _wants_near_reads(self) -> bool:
        return self.reads == "any"

    def copies(self, servers: int) -> int:
        """How many servers have saved a write when it is acknowledged."""
        return {"none": 1, "majority": servers // 2 + 1, "all": servers}[self.confirm]


class RedirectingEngine(ServiceEngine):
    """A service engine that redirects callers to the primary."""

    def answer(self, asked: Asked, value: Value, error: str | None) -> None:
        if error != f"busy: {ELSEWHERE}":
            super().answer(asked, value, error)
            return
        assert value is None or isinstance(value, int)
        if asked.copies is not None:
            asked.copies.pending -= 1  # no answer is kept: the caller may come back once this server is the primary
        self.node.send(asked.client, Redirect(asked.command.process, asked.command.serial, value))


class LogShipping(Service):
    """One server of the database: the primary or a standby."""

    settings_type = LogShippingSettings
    settings: LogShippingSettings
    engine_type = RedirectingEngine
    logs: ClassVar = {"wal": Entry}
    refills_lost_disk = True
    leading_type: ClassVar[type[Leading]] = Leading
    is_stopping = False  # whether a planned stop has begun

    @classmethod
    def needs_services(cls, settings: LogShippingSettings) -> tuple[str, ...]:
        return (settings.monitor,)

    @classmethod
    def bounds(cls, settings: LogShippingSettings) -> tuple[Bound, ...]:
        return (RATES,)

    def start(self) -> None:
        """Load the log and the term from disk, and start reporting to the monitor."""
        stored, me = self.node.load(), self.node.id
        self.log = WriteAheadLog(stored.logs.get("wal", []))
        self.term: int = stored.facts.get("term", 0)  # it rejects entries from primaries of earlier terms
        self.disk = disk_id(self.node, stored)
        self.values: dict[str, Value] = {}
        self.confirmed = 0  # the log up to here is confirmed and applied
        self.primary: NodeId | None = None
        self.leading: Leading | None = None
        self.follows = False  # whether a primary has shipped anything since this start
        self.has_caught_up = False  # whether it has had all that a primary had confirmed, since this start
        self.others = [server for server in self.node.peers if server != me]
        self.copies = self.settings.copies(len(self.node.peers))
        self.database = next(name for name, servers in self.node.services.items() if me in servers)
        self.spawn(self.follow_monitor())
        self.spawn(self.look_after_standbys())

    # finding the primary

    async def follow_monitor(self) -> None:
        """Report this server's position to the monitor, and learn which server is the primary."""
        enough = 1 if self.copies == 1 else len(self.node.peers) - self.copies + 1
        session_ns = timeout_ns = SECOND
        missed = 0  # answers missed in a row; one may be lost, more mean that this server is cut off
        while True:
            sent_ns, is_connected = self.node.monotonic_ns(), missed <= 1
            known_primary = NOBODY if self.primary is None else self.primary
            is_first = self.term <= 1 and self.is_first_leader()
            report = (
                self.term,
                self.log.term_at(self.log.end),
                self.log.end,
                enough,
                known_primary,
                is_connected,
                self.disk,
                *((self.is_stopping, is_first) if self.is_stopping or is_first else ()),
            )
            try:
                term, primary, session_ns = await self.call(
                    self.settings.monitor, "beat", self.database, report, timeout_ns=timeout_ns
                )
            except Failed:
                timeout_ns, missed = session_ns, missed + 1
                continue
            timeout_ns = max(
                session_ns // 3, 2 * (self.node.monotonic_ns() - sent_ns)
            )  # short, or one lost reply would end the lease
            self.hear(term, primary, sent_ns + int(session_ns * LEASE) if is_connected else 0)
            missed = 0

    def is_first_leader(self) -> bool:
        """Whether `first_leader` names this server, or its region and no earlier server of it."""
        name, node = self.settings.first_leader, self.node
        return name is not None and first_named((name,), node, node.peers) == node.id

    def hear(self, term: int, primary: NodeId, until_ns: int) -> None:
        """Apply the monitor's answer, unless it is outdated: the term, its primary, and the end of the lease."""
        if term < self.term:
            return
        if term > self.term:
            self.enter(term)
        if primary == self.node.id and until_ns <= self.node.monotonic_ns():
            primary = NOBODY  # the lease has expired; reporting no primary gets an immediate answer
        self.primary = None if primary == NOBODY else primary
        if primary == self.node.id:
            if self.leading is None:
                self.lead()
            assert self.leading is not None
            self.leading.until_ns = until_ns
            self.node.set_timer("lease", until_ns - self.node.monotonic_ns())

    def enter(self, term: int) -> None:
        """Enter a later term: from now on messages of earlier primaries are ignored."""
        self.term, self.primary = term, None
        self.node.save(term=term)
        self.step_down()

    def lead(self) -> None:
        """Become the primary. Earlier primaries' entries are confirmed along with this one's first entry."""
        self.leading = self.leading_type(self.log.end, self.others)
        self.node.emit(RoleChanged("leader", self.term))
        self.node.emit(Promoted(self.term, self.log.end, self.log.term_at(self.log.end)))
        self.write(Entry(self.term, NOBODY, 0, "", None))

    def step_down(self) -> None:
        """Stop being the primary; waiting requests fail."""
        if self.leading is not None:
            waiting, self.leading, self.primary = self.leading.waiting, None, None
            self.node.emit(RoleChanged("follower", self.term))
            for _, promise in waiting:
                promise.end(why=Failed("primary-changed"))

    def let_go(self) -> None:
        """Step down if the lease is over."""
        if not self.may_go_on():
            self.step_down()

    def may_go_on(self) -> bool:
        """Whether this server is the primary and its lease is still valid."""
        return self.leading is not None and self.node.monotonic_ns() < self.leading.until_ns

    def as_primary(self) -> Leading:
        """This server's state as the primary. Raises Busy, naming the primary if known, unless it holds a lease."""
        if self.leading is None or not self.may_go_on():
            raise Busy(ELSEWHERE, None if self.primary == self.node.id else self.primary)
        return self.leading

    # planned restarts

    def drain_before_stop(self) -> bool:
        """A switchover: once a standby has all of the log, the primary ends its term, and the monitor begins one."""
        self.is_stopping = True
        if not self.others:
            return True
        leading, end = self.leading, self.log.end
        if leading is not None and not leading.waiting and leading.position_of(2, end) == end:
            self.enter(self.term + 1)
        return self.primary not in (None, self.node.id)

    def is_ready_after_restart(self) -> bool:
        return self.has_caught_up or self.leading is not None

    # clients

    async def on_read(self, key: str) -> Value:
        """The value of a key, None if it was never written."""
        if self.settings.reads == "primary" or not self.follows:
            await self.until_confirmed(self.as_primary().began + 1)
            self.as_primary()
        return self.values.get(key)

    async def on_write(self, key: str, value: Value) -> None:
        """Write a value, and wait until enough servers have it."""
        leading, command = self.as_primary(), self.request.command
        last = self.log.requests.get(command.process)
        if last is None or last.serial < command.serial:
            self.write(Entry(self.term, command.process, command.serial, key, value))
            last = self.log.requests[command.process]
        elif last.serial > command.serial:
            raise Failed("forgotten")  # an old duplicate: its caller has sent a later request since
        await self.until_confirmed(max(last.position, leading.began + 1))

    async def on_add(self, key: str, element: int) -> None:
        """Add an element to a set, by writing the whole set."""
        unconfirmed = (entry.value for entry in reversed(self.log.entries[self.confirmed :]) if entry.key == key)
        elements = next(unconfirmed, self.values.get(key, ()))
        if not isinstance(elements, tuple):
            raise Failed("wrong-type")
        await self.on_write(key, (*elements, element))

    async def until_confirmed(self, position: int) -> None:
        """Wait until the log is confirmed up to `position`. Raises Failed if this server steps down first."""
        if self.confirmed < position:
            promise = self.promise()
            assert self.leading is not None
            self.leading.waiting.append((position, promise))
            await promise

    # the primary

    def write(self, entry: Entry) -> None:
        """Append an entry as the primary. It is shipped together with all others written at the same instant."""
        self.log.add((entry,))
        self.node.append("wal", (entry,))
        self.confirm()
        self.node.set_timer("ship", 0)

    def confirm(self) -> None:
        """Confirm the entries that enough servers have. Entries of earlier terms need one of this term after them."""
        assert self.leading is not None
        position = self.leading.position_of(self.copies, self.log.end)
        if position > max(self.confirmed, self.leading.began):
            self.apply(position)
            self.leading.release(position)
            self.node.set_timer("ship", 0)

    def ship(self) -> None:
        """Send the standbys what they lack."""
        if self.leading is None:
            return
        for node, standby in self.leading.standbys.items():
            if standby.shipped < self.log.end or standby.confirmed_sent < self.confirmed:
                after = standby.shipped
                entries = tuple(self.log.entries[after : after + AT_ONCE])
                last_term = self.log.term_at(after)
                self.node.send(node, Shipped(self.term, standby.attempt, after, last_term, entries, self.confirmed))
                standby.shipped, standby.confirmed_sent = after + len(entries), self.confirmed

    def take_saved(self, node: NodeId, saved: Saved) -> None:
        """Note how much of the log a standby has saved."""
        if self.leading is None or saved.term != self.term:
            return
        standby = self.leading.standbys[node]
        standby.saved, standby.knows = max(standby.saved, saved.position), max(standby.knows, saved.confirmed)
        self.confirm()
        if standby.shipped < self.log.end:
            self.node.set_timer("ship", 0)

    def take_lacking(self, node: NodeId, lacking: Lacking) -> None:
        """Go back in the log for a standby that can't append what was shipped. Only one answer per attempt counts.

        Each answer skips a whole term in both logs, since a single primary wrote all entries of a term.
        """
        if self.leading is None or lacking.term != self.term:
            return
        standby = self.leading.standbys[node]
        if standby.attempt == lacking.attempt:
            standby.ship_from(min(lacking.position, self.log.until(lacking.last_term)))
            self.node.set_timer("ship", 0)

    async def look_after_standbys(self) -> None:
        """Periodically resend what a standby has not acknowledged: a message was lost, or the standby was down."""
        while True:
            await self.sleep(self.settings.resend_ns)
            if self.leading is None:
                continue
            for standby in self.leading.standbys.values():
                progress = standby.saved, standby.knows
                if progress == standby.seen != (self.log.end, self.confirmed):
                    standby.ship_again()
                standby.seen = progress
                standby.confirmed_sent = -1  # a restarted standby must learn how far it may apply its log
                self.node.set_timer("ship", 0)

    # a standby

    def take_shipped(self, primary: NodeId, shipped: Shipped) -> None:
        """Save and apply a part of the primary's log, and acknowledge it."""
        if shipped.term < self.term or (self.disk and not self.term):  # a new disk may have lost a later term
            return
        if shipped.term > self.term:
            self.enter(shipped.term)
        self.primary = primary
        after, entries = shipped.after, shipped.entries
        if not self.fits(shipped):
            position = min(after - 1, self.log.until(shipped.last_term))
            self.node.send(primary, Lacking(self.term, shipped.attempt, position, self.log.term_at(position)))
            return
        known = self.log.known(after, entries)
        if known < len(entries):
            self.cut(after + known)
            self.log.add(entries[known:])
            self.node.append("wal", entries[known:])
        self.follows = True
        position = after + len(entries)
        self.has_caught_up |= position >= shipped.confirmed
        self.apply(min(position, shipped.confirmed))
        self.node.send(primary, Saved(self.term, position, self.confirmed))

    def fits(self, shipped: Shipped) -> bool:
        """Whether this server's log matches the primary's up to where the shipped part begins."""
        return self.log.has(shipped.after, shipped.last_term)

    def cut(self, position: int) -> None:
        """Roll back an earlier primary's entries after a position, if there are any."""
        if position >= self.log.end:
            return
        self.log.cut(position)
        self.node.cut("wal", position)
        if position < self.confirmed:  # this server had confirmed them alone, as the primary
            self.values, self.confirmed = {}, 0
            self.apply(position)

    def apply(self, position: int) -> None:
        """Apply the entries up to a newly confirmed position."""
        if position > self.confirmed:
            new = self.log.entries[self.confirmed : position]
            self.values |= {entry.key: entry.value for entry in new if entry.process != NOBODY}
            self.confirmed = position
            self.node.emit(Committed(self.term, position))

    handlers: ClassVar = {Shipped: take_shipped, Saved: take_saved, Lacking: take_lacking}
    timers: ClassVar = {"ship": ship, "lease": let_go}
    events: ClassVar = (RoleChanged, Committed, Promoted)

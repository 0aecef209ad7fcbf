"""A replicated last-write-wins store, which is only as correct as the clocks that stamp its writes.

Any server takes requests. It stamps a write and sends it to all servers, each of which keeps the latest write of a key.
For a read it queries all servers, takes the latest write among a majority's replies, and makes sure that a majority has
that write before it responds. So no read returns an older write than an earlier read did, and only the stamps can be
wrong.

Source: Attiya, Bar-Noy, Dolev, "Sharing memory robustly in message-passing systems", 1995, for the write-back in reads.
With several writers, that algorithm first queries a majority for the latest stamp (Lynch and Shvartsman, 1997). Here
the stamp comes from a clock instead.
"""

from contextlib import suppress
from typing import Annotated, Any, ClassVar, Literal, NamedTuple, TypeAlias

import msgspec

from splitbrain.actors.caller import FOREVER
from splitbrain.actors.clocks.hybrid import FarAhead, HybridClock, Stamp
from splitbrain.actors.clocks.interval import IntervalClock
from splitbrain.actors.clocks.synced import SyncedClock
from splitbrain.actors.clocks.wall import WallClock
from splitbrain.actors.events.clocks import Stamped
from splitbrain.actors.flow import Failed, Promise
from splitbrain.actors.incarnations import first_number
from splitbrain.actors.message import Event, Message, NodeId, Value
from splitbrain.actors.node import Actor
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.stamped_client import StampedClient
from splitbrain.actors.settings import MS, DurationNs, Most, MutantName

Clock: TypeAlias = WallClock | HybridClock | IntervalClock

_encode = msgspec.msgpack.Encoder().encode
_MAX_DRIFT_PPM = 999_999


class RegistersSettings(ServiceSettings, frozen=True):
    """The settings of the registers."""

    stamps: Literal["wall", "hybrid", "interval"] = "hybrid"  # the clock for timestamps; interval includes commit wait
    follow: str | None = None  # the time servers that set the clocks; without it each node uses its local clock
    drift_ppm: Annotated[int, Most(_MAX_DRIFT_PPM)] = 200
    """With `follow`, the maximum drift of a clock, in parts per million."""
    most_off_ns: DurationNs = 10 * MS  # with interval, the maximum error of a clock that follows no time server
    most_ahead_ns: DurationNs = 500 * MS  # with hybrid, a timestamp that is further ahead than this is rejected
    mutant: MutantName | None = None

    def problems(self) -> list[tuple[str, str]]:
        problems = [
            (name, "it can't be below 0") for name in ("most_off_ns", "most_ahead_ns") if getattr(self, name) < 0
        ]
        if not 0 <= self.drift_ppm <= _MAX_DRIFT_PPM:
            problems.append(("drift_ppm", f"millionths, from 0 to {_MAX_DRIFT_PPM}"))
        return super().problems() + problems


class Row(NamedTuple):
    """The latest write of a key. The default stands for a key that was never written."""

    stamp: Stamp = Stamp(0)
    value: Value = None

    def order(self) -> tuple[Stamp, bytes]:
        """The sort key of rows. Bad clocks may give two writes one stamp; then the same one wins everywhere."""
        return self.stamp, _encode(self.value)


class Offer(Message, frozen=True):
    """Offers a row to a server, which keeps it if it is later than its own, and replies with its row of the key."""

    number: int  # identifies the offer among those of its sender
    key: str
    row: Row


class Answer(Message, frozen=True):
    """The answer to Offer: the server's row afterwards."""

    number: int
    row: Row


class Round(msgspec.Struct):
    """An offer that is waiting for a majority's answers."""

    ended: Promise
    rows: dict[NodeId, Row] = {}


class Registers(Service):
    """One server. A write that arrives twice counts as two, and the second may overwrite newer writes."""

    settings_type = RegistersSettings
    settings: RegistersSettings
    client_type = StampedClient
    beyond_model: ClassVar = (*Actor.beyond_model, "duplicate", "reconnect", "retry_storm")
    logs: ClassVar = {"rows": tuple[str, Row]}
    events: ClassVar[tuple[type[Event], ...]] = (Stamped,)
    hybrid_type: ClassVar = HybridClock
    interval_type: ClassVar = IntervalClock
    synced_type: ClassVar = SyncedClock

    @classmethod
    def needs_services(cls, settings: RegistersSettings) -> tuple[str, ...]:
        return () if settings.follow is None else (settings.follow,)

    def start(self) -> None:
        self.rows: dict[str, Row] = dict(self.node.load().logs.get("rows", []))
        self.clock = self.make_clock()
        self.rounds: dict[int, Round] = {}
        self.offers = first_number(self.node)  # a late answer must not match a new offer

    def make_clock(self) -> Clock:
        """The clock that the settings name."""
        settings = self.settings
        time: Any = self.node
        if settings.follow is not None:
            time = self.synced_type(self.node, settings.drift_ppm)
            self.spawn(time.follow(self, settings.follow))
        if settings.stamps == "hybrid":
            latest = max((row.stamp for row in self.rows.values()), default=Stamp(0))
            is_alone = len(self.node.peers) == 1  # then all stamps are its own
            return self.hybrid_type(time, FOREVER if is_alone else settings.most_ahead_ns, latest)
        if settings.stamps == "wall":
            return WallClock(time)
        return time if settings.follow is not None else self.interval_type(time, settings.most_off_ns)

    # client requests

    async def on_read(self, key: str) -> Value:
        """The value of a key, None if it was never written."""
        return (await self.on_get(key)).value

    async def on_write(self, key: str, value: Value) -> None:
        """Write a value, for callers that carry no stamps."""
        await self.on_put(key, (Stamp(0), value))

    async def on_get(self, key: str) -> Row:
        """The latest write of a key, written back to a majority if the replies disagree."""
        rows = await self.offer(key, Row())
        latest = max(rows, key=Row.order)
        if any(row != latest for row in rows):
            await self.offer(key, latest)
        return await self.shown(latest)

    async def on_put(self, key: str, value: Any) -> Row:
        """Write a value, given as (the latest stamp that its writer knows, the value)."""
        seen, new = value
        self.hear(seen)
        row = Row(self.clock.tick(), new)
        self.node.emit(Stamped(row.stamp.time_ns, self.node.monotonic_ns()))
        await self.offer(key, row)
        return await self.shown(row)

    async def shown(self, row: Row) -> Row:
        """Return a row after commit wait, without which a later write could have an earlier stamp."""
        if isinstance(self.clock, IntervalClock):
            await self.clock.pass_by(row.stamp, self.sleep)
        return row

    # messages between servers

    async def offer(self, key: str, row: Row) -> list[Row]:
        """Send a row to all servers, which keep it unless theirs is later.

        Returns: the rows of the first majority. Raises Failed if none answers in time.
        """
        self.offers += 1
        number, pending = self.offers, Round(self.promise())
        self.rounds[number] = pending
        for server in self.node.peers:
            self.node.send(server, Offer(number, key, row))
        await self.first([pending.ended, self.sleep(self.settings.timeout_ns)])
        del self.rounds[number]
        if not pending.ended.done:
            raise Failed("no-majority")
        return list(pending.rows.values())

    def take_offer(self, server: NodeId, offer: Offer) -> None:
        """Keep the offered row if it is later than this server's, and reply. Ignores a stamp that is too far ahead."""
        with suppress(FarAhead):
            self.hear(offer.row.stamp)
            if offer.row.order() > self.rows.get(offer.key, Row()).order():
                self.rows[offer.key] = offer.row
                self.node.append("rows", [(offer.key, offer.row)])
            self.node.send(server, Answer(offer.number, self.rows.get(offer.key, Row())))

    def take_answer(self, server: NodeId, answer: Answer) -> None:
        """Count a server's answer, and end the round once a majority has answered."""
        pending = self.rounds.get(answer.number)
        if pending is not None and not pending.ended.done:
            with suppress(FarAhead):
                self.hear(answer.row.stamp)
                pending.rows[server] = answer.row
        if pending is not None and 2 * len(pending.rows) > len(self.node.peers):
            pending.ended.end()

    def hear(self, stamp: tuple[int, int, NodeId]) -> None:
        """Advance a hybrid clock past a stamp. Raises FarAhead if the stamp is too far ahead."""
        if isinstance(self.clock, HybridClock):
            self.clock.receive(stamp)

    handlers: ClassVar = {Offer: take_offer, Answer: take_answer}

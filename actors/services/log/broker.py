"""A partitioned log: each partition is a sequence of records, with a leader and followers among the brokers.

Producers write to a partition's leader, and followers fetch from it. Consumers read only committed records: those that
all in-sync replicas have, of which there must be at least `min_in_sync`. A producer chooses its acknowledgement
(`acks`): 0 does not wait, 1 waits for the leader, and `all` for the commit. The coordinator (the service `keeper`)
picks the leaders.

A broker syncs each record before it responds, whereas Kafka by default leaves it in the page cache without an fsync.
With `sync_every: 30s`, a broker behaves like Kafka, and so loses acknowledged records if all in-sync replicas lose
power.

A new leader begins a new epoch. A follower whose log diverges from the leader's is truncated to where they agree.

If no in-sync replica is left, a follower that left the set last takes over; without one, the partition is unavailable
unless the keeper's `unclean` is set. A broker with a wiped disk does not lead until it has caught up, except that a
partition with one replica starts again empty.

Sources: Kafka's design, and its improvement proposals 101 and 320 (truncation by epochs in place of high watermarks),
497 (the coordinator approves the in-sync set), 890 (a transaction's late records are fenced) and 966 (lost disks).
"""

from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from typing import Any, ClassVar

from splitbrain.actors.caller import NOBODY
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import RoleInGroup
from splitbrain.actors.events.streams import HighWatermark
from splitbrain.actors.flow import Busy, Failed, Promise, Refused
from splitbrain.actors.idle import Idle
from splitbrain.actors.message import Event, NodeId, Value
from splitbrain.actors.service import Service
from splitbrain.actors.services.log.leading import Lead, Leading
from splitbrain.actors.services.log.partition import Batch, Kind, Partition, ProducerState
from splitbrain.actors.services.log.placement import placement
from splitbrain.actors.services.log.removal import Cleaner
from splitbrain.actors.services.log.replication import Disk, Fetch, Fetched, Kept, Saved, apply_saved, echoed_fields
from splitbrain.actors.services.log.settings import BrokerSettings

AT_ONCE = 1_000  # approximate number of records in one reply to a follower or a consumer
ALL = -1  # `acks: all` on the wire

__all__ = ["Broker", "BrokerSettings", "Fetch", "Fetched"]


class Broker(Service):
    """One broker: the leader of some partitions and a follower of others."""

    settings_type = BrokerSettings
    settings: BrokerSettings
    logs: ClassVar = {"log": Saved}
    snapshot_type: ClassVar = tuple[Kept, ...]
    calls_model: ClassVar = "log"
    refills_lost_disk = True
    partition_type: ClassVar[type[Partition]] = Partition
    leading_type: ClassVar[type[Leading]] = Leading
    cleaner_type: ClassVar[type[Cleaner]] = Cleaner
    shutdown: Promise | None = None  # during a planned stop

    @classmethod
    def needs_services(cls, settings: BrokerSettings) -> tuple[str, ...]:
        return (settings.keeper,)

    @classmethod
    def most_down(cls, settings: BrokerSettings) -> int | None:
        """A crash loses unsynced records, so one of the replicas that a commit needs must stay up."""
        return settings.min_in_sync - 1 if settings.sync_every_ns else None

    def start(self) -> None:
        """Load the partitions from disk, and start the heartbeats and the periodic maintenance."""
        me = self.node.id
        self.replicas = placement(self.settings, self.node.peers, self.node.regions)
        self.partitions = {number: self.partition_type() for number, holders in self.replicas.items() if me in holders}
        self.disk = Disk(self.node, self.partitions, is_cached=self.settings.sync_every_ns > 0)
        self.leads: dict[int, Lead] = {}  # the latest known leader state of every partition
        self.leading: dict[int, Leading] = {}
        self.cleaners: dict[int, Cleaner] = {}  # of the partitions that it leads
        self.held: dict[int, dict[NodeId, Fetch]] = defaultdict(dict)  # parked fetches of up-to-date followers
        self.news: dict[int, Promise] = {}  # resolved at a partition's next commit, for waiting consumers
        self.fetched_ns: dict[int, int] = {}  # when this follower last fetched
        self.name = next(name for name, members in self.node.services.items() if me in members)
        self.idle = {number: Idle[int, ProducerState](self.settings.producer_expiry_ns) for number in self.partitions}
        self.spawn(self.follow_keeper())
        self.spawn(self.look_after())
        if self.settings.sync_every_ns:
            self.spawn(self._sync_periodically())

    async def _sync_periodically(self) -> None:
        while True:
            await self.sleep(self.settings.sync_every_ns)
            self.disk.sync()

    # leadership

    async def follow_keeper(self) -> None:
        """Send heartbeats to the coordinator, and learn the leaders from its replies."""
        settings = self.settings
        while True:
            version_sum = sum(lead.version for lead in self.leads.values())
            beat = (
                tuple(self.replicas.values()),
                self.node.incarnation,
                version_sum,
                self.disk.id,
                settings.min_in_sync,
                *([True] if settings.sync_every_ns else []),
            )
            try:
                leads = await self.call(settings.keeper, "beat", self.name, beat)
            except Failed:
                await self.sleep(settings.retry_pause_ns)
                continue
            for number, lead in enumerate(leads):
                self.hear(number, Lead(*lead))

    def hear(self, number: int, lead: Lead) -> None:
        """Apply the coordinator's `Lead` for a partition, unless it is outdated."""
        current = self.leads.get(number)
        if current is not None and lead.version <= current.version:
            return
        self.leads[number] = lead
        leading = self.leading.get(number)
        if leading is not None and leading.lead.epoch == lead.epoch:
            leading.lead = lead
            leading.proposed.clear()
            self.commit(number)
        elif number in self.partitions and (current is None or current.epoch != lead.epoch):
            self.change_role(number, lead)

    def change_role(self, number: int, lead: Lead) -> None:
        """Begin a new epoch of a partition, as its leader or as a follower."""
        before = self.leading.pop(number, None)
        if before is not None:
            before.fail_waiting("leader-changed")
        self.held.pop(number, None)
        if lead.leader == self.node.id:
            now_ns = self.node.monotonic_ns()
            replicas, partition = self.replicas[number], self.partitions[number]
            self.leading[number] = self.leading_type(self.node.id, lead, partition, replicas, now_ns)
            self.cleaners[number] = self.cleaner_type(self.settings.policy, partition)
            self.node.emit(RoleInGroup(number, RoleChanged("leader", lead.epoch)))
            self.node.emit(HighWatermark(number, lead.epoch, partition.high, partition.end))
            self.commit(number)
        else:
            self.node.emit(RoleInGroup(number, RoleChanged("follower", lead.epoch)))
            self.fetch(number)

    def leading_of(self, number: int) -> Leading:
        """This broker's leader state for a partition. Raises Refused if it is not the leader."""
        leading = self.leading.get(number)
        if leading is None:
            raise Refused("not-leader")
        return leading

    def on_leads(self, _: str) -> Value:
        """The log's metadata: (the leader of each partition, its `Policy`)."""
        if len(self.leads) < self.settings.partitions:
            raise Busy("not-known")
        return tuple(self.leads[number].leader for number in range(self.settings.partitions)), self.settings.policy

    def drain_before_stop(self) -> bool:
        """Kafka's controlled shutdown: once its appends are committed, the coordinator moves its partitions."""
        if self.shutdown is None:
            if not any(leading.waiting for leading in self.leading.values()):
                self.shutdown = self.spawn(self.shut_down())
            return False
        return self.shutdown.done

    async def shut_down(self) -> None:
        """Leave the in-sync sets, and refuse the reads that wait in the partitions that have moved."""
        while True:
            with suppress(Failed):
                leads = await self.call(self.settings.keeper, "shut_down", self.name, self.node.incarnation)
                break
            await self.sleep(self.settings.retry_pause_ns)
        for number, lead in leads:
            self.hear(number, Lead(*lead))
        for number in sorted(self.news.keys() - self.leading.keys()):
            self.news.pop(number).end()

    def is_ready_after_restart(self) -> bool:
        """Whether it is in sync in all its partitions."""
        return all(number in self.leads and self.node.id in self.leads[number].in_sync for number in self.partitions)

    # producers

    async def on_append(self, key: str, value: Any) -> int:
        """Write records to the partition `key`.

        Args:
            value: (acks, producer id, producer epoch, serial of the first record, kind, keys, values).

        Returns: the first record's offset.
        """
        number = int(key)
        leading, partition = self.leading_of(number), self.partitions[number]
        acks, producer, producer_epoch, serial, kind, keys, values = value
        if acks == ALL and not self.may_commit(leading):
            raise Busy("too-few-in-sync")
        first = partition.copy_of(producer, producer_epoch, serial)
        if first is None:
            first = partition.end
            now_ns = self.node.now_ns()
            self.write(
                number, Batch(first, leading.lead.epoch, producer, producer_epoch, serial, kind, keys, values, now_ns)
            )
        if acks == ALL:
            await self.committed(leading, first + len(keys))
        return int(first)

    async def on_mark(self, key: str, value: tuple[int, int, bool]) -> None:
        """Write a transaction marker to the partition `key`, unless it is already there.

        Args:
            value: (producer id, producer epoch, whether the transaction committed).
        """
        number = int(key)
        leading, partition = self.leading_of(number), self.partitions[number]
        producer, producer_epoch, committed = value
        written = partition.written.get(producer)
        if written is None or written.life <= producer_epoch:
            kind: Kind = "commit" if committed else "abort"
            epoch, now_ns = leading.lead.epoch, self.node.now_ns()
            self.write(number, Batch(partition.end, epoch, producer, producer_epoch, 0, kind, (None,), (None,), now_ns))
        await self.committed(leading, partition.end)

    async def committed(self, leading: Leading, end: int) -> None:
        """Wait until everything before an offset is committed. Raises Failed if too few replicas have it."""
        await self.reached(leading, end)

    def may_commit(self, leading: Leading) -> bool:
        """Whether enough replicas are in sync. Elections rely on it: the last to leave the set have every commit."""
        return len(leading.lead.in_sync) >= self.settings.min_in_sync

    async def reached(self, leading: Leading, end: int) -> None:
        """Wait until the high watermark reaches `end`. Raises Failed if it can't advance."""
        if leading.partition.high < end:
            if not self.may_commit(leading):
                raise Failed("too-few-in-sync")
            promise = self.promise()
            leading.waiting.append((end, promise))
            await promise

    def write(self, number: int, batch: Batch) -> None:
        """Write a batch as the leader."""
        self.partitions[number].add(batch)
        self.disk.append([Saved(number, batch)])
        self.commit(number)
        self.answer_followers(number)

    def commit(self, number: int) -> None:
        """Advance the high watermark, and wake the requests that wait for it."""
        leading, partition = self.leading[number], self.partitions[number]
        if not self.may_commit(leading):
            leading.fail_waiting("too-few-in-sync")
            return
        high = leading.committed()
        if high == partition.high:
            return
        partition.high = high
        self.node.emit(HighWatermark(number, leading.lead.epoch, high, partition.end))
        done = [promise for end, promise in leading.waiting if end <= high]
        leading.waiting = [(end, promise) for end, promise in leading.waiting if end > high]
        for promise in done:
            promise.end()
        if number in self.news:
            self.news.pop(number).end()
        self.answer_followers(number)

    # followers

    def fetch(self, number: int) -> None:
        """Send a fetch to the leader, if there is one."""
        lead, partition = self.leads[number], self.partitions[number]
        if lead.leader == NOBODY:
            return
        self.fetched_ns[number] = self.node.monotonic_ns()
        log_state = partition.end, partition.last_epoch, partition.removed.buried, partition.high, partition.settled
        self.node.send(lead.leader, Fetch(number, lead.epoch, *log_state))

    def take_fetch(self, follower: NodeId, fetch: Fetch) -> None:
        """Handle a follower's fetch: reply at once if it lacks anything, else park the fetch."""
        number = fetch.partition
        leading = self.leading.get(number)
        if leading is None or leading.lead.epoch != fetch.epoch:
            return
        partition, echoed = leading.partition, echoed_fields(fetch)
        if partition.has_removed(fetch.end, fetch.last, buried=fetch.buried, settled=fetch.settled):
            batches = partition.since(partition.origin.first, AT_ONCE)
            restart = Fetched(*echoed, partition.high, batches, origin=partition.origin, removed=partition.removed)
            self.node.send(follower, restart)
            return
        fork = partition.fork(fetch.end, fetch.last)
        if fork is not None:
            self.node.send(follower, Fetched(*echoed, 0, fork=fork))
            return
        leading.hears(follower, fetch.end, self.node.monotonic_ns())
        self.held[number][follower] = fetch
        self.commit(number)
        self.answer_followers(number)

    def answer_followers(self, number: int) -> None:
        """Reply to the parked fetches of followers that now lack something."""
        partition, held = self.partitions[number], self.held[number]
        lacking = [node for node, fetch in held.items() if fetch.end < partition.end or fetch.high < partition.high]
        for follower in lacking:
            fetch = held.pop(follower)
            batches = partition.behind(fetch.end, AT_ONCE)
            self.node.send(follower, Fetched(*echoed_fields(fetch), partition.high, batches, removed=partition.removed))

    def take_fetched(self, leader: NodeId, fetched: Fetched) -> None:
        """Apply the leader's reply to a fetch, and fetch again."""
        number, partition = fetched.partition, self.partitions[fetched.partition]
        if not self.is_answer(leader, fetched, partition):
            return
        changes = [Saved(number, None, origin=fetched.origin)] if fetched.origin is not None else []
        if fetched.fork is not None:
            changes.append(Saved(number, None, partition.follow(fetched.fork)))
        changes += [Saved(number, batch) for batch in fetched.batches]
        if fetched.origin is not None or partition.lacks(fetched.removed):
            changes.append(Saved(number, None, removed=fetched.removed))
        for saved in changes:
            apply_saved(saved, partition)
        self.disk.append(changes)
        partition.high = max(partition.high, min(fetched.high, partition.end))
        self.fetch(number)

    def is_answer(self, leader: NodeId, fetched: Fetched, partition: Partition) -> bool:
        """Whether a reply is from the current leader and matches the log now, not before a truncation or reset."""
        lead = self.leads.get(fetched.partition)
        is_from_leader = lead is not None and (lead.leader, lead.epoch) == (leader, fetched.epoch)
        log_state = partition.end, partition.last_epoch, partition.removed.buried
        return is_from_leader and (fetched.end, fetched.last, fetched.buried) == log_state

    async def look_after(self) -> None:
        """Periodically retry unanswered fetches, update the in-sync sets, and remove old records and idle producers."""
        while True:
            await self.sleep(self.settings.fetch_every_ns)
            now_ns = self.node.monotonic_ns()
            for number in self.leads:
                if number in self.leading:
                    self.look_after_followers(number, now_ns)
                    self.clean(number, now_ns)
                elif now_ns - self.fetched_ns.get(number, now_ns) >= self.settings.fetch_every_ns:
                    self.fetch(number)
            for number, partition in self.partitions.items():
                for producer in self.idle[number].found(partition.written, now_ns):
                    partition.forget(producer)
            self.disk.shrink()

    def clean(self, number: int, now_ns: int) -> None:
        """Remove the records that the policy allows. Followers learn of it with the next records."""
        partition = self.partitions[number]
        due = self.cleaners[number].due(self.node.now_ns(), now_ns)
        if partition.lacks(due):
            partition.remove(due)
            self.disk.append([Saved(number, None, removed=due)])

    def look_after_followers(self, number: int, now_ns: int) -> None:
        """Propose a new in-sync set if it has changed."""
        leading = self.leading[number]
        wanted = leading.wanted(now_ns, self.settings.lag_ns)
        if not leading.proposing and (wanted != leading.lead.in_sync or leading.proposed):
            leading.proposing = True
            leading.proposed |= {*wanted}
            self.spawn(self.propose(number, leading, wanted))

    async def propose(self, number: int, leading: Leading, wanted: Iterable[NodeId]) -> None:
        """Propose `wanted` to the coordinator as the partition's in-sync set."""
        lead = leading.lead
        try:
            current = await self.call(
                self.settings.keeper, "sync", f"{self.name}/{number}", (lead.version, tuple(wanted))
            )
        except Failed:
            return  # it may have been accepted, so the proposal counts until a later version is known
        finally:
            leading.proposing = False
        self.hear(number, Lead(*current))

    # consumers

    async def on_read(self, key: str, value: Any) -> Value:
        """Read committed records of the partition `key`.

        Args:
            value: (first offset, how long to wait for a record in ns, whether to stop at the last stable offset),
                optionally followed by the epoch of the last batch that the reader got, or 0.

        Returns: (the next offset, the high watermark, the parts that the reader sees), each part as (its first offset,
        keys, values), followed by the epoch for the next read if one was given.
        Raises: Refused with "out-of-range" if the offset is before the log's start or after its end; with "diverged"
        and a `Fork` if the log lacks the reader's last batch.
        """
        number = int(key)
        offset, wait_ns, only_committed, *epoch = value
        leading, partition = self.leading_of(number), self.partitions[number]
        await self.check_position(number, offset, *epoch)
        until_ns = self.node.monotonic_ns() + wait_ns
        while (end := partition.stable if only_committed else partition.high) <= offset and partition.reaches(offset):
            left_ns = until_ns - self.node.monotonic_ns()
            if left_ns <= 0:
                break
            news = self.news.setdefault(number, self.promise())
            await self._engine.without_worker(self.first([news, self.sleep(left_ns)]))
            if self.leading.get(number) is not leading:
                raise Refused("not-leader")
        if not partition.reaches(offset):  # it may have been removed meanwhile
            raise Refused("out-of-range")
        after, parts = partition.visible(offset, end, AT_ONCE, only_committed=only_committed)
        return after, partition.high, parts, *(partition.epoch_before(after) for _ in epoch)

    async def check_position(self, number: int, offset: int, epoch: int = 0) -> None:
        """Raise Refused if a reader has seen records that this log lacks: it was truncated, or has a new leader."""
        leading, partition = self.leading[number], self.partitions[number]
        fork = partition.fork(offset, epoch) if epoch and offset >= partition.origin.first else None
        if fork is None and offset <= partition.end:
            return
        try:
            self.hear(number, Lead(*await self.call(self.settings.keeper, "lead", f"{self.name}/{number}")))
        except Failed:
            raise Busy("not-known") from None
        if self.leading.get(number) is not leading:
            raise Refused("not-leader")
        raise Refused("out-of-range") if fork is None else Refused("diverged", fork)

    async def on_bounds(self, key: str) -> Value:
        """The first offset and the high watermark of the partition `key`.

        A new leader waits until its high watermark covers all that earlier leaders may have committed.
        """
        leading = self.leading_of(int(key))
        await self.reached(leading, leading.began)
        return leading.partition.origin.first, leading.partition.high

    def grows(self) -> dict[str | tuple[str | int, ...], int]:
        """The high watermarks, which must never decrease."""
        return {("high", number): partition.high for number, partition in self.partitions.items()}

    handlers: ClassVar = {Fetch: take_fetch, Fetched: take_fetched}
    events: ClassVar[tuple[type[Event], ...]] = (RoleInGroup, RoleChanged, HighWatermark)

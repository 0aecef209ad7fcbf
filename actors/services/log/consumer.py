"""Consumers: members of a group, each of which reads some partitions of a log.

    self.consumer = Consumer(self, "log", "billing")
    while True:
        records = await self.consumer.poll()
        ...  # process the records
        await self.consumer.commit()

A member sends heartbeats to the coordinator even while it processes records. But if it does not poll within
`poll_interval`, it may be hanging, and leaves the group by itself. Another member then gets its partitions, and reads
all records since its last commit again. A static member only stops its heartbeats, and keeps its partitions until its
session ends.

A position is an offset and the epoch of the last batch that was read. If an unclean election has truncated the
partition before that offset, the leader notices it by the epoch, and the member goes back to where the logs diverge.

Sources: Kafka's improvement proposals 320 (truncation) and 345 (static members).
"""

from collections import deque
from contextlib import suppress
from typing import Any, ClassVar, Literal, NamedTuple, TypeAlias

from splitbrain.actors.alternatives import HALF, Alternative, Alternatives
from splitbrain.actors.events.streams import Evicted, Lagged, Missed
from splitbrain.actors.flow import Busy, Failed, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.service import Service
from splitbrain.actors.services.log.route import KEEPER, PAUSE_NS, Route
from splitbrain.actors.settings import MS, SECOND, DurationNs, Settings

WAIT_NS = 100 * MS  # the long poll: how long a broker waits for new records
NO_OFFSET = -1  # stands for the offset where a group has committed none


class GroupSettings(Settings, frozen=True):
    """The settings of a consumer group, with the defaults of Kafka 2.8."""

    heartbeat_ns: DurationNs = 3 * SECOND  # between two heartbeats
    session_ns: DurationNs = 10 * SECOND  # a member that is silent for this long is evicted
    poll_interval_ns: DurationNs = 300 * SECOND  # a member that does not poll for this long leaves the group
    poll_records: int = 500  # the most records that one poll returns
    faster: int = 1  # divides the heartbeat, session and poll intervals
    eager: bool = False  # whether all members give up all partitions whenever one joins or leaves
    static: bool = False  # whether a member that restarts within its session keeps its partitions
    reset: Literal["earliest", "latest"] = "earliest"  # where to start, also if the next record was removed

    _not_waits = ("poll_interval_ns",)

    _alternatives: ClassVar[Alternatives] = (
        Alternative({"session_ns": HALF, "heartbeat_ns": HALF}, ("failed", "slow")),
    )

    def problems(self) -> list[tuple[str, str]]:
        problems = [(name, "it must be at least 1") for name in ("poll_records", "faster") if getattr(self, name) < 1]
        if self.heartbeat_ns < self.faster * MS:
            problems.append(("heartbeat_ns", "divided by `faster` it must be at least 1ms"))
        if self.session_ns < 3 * self.heartbeat_ns:
            problems.append(("session_ns", "it must be at least three heartbeats, to survive one late message"))
        if self.poll_interval_ns <= 0:
            problems.append(("poll_interval_ns", "it must be above 0"))
        return problems


class Record(NamedTuple):
    """One record and its position."""

    partition: int
    offset: int
    key: str
    value: Value


Commit: TypeAlias = tuple[int, int, int]
"""(partition, the group's generation in which the member got it, the next offset)"""


class HeldPartition:
    """A member's read position and buffered records in a partition that it holds."""

    def __init__(self, since: int, offset: int, epoch: int = 0) -> None:
        self.since = since  # the group's generation in which the member got it
        self.next = offset  # where the next read begins; below 0: at the log's end
        self.epoch = epoch  # of the last batch before `next`; 0: unknown
        self.high = offset  # the high watermark at the last read
        self.lag = -1  # records behind `high` at the last `Lagged`; -1: there was none yet
        self.processed = -1  # the offset of the last `Lagged`
        self.records: deque[Record] = deque()  # fetched, but not yet returned by `poll`
        self.reading = False
        self.is_in_work = False  # whether `poll` has returned records of it since the last commit

    @property
    def done(self) -> int:
        """The offset before which `poll` has returned everything. Markers and removed records are skipped."""
        return self.records[0].offset if self.records else self.next


class Consumer:
    """A member of a consumer group, for use inside a service."""

    def __init__(
        self,
        service: Service,
        log: str,
        group: str,
        settings: GroupSettings | None = None,
        *,
        committed: bool = True,
        keeper: str = KEEPER,
        commit_on_revoke: bool = False,
    ) -> None:
        """Create a consumer of the service `log`. It joins `group` at its first poll.

        Args:
            committed: whether it reads only what transactions have committed.
            keeper: the coordinator service.
            commit_on_revoke: whether `poll` commits what earlier polls have returned before it gives up a partition.
        """
        self.service = service
        self.route = Route(service, log)
        self.group = group
        self.settings = settings or GroupSettings()
        self.only_committed = committed
        self.keeper = keeper
        self.commit_on_revoke = commit_on_revoke
        self.serial = 0  # of its last commit
        self.beat_timeout_ns = self.settings.heartbeat_ns // self.settings.faster
        self.lives = 0  # how often it has joined
        self.name = ""  # its member name; "": not a member now
        self.given: dict[int, tuple[int, ...]] = {}  # its assignment: partition -> the arguments of `HeldPartition`
        self.holds: dict[int, HeldPartition] = {}
        self.lost: list[Commit] = []  # partitions that it lost with uncommitted records
        self.news = self.gave_up = service.promise()
        self.polling = False
        self.polled_ns = 0  # when it last polled

    # membership

    async def attend(self) -> None:
        """Send heartbeats for as long as the service keeps polling."""
        settings, node = self.settings, self.service.node
        pause_ns, session_ns = settings.heartbeat_ns // settings.faster, settings.session_ns // settings.faster
        self.lives += 1
        self.name = name = f"{node.id}.{node.incarnation}.{self.lives}"
        number = 0
        while self.name == name:
            self.gave_up = self.service.promise()
            if self.polling or node.monotonic_ns() - self.polled_ns <= settings.poll_interval_ns // settings.faster:
                number, sent_ns = number + 1, node.monotonic_ns()
                try:
                    await self.beat(name, number)
                    self.beat_timeout_ns = max(pause_ns, 2 * (node.monotonic_ns() - sent_ns))
                except Busy:
                    pass
                except Refused:  # it was silent for too long
                    self.forget(name)
                    return
                except Failed:  # the round trip may be longer than the time between two heartbeats
                    self.beat_timeout_ns = min(2 * self.beat_timeout_ns, session_ns)
                    continue
            elif not settings.static:
                node.emit(Evicted(self.group, name, "slow"))
                self.resign()
                return
            await self.service.first([self.gave_up, self.service.sleep(pause_ns)])

    async def beat(self, name: str, number: int) -> None:
        """Send one heartbeat, and take the assignment from its reply."""
        settings = self.settings
        static = f"{self.service.node.id}" if settings.static else ""
        holds = tuple({**self.holds, **self.given})  # the next poll may take the assignment before the reply
        session_ns = settings.session_ns // settings.faster
        heartbeat = (name, static, session_ns, number, self.route.partitions, settings.eager, holds)
        assignment = await self.service.call(
            self.keeper, "attend", self.group, heartbeat, timeout_ns=self.beat_timeout_ns
        )
        if self.name == name:
            self.given = {share[0]: share[1:] for share in assignment}
            self.news.end()

    def leave(self) -> None:
        """Leave the group, so that others get its partitions at once and reread the records since its last commit.

        The next `poll` joins as a new member.
        """
        self.end_work()
        self.resign()

    def resign(self) -> None:
        """Send the coordinator a leave request, if this consumer is a member."""
        if not self.name:
            return
        self.service.call(self.keeper, "leave", self.group, self.name)
        self.forget(self.name)

    def forget(self, name: str) -> None:
        """Drop this membership and its assignment."""
        if self.name == name:
            self.name, self.given = "", {}
            self.news.end()

    # records

    async def poll(self, wait_ns: int = 0) -> list[Record]:
        """Return the next records of one of its partitions. Revoked partitions are given up here.

        Args:
            wait_ns: how long to wait for a record; 0: without limit.
        """
        self.polling = True
        self.tell_lag()
        timeout = self.service.sleep(wait_ns) if wait_ns else self.service.promise()
        try:
            while True:
                await self.route.find()
                if self.commit_on_revoke:
                    await self.commit_revoked()
                self.settle()
                self.tell_lag()
                if not self.name:
                    self.service.spawn(self.attend())
                for number, held in self.holds.items():
                    if held.records:
                        return self.take(number, held)
                    if not held.reading:
                        held.reading = True
                        self.service.spawn(self.read(number, held))
                if self.news.done:
                    self.news = self.service.promise()
                await self.service.first([self.news, timeout])
                if timeout.done:
                    return []
        finally:
            self.polling, self.polled_ns = False, self.service.node.monotonic_ns()

    def revoked(self) -> list[int]:
        """The partitions that it holds, and must give up."""
        return [number for number, held in self.holds.items() if self.given.get(number, (-1, 0))[0] != held.since]

    async def commit_revoked(self) -> None:
        """Commit if partitions are revoked, so that their next reader does not repeat records."""
        while self.name and self.revoked():
            try:
                return await self.commit()
            except Failed as why:
                if why.kind == "refused":  # they are another member's already
                    return None
            await self.service.sleep(PAUSE_NS)
        return None

    def settle(self) -> None:
        """Give up revoked partitions, and take newly assigned ones."""
        lost = self.revoked()
        for number in lost:
            held = self.holds.pop(number)
            if held.is_in_work:
                self.lost.append((number, held.since, held.done))
        first = 0 if self.settings.reset == "earliest" else NO_OFFSET  # the offset to use without a commit
        for number, (since, offset, *epoch) in self.given.items():
            self.holds.setdefault(number, HeldPartition(since, max(first, offset), *epoch))
        if lost:
            self.gave_up.end()

    def take(self, number: int, held: HeldPartition) -> list[Record]:
        """Take some records of a partition, and move it to the end of the round-robin order."""
        self.holds[number] = self.holds.pop(number)
        held.is_in_work = True
        return [held.records.popleft() for _ in range(min(self.settings.poll_records, len(held.records)))]

    async def read(self, number: int, held: HeldPartition) -> None:
        """Fetch until there are records, or the partition is given up."""
        while not held.records and self.holds.get(number) is held:
            begin = held.next
            try:
                if begin < 0:
                    held.next = await self.reset(number)
                    continue
                request = begin, WAIT_NS, self.only_committed, held.epoch
                held.next, held.high, parts, held.epoch = await self.route.ask(
                    "read", number, request, timeout_ns=WAIT_NS + self.service.settings.timeout_ns
                )
            except Failed as why:
                if why.error == "out-of-range":
                    await self.read_elsewhere(number, held)
                elif why.error == "diverged":
                    self.go_back(number, held, why.value)
                continue  # `Route.ask` has already paused if the leader may have changed
            held.records.extend(
                Record(number, first + index, key, value)
                for first, keys, values in parts
                for index, (key, value) in enumerate(zip(keys, values, strict=True))
                if key is not None and first + index >= begin
            )
            if self.polling and self.holds.get(number) is held:  # it may have skipped markers or aborted records
                self.report_progress(number, held.done)
        held.reading = False
        self.news.end()

    def go_back(self, number: int, held: HeldPartition, fork: Any) -> None:
        """Continue where the leader's log diverges from what was read. `fork` is (epoch, offset)."""
        held.epoch, end = fork
        if end < held.next:
            held.next = end
            self.service.node.emit(Missed(self.group, number, 0, self.route.log, end))

    async def read_elsewhere(self, number: int, held: HeldPartition) -> None:
        """Reset the offset because the next record has been removed, and emit `Missed`."""
        with suppress(Failed):  # `read` tries again
            before, held.next, held.epoch = held.next, await self.reset(number), 0
            self.service.node.emit(Missed(self.group, number, max(0, held.next - before), self.route.log, held.next))

    async def reset(self, number: int) -> int:
        """The offset at which to start in a partition, by the setting `reset`."""
        start, end = await self.route.ask("bounds", number, None)
        return int(start if self.settings.reset == "earliest" else end)

    async def commit(self) -> None:
        """Commit the offsets of all records that `poll` has returned, so that they are not read again.

        Raises: Refused if another member has taken over one of these partitions; Failed if the outcome is unknown.
        """
        request = self.request_for(self.commits())
        self.end_work()
        await self.service.call(self.keeper, "commit", self.group, request)
        self.tell_lag()

    def request_for(self, commits: tuple[Commit, ...]) -> tuple[Any, ...]:
        """Build the value of a commit request: the arguments of `Members.offsets`, from `member` on."""
        self.serial += 1
        epochs = tuple(self.holds[number].epoch if number in self.holds else 0 for number, _, _ in commits)
        return self.name, commits, self.serial, epochs

    def tell_lag(self) -> None:
        """Report all records that `poll` has returned as processed."""
        for number, held in self.holds.items():
            self.report_progress(number, held.done)

    def report_progress(self, number: int, offset: int) -> None:
        """Emit `Lagged` if the offset before which a partition is processed has changed."""
        held = self.holds[number]
        if offset >= 0 and offset != held.processed:
            held.processed, held.lag = offset, max(0, held.high - offset)
            self.service.node.emit(Lagged(self.group, number, held.lag, self.route.log, held.since, offset))

    def done(self) -> tuple[Any, ...]:
        """The offsets for a producer to commit with its transaction, with the group's name first; () if there are none.

        They cover all records that `poll` has returned since the last call. If one of their partitions has been
        reassigned, the coordinator refuses the whole transaction.
        """
        is_in_work = bool(self.lost) or any(held.is_in_work for held in self.holds.values())
        commits = *self.lost, *self.commits()
        self.end_work()
        self.tell_lag()
        return (self.group, *self.request_for(commits)) if is_in_work else ()

    def commits(self) -> tuple[Commit, ...]:
        """Its position in each partition that it holds."""
        return tuple((number, held.since, held.done) for number, held in self.holds.items() if held.done >= 0)

    def end_work(self) -> None:
        """Mark all returned records as settled: they are committed, or will be read again."""
        self.lost.clear()
        for held in self.holds.values():
            held.is_in_work = False

"""Producers: they collect records into batches, and write each partition's batches in order, one at a time.

    self.producer = Producer(self, "log", acks="all")
    partition, offset = await self.producer.send(key, value)
    await self.producer.commit()  # only with a name: everything since the last commit, or nothing

A record goes to the partition that its key's hash picks. A batch without a reply is sent again. With `idempotent` the
broker recognises the duplicate by its serial number and does not write it twice.

A transaction that was open for too long is refused with `expired`; the producer aborts it and goes on. A producer whose
name another one has taken is refused with `fenced` from then on.

A commit is refused with `reassigned` if the consumer has lost a partition whose offset was to be committed (abort, and
poll again), and with `aborted` if an earlier call of the transaction has failed (abort, and try again).
"""

from collections import defaultdict, deque
from contextlib import suppress
from typing import Any, Literal, NamedTuple

from splitbrain.actors.flow import Busy, Failed, Promise, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.service import Service
from splitbrain.actors.services.log.partition import NOBODY
from splitbrain.actors.services.log.route import KEEPER, PAUSE_NS, Route
from splitbrain.actors.services.until_answered import until_answered
from splitbrain.actors.settings import SECOND
from splitbrain.actors.state.ring import hash_of

AT_ONCE = 500  # the most records in a batch
ACKS = {"none": 0, "leader": 1, "all": -1}


class PendingRecord(NamedTuple):
    """A record that is yet to be written, and the promise that its sender waits for."""

    key: str
    value: Value
    promise: Promise


class Transaction:
    """The state of a named producer's current transaction."""

    def __init__(self, *, has_failed: bool = False) -> None:
        self.partitions: set[int] = set()  # already registered with the coordinator
        self.has_failed = has_failed  # a write has failed, so it can only be aborted


class Producer:
    """A producer, for use inside a service."""

    def __init__(
        self,
        service: Service,
        log: str,
        *,
        acks: Literal["none", "leader", "all"] = "all",
        idempotent: bool = True,
        name: str = "",
        patience_ns: int = 5 * SECOND,
        keeper: str = KEEPER,
    ) -> None:
        """Create a producer that writes to the service `log`.

        Args:
            idempotent: whether brokers detect duplicate batches; only with `acks` of all.
            name: the transactional id. If given, sent records belong to a transaction until `commit` or `abort`.
            patience_ns: how long a batch is retried.
            keeper: the coordinator service.
        """
        self.service = service
        self.route = Route(service, log)
        self.acks = ACKS[acks]
        self.numbers = (idempotent and acks == "all") or bool(
            name
        )  # whether batches carry serials; that needs acks: all
        self.name = name
        self.patience_ns = patience_ns
        self.keeper = keeper
        self.identity = NOBODY  # its producer id; NOBODY: it has none yet
        self.life = 0
        self.ticket = 0  # orders the producers that share a name; 0: it has none yet
        self.registrations = 0
        self.serials: dict[int, int] = {}  # of the next record, by partition
        self.waiting: dict[int, deque[PendingRecord]] = defaultdict(deque)
        self.writing: set[int] = set()  # partitions with a write in progress
        self.transaction = Transaction()
        self.opening: Promise | None = None

    async def send(self, key: str, value: Value, *, partition: int | None = None) -> tuple[int, int]:
        """Write a record. Returns: (partition, offset); without `acks` the offset is -1.

        Args:
            partition: the partition to write to; None: the one that its key's hash picks.

        Raises: Failed if the outcome is unknown; Refused if it was not written, as Busy if the partition was
            unavailable. After a failure, a transaction accepts no more records.
        """
        transaction = self.transaction
        await self.route.find()
        number = hash_of(key) % self.route.partitions if partition is None else partition
        if not 0 <= number < self.route.partitions:
            raise Refused("no-such-partition")
        if transaction.has_failed or self.transaction is not transaction:
            raise Refused("aborted")
        promise = self.service.promise()
        self.waiting[number].append(PendingRecord(key, value, promise))
        if number not in self.writing:
            self.writing.add(number)
            self.service.spawn(self.write(number))
        offset: int = await promise
        return number, offset

    async def write(self, number: int) -> None:
        """Write all waiting records of a partition."""
        waiting = self.waiting[number]
        while waiting:
            batch, transaction = [waiting.popleft() for _ in range(min(AT_ONCE, len(waiting)))], self.transaction
            try:
                first = await self.insist(number, batch)
            except Failed as why:
                self.fail(batch, why)
                if self.name and self.transaction is transaction:  # the waiting records belong to it too
                    transaction.has_failed = True
                    self.fail(self.drop(), why)
            else:
                for index, record in enumerate(batch):
                    record.promise.end(first + index if self.acks else -1)
        self.writing.discard(number)

    def fail(self, records: list[PendingRecord], why: Failed) -> None:
        """Fail the promises of these records."""
        for record in records:
            record.promise.end(why=type(why)(why.error))

    def drop(self) -> list[PendingRecord]:
        """Remove and return all waiting records."""
        dropped = [record for waiting in self.waiting.values() for record in waiting]
        for waiting in self.waiting.values():
            waiting.clear()
        return dropped

    async def insist(self, number: int, batch: list[PendingRecord]) -> int:
        """Write a batch, with retries for up to `patience_ns`. Returns the first record's offset."""
        until_ns = self.service.node.monotonic_ns() + self.patience_ns
        me = await self.begin(number)
        serial = self.serials.get(number, 0)
        keys, values = tuple(record.key for record in batch), tuple(record.value for record in batch)
        request = (self.acks, *me, serial, "open" if self.name else "plain", keys, values)
        in_doubt = False
        while True:
            try:
                first = await self.once(number, request)
            except Failed as why:
                in_doubt |= not isinstance(why, Refused)
                is_over = why.kind == "refused" and why.error != "not-leader"
                if is_over or self.service.node.monotonic_ns() >= until_ns:
                    error = await self.give_up(me, why.error)
                    raise (Failed if in_doubt else Refused if is_over else Busy)(error) from None
            else:
                if me == (self.identity, self.life):  # else it has a new epoch, with new serials
                    self.serials[number] = serial + len(batch)
                return first
            await self.service.sleep(PAUSE_NS)

    async def give_up(self, me: tuple[int, int], error: str) -> str:
        """Abandon the (producer id, epoch) in which a batch has failed. Returns the error for the batch's senders."""
        if self.name and error == "fenced":  # only the coordinator knows why the epoch has ended
            try:
                await until_answered(
                    self.service, lambda: self.service.call(self.keeper, "include", self.name, (*me, ())), PAUSE_NS
                )
            except Refused as why:
                error = why.error
        if me == (self.identity, self.life):
            self.identity = NOBODY  # a late duplicate must not pass for the next batch
        return error

    async def once(self, number: int, request: Any) -> int:
        """Send a batch once."""
        if self.acks:
            return int(await self.route.ask("append", number, request))
        await self.route.find()
        self.service.spawn(self.send_unheard(number, request))
        return -1

    async def send_unheard(self, number: int, request: Any) -> None:
        """Send a batch and ignore the outcome. A failure still makes the route look up the leader again."""
        with suppress(Failed):
            await self.route.ask("append", number, request)

    async def open(self) -> None:
        """Get a producer id if it has none. An open transaction of an earlier epoch under its name is aborted.

        Raises: Refused if a later producer has its name.
        """
        if self.identity == NOBODY:
            if self.opening is None or self.opening.done:  # else a second epoch would abort what this one sends
                self.opening = self.service.spawn(self.begin_life())
            await self.opening

    async def begin_life(self) -> None:
        """Register with the coordinator: get a producer id, or a new epoch of the id that belongs to the name."""
        if self.name and not self.ticket:
            self.ticket, _ = await until_answered(
                self.service, lambda: self.service.call(self.keeper, "produce"), PAUSE_NS
            )
        self.registrations += 1
        registration = (self.ticket, self.registrations) if self.name else None
        self.identity, self.life = await self.insist_on("produce", registration)
        self.serials = {}

    async def begin(self, number: int) -> tuple[int, int]:
        """Get a producer id if one is needed, and register the partition of the transaction with the coordinator.

        Returns: the (producer id, epoch) to write with. Raises Refused if the transaction was aborted meanwhile.
        """
        transaction = self.transaction
        if self.numbers:
            await self.open()
        me = self.identity, self.life
        if self.name and number not in transaction.partitions and self.transaction is transaction:
            await self.insist_on("include", (*me, (f"{self.route.log}/{number}",)))
            transaction.partitions.add(number)
        if self.transaction is not transaction:
            raise Refused("aborted")
        return me

    async def insist_on(self, function: str, value: Any) -> Any:
        """Call the coordinator until it replies. Raises Refused if it refuses."""
        service, me = self.service, (self.identity, self.life)
        try:
            return await until_answered(
                service, lambda: service.call(self.keeper, function, self.name, value), PAUSE_NS
            )
        except Refused:
            if me == (self.identity, self.life):
                self.identity = NOBODY
            raise

    # transactions

    async def commit(self, offsets: tuple[Any, ...] = (), *, request: tuple[int, ...] = ()) -> None:
        """Commit the transaction, together with a consumer's offsets: see `Consumer.done`.

        The caller must first wait for its sends.

        Args:
            request: (process, serial) of the client's request; a request is committed only once.

        Raises: Refused if it was not committed; then call `abort`. With "copy", a duplicate was committed before.
            With "reassigned", the consumer has lost a partition. With "fenced", it will never commit again.
        """
        if self.transaction.has_failed:
            raise Refused("aborted")
        try:
            await self.end(committed=True, offsets=offsets, request=request)
        except Refused:
            self.transaction.has_failed = True
            raise
        self.transaction = Transaction()

    async def abort(self) -> None:
        """Abort the transaction. New records are refused until that is done."""
        self.fail(self.drop(), Refused("aborted"))
        self.transaction = Transaction(has_failed=True)
        with suppress(Refused):  # fenced by another producer of its name, which has aborted it
            if self.identity == NOBODY:
                await self.open()  # this aborts the open transaction
            else:
                await self.end(committed=False)
        self.transaction = Transaction()

    async def end(self, *, committed: bool, offsets: tuple[Any, ...] = (), request: tuple[int, ...] = ()) -> None:
        """Commit or abort the transaction. The next one has a new producer epoch."""
        await self.open()
        self.life = await self.insist_on("end", (self.identity, self.life, committed, offsets, *request))
        self.serials = {}

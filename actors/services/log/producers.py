"""The part of the coordinator that tracks producers and decides their transactions.

A named producer has one transaction at a time. The coordinator stores the decision together with the offsets that it
commits. Then it sends a marker to each partition of the transaction; readers of committed records wait for that marker.
Each transaction has a new producer epoch (`life` in the code), so after the marker the partition refuses late batches.

A producer that starts under an existing name aborts the open transaction of its predecessor, and fences it for good
(Kafka's improvement proposal 98). To order the producers of a name, each first takes a ticket: an id, as producers
without a name get. So a predecessor can't register again, nor can its late request fence the successor.
"""

from typing import Any, NamedTuple

from splitbrain.actors.flow import Flow, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.log.leaders import Leaders
from splitbrain.actors.services.log.members import Members
from splitbrain.actors.services.rows import Name, answer_row
from splitbrain.actors.services.until_answered import until_answered

PRODUCER = "producer/"  # name -> (id, epoch, epoch of its last committed transaction)
OPEN = "open/"  # name -> (LOG/PARTITION, ...) of its open transaction
ENDING = "ending/"  # ID/EPOCH -> (whether it committed, (LOG/PARTITION, ...)), until all have their markers
OWNER = "owner/"  # name -> `Owner`
COMMITTED = "committed/"  # ID/EPOCH -> True, if a producer was replaced just after this commit, and may retry it
IDS = "ids"  # the last id that was given to a producer
NONE = -1  # no epoch


class Owner(NamedTuple):
    """The latest producer of a name."""

    ticket: int = 0
    registrations: int = 0  # the number of its last registration
    first_life: int = 0  # earlier epochs belong to its predecessors
    registered_life: int = 0  # the epoch that its last registration returned


class Producers(Leaders, Members):
    """The transaction coordinator. A transaction is identified by its producer's id and epoch."""

    def start(self) -> None:
        """Resume sending the markers of decided transactions, and restart the timeouts of open ones."""
        super().start()
        self.marking: dict[int, Flow] = {}  # producer id -> the flow that sends its markers
        for name, ending in self.under(ENDING):
            producer, _, epoch = name.partition("/")
            self.begin_marking(int(producer), int(epoch), *ending)
        for name, _ in self.under(OPEN):
            self.spawn(self.abort_later(name))

    async def on_produce(self, name: str, value: tuple[int, int] | None = None) -> Value:
        """Register a producer. One without a name has no transactions, and uses its id only to mark duplicates.

        Args:
            value: with a name, (its ticket, the number of this registration); None: it takes its ticket now.

        Returns: (id, epoch). Raises Refused if a later producer has the name.
        """
        if not name:
            return self.new_id(), 0
        ticket, registrations = value or (self.new_id(), 1)
        owner = self.owner(name)
        if (ticket, registrations) < owner[:2]:
            raise Refused("fenced")
        if (ticket, registrations) == owner[:2]:  # a duplicate, which must abort nothing
            self.confirm()
            await self.until_marked(self.producer(name)[0])
            return self.producer(name)[0], owner.registered_life
        identity, epoch, last = self.producer(name)
        if not identity:
            self.write({PRODUCER + name: (ticket, 0, NONE), OWNER + name: Owner(ticket, registrations)})
            return ticket, 0
        first_life = owner.first_life if ticket == owner.ticket else epoch + 2
        rows: dict[str, Value] = {OWNER + name: Owner(ticket, registrations, first_life, epoch + 2)}
        if last == epoch - 1 != NONE:
            rows[f"{COMMITTED}{identity}/{last}"] = True
        await self.end(name, committed=False, rows=rows, lives=2)  # an abort of the last epoch returns epoch + 1
        return identity, epoch + 2

    def new_id(self) -> int:
        """An id that is larger than all earlier ones."""
        last: Any = self.rows.get(IDS, 0)
        self.write({IDS: last + 1})
        return int(last + 1)

    def owner(self, name: str) -> Owner:
        """The latest producer of a name."""
        row: Any = self.rows.get(OWNER + name, ())
        return Owner(*row)

    def owns(self, name: str, identity: int, life: int) -> bool:
        """Whether the epoch `life` belongs to the name's latest producer, and not to a predecessor."""
        owner_id, current_epoch, _ = self.producer(name)
        return owner_id == identity and life in range(self.owner(name).first_life, current_epoch + 1)

    def refusal(self, name: str, identity: int, life: int) -> Refused:
        """The error for an epoch that has ended: `fenced` is final; after `expired` the producer may go on."""
        self.confirm()
        return Refused("expired" if self.owns(name, identity, life) else "fenced")

    def producer(self, name: str) -> tuple[int, int, int]:
        """A producer's row: (id, epoch, epoch of its last committed transaction)."""
        row: Any = self.rows.get(PRODUCER + name, (0, 0, NONE))
        return row  # type: ignore[no-any-return]

    def on_include(self, name: str, value: Any) -> None:
        """Add partitions to a transaction. `value` is (id, epoch, (LOG/PARTITION, ...))."""
        identity, epoch, partitions = value
        if self.producer(name)[:2] != (identity, epoch):
            raise self.refusal(name, identity, epoch)
        if any(partition.rpartition("/")[0] not in self.leads for partition in partitions):
            self.confirm()
            raise Refused("another keeper's log")  # this coordinator could not send it the marker
        included: Any = self.rows.get(OPEN + name)
        if included is None:
            self.spawn(self.abort_later(name))
        self.write({OPEN + name: tuple(sorted({*(included or ()), *partitions}))})

    async def on_end(self, name: str, value: Any) -> int:
        """Commit or abort a transaction. The request may be repeated until the producer gets a reply.

        Args:
            value: (id, epoch, whether to commit, a consumer's offsets: () or (group, member, commits)), optionally
                followed by the process and the serial of the client's request.

        Returns: the epoch of the next transaction.
        Raises: Refused if the transaction was already aborted, if it may not commit the offsets, or if a duplicate of
        the client's request was committed.
        """
        identity, epoch, committed, offsets, *request = value
        owner_id, current_epoch, last = self.producer(name)
        if (owner_id, current_epoch) == (identity, epoch):
            await self.end(name, committed=committed, rows=self.committed_with(offsets, request) if committed else {})
            return int(epoch + 1)
        was_committed = (owner_id, last) == (identity, epoch) or f"{COMMITTED}{identity}/{epoch}" in self.rows
        if committed != was_committed or not (committed or self.owns(name, identity, epoch)):
            raise self.refusal(name, identity, epoch)
        self.confirm()
        await self.until_marked(identity)
        return int(epoch + 1)

    def committed_with(self, offsets: tuple[Any, ...], request: list[int]) -> dict[str, Value]:
        """The rows that are written with a commit. Raises Refused if one of them forbids it."""
        try:
            return (self.offsets(*offsets) if offsets else {}) | (self.only_once(Name(*request)) if request else {})
        except Refused as why:
            self.confirm()  # a later leader of the coordinator may have committed it
            raise Refused("reassigned" if why.error == "fenced" else why.error) from None  # unlike `fenced`, not final

    async def until_marked(self, identity: int) -> None:
        """Wait until all partitions have the markers of a producer's ended transactions."""
        if identity in self.marking:  # the markers need brokers' heartbeats, which need a worker
            await self._engine.without_worker(self.marking[identity])

    def only_once(self, request: Name) -> dict[str, Value]:
        """The row that keeps duplicates of a request from committing. Raises Refused if one has already committed."""
        if request.serial <= self.asked.get(request.process, (0, None))[0]:
            raise Refused("copy")
        answer = self.promise()
        answer.end(("", None))
        self.asked[request.process] = request.serial, answer
        self.forget_idle()
        return answer_row(request)

    async def end(self, name: str, *, committed: bool, rows: dict[str, Value] | None = None, lives: int = 1) -> None:
        """`decide`, and wait until all partitions know the decision."""
        self.decide(name, committed=committed, rows=rows, lives=lives)
        await self.until_marked(self.producer(name)[0])

    def decide(self, name: str, *, committed: bool, rows: dict[str, Value] | None = None, lives: int = 1) -> None:
        """Decide on a producer's transaction, if it has one open, and start sending the markers.

        Args:
            rows: what is written along with the decision.
            lives: by how much the producer epoch advances.
        """
        identity, epoch, last = self.producer(name)
        partitions: Any = self.rows.get(OPEN + name, ())
        ending = (committed, partitions)
        self.write(
            {**(rows or {}), PRODUCER + name: (identity, epoch + lives, epoch if committed else last)}
            | {OPEN + name: None, f"{ENDING}{identity}/{epoch}": ending}
        )
        self.begin_marking(identity, epoch, *ending)

    def begin_marking(self, identity: int, life: int, committed: bool, partitions: tuple[str, ...]) -> None:
        """Start sending a transaction's marker to all its partitions."""
        before = self.marking.get(identity)
        self.marking[identity] = self.spawn(self.mark(identity, life, committed, partitions, before))

    async def mark(
        self, identity: int, life: int, committed: bool, partitions: tuple[str, ...], before: Flow | None
    ) -> None:
        """Send a transaction's markers, then wait for the flow `before`, which sends the producer's earlier ones.

        A marker ends all of the producer's open records in a partition.
        """
        for sending in [self.spawn(self.tell(partition, (identity, life, committed))) for partition in partitions]:
            await sending
        self.write({f"{ENDING}{identity}/{life}": None})
        if before is not None:
            await before

    async def tell(self, partition: str, mark: tuple[int, int, bool]) -> None:
        """Send a marker to a partition's current leader, until it replies."""
        log, _, number = partition.rpartition("/")
        await until_answered(
            self,
            lambda: self.call(log, "mark", number, mark, to=self.leads[log][int(number)].leader),
            self.settings.retry_pause_ns,
            again=("not-leader",),
        )

    async def abort_later(self, name: str) -> None:
        """Abort a transaction that stays open for too long, because it blocks readers."""
        epoch = self.producer(name)[1]
        await self.sleep(self.settings.transaction_ns)
        if self.producer(name)[1] == epoch and OPEN + name in self.rows:
            self.decide(name, committed=False)

"""The part of the keeper that tracks producers and decides their transactions.

A named producer has one transaction at a time. The keeper stores the decision together with the offsets that it
commits. Then it sends a mark to each partition of the transaction; readers of committed records wait for that mark.
Each transaction is a new life (epoch) of its producer, so after the mark the partition refuses late batches. A producer
that starts under an existing name aborts the open transaction of the earlier life, and fences that life.
"""

from typing import Any

from splitbrain.actors.flow import Flow, Refused
from splitbrain.actors.message import Value
from splitbrain.actors.services.log.leaders import Leaders
from splitbrain.actors.services.log.members import Members
from splitbrain.actors.services.rows import Name, answer_row
from splitbrain.actors.services.until_answered import until_answered

PRODUCER = "producer/"  # name -> (id, life, that of its last transaction that was committed)
OPEN = "open/"  # name -> (LOG/PARTITION, ...) of its open transaction
ENDING = "ending/"  # ID/LIFE -> (whether it was committed, (LOG/PARTITION, ...)), until all have their marks
IDS = "ids"  # the last id that was given to a producer
NONE = -1  # in place of a life


class Producers(Leaders, Members):
    """A transaction is identified by its producer's id and life."""

    def start(self) -> None:
        """See `Actor.start`: partitions get the marks that they may lack."""
        super().start()
        self.marking: dict[int, Flow] = {}  # producer's id -> until all partitions know how its transactions ended
        for name, ending in self.under(ENDING):
            producer, _, life = name.partition("/")
            self.begin_marking(int(producer), int(life), *ending)
        for name, _ in self.under(OPEN):
            self.spawn(self.abort_later(name))

    async def on_produce(self, name: str) -> Value:
        """Register a producer. One without a name has no transactions, and uses its id only to mark duplicates.

        Returns: (id, life).
        """
        identity, life, _ = self.producer(name)
        if not name or not identity:
            identity = self.rows.get(IDS, 0) + 1  # type: ignore[operator, assignment]
            self.write({IDS: identity} | ({PRODUCER + name: (identity, 0, NONE)} if name else {}))
            return identity, 0
        await self.end(name, committed=False, lives=2)  # life + 1 goes to a producer that ends the last one itself
        return identity, life + 2

    def producer(self, name: str) -> tuple[int, int, int]:
        """A producer's row: (id, life, life of its last committed transaction)."""
        found: Any = self.rows.get(PRODUCER + name, (0, 0, NONE))
        return found  # type: ignore[no-any-return]

    def on_include(self, name: str, value: Any) -> None:
        """Add partitions to a transaction. `value` is (id, life, (LOG/PARTITION, ...))."""
        identity, life, partitions = value
        if self.producer(name)[:2] != (identity, life):
            raise Refused("fenced")
        if any(one.rpartition("/")[0] not in self.leads for one in partitions):
            raise Refused("another keeper's log")  # this keeper could not send it the mark
        known: Any = self.rows.get(OPEN + name)
        if known is None:
            self.spawn(self.abort_later(name))
        self.write({OPEN + name: tuple(sorted({*(known or ()), *partitions}))})

    async def on_end(self, name: str, value: Any) -> int:
        """Commit or abort a transaction. The request may be repeated until the producer gets a reply.

        Args:
            value: (id, life, whether to commit, a consumer's offsets: () or (group, member, commits)), optionally
                followed by the process and the serial of the client's request.

        Returns: the life of the next one. Raises Refused if it was aborted by others, or may not commit the offsets, or
        if another copy of the request was committed.
        """
        identity, life, committed, offsets, *request = value
        known, now, last = self.producer(name)
        if (known, now) == (identity, life):
            rows = self.offsets(*offsets) if committed and offsets else {}
            if committed and request:
                rows |= self.only_once(Name(*request))
            await self.end(name, committed=committed, rows=rows)
        elif known != identity or life > now or committed != (life == last):
            raise Refused("fenced")
        elif identity in self.marking:
            await self.marking[identity]
        else:
            self.confirm()
        return int(life + 1)

    def only_once(self, request: Name) -> dict[str, Value]:
        """The row that keeps other copies of a request from committing. Raises Refused if one has committed."""
        if request.serial <= self.asked.get(request.process, (0, None))[0]:
            raise Refused("copy")
        answer = self.promise()
        answer.end(("", None))
        self.asked[request.process] = request.serial, answer
        self.forget_idle()
        return answer_row(request)

    async def end(self, name: str, *, committed: bool, rows: dict[str, Value] | None = None, lives: int = 1) -> None:
        """Decide on a producer's transaction, if it has one open, and wait until all partitions know it.

        Args:
            rows: what is written along with the decision.
            lives: by how much its life grows.
        """
        identity, life, last = self.producer(name)
        partitions: Any = self.rows.get(OPEN + name, ())
        ending = (committed, partitions)
        self.write(
            {**(rows or {}), PRODUCER + name: (identity, life + lives, life if committed else last)}
            | {OPEN + name: None, f"{ENDING}{identity}/{life}": ending}
        )
        self.begin_marking(identity, life, *ending)
        await self.marking[identity]

    def begin_marking(self, identity: int, life: int, committed: bool, partitions: tuple[str, ...]) -> None:
        """Start sending a transaction's mark to all its partitions."""
        before = self.marking.get(identity)
        self.marking[identity] = self.spawn(self.mark(identity, life, committed, partitions, before))

    async def mark(
        self, identity: int, life: int, committed: bool, partitions: tuple[str, ...], before: Flow | None
    ) -> None:
        """Send the marks, and wait for those `before`: a mark ends all of the producer's open records in a
        partition."""
        for sending in [self.spawn(self.tell(one, (identity, life, committed))) for one in partitions]:
            await sending
        self.write({f"{ENDING}{identity}/{life}": None})
        if before is not None:
            await before

    async def tell(self, partition: str, mark: tuple[int, int, bool]) -> None:
        """Send a mark to a partition's current leader, until it replies."""
        log, _, number = partition.rpartition("/")
        await until_answered(
            self,
            lambda: self.call(log, "mark", number, mark, to=self.leads[log][int(number)].leader),
            self.settings.retry_pause_ns,
            again=("not-leader",),
        )

    async def abort_later(self, name: str) -> None:
        """Abort a transaction that stays open for too long, because it blocks readers."""
        life = self.producer(name)[1]
        await self.sleep(self.settings.transaction_ns)
        if self.producer(name)[1] == life and OPEN + name in self.rows:
            await self.end(name, committed=False)

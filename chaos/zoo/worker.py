"""Mutants of the worker that duplicate or lose the records that they forward in a transaction."""

from splitbrain.actors.flow import Refused
from splitbrain.actors.message import Value
from splitbrain.actors.node import Actor
from splitbrain.actors.services.log.producer import PendingRecord, Producer
from splitbrain.actors.services.log.worker import Worker
from splitbrain.chaos.zoo.fact import Fact
from splitbrain.chaos.zoo.log import EFFECT, SPLITBRAIN


class LeftoversJoinProducer(Producer):
    """A producer that keeps its unsent records when a transaction aborts."""

    def drop(self) -> list[PendingRecord]:
        return []

    async def begin(self, number: int) -> tuple[int, int]:
        while True:
            try:
                return await super().begin(number)
            except Refused as refusal:
                if refusal.error != "aborted":
                    raise


class LateSendsJoinProducer(Producer):
    """A producer that looks up the partition before it binds a record to a transaction."""

    async def send(self, key: str, value: Value, *, partition: int | None = None) -> tuple[int, int]:
        await self.route.find()
        return await super().send(key, value, partition=partition)


class OpensTwiceProducer(Producer):
    """A producer that does not share an `open` that is already in progress."""

    async def open(self) -> None:
        self.opening = None
        await super().open()


class OpensTwice(Worker):
    """Starts a new producer epoch for each partition: each aborts what the previous one sent."""

    producer_type = OpensTwiceProducer


class LeftoversJoin(Worker):
    """Writes an aborted transaction's unsent records in the next one: they are duplicated."""

    producer_type = LeftoversJoinProducer


class LateSendsJoin(Worker):
    """Adds a record to whichever transaction is open once it has found its partition: its own may be aborted."""

    producer_type = LateSendsJoinProducer


WORKER: dict[str, type[Actor]] = {
    "late-sends-join": LateSendsJoin,
    "leftovers-join": LeftoversJoin,
    "opens-twice": OpensTwice,
}
WORKER_FACTS = {
    "late-sends-join": Fact(EFFECT, SPLITBRAIN, hunted=False),
    "leftovers-join": Fact(EFFECT, SPLITBRAIN, hunted=False),
    "opens-twice": Fact(EFFECT, SPLITBRAIN, hunted=False),
}

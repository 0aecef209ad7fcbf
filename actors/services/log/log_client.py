"""Servers that run transactions on a log, each of which reads some records and writes others.

A transaction is a list of steps: `("send", partition, value)` is answered with `("send", partition, (offset, value))`,
and `("poll",)` with `("poll", partition, ((offset, value), ...))`, or with itself if there was nothing. The sent
records and the read offsets are committed atomically.
"""

from typing import Any, ClassVar

from splitbrain.actors.events.streams import Evicted, Lagged, Missed
from splitbrain.actors.flow import Busy, Failed, Promise, Refused
from splitbrain.actors.message import Event, Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.log.consumer import Consumer, GroupSettings
from splitbrain.actors.services.log.producer import Producer
from splitbrain.actors.services.log.route import KEEPER
from splitbrain.actors.settings import MS, SECOND, DurationNs, MutantName


class LogClientSettings(ServiceSettings, frozen=True):
    """The settings of servers that run transactions on a log."""

    log: str = "log"  # the service that they read and write
    group: GroupSettings = GroupSettings()  # the settings of their consumer group
    wait_ns: DurationNs = 20 * MS  # how long each poll waits for records
    patience_ns: DurationNs = 1 * SECOND  # how long a batch is retried
    mutant: MutantName | None = None

    def problems(self) -> list[tuple[str, str]]:
        problems = [(f"group.{field}", why) for field, why in self.group.problems()]
        problems += [("wait_ns", "it must be above 0")] if self.wait_ns <= 0 else []
        return super().problems() + problems


class LogClient(Service):
    """A transactional consumer and producer. It runs one transaction at a time."""

    settings_type = LogClientSettings
    settings: LogClientSettings
    at_most_once = ("txn",)
    calls_model: ClassVar = "kafka"
    events: ClassVar[tuple[type[Event], ...]] = (Evicted, Lagged, Missed)

    @classmethod
    def needs_services(cls, settings: LogClientSettings) -> tuple[str, ...]:
        return settings.log, KEEPER

    def start(self) -> None:
        settings = self.settings
        self.consumer = Consumer(self, settings.log, f"clients of {settings.log}", settings.group)
        self.producer = Producer(self, settings.log, name=f"client {self.node.id}", patience_ns=settings.patience_ns)
        self.last: Promise = self.spawn(self.producer.open())  # what the next transaction waits for

    async def on_txn(self, _: str, steps: Any) -> Value:
        """Run a transaction. Raises Refused if it had no effect."""
        previous, finished = self.last, self.promise()
        self.last = finished
        try:
            await previous
            if self.node.monotonic_ns() >= self.request.until_ns:
                raise Busy("too-late")
            return await self.carry_out(steps)
        finally:
            finished.end()

    async def carry_out(self, steps: Any) -> Value:
        """Run the steps in order, then commit them."""
        answers, command = list[Any](), self.request.command
        try:
            for name, *arguments in steps:
                answers.append((name, *(await self.send(*arguments) if name == "send" else await self.poll())))
            await self.producer.commit(self.consumer.done(), request=(command.process, command.serial))
        except Failed as why:
            await self.producer.abort()
            self.consumer.leave()  # the records that it has read will be read again
            kind = Failed if why.error == "copy" else Refused
            raise kind(why.error) from why
        return tuple(answers)

    async def send(self, partition: str, value: Value) -> tuple[str, Any]:
        """Write a record."""
        _, offset = await self.producer.send("", value, partition=int(partition))
        return partition, (offset, value)

    async def poll(self) -> tuple[Any, ...]:
        """Read some records of one partition, if any arrive within `wait`."""
        records = await self.consumer.poll(self.settings.wait_ns)
        return (
            (str(records[0].partition), tuple((record.offset, record.value) for record in records)) if records else ()
        )

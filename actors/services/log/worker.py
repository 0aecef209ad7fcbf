"""Servers that read a log as a consumer group, and have another service process each record.

| `commit` | |
|---|---|
| `before` | a record is committed, then processed: at most once. A crash in between loses it |
| `after` | a record is processed, then committed: at least once. A crash in between repeats it |
| `together` | the result is written to another log, in one transaction with the commit: exactly once |

The processing service may detect duplicates by name, so that a repeated record has no second effect. The name is that
of the client's request, or the record's position in the log (`named_by`). Only the request's name stays the same if the
request arrived twice, or the record was written twice.
"""

from contextlib import suppress
from typing import Any, ClassVar, Literal

from splitbrain.actors.events.streams import Evicted, Lagged, Missed
from splitbrain.actors.flow import Failed, Refused
from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.message import Event, Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.log.consumer import Consumer, GroupSettings, Record
from splitbrain.actors.services.log.producer import Producer
from splitbrain.actors.services.log.route import KEEPER, PAUSE_NS
from splitbrain.actors.services.until_answered import until_answered
from splitbrain.actors.settings import DurationNs, MutantName


class WorkerSettings(ServiceSettings, frozen=True):
    """The settings of servers that consume a log."""

    log: str = "log"  # the service that they read
    group: GroupSettings = GroupSettings()  # the settings of their consumer group
    commit: Literal["before", "after", "together"] = "after"  # when to commit, relative to the work on a record
    commit_every_ns: DurationNs = 0  # with after, the time between two commits; Kafka's clients use 5 s
    named_by: Literal["request", "place"] = "request"  # the name by which duplicates of a record are detected
    looks_first: bool = False  # whether it checks for a duplicate in a separate step before it processes a record
    work_ns: DurationNs = 0  # the time that each record takes
    at_once: int = 1  # how many records are processed together, in the time that one takes
    to: str = "inbox"  # the service that processes the records; with `together` a log
    mutant: MutantName | None = None

    def problems(self) -> list[tuple[str, str]]:
        problems = [(f"group.{field}", why) for field, why in self.group.problems()]
        times = ("work_ns", "commit_every_ns")
        problems += [(name, "a time from 0 on") for name in times if getattr(self, name) < 0]
        problems += [("at_once", "it must be at least 1")] if self.at_once < 1 else []
        return super().problems() + problems


class Worker(Service):
    """One member of the group."""

    settings_type = WorkerSettings
    settings: WorkerSettings
    events: ClassVar[tuple[type[Event], ...]] = (Evicted, Lagged, Missed)
    producer_type: ClassVar[type[Producer]] = Producer

    @classmethod
    def needs_services(cls, settings: WorkerSettings) -> tuple[str, ...]:
        return settings.log, settings.to, KEEPER

    @classmethod
    def settle_times(cls, settings: WorkerSettings, duration_ns: int) -> SettleTimes:
        """The partitions of a crashed member wait until its session ends. Heartbeats then hand them to the others."""
        group = settings.group
        handed_over_ns = (group.session_ns + 3 * group.heartbeat_ns) // group.faster
        return super().settle_times(settings, duration_ns).at_least(SettleTimes(after_fault_ns=handed_over_ns))

    def start(self) -> None:
        log, commit = self.settings.log, self.settings.commit
        self.consumer = Consumer(
            self, log, f"readers of {log}", self.settings.group, commit_on_revoke=commit == "after"
        )
        self.spawn(self.pass_on() if commit == "together" else self.consume())

    async def consume(self) -> None:
        """Work on one record after another."""
        due_ns, is_behind = 0, False  # when to commit next, and whether processed records are uncommitted
        while True:
            records = await self.consumer.poll(max(1, due_ns - self.node.monotonic_ns()) if is_behind else 0)
            if self.settings.commit == "before" and not await self.commit():
                continue  # another member may process them
            for first in range(0, len(records), self.settings.at_once):
                self.consumer.report_progress(records[first].partition, records[first].offset)
                for done in [
                    self.spawn(self.work(record)) for record in records[first : first + self.settings.at_once]
                ]:
                    await done
            is_behind = self.settings.commit == "after"
            if is_behind and self.node.monotonic_ns() >= due_ns:
                is_behind = not await self.commit()
                due_ns = self.node.monotonic_ns() + max(self.settings.commit_every_ns, PAUSE_NS if is_behind else 0)

    async def pass_on(self) -> None:
        """Write each record to the other log. Uncommitted records are read again by their partition's next owner."""
        producer = self.producer_type(self, self.settings.to, name=f"worker {self.node.id}")
        await producer.open()
        while True:
            records = await self.consumer.poll()
            try:
                if self.settings.work_ns:
                    await self.sleep(self.settings.work_ns * len(records))
                for sent in [self.spawn(producer.send(record.key, record.value)) for record in records]:
                    await sent
                await producer.commit(self.consumer.done())
            except Failed:
                await producer.abort()
                self.consumer.leave()

    async def commit(self) -> bool:
        """Commit the polled records. Returns whether the commit is known to have succeeded."""
        try:
            await self.consumer.commit()
        except Failed:
            return False
        return True

    async def work(self, record: Record) -> None:
        """Have the service `to` process a record."""
        written: Any = record.value
        name, value = written  # as `sender.py` writes it
        if self.settings.named_by == "place":
            name = f"{record.partition}.{record.offset}"
        if self.settings.looks_first and await self.insist("knows", name):
            return
        if self.settings.work_ns:
            await self.sleep(self.settings.work_ns)
        await self.insist("take", name, value)

    async def insist(self, function: str, name: str, value: Value = None) -> Value:
        """Call until there is a reply; None if the call is refused."""
        with suppress(Refused):
            answer: Value = await until_answered(
                self, lambda: self.call(self.settings.to, function, name, value), PAUSE_NS
            )
            return answer
        return None

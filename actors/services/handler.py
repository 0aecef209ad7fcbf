"""Queue consumers: servers that receive messages and have another service process each one.

A receive times out after 2 s, or after `timeout` if that is longer, and the queue ends a long poll up to 1 s earlier.
So polls of 20 s need `timeout: 21s`.
"""

from contextlib import suppress

from splitbrain.actors.flow import Failed
from splitbrain.actors.message import Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import MS, SECOND, DurationNs

PAUSE_NS = 20 * MS
WAIT_NS = 2 * SECOND  # the shortest timeout of a receive, which is a long poll


class HandlerSettings(ServiceSettings, frozen=True):
    """The settings of handlers."""

    queue_name: str = "queue"  # the service that they take messages from
    to: str = "inbox"  # the service that processes a message, and recognises a duplicate by its number
    at_once: int = 10  # how many messages each server receives at a time
    work_ns: DurationNs = 0  # the time that each message takes

    def problems(self) -> list[tuple[str, str]]:
        problems = [("at_once", "it must be at least 1")] if self.at_once < 1 else []
        return super().problems() + problems + ([("work_ns", "it can't be below 0")] if self.work_ns < 0 else [])


class Handler(Service):
    """One queue consumer."""

    settings_type = HandlerSettings
    settings: HandlerSettings

    @classmethod
    def needs_services(cls, settings: HandlerSettings) -> tuple[str, ...]:
        return settings.queue_name, settings.to

    def start(self) -> None:
        self.spawn(self.handle())

    async def handle(self) -> None:
        """Receive and process messages in a loop. A message that fails stays in the queue and is redelivered."""
        settings = self.settings
        timeout_ns = max(WAIT_NS, settings.timeout_ns)
        while True:
            try:
                messages = await self.call(settings.queue_name, "receive", "", settings.at_once, timeout_ns=timeout_ns)
            except Failed:
                await self.sleep(PAUSE_NS)
                continue
            for number, receipt, _, value in messages:
                if settings.work_ns:
                    await self.sleep(settings.work_ns)
                await self.finish(number, receipt, value)

    async def finish(self, number: int, receipt: str, value: Value) -> None:
        """Have the service `to` process a message, then delete it from the queue."""
        with suppress(Failed):  # the message is not deleted, so it is redelivered
            await self.call(self.settings.to, "take", str(number), value)
            await self.call(self.settings.queue_name, "delete", receipt)

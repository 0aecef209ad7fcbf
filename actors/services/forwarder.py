"""Servers that put clients' messages into a queue, and retry until the queue acknowledges them."""

from splitbrain.actors.flow import Failed
from splitbrain.actors.message import Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settling import SettlingClient


class ForwarderSettings(ServiceSettings, frozen=True):
    """The settings of forwarders."""

    queue_name: str = "queue"  # the service that they put messages into


class Forwarder(Service):
    """One forwarder. Each message has an id, so that the queue recognises a duplicate."""

    settings_type = ForwarderSettings
    settings: ForwarderSettings
    client_type = SettlingClient

    @classmethod
    def needs_services(cls, settings: ForwarderSettings) -> tuple[str, ...]:
        return (settings.queue_name,)

    async def on_send(self, key: str, value: Value) -> Value:
        """Put a message into the queue. Returns its number."""
        request = self.request
        while True:
            try:
                number: Value = await self.call(self.settings.queue_name, "send_once", key, (request.name, value))
                return number
            except Failed:
                if self.node.monotonic_ns() >= request.until_ns:
                    raise

    async def on_read(self, _: str) -> Value:
        """The effects of the processed messages, read through the queue."""
        effects: Value = await self.call(self.settings.queue_name, "read")
        return effects

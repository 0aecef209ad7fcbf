"""Load balancers: servers that forward requests to a backend service."""

from splitbrain.actors.message import Value
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings


class PassingSettings(ProtectedSettings, frozen=True):
    """The settings of servers that forward requests."""

    to: str = "site"  # the service that they forward requests to


class Balancer(ProtectedService):
    """Forwards each request to a server of the backend. Request and reply both pass through its network card."""

    settings_type = PassingSettings
    settings: PassingSettings

    @classmethod
    def needs_services(cls, settings: PassingSettings) -> tuple[str, ...]:
        return (settings.to,)

    async def on_page(self, key: str, value: Value = None) -> Value:
        """Forward a request of any function to the backend, and return the reply."""
        command = self.request.command
        answer: Value = await self.call(self.settings.to, command.function, command.key, command.value)
        return answer

    on_file = on_view = on_read = on_write = on_page

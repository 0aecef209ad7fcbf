"""Balancers: servers that pass requests on to those behind them."""

from splitbrain.actors.message import Value
from splitbrain.actors.services.overload.service import ProtectedService, ProtectedSettings


class PassingSettings(ProtectedSettings, frozen=True):
    """The settings of servers that pass requests on."""

    to: str = "site"  # the service that they pass them on to


class Balancer(ProtectedService):
    """Passes each request on to one of a service's servers, and the answer back, through its own network card."""

    settings_type = PassingSettings
    settings: PassingSettings

    @classmethod
    def needs_services(cls, settings: PassingSettings) -> tuple[str, ...]:
        return (settings.to,)

    async def on_page(self, key: str, value: Value = None) -> Value:
        """Pass any request on."""
        command = self.request.command
        answer: Value = await self.call(self.settings.to, command.function, command.key, command.value)
        return answer

    on_file = on_view = on_read = on_write = on_page

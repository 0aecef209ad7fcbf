"""Users' browsers: they look up the store's region, cache the result for its lifetime, and call that region."""

from splitbrain.actors.flow import Busy, Failed
from splitbrain.actors.message import Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.regions.client import RegionClient
from splitbrain.actors.services.regions.places import by_region
from splitbrain.actors.settings import MutantName


class BrowserSettings(ServiceSettings, frozen=True):
    """The settings of browsers."""

    of: str = "store"  # the service that they call
    mutant: MutantName | None = None


class Browser(Service):
    """One browser; it represents the users who share its cache of addresses."""

    settings_type = BrowserSettings
    settings: BrowserSettings
    client_type = RegionClient
    at_most_once = ("add", "remove", "change")  # forwarded again, a retry might reach another region

    @classmethod
    def needs_services(cls, settings: BrowserSettings) -> tuple[str, ...]:
        return ("resolver", settings.of)

    def start(self) -> None:
        self.places = by_region(self.node, self.settings.of)
        self.region, self.until_ns = "", 0
        self.number = self.node.peers.index(self.node.id)
        near = by_region(self.node, "resolver").get(self.node.regions[self.node.id])
        self.resolver = near[self.number % len(near)] if near else None

    async def on_add(self, key: str, item: Value) -> Value:
        """Put an item into a cart."""
        return await self.ask("add", key, item)

    async def on_remove(self, key: str, item: Value) -> Value:
        """Take an item out of a cart."""
        return await self.ask("remove", key, item)

    async def on_change(self, key: str, given: Value) -> Value:
        """Apply an operation of a replicated data type."""
        return await self.ask("change", key, given)

    async def on_read(self, key: str) -> Value:
        """Read a key in the region that the resolver named."""
        return await self.ask("read", key, None)

    async def ask(self, function: str, key: str, value: Value) -> Value:
        """Call a server in the cached region, after a new lookup if the cached answer has expired."""
        if self.node.monotonic_ns() >= self.until_ns:
            await self.look_up()
        servers = self.places[self.region]
        server = servers[self.number % len(servers)]  # always the same one, which has this browser's earlier writes
        answer: Value = await self.call(self.settings.of, function, key, value, to=server)
        return answer

    async def look_up(self) -> None:
        """Query a resolver for the store's region. If none answers, keep the old answer, or raise Busy without one."""
        for resolver in (self.resolver, None):  # the nearby resolver, then any
            try:
                region, left_ns = await self.call("resolver", "find", to=resolver)
                break
            except Failed:
                continue
        else:
            if not self.region:
                raise Busy("address-unknown")
            return
        self.region, self.until_ns = region, self.node.monotonic_ns() + left_ns

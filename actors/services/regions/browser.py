"""Users' browsers: they look up the store's region, cache the answer for its lifetime, and call that region."""

from splitbrain.actors.flow import Failed, Flow
from splitbrain.actors.message import Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.regions.client import RegionClient
from splitbrain.actors.services.regions.places import by_region
from splitbrain.actors.settings import MutantName


class BrowserSettings(ServiceSettings, frozen=True):
    """The settings of browsers."""

    of: str = "store"  # the service that they ask
    mutant: MutantName | None = None


class Browser(Service):
    """One browser; it represents the users who share its cache of addresses."""

    settings_type = BrowserSettings
    settings: BrowserSettings
    client_type = RegionClient

    @classmethod
    def needs_services(cls, settings: BrowserSettings) -> tuple[str, ...]:
        """See `Actor.needs_services`."""
        return ("resolver", settings.of)

    def start(self) -> None:
        """See `Actor.start`."""
        self.places = by_region(self.node, self.settings.of)
        self.region, self.until_ns = "", 0
        self.number = self.node.peers.index(self.node.id)
        near = by_region(self.node, "resolver").get(self.node.regions[self.node.id])
        self.resolver = near[self.number % len(near)] if near else None
        self.asked: dict[int, tuple[int, Flow]] = {}  # process -> the serial and the flow of its last request

    async def on_add(self, key: str, item: Value) -> Value:
        """Put an item into a cart."""
        return await self.once("add", key, item)

    async def on_remove(self, key: str, item: Value) -> Value:
        """Take an item out of a cart."""
        return await self.once("remove", key, item)

    async def on_change(self, key: str, given: Value) -> Value:
        """Carry out an operation of a replicated type."""
        return await self.once("change", key, given)

    async def on_read(self, key: str) -> Value:
        """Read a key in the region that the resolver named."""
        return await self.ask("read", key, None)

    async def once(self, function: str, key: str, value: Value) -> Value:
        """Pass a request on once. A copy gets the same answer, because it might go to another region."""
        command = self.request.command
        serial, flow = self.asked.get(command.process, (0, None))
        if command.serial < serial:
            raise Failed("given-up")  # an old copy: its caller has sent a later request since
        if flow is None or command.serial > serial:
            flow = self.spawn(self.ask(function, key, value))
            self.asked[command.process] = command.serial, flow
        answer: Value = await flow
        return answer

    async def ask(self, function: str, key: str, value: Value) -> Value:
        """Ask the region that the last answer named."""
        if self.node.monotonic_ns() >= self.until_ns:
            await self.look_up()
        servers = self.places[self.region]
        server = servers[self.number % len(servers)]  # always the same one, which has this browser's earlier writes
        answer: Value = await self.call(self.settings.of, function, key, value, to=server)
        return answer

    async def look_up(self) -> None:
        """Ask a resolver for the store's region. If none answers, keep the old answer."""
        for resolver in (self.resolver, None):  # its own, or any other one
            try:
                region, left_ns = await self.call("resolver", "find", to=resolver)
                break
            except Failed:
                continue
        else:
            if not self.region:
                raise Failed("address-unknown")  # not Busy: another copy may be passed on, across a restart
            return
        self.region, self.until_ns = region, self.node.monotonic_ns() + left_ns

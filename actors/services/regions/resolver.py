"""Resolvers: they query the directory for the users of their region, and cache each response for its lifetime.

Some ignore the lifetime and cache it longer (`keeps`). Their users then stay with a region that has failed.
"""

from splitbrain.actors.flow import Failed
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.regions.places import by_region
from splitbrain.actors.settings import SECOND, DurationNs

MEASURE_EVERY_NS = 10 * SECOND
TRIPS = 3  # round trips in one measurement


class ResolverSettings(ServiceSettings, frozen=True):
    """The settings of resolvers."""

    of: str = "store"  # the service whose address users look up
    keeps_ns: DurationNs = 0  # the minimum time for which they cache a response; 0: they respect its lifetime

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("keeps_ns", "it can't be below 0")] if self.keeps_ns < 0 else [])


class Resolver(Service):
    """One resolver. It measures the round trips to the regions, where a real GeoDNS would use geolocation tables."""

    settings_type = ResolverSettings
    settings: ResolverSettings

    @classmethod
    def needs_services(cls, settings: ResolverSettings) -> tuple[str, ...]:
        return ("directory", settings.of)

    def start(self) -> None:
        self.region, self.until_ns = "", 0
        self.trips: dict[str, int] = {}  # region -> the shortest round trip, in ns
        self.measured = self.promise()
        self.spawn(self.measure())

    async def measure(self) -> None:
        """Periodically measure the round trip to each region."""
        service = self.settings.of
        regions = by_region(self.node, service)
        while True:
            trips = [self.spawn(self.trip_to(region, servers[0])) for region, servers in regions.items()]
            for trip in trips:
                await trip
            self.measured.end()
            await self.sleep(MEASURE_EVERY_NS)

    async def trip_to(self, region: str, server: int) -> None:
        """Measure the round trip to a region, if it answers. The shortest counts, since the others include waits."""
        for _ in range(TRIPS):
            began_ns = self.node.monotonic_ns()
            try:
                await self.call(self.settings.of, "health", to=server)
            except Failed:
                return
            trip_ns = self.node.monotonic_ns() - began_ns
            self.trips[region] = min(trip_ns, self.trips.get(region, trip_ns))

    async def on_find(self, _: str) -> tuple[str, int]:
        """The region for users here, and how long they may cache it. If the directory fails, the old answer."""
        if self.node.monotonic_ns() >= self.until_ns:
            await self.measured
            try:
                region, lifetime_ns = await self.call("directory", "find", "", tuple(sorted(self.trips.items())))
            except Failed:
                if not self.region:
                    raise
                return self.region, 0
            keeps_ns = max(lifetime_ns, self.settings.keeps_ns)
            if not self.region:  # as if it was cached before the run began, at a random time
                keeps_ns = int(keeps_ns * self.node.random("age").random())
            self.region, self.until_ns = region, self.node.monotonic_ns() + keeps_ns
        return self.region, self.until_ns - self.node.monotonic_ns()

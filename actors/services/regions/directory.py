"""A directory that sends users to the nearest healthy region, as a GeoDNS service does.

It sends health checks to every server of the store. After several failed checks in a row a region is down. One that is
back but has not caught up yet receives users only if no region is better. Resolvers and browsers cache each response
for its lifetime, so users keep going to a failed region until those responses have expired.
"""

from typing import Any, ClassVar

from splitbrain.actors.alternatives import HALF, Alternative, Alternatives
from splitbrain.actors.events.regions import RegionMarked
from splitbrain.actors.flow import Failed
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.regions.places import by_region
from splitbrain.actors.settings import MS, SECOND, DurationNs

READY, BEHIND, DOWN = "ready", "behind", "down"  # the best first
STATES = (READY, BEHIND, DOWN)


class DirectorySettings(ServiceSettings, frozen=True):
    """The settings of a directory."""

    of: str = "store"  # the service whose regions it knows
    lifetime_ns: DurationNs = 5 * SECOND  # how long a response may be cached
    check_every_ns: DurationNs = 1 * SECOND  # the time between two health checks of a region
    check_timeout_ns: DurationNs = 500 * MS  # how long a health check waits for a response
    failures: int = 3  # checks in a row that must fail before a region is down

    _alternatives: ClassVar[Alternatives] = (
        Alternative(
            {"lifetime_ns": HALF, "check_every_ns": HALF, "check_timeout_ns": HALF},
            ("failed", "silent_server", "no_server"),
        ),
    )

    def problems(self) -> list[tuple[str, str]]:
        times = ("lifetime_ns", "check_every_ns", "check_timeout_ns")
        problems = [(name, "it must be above 0") for name in times if getattr(self, name) <= 0]
        return super().problems() + problems + ([("failures", "at least 1 is needed")] if self.failures < 1 else [])


class Directory(Service):
    """One server. The states of regions are on its disk, so that after a restart it avoids those that are down."""

    settings_type = DirectorySettings
    settings: DirectorySettings
    events: ClassVar = (*Service.events, RegionMarked)

    @classmethod
    def needs_services(cls, settings: DirectorySettings) -> tuple[str, ...]:
        return (settings.of,)

    def start(self) -> None:
        places = by_region(self.node, self.settings.of)
        kept = self.node.load().facts.get("states") or {}
        self.states = {region: str(kept.get(region, READY)) for region in places}
        self._answered_ns: dict[str, int] = {}  # region -> when the last answered check was sent
        self._failed_ns: dict[str, int] = {}  # region -> when the first check after that one failed
        for region, servers in places.items():
            self.spawn(self.watch(region, servers))

    async def watch(self, region: str, servers: list[int]) -> None:
        """Check a region for ever, from a random moment on, so that checks are not in phase with crashes."""
        await self.sleep(self.node.random(region).randrange(self.settings.check_every_ns))
        failures = 0
        while True:
            sent_ns = self.node.monotonic_ns()
            state = await self.look_at(servers)
            failures = failures + 1 if state == DOWN else 0
            if failures == 0:
                self._answered_ns[region] = sent_ns
            elif failures == 1:
                self._failed_ns[region] = self.node.monotonic_ns()
            if state != DOWN or failures >= self.settings.failures:
                self.mark(region, state)
            await self.sleep(self.settings.check_every_ns)

    async def look_at(self, servers: list[int]) -> str:
        """The state of a region: that of its worst server."""
        timeout_ns, worst = self.settings.check_timeout_ns, READY
        answers = [self.call(self.settings.of, "health", to=server, timeout_ns=timeout_ns) for server in servers]
        for answer in answers:
            try:
                state = READY if await answer else BEHIND
            except Failed:
                state = DOWN
            worst = max(worst, state, key=STATES.index)
        return worst

    def mark(self, region: str, state: str) -> None:
        """Mark a region as ready, behind or down."""
        if self.states[region] != state:
            self.states[region] = state
            self.node.save(states=dict(self.states))
            now_ns, times = self.node.monotonic_ns(), (self._answered_ns, self._failed_ns)
            ago_ns = [
                now_ns - by_region_ns[region] if state == DOWN and region in by_region_ns else -1
                for by_region_ns in times
            ]
            self.node.emit(RegionMarked(region, state, self.settings.of, *ago_ns))

    def on_find(self, _: str, trips: Any) -> tuple[str, int]:
        """The best region for a user with these round trips, and the lifetime of that answer.

        Args:
            trips: pairs of a region and a round trip in ns.
        """
        trips_ns = dict(trips)
        best = min(
            self.states, key=lambda region: (STATES.index(self.states[region]), trips_ns.get(region, 1 << 62), region)
        )
        return best, self.settings.lifetime_ns

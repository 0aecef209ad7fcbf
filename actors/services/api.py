"""API servers that rate-limit each customer: locally on each server, through a central limiter, or both.

With several workloads, each workload is one customer. With a single workload each key is a customer, so give it
`keys: 1` to hold all its requests to one `rate`. In general, the customer is the part of a key before the first slash.
"""

from typing import Literal

from splitbrain.actors.flow import Busy, Failed
from splitbrain.actors.message import Value
from splitbrain.actors.services.cores import Cores, problems_of
from splitbrain.actors.services.limits import Limits, LimitSettings
from splitbrain.actors.services.overload.service import ProtectedService
from splitbrain.actors.settings import MS, DurationNs


class ApiSettings(LimitSettings, frozen=True):
    """The settings of API servers."""

    limit: Literal["none", "local", "shares", "central", "both"] = "none"  # where requests are counted
    without_limiter: Literal["open", "closed", "shares"] = "open"
    """The policy when the central limiter does not respond."""
    limiter_timeout_ns: DurationNs = 50 * MS  # how long to wait for the central limiter
    request_ns: DurationNs = 10 * MS  # CPU time of a request that is let through
    cores: int = 2  # requests that each server works on at once

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + problems_of(self.cores)


class Api(ProtectedService):
    """One API server."""

    settings_type = ApiSettings
    settings: ApiSettings

    @classmethod
    def needs_services(cls, settings: ApiSettings) -> tuple[str, ...]:
        return ("limiter",) if settings.limit in ("central", "both") else ()

    def start(self) -> None:
        self.cores = Cores(self, self.settings.cores)
        self.whole = Limits(self.settings)
        self.shares = Limits(self.settings, 1 / len(self.node.peers))

    async def on_read(self, key: str) -> Value:
        """Serve a request, or refuse it if its customer is over the limit."""
        if not await self.allows(key.partition("/")[0]):
            raise Busy("too-many-requests")
        await self.cores.work(self.settings.request_ns)
        return None

    async def allows(self, customer: str) -> bool:
        """Whether a customer may make one more request, by the setting `limit`."""
        limit, now_ns = self.settings.limit, self.node.monotonic_ns()
        if limit == "local":
            return self.whole.allow(customer, now_ns)
        if limit == "shares":
            return self.shares.allow(customer, now_ns)
        if limit == "both" and not self.whole.allow(customer, now_ns):
            return False  # over the limit on this server alone, so no call is needed
        return limit == "none" or await self.limiter_allows(customer)

    async def limiter_allows(self, customer: str) -> bool:
        """Call the central limiter; if the call fails, follow the policy `without_limiter`."""
        try:
            allowed = await self.call("limiter", "allow", customer, timeout_ns=self.settings.limiter_timeout_ns)
            return bool(allowed)
        except Failed:
            if self.settings.without_limiter == "shares":
                return self.shares.allow(customer, self.node.monotonic_ns())
            return self.settings.without_limiter == "open"

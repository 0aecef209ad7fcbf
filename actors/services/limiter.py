"""A central rate limiter: one server counts the requests of each customer, whichever server they came to."""

from splitbrain.actors.services.limits import Limits, LimitSettings
from splitbrain.actors.services.overload.service import ProtectedService


class Limiter(ProtectedService):
    """Asked before each request is served. A crash forgets the counts."""

    settings_type = LimitSettings
    settings: LimitSettings

    def start(self) -> None:
        self.limits = Limits(self.settings)

    def on_allow(self, key: str) -> bool:
        """Whether one more request of the customer `key` may pass."""
        return self.limits.allow(key, self.node.monotonic_ns())

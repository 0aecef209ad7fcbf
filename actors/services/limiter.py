"""A central rate limiter: one server counts each customer's requests across all API servers."""

from splitbrain.actors.services.limits import Limits, LimitSettings
from splitbrain.actors.services.overload.service import ProtectedService


class Limiter(ProtectedService):
    """API servers call it before serving a request. A crash loses the counts."""

    settings_type = LimitSettings
    settings: LimitSettings

    def start(self) -> None:
        self.limits = Limits(self.settings)

    def on_allow(self, key: str) -> bool:
        """Whether one more request of the customer `key` may pass."""
        return self.limits.allow(key, self.node.monotonic_ns())

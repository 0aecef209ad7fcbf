"""Retry storm: clients send unanswered operations again, and so increase the load that delays the answers."""

from splitbrain.actors.load import Load
from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.load_fault import LoadFault
from splitbrain.chaos.words import time_words


class RetryStorm(LoadFault, kw_only=True, frozen=True):
    """Make clients resend each open operation every `time`, for as long as it is open."""

    time_ns: DurationNs

    def problems(self) -> list[tuple[str, str]]:
        return [] if self.time_ns > 0 else [("time_ns", "the time between two retries must be above 0")]

    def load(self) -> Load:
        return Load(retry_after_ns=self.time_ns)

    def detail(self) -> str:
        return f"all sent again every {time_words(self.time_ns)}"

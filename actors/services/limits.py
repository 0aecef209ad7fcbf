"""Rate limits: the algorithms that decide which requests of a customer pass. The caller supplies the time.

A token bucket and GCRA decide every request alike; they differ in their state. A sliding window keeps the limit in
every window, wherever it begins. A fixed window is the classic mistake: where two windows meet, twice the limit passes
within a moment.
"""

from collections import deque
from collections.abc import Callable
from math import ceil
from typing import Literal, Protocol

from splitbrain.actors.services.overload.service import ProtectedSettings
from splitbrain.actors.settings import SECOND, Rate

DIGITS = 9  # decimals to round to before `int` or `ceil`: in floats, 98 * (1 / 49) is below 2


class Limit(Protocol):
    """The rate limit of one customer."""

    def allows(self, now_ns: int) -> bool:
        """Whether a request may pass now. If it may, it counts against the limit."""


class TokenBucket:
    """The bucket fills at `rate` and holds up to `burst` tokens; each request takes one.

    Tokens are stored as the time that they take to accumulate, so that sums are exact.
    """

    def __init__(self, rate: float, burst: int) -> None:
        self.token_ns = int(SECOND / rate)
        self.room_ns = self.full_ns = self.token_ns * burst  # the bucket's capacity, and its current level
        self.since_ns = 0

    def allows(self, now_ns: int) -> bool:
        self.full_ns = min(self.room_ns, self.full_ns + now_ns - self.since_ns)
        self.since_ns = now_ns
        if self.full_ns < self.token_ns:
            return False
        self.full_ns -= self.token_ns
        return True


class Gcra:
    """Stores only when the next request is due at an even rate. A request may be early by up to the burst.

    Source: ITU-T I.371, the generic cell rate algorithm as virtual scheduling.
    """

    def __init__(self, rate: float, burst: int) -> None:
        self.increment_ns = int(SECOND / rate)
        self.tolerance_ns = self.increment_ns * (burst - 1)
        self.due_ns = 0  # the theoretical arrival time

    def allows(self, now_ns: int) -> bool:
        if now_ns < self.due_ns - self.tolerance_ns:
            return False
        self.due_ns = max(now_ns, self.due_ns) + self.increment_ns
        return True


def window_of(rate: float) -> tuple[int, int]:
    """The shortest window of a second or more in which a rate allows a whole number of requests: (that number, ns)."""
    requests = max(1, ceil(round(rate, DIGITS)))
    return requests, round(requests * SECOND / rate)


class SlidingWindow:
    """Keeps the times of the requests that passed in the last window (see `window_of`). Ignores `burst`."""

    def __init__(self, rate: float, burst: int) -> None:
        self.most, self.window_ns = window_of(rate)
        self.times_ns: deque[int] = deque()

    def allows(self, now_ns: int) -> bool:
        while self.times_ns and self.times_ns[0] <= now_ns - self.window_ns:
            self.times_ns.popleft()
        if len(self.times_ns) >= self.most:
            return False
        self.times_ns.append(now_ns)
        return True


class FixedWindow:
    """A count that restarts with each window (see `window_of`). Ignores `burst`; twice the limit may pass at once."""

    def __init__(self, rate: float, burst: int) -> None:
        self.most, self.window_ns = window_of(rate)
        self.window = self.count = 0

    def allows(self, now_ns: int) -> bool:
        window = now_ns // self.window_ns
        if window != self.window:
            self.window, self.count = window, 0
        self.count += 1
        return self.count <= self.most


ALGORITHMS: dict[str, Callable[[float, int], Limit]] = {
    "token-bucket": TokenBucket,
    "gcra": Gcra,
    "sliding-window": SlidingWindow,
    "fixed-window": FixedWindow,
}


class LimitSettings(ProtectedSettings, frozen=True):
    """The settings of a service that limits its customers."""

    algorithm: Literal["token-bucket", "gcra", "sliding-window", "fixed-window"] = "token-bucket"
    rate: Rate = 100.0  # the limit per customer; a customer is a workload, or a key if there is only one workload
    burst: int = 10  # the requests allowed in a burst, with token-bucket and gcra

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.rate <= 0:
            problems.append(("rate", "a rate must be above 0"))
        if self.burst < 1:
            problems.append(("burst", "at least one request must be allowed"))
        return problems


class Limits:
    """The limits of all customers, each with its own count."""

    def __init__(self, settings: LimitSettings, share: float = 1.0) -> None:
        """`share` is this server's fraction of the rate and the burst, if several servers divide them."""
        self.algorithm = ALGORITHMS[settings.algorithm]
        self.rate = settings.rate * share
        self.burst = max(1, int(round(settings.burst * share, DIGITS)))
        self.customers: dict[str, Limit] = {}

    def allow(self, customer: str, now_ns: int) -> bool:
        """Whether a request of a customer may pass now."""
        limit = self.customers.get(customer)
        if limit is None:
            limit = self.customers[customer] = self.algorithm(self.rate, self.burst)
        return limit.allows(now_ns)

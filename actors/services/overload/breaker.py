"""A circuit breaker: a caller stops calling a service for a while if most calls to it fail.

It is closed while calls succeed. When most of the latest ones have failed it opens: calls are refused at once, which
spares the service the load and the caller the wait. After a cooldown it is half open: one call goes through, and its
outcome closes the breaker or opens it again.

Source: Nygard, "Release It!", 2007.
"""

from collections import defaultdict, deque

from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.overload.cure import Cure
from splitbrain.actors.settings import SECOND


class Circuit:
    """The breaker's state for one service."""

    def __init__(self, latest: int) -> None:
        self.is_closed = True
        self.since_ns = -1
        self.rests_until_ns = 0  # while open: the end of the cooldown
        self.failed = deque[bool](maxlen=latest)  # whether each of the latest calls failed


class Breaker(Cure):
    """A circuit breaker, with one circuit for each service that is called."""

    refusal = "breaker-open"

    def __init__(self, failures: int = 10, latest: int = 20, rest_ns: int = SECOND) -> None:
        """Create a breaker with all circuits closed.

        Args:
            failures: a circuit opens when this many of the `latest` calls have failed.
            rest_ns: the cooldown, for which it then stays open.
        """
        self.failures = failures
        self.rest_ns = rest_ns
        self.circuits = defaultdict[str, Circuit](lambda: Circuit(latest))

    def time_left_ns(self, service: str, asked: Asked | None, time_ns: int, now_ns: int) -> int:
        circuit = self.circuits[service]
        if circuit.is_closed:
            return time_ns
        if now_ns < circuit.rests_until_ns:
            return 0
        circuit.rests_until_ns = now_ns + time_ns  # half open: only this trial call passes until it ends
        return time_ns

    def heard(self, service: str, *, well: bool, took_ns: int, now_ns: int) -> None:
        circuit = self.circuits[service]
        if now_ns - took_ns <= circuit.since_ns:  # the call began before the last state change, so it is outdated
            return
        if circuit.is_closed:
            circuit.failed.append(not well)
            if circuit.failed.count(True) >= self.failures:
                self.change(circuit, closed=False, now_ns=now_ns)
        else:
            self.change(circuit, closed=well, now_ns=now_ns)

    def change(self, circuit: Circuit, *, closed: bool, now_ns: int) -> None:
        """Close a circuit, or open it for a cooldown."""
        circuit.is_closed, circuit.since_ns, circuit.rests_until_ns = closed, now_ns, now_ns + self.rest_ns
        circuit.failed.clear()

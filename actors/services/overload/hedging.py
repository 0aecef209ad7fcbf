"""Hedged requests: a call that takes longer than usual is sent to a second server too; the first answer counts.

It helps against single servers that are slow for a moment. Only calls that are slower than nearly all others are made
twice, so that it costs little. In an overload it does harm: all servers are slow, and get more to do.

Source: Dean and Barroso, "The Tail at Scale", Communications of the ACM 56 (2), 2013.
"""

from collections import defaultdict, deque

from splitbrain.actors.services.overload.cure import Cure

LATEST = 200  # calls from which the usual latency is estimated


class Hedging(Cure):
    """Hedges calls of functions that are safe to run twice. Latency is tracked per service and function."""

    def __init__(self, *functions: str, after: float = 0.95) -> None:
        """Hedge the calls of `functions`.

        Args:
            after: the quantile of recent latencies after which the second request is sent.
        """
        self.functions = functions
        self.after = after
        self.took_ns = defaultdict[tuple[str, str], deque[int]](lambda: deque(maxlen=LATEST))  # by service and function

    def call_ended(self, service: str, function: str, *, well: bool, took_ns: int, now_ns: int) -> None:
        if function in self.functions:
            self.took_ns[service, function].append(took_ns)

    def heard(self, service: str, *, well: bool, took_ns: int, now_ns: int) -> None:
        """Count a latency for each hedged function, e.g. to start with known latencies."""
        for function in self.functions:
            self.call_ended(service, function, well=well, took_ns=took_ns, now_ns=now_ns)

    def hedge_ns(self, service: str, function: str) -> int | None:
        took_ns = self.took_ns.get((service, function), ())
        if len(took_ns) < LATEST // 2:
            return None
        return sorted(took_ns)[min(int(len(took_ns) * self.after), len(took_ns) - 1)]

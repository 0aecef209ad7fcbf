"""Hedged requests: a call that takes longer than usual is sent to a second server too; the first answer counts.

It helps against single servers that are slow for a moment. Only calls that are slower than nearly all others are made
twice, so that it costs little. In an overload it does harm: all servers are slow, and get more to do.

Source: Dean and Barroso, "The Tail at Scale", Communications of the ACM 56 (2), 2013.
"""

from collections import defaultdict, deque

from splitbrain.actors.services.overload.cure import Cure

LATEST = 200  # calls from which the usual latency is estimated


class Hedging(Cure):
    """For calls of functions that may be done twice."""

    def __init__(self, *functions: str, after: float = 0.95) -> None:
        """Args:
        after: the share of calls that end without a second one.
        """
        self.functions = functions
        self.after = after
        self.took_ns = defaultdict[str, deque[int]](lambda: deque(maxlen=LATEST))  # by service

    def heard(self, service: str, *, well: bool, took_ns: int, now_ns: int) -> None:
        """See `Cure.heard`."""
        self.took_ns[service].append(took_ns)

    def hedge_ns(self, service: str, function: str) -> int | None:
        """See `Cure.hedge_ns`."""
        took_ns = self.took_ns[service]
        if function not in self.functions or len(took_ns) < LATEST // 2:
            return None
        return sorted(took_ns)[int(len(took_ns) * self.after)]

"""The rule of `recording.answers`, applied to each operation as it ends, so that it serves a running run too."""

from collections import Counter
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.recording.answers import RECENT_NS, SLOWER


class Due(NamedTuple):
    """An operation's client node, its function, when it should have been sent, and its workload."""

    node: NodeId
    function: str
    intended_ns: int
    workload: str = ""


class Answers:
    """Decides whether a reply is an answer, or was made possible by the heal at the run's end. Times are ns."""

    def __init__(self, until_ns: int) -> None:
        """`until_ns`: when clients stop sending, and all faults are healed."""
        self._until_ns = until_ns
        self._lasting: set[int] = set()  # the faults that were not healed before then
        self._injected_ns = 0  # of the last fault
        self._slowest_since_injection_ns: Counter[tuple[NodeId, str]] = Counter()
        self._slowest_at_end_ns: Counter[tuple[NodeId, str]] = Counter()

    def injected(self, fault: int, time_ns: int) -> None:
        """Record the injection of the fault with this number."""
        if time_ns < self._until_ns:
            self._lasting.add(fault)
            self._injected_ns = time_ns
            self._slowest_since_injection_ns.clear()

    def healed(self, fault: int, time_ns: int) -> None:
        """Record its heal."""
        if time_ns < self._until_ns:
            self._lasting.discard(fault)

    def latency_ns(self, due: Due, return_ns: int) -> int | None:
        """Record a reply. Returns its latency, or None if it is no answer."""
        users, took_ns = (due.node, due.function), return_ns - due.intended_ns
        since_injection, at_end = self._slowest_since_injection_ns, self._slowest_at_end_ns
        if return_ns > self._until_ns:
            is_late = self._lasting and took_ns > SLOWER * max(since_injection[users], at_end[users])
            return None if is_late else took_ns
        for slowest, from_ns in ((since_injection, self._injected_ns), (at_end, self._until_ns - RECENT_NS)):
            if due.intended_ns >= from_ns:
                slowest[users] = max(slowest[users], took_ns)
        return took_ns

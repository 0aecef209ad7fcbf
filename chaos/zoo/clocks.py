"""Mutants of the clocks behind the store `registers`."""

from splitbrain.actors.clocks.hybrid import HybridClock, Stamp
from splitbrain.actors.clocks.interval import Interval, IntervalClock
from splitbrain.actors.clocks.synced import SyncedClock
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.services.registers import Registers
from splitbrain.chaos.zoo.fact import Fact


class WithoutCounter(HybridClock):
    """A hybrid clock whose logical counter is always 0."""

    def tick(self) -> Stamp:
        self.latest = super().tick()._replace(counter=0)
        return self.latest


class ForgetsCounter(Registers):
    """Uses a hybrid clock without its counter: while a clock is behind, writes share a timestamp."""

    hybrid_type = WithoutCounter


class Credulous(HybridClock):
    """A hybrid clock that adopts any timestamp, however far ahead."""

    def receive(self, stamp: tuple[int, int, NodeId]) -> Stamp:
        return self._later_than(max(self.latest, Stamp(*stamp)))


class BelievesFarAhead(Registers):
    """Accepts any timestamp: a write from a clock an hour ahead wins for that hour."""

    hybrid_type = Credulous


class MeanError(IntervalClock):
    """An interval clock that reports half of its uncertainty."""

    def now(self) -> Interval:
        earliest_ns, latest_ns = super().now()
        off_ns = (latest_ns - earliest_ns) // 4
        return Interval(earliest_ns + off_ns, latest_ns - off_ns)


class WaitsForMean(Registers):
    """Commit-waits for the mean clock error instead of its bound: timestamps may be out of order."""

    interval_type = MeanError


class StepsBackClock(SyncedClock):
    """A synchronised clock that corrects its whole offset in one step, even backwards."""

    def correction_ns(self, missing_ns: int, passed_ns: int) -> int:
        return missing_ns


class StepsBack(Registers):
    """Sets a fast clock back: its new timestamps are lower than its earlier ones."""

    synced_type = StepsBackClock


class ForgetsDriftClock(SyncedClock):
    """A synchronised clock that assumes that it does not drift."""

    def __init__(self, node: Node, drift_ppm: int = 200) -> None:
        super().__init__(node, drift_ppm)
        self.drift_ppm = 0


class ForgetsDrift(Registers):
    """Keeps the error bound of the time server's last answer, however long ago that was."""

    synced_type = ForgetsDriftClock


REGISTERS: dict[str, type[Actor]] = {
    "forgets-counter": ForgetsCounter,
    "believes-far-ahead": BelievesFarAhead,
    "waits-for-mean": WaitsForMean,
    "steps-back": StepsBack,
    "forgets-drift": ForgetsDrift,
}

# Each needs a clock that is wrong in its own way, and has a run that shows it in tests/zoo/test_clock_mutants.py.
REGISTERS_FACTS = {
    "forgets-counter": Fact("causal order", "Kulkarni and others, 2014", hunted=False),
    "believes-far-ahead": Fact("bounded staleness", "Kulkarni and others, 2014", hunted=False),
    "waits-for-mean": Fact("linearizability", "Corbett and others, 2012, section 4.1.2", hunted=False),
    "steps-back": Fact("linearizability", "RFC 5905, section 11", hunted=False),
    "forgets-drift": Fact("linearizability", "Corbett and others, 2012, section 3", hunted=False),
}

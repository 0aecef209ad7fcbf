"""What a system claims to survive, and why not. Mixes, hunts, `explore` and plays all get their answer here.

A system declares `beyond_model`, `bounds`, `most_down` and `why_unsupported` (`actors/node.py`). They name a built-in
fault by its name in files, and a user's fault by the name of its class.

A schedule has faults, so it asks about those. An order has steps such as a late delivery or a restart, so it asks about
*effects*. A system rules an effect out by excluding one of its PLAIN_FAULTS. Excluding any other fault rules out only
that fault: a system that does not survive `region_outage` may still survive a restart.
"""

from collections.abc import Iterator, Mapping
from functools import cache
from typing import NamedTuple

from splitbrain.actors.fault_model import Bound, TimeLimited
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import Settings
from splitbrain.chaos.fault import Effect, Fault, outage_of
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.user_fault import acts_like
from splitbrain.cluster.user_class import short_name

PLAIN_FAULTS: Mapping[Effect, tuple[str, ...]] = {
    "delay": ("delay", "jitter", "reorder", "pause", "partition"),
    "loss": ("loss", "partition"),
    "duplicate": ("duplicate",),
    "restart": ("crash", "restart"),
}
"""Effect -> the faults that a system can't tell from an order with that effect."""


class WrongReason(TypeError):
    """The `why_unsupported` method of a user's system returned neither a text nor None."""


class DelayLimit(NamedTuple):
    """How far the clock may move in an order, in which any message or timer may wait for all of that time."""

    most_ns: int
    reason: str


class Tolerance(NamedTuple):
    """The fault model of a system with its settings."""

    system: type[Actor]
    settings: Settings
    beyond: bool = False  # `beyond_fault_model`: only what the system does not support at all is ruled out

    # faults

    def why_unsupported(self, fault: str) -> str | None:
        """Why a fault can't be injected; None if it can. Raises WrongReason, or what a user's method raises."""
        reason = self.system.why_unsupported(short_name(fault), self.settings)
        if not isinstance(reason, str | None):
            remedy = "return the reason as a string, or None for a supported fault"
            raise WrongReason(f"why_unsupported returns {reason!r}; {remedy}")
        if reason is None and self.system.supported_faults is None and _is_kind_of_crash(fault):
            reason = self.why_unsupported("crash")
        return reason or next(filter(None, map(self.why_unsupported, faults_like(fault))), None)

    def why_excluded(self, fault: str) -> str | None:
        """Why the system need not survive a fault of any strength, as a clause; None if it must, within `bounds`."""
        name = short_name(fault)
        if self.why_unsupported(name) is not None:
            return f"{self.system.__name__} does not support {name}"
        names = {name, "crash"} if _is_kind_of_crash(name) else {name}
        names.update(faults_like(name))
        if not names.isdisjoint(self.system.beyond_model) and not self.beyond:
            return f"{self.system.__name__} does not claim to survive {name}"
        return None

    def admits(self, name: str, fault: Fault) -> bool:
        """Whether a mix may have this fault, within `bounds`."""
        if fault.stops and not self.beyond and not set(PLAIN_FAULTS["restart"]).isdisjoint(self.system.beyond_model):
            return False
        return fault.lacks(self.system) is None and self.why_excluded(name) is None

    def bounds(self, fault: str | None = None) -> tuple[Bound, ...]:
        """The limits on the strength of one fault, or of all."""
        if self.beyond:
            return ()
        bounds = self.system.bounds(self.settings)
        return tuple(bound for bound in bounds if fault is None or bound.fault == short_name(fault))

    def most_down(self) -> int | None:
        """How many servers may be down at once; None for any number."""
        most = self.system.most_down(self.settings)
        return None if most is None or self.beyond else max(0, most)

    # orders

    def why_no_orders(self) -> str | None:
        """Why no order may be tried, as a clause. Every order lets messages overtake one another."""
        return self.why_excluded("reorder")

    def why_not(self, effect: Effect) -> str | None:
        """Why an order may not have an effect, as a clause; None if it may."""
        return next(filter(None, map(self.why_excluded, PLAIN_FAULTS[effect])), None)

    def delay_limit(self) -> DelayLimit | None:
        """The limit on the clock of an order; None if any delay must be survived."""
        if (reason := self.why_not("delay")) is not None:
            return DelayLimit(0, reason)
        limits = []
        for bound in self.bounds():
            is_time = bound.field.endswith("_ns")
            is_users = bound.fault not in FAULTS  # its class may be unknown here, so it is assumed to delay
            if bound.fault in PLAIN_FAULTS["delay"] or (is_users and is_time):
                most_ns = int(bound.most) if is_time else 0
                limits.append(DelayLimit(most_ns, self._why_bounded(bound)))
        if issubclass(self.system, TimeLimited) and not self.beyond:
            for most_ns, assumption in self.system.safe_until_ns(self.settings):
                limits.append(DelayLimit(most_ns, f"{self.system.__name__} assumes that {assumption}"))
        return min(limits, default=None)

    def why_timing_matters(self) -> str | None:
        """Which of its declarations says that its safety depends on time, as a clause; None if none does."""
        if (limit := self.delay_limit()) is not None:
            return limit.reason
        if "clock_drift" in self.system.beyond_model:
            return self.why_excluded("clock_drift")
        return next(map(self._why_bounded, self.bounds("clock_drift")), None)

    def limits(self) -> Iterator[str]:
        """A clause for each effect that the system need not survive in full."""
        if (limit := self.delay_limit()) is not None:
            yield limit.reason
        yield from filter(None, map(self.why_not, PLAIN_FAULTS))

    def unknown_faults(self) -> list[str]:
        """The names in `beyond_model` that are neither a built-in fault nor, with a capital letter, a class."""
        return [name for name in map(str, self.system.beyond_model) if name not in FAULTS and name.islower()]

    def _why_bounded(self, bound: Bound) -> str:
        return f"{self.system.__name__} does not claim to survive every {bound.fault} ({bound.because})"


def faults_like(name: str) -> list[str]:
    """The faults that a built-in one `acts_like`. A system that refuses or excludes one of them does so with it too."""
    return acts_like(FAULTS[name]) if name in FAULTS else []


@cache
def _is_kind_of_crash(name: str) -> bool:
    """Whether a built-in fault only stops its nodes in another way, so that a system excludes it along with `crash`."""
    if name == "crash" or name not in FAULTS:
        return False
    kind = FAULTS[name]
    return outage_of(kind) == "stop" and kind.is_plain_outage and not kind.loses_saved_data


def declares_any_timing(system: type[Actor]) -> bool:
    """Whether a class declares `safe_with_any_timing`. A method or a slot of that name declares nothing."""
    return system.safe_with_any_timing is True


def restricts_faults(system: type[Actor]) -> bool:
    """Whether a system may refuse any fault."""
    owner = next(base for base in system.__mro__ if "why_unsupported" in vars(base))
    return system.supported_faults is not None or owner is not Actor


def may_support(system: type[Actor], fault: str) -> bool:
    """Whether a system lists a fault as supported, or has no list. Its settings may still rule the fault out."""
    return system.supported_faults is None or fault in system.supported_faults

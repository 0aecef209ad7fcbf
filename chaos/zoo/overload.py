"""Mutants of the mitigations for overload and for hot keys."""

from splitbrain.actors.caller import Slot
from splitbrain.actors.node import Actor
from splitbrain.actors.retry_budget import RetryBudget
from splitbrain.actors.service_caller import Asked
from splitbrain.actors.services.hot_keys.likes import CURES as HOT_KEY_CURES
from splitbrain.actors.services.hot_keys.likes import Likes, Salted
from splitbrain.actors.services.overload.breaker import Breaker, Circuit
from splitbrain.actors.services.overload.codel import INTERVAL_NS, TARGET_NS, RequestCodel
from splitbrain.actors.services.overload.deadlines import Deadlines
from splitbrain.actors.services.overload.engine import ProtectedEngine
from splitbrain.actors.services.overload.service import CURES
from splitbrain.actors.services.web import Web
from splitbrain.chaos.zoo.fact import Fact


class StaysOpen(Breaker):
    """A circuit breaker that never closes again."""

    def change(self, circuit: Circuit, *, closed: bool, now_ns: int) -> None:
        super().change(circuit, closed=False, now_ns=now_ns)


class BreakerStaysOpen(Web):
    """Never closes a breaker again: a service that has recovered gets one call a second."""

    cures = {**CURES, "breaker": lambda _: StaysOpen()}


class HalfOpenForAll(Breaker):
    """A circuit breaker that admits every call while it is half-open."""

    def time_left_ns(self, service: str, asked: Asked | None, time_ns: int, now_ns: int) -> int:
        circuit = self.circuits[service]
        return time_ns if circuit.is_closed or now_ns >= circuit.rests_until_ns else 0


class BreakerOpensWide(Web):
    """Lets all calls through a half-open breaker instead of one: the service is overloaded again."""

    cures = {**CURES, "breaker": lambda _: HalfOpenForAll()}


class MeasuredAnew(Deadlines):
    """Deadline propagation that gives each call its full time-out unless the deadline has passed."""

    def time_left_ns(self, service: str, asked: Asked | None, time_ns: int, now_ns: int) -> int:
        return time_ns if super().time_left_ns(service, asked, time_ns, now_ns) > 0 else 0


class DeadlineMeasuredAnew(Web):
    """Gives each call its full time again, though the caller of the request has less."""

    cures = {**CURES, "deadlines": lambda _: MeasuredAnew()}


class LongestWaitCodel(RequestCodel):
    """CoDel that tracks the longest wait of each interval."""

    longest_ns = 0

    def drops(self, asked: Asked, now_ns: int) -> bool:
        waited_ns = now_ns - asked.came_ns
        if now_ns >= self.until_ns:
            self.is_overloaded = self.longest_ns > TARGET_NS
            self.until_ns, self.longest_ns = now_ns + INTERVAL_NS, 0
        self.longest_ns = max(self.longest_ns, waited_ns)
        return self.is_overloaded and waited_ns > 2 * TARGET_NS


class CodelFearsBursts(Web):
    """Judges by the longest wait of an interval instead of the shortest: every burst counts as an overload."""

    cures = {**CURES, "codel": lambda _: LongestWaitCodel()}


class Undrained(ProtectedEngine):
    """An engine that hands out a new retry budget every time."""

    def budget_of(self, slot: Slot) -> RetryBudget:
        return RetryBudget(1.0)


class BudgetNeverSpent(Web):
    """Checks its retry budget, but never spends it."""

    engine_type = Undrained


class RefusesCopies(ProtectedEngine):
    """An engine that replies with a definite error when it drops a copy of a request."""

    def drop(self, asked: Asked) -> None:
        asked.copies = None
        self.answer(asked, None, "busy: overloaded")


class RefusesWhatIsDone(Web):
    """Drops a copy of a request from its queue and replies that nothing was done: but another copy was executed."""

    engine_type = RefusesCopies


class SaltedInSilence(Salted):
    """Key salting that does not notify the key's home shard."""

    async def like(self, key: str) -> None:
        if key in self.likes.hot:
            self.salted.add(key)
        await super().like(key)


class SaltsInSilence(Likes):
    """Counts a hot key on all shards without notifying its home shard: readers query only that shard."""

    hot_key_cures = {**HOT_KEY_CURES, "salt": SaltedInSilence}


WEB: dict[str, type[Actor]] = {
    "breaker-stays-open": BreakerStaysOpen,
    "breaker-opens-wide": BreakerOpensWide,
    "deadline-measured-anew": DeadlineMeasuredAnew,
    "codel-fears-bursts": CodelFearsBursts,
    "budget-never-spent": BudgetNeverSpent,
    "refuses-what-is-done": RefusesWhatIsDone,
}
LIKES: dict[str, type[Actor]] = {"salts-in-silence": SaltsInSilence}

RELEASE_IT = "Nygard, Release It!, 2007"

WEB_FACTS = {
    "breaker-stays-open": Fact("availability", RELEASE_IT, hunted=False),
    "breaker-opens-wide": Fact("availability", RELEASE_IT, hunted=False),
    "deadline-measured-anew": Fact("availability", "Site Reliability Engineering, 2016, chapter 22", hunted=False),
    "codel-fears-bursts": Fact("availability", "RFC 8289, section 3", hunted=False),
    "budget-never-spent": Fact("availability", "gRPC's proposal A6", hunted=False),
    "refuses-what-is-done": Fact("reads show what was written", "general knowledge", hunted=False),
}
LIKES_FACTS = {"salts-in-silence": Fact("reads see acknowledged writes", "general knowledge", hunted=False)}

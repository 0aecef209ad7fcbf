"""Draws the faults of servers in virtual time: a few scenarios in a row, and reactions to elections and restarts.

A run costs seconds, so each scenario aims at a moment at which servers are known to go wrong. Their time-outs are not
known, so outages last from a second to half of the run. Only the file's kinds of faults are used.
Among several services, each scenario hits one in which it can happen.

Steps keep targets such as `leader`, and have names, which fix their random streams. So a step means the same after the
shrinker has removed others, in real time, and for another release of the server.
"""

import copy
from collections.abc import Callable, Iterable, Iterator
from random import Random
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.fault import STOPS, Outage
from splitbrain.chaos.fault_groups import ADD_UP
from splitbrain.chaos.faults.power_loss import PowerLoss
from splitbrain.chaos.roles import ServiceRoles
from splitbrain.chaos.targets import LEADER_WORDS, TELLER
from splitbrain.chaos.user_fault import acts_like
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt import strength
from splitbrain.experiments.tools.search.hunt.reached import Moment
from splitbrain.experiments.tools.search.hunt.search_space import Kind, SearchSpace, drawn, log_uniform

FREE_TARGETS = (*strength.ROLES, *LEADER_WORDS, "all")  # a scenario may replace these, and no others

ENABLED = 0.8  # probability that a run uses a kind of fault
PERMANENT = 0.25  # probability of each fault that the file keeps active throughout
OVERLAP = 0.25  # probability that the next scenario begins before one has ended
REACTION = 0.3  # probability of each reaction
BY_ROLE = 0.85  # probability that a run aims at roles; a probe may never name a leader
ONE_WAY = 0.2  # probability that an aimed partition cuts one direction only
TORN = 0.3  # probability that an aimed loss of power keeps some of the unsynced blocks
IN_SYNC = 0.3  # probability that a reaction which stops a server waits for its next sync
AT_ONCE = 0.8  # probability that a continued run has a fault right at the moment from which it goes on


class TimedFault(NamedTuple):
    """A fault of a scenario."""

    after_ns: int  # since the scenario began
    step: dict[str, Any]  # without its times
    lasts_ns: int  # 0 for a momentary fault


class FaultDraws:
    """Draws the parts of one run's scenarios."""

    def __init__(self, kinds: list[Kind], rng: Random, safety_ns: int, *, servers: int, elects: bool) -> None:
        self.kinds, self.rng, self.safety_ns, self.servers = kinds, rng, safety_ns, servers
        self.elects = elects and servers > 1
        self.leader, self.follower = ("leader", "follower") if self.elects else ("random", "random")
        self.unit_ns = min(SECOND, safety_ns // 4)
        self.aimable = [kind for kind in kinds if _target_of(kind)[0] in FREE_TARGETS]
        self.outages, self.stops = self.causing(*STOPS, "pause", "cut"), self.causing(*STOPS)
        self.node = ""  # in a continued run: the server that has shown something new
        self.services: tuple[ServiceRoles, ...] = ()  # none if there is only one
        self.service = ""  # the one that these draws hit

    def by_service(self) -> Iterator[FaultDraws]:
        """The draws within each service, in random order."""
        if not self.services:
            yield self
        for name, servers, has_roles in self.rng.sample(self.services, len(self.services)):
            if kinds := [kind for kind in self.kinds if kind not in self.aimable or _target_of(kind)[2] in ("", name)]:
                draws = FaultDraws(kinds, self.rng, self.safety_ns, servers=servers, elects=self.elects and has_roles)
                draws.node, draws.service = self.node, name
                yield draws

    def of(self, kind: Kind) -> str:
        """The suffix that restricts a target or a condition to the file's service, or else to the drawn one."""
        service = _target_of(kind)[2] or self.service
        return f" of {service}" if service else ""

    def causing(self, *outages: Outage) -> list[Kind]:
        """The aimable kinds that declare one of these outages."""
        return [kind for kind in self.aimable if kind.outage in outages]

    def acting_like(self, fault: str) -> list[Kind]:
        """The aimable kinds of a built-in fault, and of the user's faults that name it in `acts_like`."""
        return [kind for kind in self.aimable if fault in (kind.fault, *acts_like(kind.fault_type))]

    def for_all(self, kinds: list[Kind]) -> list[Kind]:
        """Those of these kinds that may hit all servers at once."""
        return [kind for kind in kinds if kind.may_hit_all and kind.step.get("max_affected", "all") == "all"]

    def aimed(self, kinds: list[Kind], target: str) -> dict[str, Any]:
        """A step of one of these kinds on a target, within its service. The file's own `all` spans all services."""
        kind = self.rng.choice(kinds)
        of = "" if target == self.node or target == kind.target == "all" else self.of(kind)
        settings = kind.settings | {str(kind.target_key): f"{target}{of}"}
        if kind.outage == "cut" and self.rng.random() < ONE_WAY and strength.has_direction(kind.fault_type):
            settings.setdefault("direction", self.rng.choice(("in", "out")))
        if issubclass(kind.fault_type, PowerLoss) and self.rng.random() < TORN:
            settings.setdefault("lose", "part")
        step = copy.deepcopy(kind.with_settings(settings))
        if kind.fault_type.takes_down and kind.may_hit_all:
            step.setdefault("max_affected", "all")
        return step

    def short_ns(self) -> int:
        """A time that most failure detectors miss."""
        return int(self.unit_ns * log_uniform(self.rng, 0.05, 1))

    def long_ns(self) -> int:
        """A time in which the other servers may take over."""
        return int(log_uniform(self.rng, 2 * self.unit_ns, self.safety_ns * 2 / 3))

    def any_ns(self) -> int:
        return self.rng.choice((self.short_ns, self.long_ns))()


def _target_of(kind: Kind) -> tuple[str, str, str]:
    """A kind's target, split around " of "."""
    return str(kind.target).partition(" of ")


def single(draws: FaultDraws) -> Iterator[TimedFault]:
    """Any of the file's faults, with a new strength and length."""
    kind = draws.rng.choice(draws.kinds)
    lasts_ns = max(draws.unit_ns, int((kind.lasts_ns or 0) * log_uniform(draws.rng, 0.5, 2)))
    of = f" of {draws.service}" if draws.service and not kind.fault_type.asks else ""  # it may not take the command
    aims = (
        draws.leader + of,
        draws.follower + of,
        f"random{of}" if of and draws.servers < 3 else f"random minority{of}",
    )
    yield TimedFault(0, drawn(kind, aims, draws.rng), 0 if kind.fault_type.is_momentary else lasts_ns)


def old_leader(draws: FaultDraws) -> Iterator[TimedFault]:
    """The leader is cut off or paused until another may have taken over, and may still think that it leads."""
    if (kinds := 3 * draws.causing("cut") + draws.causing("pause")) and draws.servers > 1:
        yield TimedFault(0, draws.aimed(kinds, draws.leader), max(draws.long_ns(), draws.long_ns()))


def failover(draws: FaultDraws) -> Iterator[TimedFault]:
    """The leader is down until another may have taken over."""
    if draws.stops and draws.servers > 1:
        yield TimedFault(0, draws.aimed(draws.stops, draws.leader), draws.long_ns())


def many_leaders(draws: FaultDraws) -> Iterator[TimedFault]:
    """Leaders fail one after another. What a follower has got wrong may only show once it leads."""
    if draws.outages and draws.servers > 1:
        kinds, after_ns = [draws.rng.choice(draws.outages)], 0
        away_ns = min(draws.long_ns(), draws.long_ns())
        for _ in range(draws.rng.randint(2, 4)):
            yield TimedFault(after_ns, draws.aimed(kinds, draws.leader), away_ns)
            after_ns += away_ns + draws.short_ns()


def quick_restart(draws: FaultDraws) -> Iterator[TimedFault]:
    """The leader is back before the others miss it."""
    if draws.stops:
        yield TimedFault(0, draws.aimed(draws.stops, draws.leader), draws.short_ns())


def catch_up(draws: FaultDraws) -> Iterator[TimedFault]:
    """A follower falls behind, and the leader fails as it returns."""
    if draws.outages and draws.servers > 1:
        away_ns = draws.long_ns()
        yield TimedFault(0, draws.aimed(draws.outages, draws.follower), away_ns)
        after_ns = away_ns + draws.rng.choice((-1, 1, 2)) * draws.short_ns()
        yield TimedFault(after_ns, draws.aimed(draws.outages, draws.leader), draws.any_ns())


def mid_sync(draws: FaultDraws) -> Iterator[TimedFault]:
    """Servers stop in the middle of a sync."""
    if draws.stops:
        kinds = draws.acting_like("power_loss") or draws.stops
        target = draws.rng.choice((draws.leader, draws.follower, "all"))
        if target == "all" and (for_all := [kind for kind in kinds if kind.may_hit_all]):
            step = draws.aimed(for_all, target)
        else:
            step = draws.aimed(kinds, draws.leader if target == "all" else target)
        yield TimedFault(0, {"during": "sync", **step}, draws.short_ns())


def all_down(draws: FaultDraws) -> Iterator[TimedFault]:
    """All servers stop at once. Their disks may be slow before, and the others may have to go on without one."""
    stops = draws.stops + 3 * draws.acting_like("power_loss")  # only now can no peer make up for a missing sync
    if not (stops := draws.for_all(stops)):
        return
    stops, after_ns = [draws.rng.choice(stops)], 0
    if (slow := draws.acting_like("slow_fsync")) and draws.rng.random() < 0.5:
        after_ns = draws.unit_ns
        yield TimedFault(0, draws.aimed(slow, "not leader" if draws.elects else "all"), after_ns + draws.short_ns())
    if draws.servers > 1 and draws.rng.random() < 0.5:
        last = draws.rng.choice((draws.leader, draws.follower))
        yield TimedFault(after_ns, draws.aimed(stops, last), draws.long_ns())
    yield TimedFault(after_ns, draws.aimed(stops, "all"), draws.short_ns())


def late_return(draws: FaultDraws) -> Iterator[TimedFault]:
    """All servers stop, and go on without one. Their leader fails just before it returns, so it can't be repaired."""
    if (stops := draws.for_all(draws.stops)) and draws.servers > 2:
        stops, away_ns = [draws.rng.choice(stops)], draws.long_ns()
        yield TimedFault(0, draws.aimed(stops, draws.rng.choice((draws.leader, draws.follower))), away_ns)
        yield TimedFault(0, draws.aimed(stops, "all"), draws.short_ns())
        yield TimedFault(away_ns - draws.short_ns() // 4, draws.aimed(draws.outages, draws.leader), draws.long_ns())


def at_once(draws: FaultDraws) -> Iterator[TimedFault]:
    """Servers fail right after something new. A wrong state may only show in a recovery, or after a failover."""
    aim = draws.rng.choices(("server", "leader", "all"), (2, 2, 1))[0]
    if aim == "all" and (stops := draws.for_all(draws.stops)):
        if draws.servers > 2 and draws.rng.random() < 0.5:
            yield from late_return(draws)
        else:
            yield TimedFault(0, draws.aimed(stops, "all"), draws.short_ns())
    elif aim == "leader" and draws.outages and draws.servers > 1:
        yield TimedFault(0, draws.aimed(draws.outages + draws.stops, draws.leader), draws.long_ns())
    elif kinds := draws.outages + 2 * draws.stops:
        kind = draws.rng.choice(kinds)
        target = "random" if _target_of(kind)[1] else draws.node  # it may be of another service
        yield TimedFault(0, draws.aimed([kind], target), draws.any_ns())


Scenario: TypeAlias = Callable[[FaultDraws], Iterator[TimedFault]]

SCENARIOS: dict[Scenario, int] = {
    old_leader: 4,
    mid_sync: 2,
    all_down: 2,
    catch_up: 2,
    quick_restart: 1,
    failover: 1,
    many_leaders: 2,
    single: 4,
    late_return: 2,
}
"""Scenario -> its weight. A scenario yields nothing if the file lacks its faults."""


def server_faults(space: SearchSpace, seed: int, safety_ns: int, servers: int) -> Iterator[dict[str, Any]]:
    """The steps of one run. They end by `safety_ns`, unless they have to wait for a sync."""
    rng = stream(seed, "hunt", "scenarios")
    kinds, recurring = _kinds_of(space, servers)
    steps = [
        {"name": "permanent", "at": "0s", **drawn(kind, ("random",), rng), "for": whole_ms_text(safety_ns)}
        for kind in kinds
        if kind not in recurring and (not recurring or rng.random() < PERMANENT)
    ]
    if draws := _draws_of(space, rng, safety_ns, servers):
        first = list(SCENARIOS)[seed % len(SCENARIOS)]  # in turns, so that a few runs try each on a healthy cluster
        times_ns = range(int(draws.unit_ns * rng.uniform(0.5, 2)), safety_ns)
        steps += (*_scenarios(draws, times_ns, first), *_reactions(next(draws.by_service())))
    return _numbered(steps, 1)


def further_faults(
    space: SearchSpace, rng: Random, prefix: list[dict[str, Any]], moment: Moment, *, end_ns: int, servers: int
) -> Iterator[dict[str, Any]]:
    """The steps that follow those of `prefix`, between a moment of their run and `end_ns`."""
    if not (draws := _draws_of(space, rng, space.duration_ns - space.calm_ns, servers)):
        return iter(())
    draws.node = moment.node
    first, wait_ns = (at_once, 0) if rng.random() < AT_ONCE else (None, draws.short_ns())
    used = {key for step in prefix for key in step if key in ADD_UP}
    steps = _scenarios(draws, range(moment.time_ns + MS + wait_ns, end_ns), first, used)
    numbers = (step.get("name", "").rpartition("-")[2] for step in prefix)
    return _numbered(steps, 1 + max((int(number) for number in numbers if number.isdecimal()), default=0))


def _kinds_of(space: SearchSpace, servers: int) -> tuple[list[Kind], list[Kind]]:
    """The kinds that suit so many servers, and those of them that may come and go."""
    kinds = [kind for kind in space.safe if servers > 1 or kind.outage != "cut"]
    return kinds, [kind for kind in kinds if kind.weight or kind.fault_type.is_momentary or kind.outage]


def _draws_of(space: SearchSpace, rng: Random, safety_ns: int, servers: int) -> FaultDraws | None:
    """The draws of one run, with some of the kinds; None if it can have no scenario."""
    _, recurring = _kinds_of(space, servers)
    if not recurring or safety_ns < 4 * MS:
        return None
    enabled = [kind for kind in recurring if rng.random() < ENABLED] or recurring
    draws = FaultDraws(enabled, rng, safety_ns, servers=servers, elects=space.elects and rng.random() < BY_ROLE)
    draws.services = space.services
    return draws


def _numbered(steps: Iterable[dict[str, Any]], first: int) -> Iterator[dict[str, Any]]:
    """The steps with unique names. The fault of a reaction gets one too, since only that is recorded."""
    for number, step in enumerate(steps, first):
        step["name"] += f"-{number}"
        if "when" in step:
            step["sequence"][-1]["name"] = f"{step['name']}a"
        yield step


def _scenarios(
    draws: FaultDraws, times_ns: range, first: Scenario | None, used: Iterable[str] = ()
) -> Iterator[dict[str, Any]]:
    """Scenarios in a row, within these times. `used` has the faults of `ADD_UP` that the run has already."""
    rng, used, begin_ns, end_ns = draws.rng, set(used), times_ns.start, times_ns.stop
    while begin_ns + draws.unit_ns < end_ns:
        scenario, first = first or rng.choices(list(SCENARIOS), list(SCENARIOS.values()))[0], None
        if not (faults := next(filter(None, map(list, map(scenario, draws.by_service()))), None)):
            continue
        for after_ns, step, lasts_ns in faults:
            at_ns = begin_ns + after_ns
            if at_ns + MS < end_ns and used.isdisjoint(step):
                length = {"for": whole_ms_text(min(lasts_ns, end_ns - at_ns))} if lasts_ns else {}
                yield {"name": scenario.__name__, "at": whole_ms_text(at_ns), **step, **length, "allow_empty": True}
                used |= step.keys() & ADD_UP
        length_ns = max(fault.after_ns + fault.lasts_ns for fault in faults)
        if rng.random() < OVERLAP:
            begin_ns += int(length_ns * rng.uniform(0.2, 1))
        else:  # servers that never recover acknowledge nothing that they could lose
            begin_ns += length_ns + int(draws.unit_ns * rng.uniform(1, 4))


def _reactions(draws: FaultDraws) -> Iterator[dict[str, Any]]:
    """Steps that hit a leader soon after its election, and a server soon after its restart."""
    for name, condition, kinds in (
        ("new_leader", "leader changes", draws.outages if draws.elects else []),
        ("recovery", "node recovers", draws.stops),
    ):
        if kinds and draws.rng.random() < REACTION:
            kind, wait_ns, lasts_ns = draws.rng.choice(kinds), draws.short_ns(), draws.any_ns()
            step = draws.aimed([kind], TELLER)
            if kind.outage in STOPS and draws.rng.random() < IN_SYNC:  # of a repaired log, say, or a received snapshot
                step, wait_ns = {"during": "sync", **step}, 0
            yield {
                "name": name,
                "when": f"{condition}{draws.of(kind)}",
                "count": draws.rng.randint(1, 2),
                "timeout": whole_ms_text(draws.safety_ns - wait_ns - lasts_ns),
                "sequence": [
                    {"wait": whole_ms_text(wait_ns)},
                    {**step, "for": whole_ms_text(lasts_ns), "allow_empty": True},
                ],
            }


def whole_ms_text(time_ns: int) -> str:
    """A duration for a step: rounded down to milliseconds, and at least one."""
    return duration_text(max(MS, time_ns // MS * MS))

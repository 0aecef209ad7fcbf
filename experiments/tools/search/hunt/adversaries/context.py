"""What adversaries know of a run, and the functions with which they build steps."""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.settings import MS
from splitbrain.chaos.effects import effects_of
from splitbrain.chaos.fault import Fault, outage_of
from splitbrain.chaos.fault_groups import PLAIN_CRASHES
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.restart import Restart
from splitbrain.chaos.faults.surge import Surge
from splitbrain.chaos.user_fault import fault_named
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt import strength
from splitbrain.experiments.tools.search.hunt.search_space import Kind, SearchSpace, fault_key, log_uniform

Step: TypeAlias = dict[str, Any]
Adversary: TypeAlias = "Callable[[AdversaryContext], Iterator[Step]]"

LEADS, VOTES, CHANGED = "node leads", "node follows", "each MembersChanged"
OFTEN = 40  # maximum number of times that an adversary reacts in a run
LEADERS_DISK = 0.7  # probability that the slow disk is the new leader's, if there are leaders
REACT_TARGETS = ("teller", "teller", "teller", "leader", "not teller", "random")
"""Targets for `react`: most often the server that emitted the event."""
SOON_NS = (MS // 10, MS)  # no longer than a message takes
JUST_ELECTED_NS = (MS // 2, 8 * MS)
AT_WORK_NS = (8 * MS, 80 * MS)
TIMEOUT_NS = (160 * MS, 500 * MS)  # about as long as it takes to suspect a leader
TERM_NS = (200 * MS, 800 * MS)  # about as long as it takes to suspect a leader and elect another
RESTS_NS = (MS, 700 * MS)  # pause before an adversary waits for the next event


class AdversaryContext(NamedTuple):
    """What an adversary knows of its run, and its random stream. Adversaries take it as the parameter `scene`."""

    space: SearchSpace
    rng: Random
    safety_ns: int  # end of the safety phase, in which faults are injected; recovery follows
    servers: tuple[str, ...]  # their names

    def kinds(self, *faults: type[Fault]) -> list[Kind]:
        """The file's faults of these classes."""
        return [kind for kind in self.space.safe if kind.weight and issubclass(kind.fault_type, faults)]

    def like(self, *faults: type[Fault]) -> list[Kind]:
        """The file's faults of these classes, and those that declare the same kind of outage."""
        return [kind for kind in self.kinds(Fault) if is_like(kind, faults)]

    def aimable(self, *faults: type[Fault]) -> list[Kind]:
        """The faults `like` these, and the user's other ones with the same effects, that can be aimed at any server."""
        effects = {effect for fault in faults for effect in effects_of(fault)}
        others = (kind for kind in self.kinds(Fault) if ":" in kind.fault and kind.outage is None)
        own = [kind for kind in others if effects & set(effects_of(kind.fault_type))]
        return [kind for kind in (*self.like(*faults), *own) if target_of(kind) is not None]

    def stops(self, *faults: type[Fault]) -> list[Kind]:
        """The file's faults, `like` these, that can stop exactly the servers that a script names, however many."""
        return [kind for kind in self.like(*faults or (Crash,)) if kind.fault in PLAIN_CRASHES or _stops_any(kind)]

    def stop(self, nodes: str | list[str]) -> Step:
        """The step that stops these servers. It uses the file's fault: a system may survive `kill`, but no `crash`."""
        kinds = self.stops()
        if not kinds or any(kind.fault == "crash" for kind in kinds):
            return {"crash": {"nodes": nodes}}
        return aimed(kinds[0], nodes)

    def restart(self, nodes: str | list[str], down_ns: int) -> Step:
        """The step that stops these servers for a moment, with the file's fault, however many others are down."""
        kinds = self.stops(Crash, Restart)
        if not kinds or any(kind.fault in PLAIN_CRASHES for kind in kinds):
            return {"restart": {"nodes": nodes, "down": duration_text(down_ns)}, "max_affected": "all"}
        return lasting(aimed(kinds[0], nodes), down_ns)

    def choice(self, kinds: list[Kind]) -> Kind:
        return self.rng.choices(kinds, [kind.weight for kind in kinds])[0]

    def time_ns(self, least_ns: int, most_ns: int) -> int:
        """A log-uniform random time, at most the length of the safety phase."""
        drawn_ns = min(round(log_uniform(self.rng, least_ns, most_ns)), self.safety_ns)
        return max(MS // 10, strength.rounded(drawn_ns))

    def until(self, taken_ns: int) -> str:
        """The latest time at which a step of this length may begin."""
        return duration_text(max(MS, self.safety_ns - taken_ns))

    def told(self) -> str:
        """Draw an event to react to."""
        return self.rng.choice(self.space.answers)

    def promised(self) -> str:
        """Draw a system-specific event, such as a commit; if the file names none, any event to react to."""
        return self.rng.choice([event for event in self.space.answers if event.startswith("each ")] or [self.told()])

    def elected(self) -> str:
        """The event of winning an election; for a system without elections, a drawn event."""
        return LEADS if self.space.elects else self.told()


def is_like(kind: Kind, faults: tuple[type[Fault], ...]) -> bool:
    """Whether a fault is of one of these classes, or declares the same kind of outage as one of them.

    The outage of a region is not like that of a server, because adversaries count on the other servers.
    """
    is_same_outage = kind.outage is not None and kind.outage in map(outage_of, faults)
    return issubclass(kind.fault_type, faults) or (is_same_outage and kind.target_key != "region")


def _stops_any(kind: Kind) -> bool:
    return kind.may_hit_all and kind.target in (*strength.ROLES, "all")


def crowd(scene: AdversaryContext, when: str, factors: tuple[int, int] = (80, 200)) -> Iterator[Step]:
    """A short surge of client requests after each event `when`, if the file has surges."""
    for kind in scene.kinds(Surge)[:1]:
        step = {kind.fault: {"factor": round(log_uniform(scene.rng, *factors))}}
        yield from reacting(scene, when, step, SOON_NS, (10 * MS, 20 * MS), rests_ns=SOON_NS)


def reacting(
    scene: AdversaryContext,
    when: str,
    step: Step,
    waits_ns: tuple[int, int],
    lasts_ns: tuple[int, int],
    *,
    rests_ns: tuple[int, int] = RESTS_NS,
) -> Iterator[Step]:
    """Inject `step` after each event `when`, provided that it ends within the safety phase.

    The delay, the length and the pause afterwards are drawn once from the ranges `waits_ns`, `lasts_ns` and `rests_ns`.
    """
    wait_ns, last_ns, rest_ns = (scene.time_ns(*span) for span in (waits_ns, lasts_ns, rests_ns))
    yield {
        "when": when,
        "count": OFTEN,
        "timeout": scene.until(wait_ns + last_ns),
        "sequence": [{"wait": duration_text(wait_ns)}, lasting(step, last_ns), {"wait": duration_text(rest_ns)}],
    }


def timed(time_ns: int, step: Step) -> Step:
    """The step, scheduled at this time of the run. Its target may match no server."""
    return {"at": duration_text(time_ns), **step, "allow_empty": True}


def lasting(step: Step, lasts_ns: int) -> Step:
    """The step with this duration. Its target may match no server.

    It ignores how many servers are down, unless they lose their data.
    """
    kind = fault_named(str(fault_key(step)))
    result = {**step, "allow_empty": True}
    if kind.takes_down and not kind.loses_saved_data:
        result["max_affected"] = "all"
    return result if kind.is_momentary else {**result, "for": duration_text(lasts_ns)}


def removal(names: str | list[str]) -> Step:
    """The step that removes these members, however many servers are down."""
    return {"remove_node": {"nodes": names}, "max_affected": "all"}


def target_of(kind: Kind) -> str | None:
    """The key of the fault's target setting; None if the fault can't be aimed at any chosen server."""
    return kind.target_key if kind.target in strength.ROLES else None


def aimed(kind: Kind, target: str | list[str]) -> Step:
    """The kind's step, aimed at this target or these targets."""
    assert kind.target_key is not None, "only such kinds are aimed"
    return kind.with_settings({kind.target_key: target})

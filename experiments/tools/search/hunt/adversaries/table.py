"""The general adversaries, the table of all adversaries, and the themes that combine them.

Faults at random times seldom hit the moment just after a vote, an election or a commit. Each adversary tests one kind
of guarantee: of a leader, of a disk, or of overlapping quorums. Adversaries use only roles, the events that the file
names under `answers`, and the file's faults, though many script one scenario of membership changes. The target `teller`
is the node that emitted the event.
"""

from collections.abc import Collection, Iterator
from typing import TypeAlias

from splitbrain.actors.settings import MS
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.fault_groups import ADD_UP
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.delay import Delay
from splitbrain.chaos.faults.half_open import HalfOpen
from splitbrain.chaos.faults.loss import Loss
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.remove_node import RemoveNode
from splitbrain.chaos.faults.reorder import Reorder
from splitbrain.chaos.faults.restart import Restart
from splitbrain.chaos.faults.slow_fsync import SlowFsync
from splitbrain.chaos.operator_step import OperatorStep
from splitbrain.chaos.roles import meant_by_role
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt import strength
from splitbrain.experiments.tools.search.hunt.adversaries.absent_members import (
    add_at_return,
    add_to_stale,
    change_behind_substitute,
    change_in_absence,
    change_plans,
    fail_after_join,
    recall_removed,
    remove_all_apart,
    remove_unreachable,
    replace_removed,
    replace_removed_apart,
    restart_at_return,
    undo_join,
)
from splitbrain.experiments.tools.search.hunt.adversaries.context import (
    AT_WORK_NS,
    CHANGED,
    JUST_ELECTED_NS,
    LEADERS_DISK,
    LEADS,
    OFTEN,
    REACT_TARGETS,
    SOON_NS,
    TERM_NS,
    TIMEOUT_NS,
    VOTES,
    Adversary,
    AdversaryContext,
    Step,
    aimed,
    crowd,
    is_like,
    lasting,
    reacting,
)
from splitbrain.experiments.tools.search.hunt.adversaries.forced_quorums import (
    force,
    force_again,
    force_twice,
    force_unheard,
    force_without_latest,
)
from splitbrain.experiments.tools.search.hunt.adversaries.incarnations import outrun, restart_newcomer
from splitbrain.experiments.tools.search.hunt.adversaries.late_messages import overtake, stall_commands
from splitbrain.experiments.tools.search.hunt.adversaries.operators import (
    OUTAGES,
    command_alone,
    command_anybody,
    command_hastily,
    cross_changes,
    entrust,
    recall_leader,
    recruit_dead,
    remove_dead,
    repeat_command,
    replace_unseen,
    resettle,
    retire,
)
from splitbrain.experiments.tools.search.hunt.adversaries.outages import keep_away, overlap_outages, repeat_fault
from splitbrain.experiments.tools.search.hunt.adversaries.roles import with_roles_of
from splitbrain.experiments.tools.search.hunt.adversaries.unfinished_changes import (
    die_joining,
    die_leaving,
    die_replaced,
    follow_at_once,
    leave_to_absent,
    leave_together,
    miss_command,
    outdate_first,
    remove_all,
    replace_leaver,
    take_back,
    take_back_unheard,
)
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace, drawn, log_uniform


def unseat(scene: AdversaryContext) -> Iterator[Step]:
    """Cut off or crash each new leader once it is working, even if earlier leaders are not back yet.

    Clients still reach a leader that is cut off, so logs diverge, and it finds another leader when it returns.
    """
    faults = scene.rng.choice(((Partition,), (Partition,), (Partition,), (HalfOpen, Crash, Restart)))
    yield from _depose(scene, faults, AT_WORK_NS)


def topple(scene: AdversaryContext) -> Iterator[Step]:
    """Cut each new leader off while its first messages are in flight, so that only some servers receive them."""
    yield from _depose(scene, (Partition,), JUST_ELECTED_NS)


def interrupt(scene: AdversaryContext) -> Iterator[Step]:
    """Cut off the server that reports a membership change, sometimes with a second one, while messages are in flight.

    Some servers then use the new membership and others the old one, so quorums that don't overlap can both decide.
    """
    kinds = scene.aimable(Partition)
    if kinds and CHANGED in scene.space.answers:
        step = aimed(scene.choice(kinds), scene.rng.choice(("teller", ["teller", "random"])))
        yield from reacting(scene, CHANGED, step, (MS // 10, 10 * MS), TERM_NS, rests_ns=SOON_NS)


def _depose(scene: AdversaryContext, faults: tuple[type[Fault], ...], waits_ns: tuple[int, int]) -> Iterator[Step]:
    kinds = scene.aimable(*faults)
    if not kinds or not scene.space.elects:
        return
    wait_ns, lasts_ns = scene.time_ns(*waits_ns), scene.time_ns(*TERM_NS)
    timeout = scene.until(wait_ns + lasts_ns)
    yield {"name": "seated", "when": LEADS, "count": OFTEN, "timeout": timeout, "wait": duration_text(wait_ns)}
    yield {"after": "seated", **lasting(aimed(scene.choice(kinds), "leader"), lasts_ns)}


def cut_power(scene: AdversaryContext) -> Iterator[Step]:
    """Crash and restart all servers just after an event such as a commit, so that unsynced writes are lost.

    Some disks are slowed so that there are always unsynced writes. They are slow either throughout, or only on a new
    leader and one other server, because a server whose disk is always slow seldom wins an election.
    """
    for kind in scene.kinds(SlowFsync)[:1]:
        slow = {"time": duration_text(scene.time_ns(20 * MS, 200 * MS))}
        if scene.space.elects and scene.rng.random() < LEADERS_DISK:
            lasts_ns = scene.time_ns(*TERM_NS)
            step = lasting({kind.fault: {"nodes": ["teller", "random"], **slow}}, lasts_ns)
            yield {"when": LEADS, "count": OFTEN, "timeout": scene.until(lasts_ns), **step}
        else:
            nodes = scene.rng.choice(("all", *strength.ANYBODY))
            yield {"at": "0s", kind.fault: {"nodes": nodes, **slow}, "for": duration_text(scene.safety_ns)}
    kinds = [kind for kind in scene.like(Crash) if kind.target == "all"]
    if kinds:
        yield from reacting(scene, scene.promised(), kinds[0].step, (MS // 10, 20 * MS), (5 * MS, 400 * MS))


def rush(scene: AdversaryContext) -> Iterator[Step]:
    """Start a surge of client requests at each election: wrong answers are likeliest with two leaders, or none."""
    yield from crowd(scene, scene.elected())


def reorganise(scene: AdversaryContext) -> Iterator[Step]:
    """Change the membership or transfer leadership repeatedly, even while there is no leader, or two.

    Either the same command is repeated, so that it coincides with whatever else happens, or a command is drawn each
    time. Drawn commands may stop early, because another change repairs much of the damage of the last one.
    """
    kinds = scene.kinds(OperatorStep)
    if kinds and scene.rng.random() < CHANGES_ITS_MIND:
        every_ns = scene.time_ns(50 * MS, 500 * MS)
        for number in range(round(log_uniform(scene.rng, 1, max(1, scene.safety_ns // every_ns - 1)))):
            yield {"at": duration_text((number + 1) * every_ns), **scene.choice(kinds).step, "allow_empty": True}
        return
    if not kinds:
        return
    for kind in [scene.choice(kinds) for _ in range(scene.rng.choice((1, 1, 2)))]:
        every_ns = scene.time_ns(50 * MS, 250 * MS)
        times = {"every": duration_text(every_ns), "count": max(1, scene.safety_ns // every_ns - 1)}
        yield {**times, **kind.step, "allow_empty": True}


def keep_behind(scene: AdversaryContext) -> Iterator[Step]:
    """Delay or drop one server's messages until recovery, so that it knows less than a quorum may assume."""
    kinds = scene.aimable(Partition, Delay, Loss)
    if not kinds:
        return
    name = scene.servers[scene.rng.randrange(len(scene.servers))]
    at_ns = scene.rng.choice((0, strength.rounded(scene.rng.randrange(scene.safety_ns))))
    step = drawn(scene.choice(kinds), (name,), scene.rng)
    yield {"at": duration_text(at_ns), **step, "for": duration_text(scene.safety_ns - at_ns)}


def hold_back(scene: AdversaryContext) -> Iterator[Step]:
    """Delay many messages until later ones have overtaken them and their receivers no longer wait for them."""
    for kind in scene.kinds(Reorder)[:1]:
        late, share = duration_text(scene.time_ns(*TERM_NS)), f"{round(log_uniform(scene.rng, 5, 90))}%"
        settings = {**kind.step[kind.fault], "nodes": "all", "share": share, "time": late}
        yield {"at": "0s", kind.fault: settings, "for": duration_text(scene.safety_ns)}


def part_clocks(scene: AdversaryContext) -> Iterator[Step]:
    """Slow a new leader's clock and speed up all others, so that it considers itself leader for longer than they do."""
    kinds = [kind for kind in scene.space.kinds if kind.fault in ADD_UP]
    if kinds and scene.space.elects:
        kind = max(kinds, key=lambda kind: abs(kind.step[kind.fault]["ppm"]))
        ppm, lasts_ns = abs(kind.step[kind.fault]["ppm"]), scene.time_ns(*TIMEOUT_NS)
        sides = (("teller", -ppm), ("not teller", ppm))
        drifts = [lasting({kind.fault: {"nodes": nodes, "ppm": drift}}, lasts_ns) for nodes, drift in sides]
        yield {"when": LEADS, "count": OFTEN, "timeout": scene.until(lasts_ns), "together": drifts}


def betray(scene: AdversaryContext) -> Iterator[Step]:
    """Crash or cut off a server right after it emits an event, such as a vote or a new log entry."""
    faults = scene.rng.choice(((Crash, Restart), (Crash, Restart), (Partition, HalfOpen)))
    if kinds := scene.aimable(*faults):
        lasts_ns = scene.rng.choice(((MS, 30 * MS), (30 * MS, 500 * MS)))
        when = scene.rng.choice((VOTES if scene.space.elects else scene.told(), scene.told()))
        yield from reacting(scene, when, aimed(scene.choice(kinds), "teller"), SOON_NS, lasts_ns)


def react(scene: AdversaryContext) -> Iterator[Step]:
    """Inject one of the file's faults each time that a chosen event occurs."""
    if kinds := [kind for kind in scene.space.safe if kind.weight and kind.fault not in ADD_UP]:
        step = drawn(scene.choice(kinds), REACT_TARGETS if scene.space.elects else REACT_TARGETS[:3], scene.rng)
        yield from reacting(
            scene, scene.told(), step, scene.rng.choice((SOON_NS, (MS // 10, 200 * MS))), (MS, 700 * MS)
        )


CHANGES_ITS_MIND = 0.5
"""Probability that the operator draws a new command each time."""


ADVERSARIES: dict[str, Adversary] = {
    adversary.__name__: adversary
    for group in (
        (unseat, topple, interrupt, cut_power, betray, react),
        (rush, keep_behind, hold_back, part_clocks),
        (outrun, restart_newcomer),
        (overtake, stall_commands),
        (reorganise, entrust, resettle, cross_changes, retire, recruit_dead, remove_dead, replace_unseen),
        (command_alone, command_anybody, command_hastily, repeat_command, recall_leader),
        (take_back, take_back_unheard, leave_together, follow_at_once, replace_leaver, remove_all),
        (miss_command, outdate_first, leave_to_absent, die_joining, die_leaving, die_replaced),
        (change_in_absence, add_at_return, recall_removed, fail_after_join, restart_at_return),
        (add_to_stale, replace_removed, replace_removed_apart, change_behind_substitute, undo_join, change_plans),
        (remove_all_apart, remove_unreachable),
        (force, force_without_latest, force_twice, force_again, force_unheard),
        (repeat_fault, keep_away, overlap_outages),
    )
    for adversary in group
}
"""All adversaries, by the names that `hunt: themes` takes."""

Theme: TypeAlias = tuple[Adversary, ...]

THEMES: dict[Theme, float] = {
    (unseat, part_clocks, rush): 0.16,
    (topple, reorganise): 0.42,
    (interrupt, reorganise): 0.12,
    (topple, hold_back): 0.15,
    (cut_power, rush): 0.13,
    (unseat,): 0.08,
    (cut_power,): 0.09,
    (react,): 0.03,
    (outrun,): 0.12,
    (entrust,): 0.12,
}
"""Theme -> its weight. A theme is an attack plus the adversaries that make it effective, in a run without noise."""

LEADERLESS: dict[Theme, float] = {(outrun,): 1.0}
"""Themes for systems without elections."""

COMMANDED: dict[Theme, float] = {(resettle,): 1.0}
"""Themes for systems without elections if the checker `commands` is on."""

RETIRING: dict[Theme, float] = {(retire,): 1.0}
"""Themes for a file that has only outages and the removal of servers."""

FORCED: dict[Theme, float] = {(force, reorganise): 0.3, (force, topple): 0.2, (force, reorganise, betray): 0.5}
"""Themes for a file in which an operator may force a quorum."""

OF_ANSWERS = ("linearizable",)
"""Checkers that see only the results that clients received."""
ANSWERS_ALONE = 5.0
"""Factor on the weight of the themes in ADDING_LOAD if only the clients' results are checked."""

HARDSHIPS: dict[Adversary, float] = {rush: 0.5, reorganise: 0.4, keep_behind: 0.3, part_clocks: 0.6, betray: 0.4}
"""Adversary -> probability that it is added to a theme that has a single adversary."""

AMID_NOISE: dict[Adversary, float] = {unseat: 0.5, betray: 0.7, react: 0.6}
"""Adversary -> probability that it is added to a run with many random faults."""


ADDING_LOAD = {rush, outrun}
"""Adversaries that add client load, which is useful only if the clients' results are checked."""


def themes_for(checkers: Collection[str]) -> dict[Theme, float]:
    """Theme -> its weight for these checkers.

    Themes that add client load weigh most if only the clients' results are checked, and 0 if these are not checked.
    """
    of_answers = {checker in OF_ANSWERS for checker in checkers}
    weight = {frozenset({True}): ANSWERS_ALONE, frozenset({False}): 0.0}.get(frozenset(of_answers), 1.0)
    return {theme: share * (weight if ADDING_LOAD & {*theme} else 1.0) for theme, share in THEMES.items()}


def is_of_outages(space: SearchSpace) -> bool:
    """Whether the file has only outages and the removal of servers. Each run then combines the two."""
    others = [kind for kind in space.kinds if kind.fault_type is not RemoveNode]
    return 0 < len(others) < len(space.kinds) and all(is_like(kind, OUTAGES) for kind in others)


def _themes_of(space: SearchSpace) -> dict[Theme, float]:
    if space.themes:
        return {tuple(ADVERSARIES[name] for name in names): space.themes.count(names) for names in space.themes}
    if not space.elects:
        if "commands" in space.checkers:
            return COMMANDED
        return RETIRING if is_of_outages(space) else LEADERLESS
    return FORCED if space.has_unsafe else themes_for(space.checkers)


def adversaries_of(
    space: SearchSpace, seed: int, safety_ns: int, servers: tuple[str, ...], *, is_quiet: bool
) -> Iterator[Step]:
    """The adversaries' steps: one theme if `is_quiet`, else some adversaries that leave room for random faults."""
    rng = stream(seed, "hunt", "adversaries")
    weights = _themes_of(space)
    theme: Theme = rng.choices([*weights], [*weights.values()])[0] if is_quiet else ()
    chosen = [*theme]
    if len(theme) < 2 and not space.themes:
        extras = [one for one, chance in (HARDSHIPS if is_quiet else AMID_NOISE).items() if rng.random() < chance]
        chosen += [one for one in extras if one is not rush or outrun not in theme]  # `outrun` already adds load
    meant = meant_by_role(space.services)
    service = rng.choice(meant).name if len(meant) > 1 else ""  # the adversaries of a run work together
    for adversary in chosen:
        for step in adversary(AdversaryContext(space, stream(seed, "hunt", adversary.__name__), safety_ns, servers)):
            yield with_roles_of(service, step) if service else step

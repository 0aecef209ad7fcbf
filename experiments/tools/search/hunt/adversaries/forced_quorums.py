"""Adversaries in which a majority is lost permanently, and an operator forces a quorum of the survivors."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.actors.settings import MS
from splitbrain.chaos.faults.members import Members
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt.adversaries.context import TERM_NS, AdversaryContext, Step

NOTICES_NS = (MS, 400 * MS)  # until the operator sees that a majority is gone
RESTARTS_NS = (50 * MS, 600 * MS)
CUT_OFF_NS = (100 * MS, 1000 * MS)  # how long some survivors are cut off before the majority is lost
COMES_NS = (20 * MS, 600 * MS)  # until a new server starts
ONE_KNOWS = 0.75  # probability that only one survivor is up to date
AWAY_NS = (100 * MS, 800 * MS)
GAPS_NS = (MS, 100 * MS)  # between one server's return and the next one's crash
IN_TURN = 0.7  # probability that the survivors are down in turn
RESTARTED = 0.4  # probability that one survivor restarts repeatedly, and so loses its volatile state
PARTED = 0.6  # probability of a later split into halves, in which neither may decide by an old membership
AGAIN = 0.5  # probability that one or more of the remaining servers are lost, too
UP_NS, DOWN_NS = 100 * MS, 10 * MS  # of a server that restarts before it stands for election
HELD_UP = (4, 9)  # such restarts in a row
SURVIVORS = 3  # the smallest group that has a majority without one of its members
ONE_LOST = 0.2  # probability that one server is lost before a needless forced quorum


class Roles(NamedTuple):
    """The servers' roles when a majority is lost."""

    lost: tuple[str, ...]  # permanently
    left: tuple[str, ...]  # the survivors; the first is the most up to date
    new: tuple[str, ...]  # never ran before; they replace the lost servers


def force(scene: AdversaryContext) -> Iterator[Step]:
    """Lose a majority permanently, force a quorum of the survivors, and add new servers.

    Usually all survivors but one were cut off before, so only that one knows the last decisions and the last leader.
    """
    if not may_force(scene):
        return
    roles = draw_roles(scene)
    at_ns = scene.time_ns(scene.safety_ns // 5, scene.safety_ns // 2)
    forced_ns = at_ns + scene.time_ns(*NOTICES_NS)
    comes_ns = forced_ns + scene.time_ns(*COMES_NS)
    if (cut_off := roles.left[1:]) and scene.rng.random() < ONE_KNOWS:
        cut_ns = max(0, at_ns - scene.time_ns(*CUT_OFF_NS))
        sides = [sorted(cut_off), sorted({*scene.servers} - {*cut_off})]
        yield {"at": duration_text(cut_ns), "partition": {"between": sides}, "for": duration_text(forced_ns - cut_ns)}
    if roles.new:
        yield {"at": "0s", **down(roles.new), "for": duration_text(comes_ns)}
    yield from emergency(at_ns, forced_ns, roles.lost, roles.left)
    yield from aftermath(scene, roles, forced_ns)
    if roles.new and scene.kinds(Members):
        members = {"members": {"voters": sorted({*roles.left, *roles.new})}, "allow_empty": True}
        yield {"at": duration_text(comes_ns), **members}
    if scene.rng.random() < PARTED:
        yield from halves(scene, [*roles.left, *roles.new], comes_ns)
    if scene.rng.random() < AGAIN:
        yield from next_emergency(scene, roles, comes_ns)


def force_without_latest(scene: AdversaryContext) -> Iterator[Step]:
    """Force a quorum of three servers while the only one of them that is up to date is cut off from the others.

    It returns to a leader whose log is still shorter than what it had committed.

    Needs four servers.

    Needs four servers.
    """
    if len(scene.servers) <= SURVIVORS or not may_force(scene):
        return
    shuffled = scene.rng.sample(scene.servers, len(scene.servers))
    (latest, *cut_off), lost = shuffled[:SURVIVORS], shuffled[SURVIVORS:]
    cut_ns = scene.time_ns(*CUT_OFF_NS)
    at_ns = scene.time_ns(scene.safety_ns // 3, scene.safety_ns * 2 // 3)
    forced_ns = at_ns + scene.time_ns(*NOTICES_NS)
    if cut_ns < at_ns and forced_ns + (away_ns := scene.time_ns(*AWAY_NS)) < scene.safety_ns:
        sides = [sorted(cut_off), sorted([latest, *lost])]
        lasts = duration_text(forced_ns + away_ns - cut_ns)
        yield {"at": duration_text(cut_ns), "partition": {"between": sides}, "for": lasts}
        yield from emergency(at_ns, forced_ns, lost, [latest, *cut_off])


def force_twice(scene: AdversaryContext) -> Iterator[Step]:
    """Lose a forced quorum too, then force a second one from a server that was down and never learned of the first."""
    if len(scene.servers) < 3 or not may_force(scene):
        return
    unaware, *others = scene.rng.sample(scene.servers, len(scene.servers))
    left = others[: scene.rng.randint(1, len(others) // 2)]
    at_ns = scene.time_ns(scene.safety_ns // 10, scene.safety_ns // 2)
    forced_ns = at_ns + scene.time_ns(*NOTICES_NS)
    lost_ns = forced_ns + scene.time_ns(*TERM_NS)
    again_ns = lost_ns + scene.time_ns(*NOTICES_NS)
    if again_ns < scene.safety_ns:
        yield {"at": duration_text(at_ns), **down([unaware]), "for": duration_text(lost_ns - at_ns)}
        yield from emergency(at_ns, forced_ns, others[len(left) :], left)
        yield from emergency(lost_ns, again_ns, left, [unaware])


def force_again(scene: AdversaryContext) -> Iterator[Step]:
    """An impatient operator forces a quorum of all servers, and again before or after their election."""
    if not may_force(scene):
        return
    at_ns = scene.time_ns(scene.safety_ns // 10, scene.safety_ns // 2)
    for forced_ns in (at_ns, min(at_ns + scene.time_ns(*NOTICES_NS), scene.safety_ns)):
        yield {"at": duration_text(forced_ns), "force_quorum": {"nodes": sorted(scene.servers)}}


def force_unheard(scene: AdversaryContext) -> Iterator[Step]:
    """Force a quorum of all servers while one is down. The others keep restarting, so that it campaigns first.

    Then the membership changes, and the servers are split into halves. No server is lost, so no data may be lost.
    Sometimes one server is lost before the command, and nothing follows: the old and the new quorums still overlap.

    Needs `members`.

    Needs `members`.
    """
    at_ns = scene.time_ns(scene.safety_ns // 10, scene.safety_ns // 5)
    restarts = scene.rng.randint(*HELD_UP)
    changed_ns = at_ns + restarts * (UP_NS + DOWN_NS) + scene.time_ns(*GAPS_NS)
    if not may_force(scene) or not scene.kinds(Members) or len(scene.servers) < 2 or changed_ns >= scene.safety_ns:
        return
    unaware, *others = scene.rng.sample(scene.servers, len(scene.servers))
    yield {"at": duration_text(at_ns - min(at_ns, MS)), **down([unaware]), "for": duration_text(DOWN_NS)}
    lost = [others.pop()] if len(others) > 1 and scene.rng.random() < ONE_LOST else []
    if lost:
        yield {"at": duration_text(at_ns - min(at_ns, MS)), **down(lost)}
    yield {"at": duration_text(at_ns), "force_quorum": {"nodes": sorted([unaware, *others])}}
    restart = {"restart": {"nodes": sorted(others), "down": duration_text(DOWN_NS)}, "max_affected": "all"}
    yield {"at": duration_text(at_ns), "repeat": restarts, "sequence": [{"wait": duration_text(UP_NS)}, restart]}
    if not lost:
        yield {"at": duration_text(changed_ns), **scene.choice(scene.kinds(Members)).step, "allow_empty": True}
        yield from halves(scene, scene.servers, changed_ns)


def may_force(scene: AdversaryContext) -> bool:
    """Whether the file has a step `force_quorum`."""
    return any(kind.fault == "force_quorum" for kind in scene.space.kinds)


def next_emergency(scene: AdversaryContext, cast: Roles, comes_ns: int) -> Iterator[Step]:
    """Lose some of the remaining servers too, but never the one that may be restarting."""
    first, *others = cast.left
    others = scene.rng.sample([*others, *cast.new], len(others) + len(cast.new))
    stay = scene.rng.choice((scene.rng.randrange(len(others) + 1), max(0, len(others) - 1)))
    at_ns = comes_ns + scene.time_ns(*TERM_NS)
    forced_ns = at_ns + scene.time_ns(*NOTICES_NS)
    if forced_ns < scene.safety_ns:
        yield from emergency(at_ns, forced_ns, others[stay:], [first, *others[:stay]])


def halves(scene: AdversaryContext, living: Sequence[str], since_ns: int) -> Iterator[Step]:
    """Split these servers into two halves once, for long enough that each half elects a leader if it can."""
    shuffled = scene.rng.sample(living, len(living))
    middle = (len(shuffled) + 1) // 2
    sides = [sorted(side) for side in (shuffled[:middle], shuffled[middle:])]
    at_ns, lasts_ns = since_ns + scene.time_ns(*COMES_NS), scene.time_ns(*TERM_NS)
    if all(sides) and at_ns + lasts_ns < scene.safety_ns:
        yield {"at": duration_text(at_ns), "partition": {"between": sides}, "for": duration_text(lasts_ns)}


def draw_roles(scene: AdversaryContext) -> Roles:
    """Draw the roles. New servers are the last by name, which need not be initial members, and are never a majority."""
    names = [*scene.servers]
    fresh = scene.rng.choice((0, scene.rng.randrange((len(names) + 1) // 2)))
    members = scene.rng.sample(names[: len(names) - fresh], len(names) - fresh)
    gone = (len(names) + 1) // 2 - fresh  # with fewer, the rest would still be a quorum
    return Roles(tuple(members[:gone]), tuple(members[gone:]), tuple(names[len(names) - fresh :]))


def emergency(at_ns: int, forced_ns: int, lost: Sequence[str], left: Sequence[str]) -> Iterator[Step]:
    """Crash the servers `lost` permanently, then force a quorum of those `left`."""
    if lost:
        yield {"at": duration_text(at_ns), **down(lost)}
        yield {"at": duration_text(forced_ns), "force_quorum": {"nodes": sorted(left)}}


def aftermath(scene: AdversaryContext, cast: Roles, forced_ns: int) -> Iterator[Step]:
    """Take the survivors down in turn, the most up-to-date one first, or restart that one repeatedly."""
    every_ns = scene.time_ns(*RESTARTS_NS)
    if len(cast.left) > 2 and scene.rng.random() < IN_TURN:
        yield from in_turn(scene, cast.left, forced_ns + MS)
    elif scene.rng.random() < RESTARTED:
        restarts = max(1, (scene.safety_ns - forced_ns) // every_ns - 1)
        restart = {"restart": {"nodes": list(cast.left[:1]), "down": "10ms"}, "max_affected": "all"}
        again = [{"wait": duration_text(every_ns)}, restart]
        yield {"at": duration_text(forced_ns), "repeat": restarts, "sequence": again}


def in_turn(scene: AdversaryContext, names: Sequence[str], at_ns: int) -> Iterator[Step]:
    """Take one server down at a time, another each time, so that each majority must pass its state on to the next."""
    lasts_ns, gap_ns = scene.time_ns(*AWAY_NS), scene.time_ns(*GAPS_NS)
    name = names[0]
    while at_ns + lasts_ns < scene.safety_ns:
        yield {"at": duration_text(at_ns), **down([name]), "for": duration_text(lasts_ns)}
        name = scene.rng.choice([other for other in names if other != name])
        at_ns += lasts_ns + gap_ns


def down(names: Sequence[str]) -> Step:
    """A step that crashes these servers, however many are down already."""
    return {"crash": {"nodes": sorted(names)}, "max_affected": "all"}

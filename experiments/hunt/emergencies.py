"""An operator in an emergency, as an adversary: a majority is gone for good, and the others must go on without it."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.actors.settings import MS
from splitbrain.chaos.faults.members import Members
from splitbrain.experiments.hunt.scene import TERM_NS, Scene, Step
from splitbrain.experiments.spec.written import duration_text

NOTICES_NS = (MS, 400 * MS)  # until the operator sees that a majority is gone
RESTARTS_NS = (50 * MS, 600 * MS)
DEAF_NS = (100 * MS, 1000 * MS)  # for how long some had heard nothing when the majority was lost
COMES_NS = (20 * MS, 600 * MS)  # until a new server is there
ONE_KNOWS = 0.75  # how often one of those that are left alone has heard of what came last
AWAY_NS = (100 * MS, 800 * MS)
GAPS_NS = (MS, 100 * MS)  # between one's return and the next one's end
IN_TURN = 0.7  # how often they are away in turn
RESTARTED = 0.4  # how often one of them restarts again and again: then it forgets what it had worked out
PARTED = 0.6  # how often they fall into two halves later: neither may decide by an old list of members
AGAIN = 0.5  # how often one or many of these are lost, too


class Cast(NamedTuple):
    """Who is who when a majority is lost."""

    lost: tuple[str, ...]  # for good
    left: tuple[str, ...]  # the first one has heard most
    new: tuple[str, ...]  # never ran before: they are to take the places of the lost


def force(scene: Scene) -> Iterator[Step]:
    """A majority is gone for good, an operator lets the others go on without it, and new servers take its place.

    Mostly all that are left but one had heard nothing for a while: it alone knows what was decided last, and who led.
    """
    if not any(kind.fault == "force_quorum" for kind in scene.space.kinds):
        return
    cast = cast_of(scene)
    at_ns = scene.time_ns(scene.safety_ns // 5, scene.safety_ns // 2)
    forced_ns = at_ns + scene.time_ns(*NOTICES_NS)
    comes_ns = forced_ns + scene.time_ns(*COMES_NS)
    if (deaf := cast.left[1:]) and scene.rng.random() < ONE_KNOWS:
        cut_ns = max(0, at_ns - scene.time_ns(*DEAF_NS))
        sides = [sorted(deaf), sorted({*scene.servers} - {*deaf})]
        yield {"at": duration_text(cut_ns), "partition": {"between": sides}, "for": duration_text(forced_ns - cut_ns)}
    if cast.new:
        yield {"at": "0s", **down(cast.new), "for": duration_text(comes_ns)}
    yield from emergency(at_ns, forced_ns, cast.lost, cast.left)
    yield from aftermath(scene, cast, forced_ns)
    if cast.new and scene.kinds(Members):
        members = {"members": {"voters": sorted({*cast.left, *cast.new})}, "allow_empty": True}
        yield {"at": duration_text(comes_ns), **members}
    if scene.rng.random() < PARTED:
        yield from halves(scene, [*cast.left, *cast.new], comes_ns)
    if scene.rng.random() < AGAIN:
        yield from next_emergency(scene, cast, comes_ns)


def force_twice(scene: Scene) -> Iterator[Step]:
    """A forced quorum is lost too. The operator then forces one of a server that was down, and never heard of it."""
    if len(scene.servers) < 3 or not any(kind.fault == "force_quorum" for kind in scene.space.kinds):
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


def next_emergency(scene: Scene, cast: Cast, comes_ns: int) -> Iterator[Step]:
    """Some of those that went on are lost, too, but never the one that may be restarting."""
    first, *others = cast.left
    others = scene.rng.sample([*others, *cast.new], len(others) + len(cast.new))
    stay = scene.rng.choice((scene.rng.randrange(len(others) + 1), max(0, len(others) - 1)))
    at_ns = comes_ns + scene.time_ns(*TERM_NS)
    forced_ns = at_ns + scene.time_ns(*NOTICES_NS)
    if forced_ns < scene.safety_ns:
        yield from emergency(at_ns, forced_ns, others[stay:], [first, *others[:stay]])


def halves(scene: Scene, living: Sequence[str], since_ns: int) -> Iterator[Step]:
    """These fall into two halves once, for long enough that each elects a leader if it can."""
    shuffled = scene.rng.sample(living, len(living))
    middle = (len(shuffled) + 1) // 2
    sides = [sorted(side) for side in (shuffled[:middle], shuffled[middle:])]
    at_ns, lasts_ns = since_ns + scene.time_ns(*COMES_NS), scene.time_ns(*TERM_NS)
    if all(sides) and at_ns + lasts_ns < scene.safety_ns:
        yield {"at": duration_text(at_ns), "partition": {"between": sides}, "for": duration_text(lasts_ns)}


def cast_of(scene: Scene) -> Cast:
    """New ones are the last by name, which need not be members at first, and are never a majority by themselves."""
    names = [*scene.servers]
    fresh = scene.rng.choice((0, scene.rng.randrange((len(names) + 1) // 2)))
    known = scene.rng.sample(names[: len(names) - fresh], len(names) - fresh)
    gone = (len(names) + 1) // 2 - fresh  # with fewer the others still decide, and need no operator
    return Cast(tuple(known[:gone]), tuple(known[gone:]), tuple(names[len(names) - fresh :]))


def emergency(at_ns: int, forced_ns: int, lost: Sequence[str], left: Sequence[str]) -> Iterator[Step]:
    """Some servers are lost for good, and all others that know anything go on by themselves."""
    if lost:
        yield {"at": duration_text(at_ns), **down(lost)}
        yield {"at": duration_text(forced_ns), "force_quorum": {"nodes": sorted(left)}}


def aftermath(scene: Scene, cast: Cast, forced_ns: int) -> Iterator[Step]:
    """Each of them is away in turn, first the one that knows most; or that one restarts again and again."""
    every_ns = scene.time_ns(*RESTARTS_NS)
    if len(cast.left) > 2 and scene.rng.random() < IN_TURN:
        yield from in_turn(scene, cast.left, forced_ns + MS)
    elif scene.rng.random() < RESTARTED:
        often = max(1, (scene.safety_ns - forced_ns) // every_ns - 1)
        restart = {"restart": {"nodes": list(cast.left[:1]), "down": "10ms"}, "max_affected": "all"}
        again = [{"wait": duration_text(every_ns)}, restart]
        yield {"at": duration_text(forced_ns), "repeat": often, "sequence": again}


def in_turn(scene: Scene, names: Sequence[str], at_ns: int) -> Iterator[Step]:
    """One of these is away at any time, and each time another one: what a majority knew, the next one must know too."""
    lasts_ns, gap_ns = scene.time_ns(*AWAY_NS), scene.time_ns(*GAPS_NS)
    name = names[0]
    while at_ns + lasts_ns < scene.safety_ns:
        yield {"at": duration_text(at_ns), **down([name]), "for": duration_text(lasts_ns)}
        name = scene.rng.choice([other for other in names if other != name])
        at_ns += lasts_ns + gap_ns


def down(names: Sequence[str]) -> Step:
    """These crash, however many are down already."""
    return {"crash": {"nodes": sorted(names)}, "max_affected": "all"}

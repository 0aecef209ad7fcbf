"""Adversaries that change the membership while a member is unavailable, or has just returned."""

from collections.abc import Iterator

from splitbrain.actors.settings import MS
from splitbrain.chaos.cluster_fault import ClusterFault
from splitbrain.chaos.faults.delay import Delay
from splitbrain.chaos.faults.partition import Partition
from splitbrain.experiments.tools.search.hunt.adversaries.context import (
    AdversaryContext,
    Step,
    aimed,
    lasting,
    removal,
    timed,
)
from splitbrain.experiments.tools.search.hunt.adversaries.operators import FEWEST, OUTAGES
from splitbrain.experiments.tools.search.hunt.search_space import Kind

BEFORE_NS = (200 * MS, 1000 * MS)  # for clients to write
AROUND_NS = (MS, 300 * MS)  # between a server's return and a command
TAKEN_BACK = 0.4  # probability
CHANGE_NS = (700 * MS, 1500 * MS)  # about as long as a change takes
LONG_NS = (1500 * MS, 3000 * MS)  # long enough to be declared dead, or for a change to end and be forgotten
UNDER_WAY_NS = (300 * MS, 700 * MS)  # from a command until all servers have learned of it
FIRST_NEWS_NS = (100 * MS, 280 * MS)  # from a server's return until a delayed heartbeat has reached it
DIES = 0.8  # probability
REPLACED = 0.5  # probability


def change_in_absence(scene: AdversaryContext) -> Iterator[Step]:
    """While a member is unavailable, add the last server or remove a member. Often the change is reverted.

    Needs an outage (`crash`, `pause` or `partition`) and a step such as `remove_node`.

    Needs an outage and a membership step.
    """
    if (absence := _absence(scene)) is None:
        return
    outage, name, at_ns, back_ns = absence
    *members, spare = scene.servers
    others = [{"remove_node": {"nodes": member}} for member in members if member != name]
    change = scene.rng.choice([{"add_node": {"nodes": spare}}, *scene.rng.sample(others, min(1, len(others)))])
    change_ns = scene.rng.randrange(at_ns, back_ns)
    if scene.rng.random() < TAKEN_BACK:
        change = lasting(change, scene.rng.randint(1, back_ns - change_ns))
    yield outage
    yield timed(change_ns, change)


def add_at_return(scene: AdversaryContext) -> Iterator[Step]:
    """Add the last server just as a member returns, which has missed writes and may be the source of its data.

    Needs an outage (`crash`, `pause` or `partition`) and a step such as `remove_node`.

    Needs an outage and a membership step.
    """
    if (absence := _absence(scene)) is None:
        return
    outage, _, _, back_ns = absence
    yield outage
    yield timed(back_ns, {"add_node": {"nodes": scene.servers[-1]}})


def recall_removed(scene: AdversaryContext) -> Iterator[Step]:
    """Remove a member early in a long outage, and add it again just before it returns.

    Needs an outage (`crash`, `pause` or `partition`) and a step such as `remove_node`.

    Needs an outage and a membership step.
    """
    if (absence := _absence(scene)) is None:
        return
    outage, name, at_ns, back_ns = absence
    lasts_ns = max(1, back_ns - at_ns - scene.time_ns(*AROUND_NS))
    yield outage
    yield timed(at_ns, lasting(removal(name), lasts_ns))


def add_to_stale(scene: AdversaryContext) -> Iterator[Step]:
    """Add the last server as a member returns that has missed writes. All others are down until recovery.

    Needs `crash` and a step such as `remove_node`.

    Needs `crash` and a membership step.
    """
    if (absence := _absence(scene)) is None or not scene.stops():
        return
    outage, name, _, back_ns = absence
    *members, spare = scene.servers
    others, added_ns = [member for member in members if member != name], back_ns + scene.time_ns(*AROUND_NS)
    if others and added_ns < scene.safety_ns:
        yield outage
        yield _until_calm(scene, back_ns, scene.stop(others))
        yield timed(added_ns, {"add_node": {"nodes": spare}, "max_affected": "all"})


def replace_removed(scene: AdversaryContext) -> Iterator[Step]:
    """Remove a member while the last server is cut off. Just before that one returns, have it replace the member.

    Needs four servers, `partition` and a step such as `remove_node`.

    Needs four servers, `partition` and a membership step.
    """
    return _replace_removed(scene, companions=0)


def replace_removed_apart(scene: AdversaryContext) -> Iterator[Step]:
    """As `replace_removed`, but another member is cut off together with the last server, and misses the leave too.

    Needs four servers, `partition` and a step such as `remove_node`.

    Needs four servers, `partition` and a membership step.
    """
    return _replace_removed(scene, companions=1)


def _replace_removed(scene: AdversaryContext, companions: int) -> Iterator[Step]:
    if not scene.kinds(ClusterFault) or not (cuts := scene.aimable(Partition)) or len(scene.servers) <= FEWEST:
        return
    *members, spare = scene.servers
    name, at_ns = scene.rng.choice(members), scene.time_ns(*BEFORE_NS)
    replaced_ns = at_ns + scene.time_ns(*LONG_NS)
    if (back_ns := replaced_ns + scene.time_ns(*BEFORE_NS)) < scene.safety_ns:
        apart = scene.rng.sample([member for member in members if member != name], companions)
        yield timed(at_ns, lasting(aimed(cuts[0], [*apart, spare] if apart else spare), back_ns - at_ns))
        yield timed(at_ns, removal(name))
        yield timed(replaced_ns, {"replace_node": {"nodes": name, "by": spare}, "max_affected": "all"})


def change_behind_substitute(scene: AdversaryContext) -> Iterator[Step]:
    """Take a member down for long just after it substituted for another. Add the last server, remove the other.

    Needs four servers, an outage (`crash`, `pause` or `partition`) and a step such as `remove_node`.

    Needs four servers, an outage and a membership step.
    """
    if not (outages := _outages(scene)):
        return
    name, substitute = scene.rng.sample(scene.servers[:-1], 2)
    away_ns = scene.time_ns(*CHANGE_NS)
    added_ns = away_ns + scene.time_ns(*AROUND_NS)
    if (removed_ns := added_ns + scene.time_ns(*CHANGE_NS)) < scene.safety_ns:
        yield timed(0, lasting(aimed(scene.choice(outages), name), away_ns))
        yield _until_calm(scene, away_ns, aimed(scene.choice(outages), substitute))
        yield timed(added_ns, {"add_node": {"nodes": scene.servers[-1]}})
        yield timed(removed_ns, removal(name))


def undo_join(scene: AdversaryContext) -> Iterator[Step]:
    """Take a member down for long while the last server joins, or just after. Then remove the newcomer.

    The removal follows the member's return. Often the newcomer has died by then.

    Needs four servers, an outage (`crash`, `pause` or `partition`) and a step such as `remove_node`.

    Needs four servers, an outage and a membership step.
    """
    if not (outages := _outages(scene)):
        return
    *members, spare = scene.servers
    added_ns = scene.time_ns(*LONG_NS)
    at_ns = added_ns + scene.time_ns(*scene.rng.choice((UNDER_WAY_NS, CHANGE_NS)))
    removed_ns = scene.safety_ns - scene.time_ns(*AROUND_NS)
    back_ns = removed_ns - scene.time_ns(*UNDER_WAY_NS)
    if at_ns < (died_ns := back_ns - scene.time_ns(*CHANGE_NS)):
        yield timed(added_ns, {"add_node": {"nodes": spare}})
        yield timed(at_ns, lasting(aimed(scene.choice(outages), scene.rng.choice(members)), back_ns - at_ns))
        if scene.stops() and scene.rng.random() < DIES:
            yield timed(died_ns, {**scene.stop(spare), "max_affected": "all"})
        yield timed(removed_ns, removal(spare))


def fail_after_join(scene: AdversaryContext) -> Iterator[Step]:
    """Add the last server. Take a member down until recovery, while it still gets writes for ranges it gave up.

    Needs four servers, an outage (`crash`, `pause` or `partition`) and a step such as `remove_node`.

    Needs four servers, an outage and a membership step.
    """
    if not (outages := _outages(scene)):
        return
    *members, spare = scene.servers
    added_ns = scene.time_ns(*BEFORE_NS)
    if (at_ns := added_ns + scene.time_ns(*CHANGE_NS)) < scene.safety_ns:
        yield timed(added_ns, {"add_node": {"nodes": spare}})
        yield _until_calm(scene, at_ns, aimed(scene.choice(outages), scene.rng.choice(members)))


def restart_at_return(scene: AdversaryContext) -> Iterator[Step]:
    """Take a member down for long while the last server joins. It returns while that server leaves, and restarts.

    Its messages are delayed then, so that it restarts before its first requests are answered.

    Needs four servers, `crash`, `delay` and a step such as `remove_node`.

    Needs four servers, an outage and a membership step; also `crash` and `delay`.
    """
    if not (outages := _outages(scene)) or not scene.stops() or not (delays := scene.aimable(Delay)):
        return
    *members, spare = scene.servers
    name, added_ns = scene.rng.choice(members), scene.time_ns(*LONG_NS)
    at_ns = added_ns + scene.time_ns(*UNDER_WAY_NS)
    back_ns = scene.safety_ns - scene.time_ns(*UNDER_WAY_NS)
    if at_ns < (removed_ns := back_ns - scene.time_ns(*AROUND_NS)):
        yield timed(added_ns, {"add_node": {"nodes": spare}})
        yield timed(at_ns, lasting(aimed(scene.choice(outages), name), back_ns - at_ns))
        yield timed(removed_ns, removal(spare))
        yield _until_calm(scene, removed_ns, aimed(delays[0], name))
        yield timed(back_ns + scene.time_ns(*FIRST_NEWS_NS), lasting(scene.stop(name), MS))


def change_plans(scene: AdversaryContext) -> Iterator[Step]:
    """Take a member down until recovery during a removal, and cancel the removal. Start a change as it returns.

    Needs four servers, an outage (`crash`, `pause` or `partition`) and a step such as `remove_node`.

    Needs four servers, an outage and a membership step.
    """
    if not (outages := _outages(scene)):
        return
    *members, spare = scene.servers
    name, first, second = scene.rng.sample(members, 3)
    first_ns = scene.time_ns(*LONG_NS)
    at_ns = first_ns + scene.time_ns(*UNDER_WAY_NS)
    kept_ns = at_ns + scene.time_ns(*AROUND_NS)
    if kept_ns < (second_ns := scene.safety_ns - scene.time_ns(*AROUND_NS)):
        yield timed(first_ns, removal(first))
        yield _until_calm(scene, at_ns, aimed(scene.choice(outages), name))
        yield timed(kept_ns, {"add_node": {"nodes": first}})
        yield timed(second_ns, scene.rng.choice((removal(second), {"add_node": {"nodes": spare}})))


def remove_all_apart(scene: AdversaryContext) -> Iterator[Step]:
    """Cut some members off until recovery, and remove all meanwhile: each side may remove the other as dead.

    Needs three servers, `partition` and a step such as `remove_node`.

    Needs three servers, `partition` and a membership step.
    """
    members = scene.servers[:-1]
    if not scene.kinds(ClusterFault) or not (cuts := scene.aimable(Partition)) or len(members) < 2:
        return
    apart, at_ns = scene.rng.sample(members, scene.rng.randint(1, len(members) // 2)), scene.time_ns(*AROUND_NS)
    if at_ns < scene.safety_ns:
        yield _until_calm(scene, at_ns, aimed(cuts[0], apart))
        for name in members:
            yield timed(scene.rng.randrange(at_ns, scene.safety_ns), removal(name))


def remove_unreachable(scene: AdversaryContext) -> Iterator[Step]:
    """Cut a server off until recovery. Once it considers the others dead, replace a member or remove one.

    Needs three servers, `partition` and a step such as `remove_node`.

    Needs three servers, `partition` and a membership step.
    """
    if not scene.kinds(ClusterFault) or not (cuts := scene.aimable(Partition)) or len(scene.servers) < FEWEST:
        return
    *members, spare = scene.servers
    name, at_ns = scene.rng.choice(members), scene.time_ns(*AROUND_NS)
    if (given_ns := at_ns + scene.time_ns(*LONG_NS)) >= scene.safety_ns:
        return
    yield _until_calm(scene, at_ns, aimed(cuts[0], scene.rng.choice(scene.servers)))
    if scene.rng.random() < REPLACED:
        yield timed(given_ns, {"replace_node": {"nodes": name, "by": spare}, "max_affected": "all"})
    else:
        yield timed(at_ns, {"add_node": {"nodes": spare}})
        yield timed(given_ns, removal(name))


def _outages(scene: AdversaryContext) -> list[Kind]:
    """The file's outages, if it also has membership changes and enough servers for several of them."""
    return scene.aimable(*OUTAGES) if scene.kinds(ClusterFault) and len(scene.servers) > FEWEST else []


def _until_calm(scene: AdversaryContext, at_ns: int, outage: Step) -> Step:
    """An outage that ends when the recovery phase begins, so that few later writes cover up its effects."""
    return timed(at_ns, lasting(outage, scene.safety_ns - at_ns))


def _absence(scene: AdversaryContext) -> tuple[Step, str, int, int] | None:
    """A long outage of a member: its step, its server, and when it begins and ends. None if the file allows none."""
    outages, at_ns = scene.aimable(*OUTAGES), scene.time_ns(*BEFORE_NS)
    if not outages or not scene.kinds(ClusterFault) or len(scene.servers) == 1 or 2 * at_ns >= scene.safety_ns:
        return None
    name, back_ns = scene.rng.choice(scene.servers[:-1]), scene.rng.randrange(2 * at_ns, scene.safety_ns)
    outage = lasting(aimed(scene.choice(outages), name), back_ns - at_ns)
    return timed(at_ns, outage), name, at_ns, back_ns

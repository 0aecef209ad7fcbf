"""Adversaries that interrupt a membership change: it is cancelled, another follows at once, or its server dies."""

from collections.abc import Iterator
from itertools import accumulate

from splitbrain.actors import operator
from splitbrain.actors.settings import MS
from splitbrain.chaos.cluster_fault import ClusterFault
from splitbrain.chaos.faults.partition import Partition
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt.adversaries.context import (
    AdversaryContext,
    Step,
    aimed,
    lasting,
    removal,
    timed,
)
from splitbrain.experiments.tools.search.hunt.adversaries.operators import FEWEST, STEPS_NS

UNDER_WAY_NS = (20 * MS, 250 * MS)  # from a command to its interruption
AT_ONCE_NS = (MS, 20 * MS)  # too soon for most servers to learn of what happened
SPREADS_NS = (50 * MS, 150 * MS)  # until some servers have learned of it
DOWN_NS = (MS, 300 * MS)
REPEATS_NS = operator.RESENDS * operator.RESEND_INTERVAL_NS  # how long a step keeps resending its command
QUIET_NS = (1500 * MS, 3000 * MS)  # long enough for all servers to learn of everything
DEAD_NS = (1000 * MS, 2000 * MS)  # long enough to be declared dead, and removed
REQUESTS = 4
REQUEST_GAP_NS = (20 * MS, 40 * MS)
AWAY_NS = (500 * MS, 2000 * MS)  # long enough for another change to get far


def take_back(scene: AdversaryContext) -> Iterator[Step]:
    """Remove or replace a member, soon add it back, and restart it or its successor at about that time.

    This is repeated with another member each time: a later command for the same one would hide the outcome.

    Needs four servers, `crash` and a step such as `remove_node`.

    Needs four servers, `crash` and a membership step.
    """
    if not _can_interrupt(scene):
        return
    *members, spare = scene.servers
    at_ns = 0
    for name in scene.rng.sample(members, len(members)):
        at_ns += scene.time_ns(*STEPS_NS) // 2
        back_ns, down_ns = at_ns + scene.time_ns(*UNDER_WAY_NS), scene.time_ns(*DOWN_NS)
        if scene.rng.random() < 0.5:
            change, restarts, crash_ns = removal(name), name, back_ns + scene.time_ns(*AT_ONCE_NS)
        else:
            change = {"replace_node": {"nodes": name, "by": spare}}
            restarts, crash_ns = spare, back_ns - scene.time_ns(*AT_ONCE_NS)
        if (end_ns := max(back_ns, crash_ns + down_ns)) >= scene.safety_ns:
            return
        yield timed(at_ns, change)
        yield timed(back_ns, {"add_node": {"nodes": name}})
        yield timed(crash_ns, lasting(scene.stop(restarts), down_ns))
        at_ns = end_ns


def take_back_unheard(scene: AdversaryContext) -> Iterator[Step]:
    """Cancel a removal at once, and crash its server before others learn of either. It returns in another change.

    Needs four servers, `crash` and a step such as `remove_node`.

    Needs four servers, `crash` and a membership step.
    """
    if not _can_interrupt(scene):
        return
    name, other = scene.rng.sample(scene.servers[:-1], 2)
    at_ns = scene.time_ns(scene.safety_ns // 4, scene.safety_ns // 2)
    back_ns = at_ns + scene.time_ns(*AT_ONCE_NS)
    crash_ns, away_ns = back_ns + scene.time_ns(*AT_ONCE_NS), scene.time_ns(*AWAY_NS)
    if crash_ns + away_ns < scene.safety_ns:
        yield timed(at_ns, removal(name))
        yield timed(back_ns, {"add_node": {"nodes": name}})
        yield timed(crash_ns, lasting(scene.stop(name), away_ns))
        yield timed(crash_ns + scene.time_ns(*AT_ONCE_NS), removal(other))


def leave_together(scene: AdversaryContext) -> Iterator[Step]:
    """Remove two members at once while one is cut off. The other crashes, unaware of that, and is added back.

    Needs four servers, `crash`, a step such as `remove_node` and `partition`.

    Needs four servers, `crash` and a membership step; also `partition`.
    """
    if not _can_interrupt(scene) or not (cuts := scene.aimable(Partition)):
        return
    name, other = scene.rng.sample(scene.servers[:-1], 2)
    at_ns = scene.time_ns(scene.safety_ns // 4, scene.safety_ns // 2)
    cut_ns, away_ns = scene.time_ns(*SPREADS_NS), scene.time_ns(*AWAY_NS)
    if at_ns + cut_ns + away_ns < scene.safety_ns:
        yield timed(at_ns, lasting(aimed(cuts[0], other), cut_ns))
        yield timed(at_ns, removal(name))
        yield timed(at_ns, removal(other))
        yield timed(at_ns + cut_ns, lasting(scene.stop(name), away_ns))
        yield timed(at_ns + cut_ns, {"add_node": {"nodes": name}})


def miss_command(scene: AdversaryContext) -> Iterator[Step]:
    """Add or remove a server, then request the opposite while it is down for longer than the command is resent.

    Needs four servers, `crash`, a step such as `remove_node` and 11 s before the recovery phase.

    Needs four servers, `crash` and a membership step; also 11 s before the calm.
    """
    if not _can_interrupt(scene):
        return
    name, at_ns = scene.rng.choice(scene.servers), scene.time_ns(*UNDER_WAY_NS)
    first, second = scene.rng.sample([removal(name), {"add_node": {"nodes": name}}], 2)
    crash_ns = at_ns + scene.time_ns(*scene.rng.choice((AT_ONCE_NS, UNDER_WAY_NS)))
    missed_ns = crash_ns + scene.time_ns(*AT_ONCE_NS)
    if (back_ns := missed_ns + REPEATS_NS + scene.time_ns(*DOWN_NS)) < scene.safety_ns:
        yield timed(at_ns, first)
        yield timed(crash_ns, lasting(scene.stop(name), back_ns - crash_ns))
        yield timed(missed_ns, second)


def outdate_first(scene: AdversaryContext) -> Iterator[Step]:
    """Remove a member, and cancel that while the first server is down for long. Later that member is down too.

    The first server matters because it acts on behalf of dead members.

    Needs four servers, `crash`, a step such as `remove_node` and 11 s before the recovery phase.

    Needs four servers, `crash` and a membership step; also 11 s before the calm.
    """
    if not _can_interrupt(scene):
        return
    first, *others, _ = scene.servers
    name, at_ns = scene.rng.choice(others), scene.time_ns(*UNDER_WAY_NS)
    crash_ns = at_ns + scene.time_ns(*AT_ONCE_NS)
    missed_ns = crash_ns + scene.time_ns(*UNDER_WAY_NS)
    back_ns = missed_ns + REPEATS_NS + scene.time_ns(*DOWN_NS)
    dead_ns, down_ns = back_ns + scene.time_ns(*scene.rng.choice((AT_ONCE_NS, QUIET_NS))), scene.time_ns(*DEAD_NS)
    if dead_ns + down_ns < scene.safety_ns:
        yield timed(at_ns, removal(name))
        yield timed(crash_ns, lasting(scene.stop(first), back_ns - crash_ns))
        yield timed(missed_ns, {"add_node": {"nodes": name}})
        yield timed(dead_ns, lasting(scene.stop(name), down_ns))


def replace_leaver(scene: AdversaryContext) -> Iterator[Step]:
    """Remove a member. Later remove another, and at once replace it by the first, whose messages are all dropped.

    Needs four servers, `partition` and a step such as `remove_node`.

    Needs four servers, `partition` and a membership step.
    """
    if not scene.kinds(ClusterFault) or not scene.kinds(Partition) or len(scene.servers) <= FEWEST:
        return
    successor, name = scene.rng.sample(scene.servers[:-1], 2)
    at_ns, cut_ns = scene.time_ns(*AWAY_NS), scene.time_ns(*AWAY_NS)
    if at_ns + cut_ns < scene.safety_ns:
        yield timed(0, removal(successor))
        yield timed(at_ns, lasting({"partition": {"isolate": successor, "direction": "out"}}, cut_ns))
        yield timed(at_ns, removal(name))
        yield timed(at_ns + scene.time_ns(*AT_ONCE_NS), {"replace_node": {"nodes": name, "by": successor}})


def remove_all(scene: AdversaryContext) -> Iterator[Step]:
    """Remove all members, at once or in turn, and add the last server. Later one of the members is down for a while.

    Needs `crash` and a step such as `remove_node`.

    Needs `crash` and a membership step.
    """
    if not scene.kinds(ClusterFault) or not scene.stops():
        return
    *members, spare = scene.servers
    gaps_ns = scene.rng.choice((AT_ONCE_NS, AWAY_NS))
    times_ns = list(accumulate(scene.time_ns(*gaps_ns) for _ in members))
    start_ns = scene.time_ns(*AWAY_NS)
    add_ns = start_ns + sum(times_ns[-1:]) + scene.time_ns(*AWAY_NS)
    dead_ns, down_ns = add_ns + scene.time_ns(*QUIET_NS), scene.time_ns(*DEAD_NS)
    if members and dead_ns + down_ns < scene.safety_ns:
        for at_ns, name in zip(times_ns, scene.rng.sample(members, len(members)), strict=True):
            yield timed(start_ns + at_ns, removal(name))
        yield timed(add_ns, {"add_node": {"nodes": spare}})
        yield timed(dead_ns, lasting(scene.stop(scene.rng.choice(members)), down_ns))


def leave_to_absent(scene: AdversaryContext) -> Iterator[Step]:
    """While a member is down for long, remove all others in turn.

    Needs four servers, `crash` and a step such as `remove_node`.

    Needs four servers, `crash` and a membership step.
    """
    if not _can_interrupt(scene):
        return
    absent, *others = scene.rng.sample(scene.servers[:-1], len(scene.servers) - 1)
    crash_ns = scene.time_ns(*AWAY_NS)
    *times_ns, away_ns = accumulate(scene.time_ns(*AWAY_NS) for _ in (*others, absent))
    if crash_ns + away_ns < scene.safety_ns:
        yield timed(crash_ns, lasting(scene.stop(absent), away_ns))
        for after_ns, name in zip(times_ns, others, strict=True):
            yield timed(crash_ns + after_ns, removal(name))


def die_replaced(scene: AdversaryContext) -> Iterator[Step]:
    """A member is down for long just after another has begun to replace it. Then the operator removes both.

    Needs `crash` and a step such as `remove_node`.

    Needs `crash` and a membership step.
    """
    if not scene.kinds(ClusterFault) or not scene.stops() or len(scene.servers) == 1:
        return
    *members, spare = scene.servers
    name, at_ns = scene.rng.choice(members), scene.time_ns(*AWAY_NS)
    crash_ns = at_ns + scene.time_ns(*AT_ONCE_NS)
    removed_ns = crash_ns + scene.time_ns(*DEAD_NS)
    if (back_ns := removed_ns + scene.time_ns(*AWAY_NS)) < scene.safety_ns:
        yield timed(at_ns, {"replace_node": {"nodes": name, "by": spare}})
        yield timed(crash_ns, lasting(scene.stop(name), back_ns - crash_ns))
        yield timed(removed_ns, removal([name, spare]))


def die_joining(scene: AdversaryContext) -> Iterator[Step]:
    """The last server dies permanently when few know that it joins. The operator removes a member, and then it.

    Needs four servers, `crash` and a step such as `remove_node`.

    Needs four servers, `crash` and a membership step.
    """
    if not _can_interrupt(scene):
        return
    *members, spare = scene.servers
    at_ns = scene.time_ns(*STEPS_NS) // 2
    died_ns = at_ns + scene.time_ns(*UNDER_WAY_NS)
    if (removed_ns := died_ns + scene.time_ns(*AT_ONCE_NS)) < scene.safety_ns:
        yield timed(at_ns, {"add_node": {"nodes": spare}})
        yield timed(died_ns, {**scene.stop(spare), "max_affected": "all"})
        yield timed(died_ns, removal(scene.rng.choice(members)))
        yield timed(removed_ns, removal(spare))


def die_leaving(scene: AdversaryContext) -> Iterator[Step]:
    """A server dies permanently while it leaves, and the operator requests its removal again.

    Needs `crash` and a step such as `remove_node`.

    Needs `crash` and a membership step.
    """
    if not _can_interrupt(scene):
        return
    name, at_ns = scene.rng.choice(scene.servers[:-1]), scene.time_ns(*STEPS_NS) // 2
    died_ns = at_ns + scene.time_ns(*UNDER_WAY_NS)
    if (again_ns := died_ns + scene.time_ns(*UNDER_WAY_NS)) < scene.safety_ns:
        yield timed(at_ns, removal(name))
        yield timed(died_ns, {**scene.stop(name), "max_affected": "all"})
        yield timed(again_ns, removal(name))


def follow_at_once(scene: AdversaryContext) -> Iterator[Step]:
    """Remove a member, and replace another as soon as that may have ended, so that some learn of both at once.

    The file's `answers` name the event by which a server reports a step of a change. After each, the operator requests
    the replacement a few times. The replaced server is cut off meanwhile, so that it is the last to learn.

    Needs four servers, `partition` and a step such as `remove_node`.

    Needs four servers, `partition` and a membership step.
    """
    if not scene.kinds(ClusterFault) or not (cuts := scene.aimable(Partition)) or len(scene.servers) <= FEWEST:
        return
    name, other = scene.rng.sample(scene.servers[:-1], 2)
    yield timed(scene.time_ns(scene.safety_ns // 3, scene.safety_ns // 2), removal(name))
    wait_ns = scene.time_ns(*REQUEST_GAP_NS)
    replacement = {"replace_node": {"nodes": other, "by": scene.servers[-1]}, "allow_empty": True}
    requests = [step for _ in range(REQUESTS) for step in ({"wait": duration_text(wait_ns)}, {**replacement})]
    cut_ns = (REQUESTS + 2) * wait_ns
    both = [lasting(aimed(cuts[0], other), cut_ns), {"sequence": requests}]
    yield {"when": scene.promised(), "count": 2, "timeout": scene.until(cut_ns), "together": both}


def _can_interrupt(scene: AdversaryContext) -> bool:
    return bool(scene.kinds(ClusterFault) and scene.stops()) and len(scene.servers) > FEWEST

"""Adversaries that act as operators. Each command is legal, but they overlap with each other or with failures."""

from collections.abc import Iterator
from typing import Any

from splitbrain.actors.settings import MS
from splitbrain.chaos.cluster_fault import ClusterFault
from splitbrain.chaos.faults.bit_rot import BitRot
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.delay import Delay
from splitbrain.chaos.faults.loss import Loss
from splitbrain.chaos.faults.members import Members
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.pause import Pause
from splitbrain.chaos.faults.restart import Restart
from splitbrain.chaos.faults.transfer import Transfer
from splitbrain.chaos.operator_step import OperatorStep
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt.adversaries.context import (
    AT_WORK_NS,
    SOON_NS,
    TERM_NS,
    TIMEOUT_NS,
    AdversaryContext,
    Step,
    aimed,
    lasting,
)
from splitbrain.experiments.tools.search.hunt.search_space import Kind

STEPS_NS = (100 * MS, 1500 * MS)  # between two steps
APART_NS = (MS, 100 * MS)  # between two steps that overlap
FAILS_NS = (MS, 50 * MS)  # too short for other servers to notice
LATE_NS = (10 * MS, 300 * MS)
ENTRUSTS_NS = (80 * MS, 400 * MS)
AILS_NS = (50 * MS, 400 * MS)
AGAIN = 0.6  # probability that the next step removes the server that joined in the last one
JUST_REMOVED = 0.5  # probability that the only server to get a command is the one that the last command removed
AT_ONCE = (2, 4)  # commands of a hasty operator
FEWEST = 3  # minimum number of servers that remain members
OUTAGES = (Crash, Pause, Partition)


def entrust(scene: AdversaryContext) -> Iterator[Step]:
    """Transfer leadership to a server that has just failed, before the leader notices what that server lost.

    Another server receives the others' messages late, so it has little reason to refuse its vote.
    """
    failures = scene.aimable(scene.rng.choice((BitRot, BitRot, Restart)))
    if not failures or not scene.kinds(Transfer) or len(scene.servers) < 3:
        return
    name, behind = scene.rng.sample(scene.servers, 2)
    for kind in scene.kinds(Delay)[:1]:
        late_ns = scene.time_ns(*LATE_NS)
        late = {"nodes": behind, "peers": f"not {name}", "direction": "in", "time": duration_text(late_ns)}
        yield {"at": "0s", kind.fault: late, "for": duration_text(scene.safety_ns)}
    every_ns, lasts_ns, wait_ns = scene.time_ns(*ENTRUSTS_NS), scene.time_ns(*FAILS_NS), scene.time_ns(*SOON_NS)
    fails = lasting(aimed(scene.choice(failures), name), lasts_ns)
    handed_over = [{"wait": duration_text(wait_ns)}, handed_to(name)]
    for at_ns in range(every_ns, scene.safety_ns - lasts_ns - wait_ns, every_ns):
        yield {"at": duration_text(at_ns), "sequence": [fails, *handed_over]}


def handed_to(name: str) -> Step:
    """A step that transfers leadership to this server, if there is a leader."""
    return {"transfer": {"to": name}, "allow_empty": True}


def retire(scene: AdversaryContext) -> Iterator[Step]:
    """Remove a server during a long outage. It returns after the removal, unaware of all that happened since.

    If the file has message loss, the server also misses some messages before the outage.
    """
    outages = scene.aimable(*OUTAGES)
    if not outages or not scene.kinds(ClusterFault):
        return
    name, kind = scene.rng.choice(scene.servers), scene.choice(outages)
    at_ns = scene.time_ns(scene.safety_ns // 10, scene.safety_ns // 3)
    back_ns = scene.rng.randrange((at_ns + scene.safety_ns) // 2, scene.safety_ns)
    for loss in scene.aimable(Loss)[:1]:
        ails_ns = min(at_ns, scene.time_ns(*AILS_NS))
        yield {"at": duration_text(at_ns - ails_ns), **lasting(aimed(loss, name), ails_ns)}
    yield {"at": duration_text(at_ns), **aimed(kind, name), "for": duration_text(back_ns - at_ns)}
    yield {"at": duration_text(at_ns + scene.time_ns(*STEPS_NS) // 2), "remove_node": {"nodes": name}}


def remove_dead(scene: AdversaryContext) -> Iterator[Step]:
    """A server dies permanently. The operator requests another change, which may wait for it, then removes it.

    Needs `remove_node`.

    Needs `remove_node`.
    """
    if not scene.kinds(ClusterFault) or len(scene.servers) < FEWEST + 3 or scene.safety_ns < 3 * MS:
        return
    *members, spare = scene.servers
    dead, other = scene.rng.sample(members, 2)
    change = scene.rng.choice(
        (
            {"remove_node": {"nodes": other}, "max_affected": "all"},
            {"add_node": {"nodes": spare}},
            {"replace_node": {"nodes": other, "by": spare}},
        )
    )
    *times_ms, removed_ms = sorted(scene.rng.sample(range(scene.safety_ns // MS), 3))
    died_ms, changed_ms = scene.rng.sample(times_ms, 2)
    yield {"at": f"{died_ms}ms", **scene.stop(dead), "max_affected": "all"}
    yield {"at": f"{changed_ms}ms", **change, "allow_empty": True}
    yield {"at": f"{removed_ms}ms", "remove_node": {"nodes": dead}, "max_affected": "all", "allow_empty": True}


def recruit_dead(scene: AdversaryContext) -> Iterator[Step]:
    """The last server is permanently dead. The operator, unaware of that, makes it a voter.

    Needs `members`.

    Needs `members`.
    """
    if not scene.kinds(Members) or len(scene.servers) < 2:
        return
    *others, dead = scene.servers
    voters = sorted([*scene.rng.sample(others, scene.rng.randint(1, len(others))), dead])
    yield {"at": "0s", **scene.stop(dead), "max_affected": "all"}
    at_ns = scene.time_ns(scene.safety_ns // 4, scene.safety_ns * 3 // 4)
    yield {"at": duration_text(at_ns), "members": {"voters": voters}, "allow_empty": True}


def resettle(scene: AdversaryContext) -> Iterator[Step]:
    """Add, remove and replace servers one after another, often removing the one that has just joined."""
    if not scene.kinds(ClusterFault):
        return
    names = list(scene.servers)
    inside, outside = names[:-1], names[-1:]
    last_added, at_ns = "", 0
    gap_ns = scene.time_ns(*STEPS_NS)
    while (at_ns := at_ns + gap_ns) < scene.safety_ns:
        leaving = last_added if last_added in inside and scene.rng.random() < AGAIN else scene.rng.choice(inside)
        joining = scene.rng.choice(outside) if outside else ""
        step = scene.rng.choice(("replace_node", "replace_node", "remove_node", "add_node"))
        if step == "remove_node" or not joining:
            change, joining = {"remove_node": {"nodes": leaving}}, ""
        elif step == "add_node":
            change, leaving = {"add_node": {"nodes": joining}}, ""
        else:
            change = {"replace_node": {"nodes": leaving, "by": joining}}
        inside = [name for name in (*inside, joining) if name not in ("", leaving)]
        outside = [name for name in (*outside, leaving) if name not in ("", joining)]
        last_added = joining
        yield {"at": duration_text(at_ns), **change, "allow_empty": True}
        if len(inside) <= FEWEST:
            return


def cross_changes(scene: AdversaryContext) -> Iterator[Step]:
    """Remove a server, then add it and the last one almost at once, so that neither knows of the other.

    This is repeated with another server each time: a later command for the same one would end its change.

    Needs five servers and a step such as `remove_node`.

    Needs five servers and a membership step.
    """
    if not scene.kinds(ClusterFault) or len(scene.servers) < FEWEST + 2:
        return
    *members, spare = scene.servers
    gap_ns, names = scene.time_ns(*TERM_NS), scene.rng.sample(members, len(members))
    for at_ns, name in zip(range(0, scene.safety_ns - 2 * gap_ns, 3 * gap_ns), names, strict=False):
        steps = (
            (at_ns, {"remove_node": {"nodes": spare}, "max_affected": "all"}),
            (at_ns + gap_ns, {"remove_node": {"nodes": name}, "max_affected": "all"}),
            (at_ns + 2 * gap_ns - scene.time_ns(*APART_NS), {"add_node": {"nodes": spare}}),
            (at_ns + 2 * gap_ns, {"add_node": {"nodes": name}}),
        )
        yield from ({"at": duration_text(step_ns), **step, "allow_empty": True} for step_ns, step in steps)


def command_alone(scene: AdversaryContext) -> Iterator[Step]:
    """An operator requests two membership changes in a row while all but the leader restart and miss them.

    Needs `members` and `crash`.

    Needs `members` and `crash`.
    """
    kinds = scene.kinds(Members)
    if not kinds or not scene.stops():
        return
    every_ns, down_ns = scene.time_ns(*TERM_NS), scene.time_ns(*FAILS_NS) + MS
    for at_ns in range(every_ns, scene.safety_ns - down_ns, every_ns):
        yield {"at": duration_text(at_ns), **lasting(scene.stop("not leader"), down_ns)}
        for _ in range(2):
            yield {"at": duration_text(at_ns + MS), **scene.choice(kinds).step, "allow_empty": True}


def command_anybody(scene: AdversaryContext) -> Iterator[Step]:
    """An operator requests a membership change, and another while all servers restart but one, maybe a removed one.

    Needs `members` and `crash`.

    Needs `members` and `crash`.
    """
    kinds = scene.kinds(Members)
    if not kinds or not scene.stops() or len(scene.servers) < 2:
        return
    every_ns, wait_ns, down_ns = scene.time_ns(*STEPS_NS), scene.time_ns(*AT_WORK_NS), scene.time_ns(*FAILS_NS) + MS
    for at_ns in range(every_ns, scene.safety_ns - wait_ns - down_ns, every_ns):
        rest = f"not {scene.rng.choice(scene.servers)}"
        first = {"members": {"voters": rest}} if scene.rng.random() < JUST_REMOVED else scene.choice(kinds).step
        yield {"at": duration_text(at_ns), **first, "allow_empty": True}
        yield {"at": duration_text(at_ns + wait_ns), **lasting(scene.stop(rest), down_ns)}
        yield {"at": duration_text(at_ns + wait_ns + MS), **scene.choice(kinds).step, "allow_empty": True}


def repeat_command(scene: AdversaryContext) -> Iterator[Step]:
    """An operator requests two different membership changes at once, and sends each command twice.

    Needs `members`.

    Needs `members`.
    """
    kinds = scene.kinds(Members)
    if not kinds:
        return
    every_ns = scene.time_ns(*STEPS_NS)
    for at_ns in range(every_ns, scene.safety_ns, every_ns):
        for _ in range(2):
            members = named_members(scene, scene.rng.choice(kinds))
            yield from ({"at": duration_text(at_ns), "members": {**members}, "allow_empty": True} for _ in range(2))


def command_hastily(scene: AdversaryContext) -> Iterator[Step]:
    """An operator sends several of the file's commands at once, so that each finds another in progress.

    Needs an operator's step.

    Needs a step of an operator.
    """
    kinds = scene.kinds(OperatorStep, ClusterFault)
    if not kinds:
        return
    every_ns = scene.time_ns(*STEPS_NS)
    for at_ns in range(every_ns, scene.safety_ns, every_ns):
        for _ in range(scene.rng.randint(*AT_ONCE)):
            yield {"at": duration_text(at_ns), **scene.choice(kinds).step, "allow_empty": True}


def recall_leader(scene: AdversaryContext) -> Iterator[Step]:
    """An operator removes the leader and sends one more command, then adds the server back and makes it leader.

    The second command is sent repeatedly, so a duplicate may reach the server when it leads again.

    Needs `members`, `transfer` and a step such as `remove_node`.

    Needs `members`, `transfer` and a membership step.
    """
    kinds = scene.kinds(ClusterFault)
    if not kinds or not scene.kinds(Members) or not scene.kinds(Transfer) or len(scene.servers) < 2:
        return
    settles_ns, away_ns = scene.time_ns(*AT_WORK_NS), scene.time_ns(*TIMEOUT_NS)
    every_ns = 2 * settles_ns + away_ns + scene.time_ns(*TERM_NS)
    for at_ns in range(scene.time_ns(*TERM_NS), scene.safety_ns - 2 * settles_ns - away_ns, every_ns):
        name, removed_ns = scene.rng.choice(scene.servers), at_ns + settles_ns
        steps = (
            (at_ns, handed_to(name)),
            (removed_ns, {"members": {"voters": f"not {name}"}}),
            (removed_ns + scene.time_ns(*SOON_NS), scene.choice(kinds).step),
            (removed_ns + away_ns, {"members": {"voters": "all"}}),
            (removed_ns + away_ns + settles_ns, handed_to(name)),
        )
        yield from ({"at": duration_text(step_ns), **step, "allow_empty": True} for step_ns, step in steps)


def named_members(scene: AdversaryContext, kind: Kind) -> dict[str, Any]:
    """The settings of a `members` step with drawn names for its targets, so that a repetition means the same."""
    settings, names = kind.step[kind.fault], scene.rng.sample(scene.servers, len(scene.servers))
    count = scene.rng.randint(1, len(names))
    parts = {"voters": names[:count], "learners": names[count:], "witnesses": names[:1]}
    named = {key: sorted(part) for key, part in parts.items() if part and key in settings}
    return {**{key: value for key, value in settings.items() if key not in parts}, **named}


def replace_unseen(scene: AdversaryContext) -> Iterator[Step]:
    """A newcomer replaces one of three voters while another is unavailable, which returns with the old membership.

    Needs four servers and `members`.

    Needs four servers and `members`.
    """
    outages = scene.aimable(*OUTAGES)
    if not outages or not scene.kinds(Members) or len(scene.servers) <= FEWEST:
        return
    away, stays = scene.rng.sample(scene.servers[:FEWEST], 2)
    voters = sorted((away, stays, scene.rng.choice(scene.servers[FEWEST:])))
    at_ns = scene.time_ns(scene.safety_ns // 10, scene.safety_ns // 3)
    yield {"at": duration_text(at_ns), **lasting(aimed(scene.choice(outages), away), scene.safety_ns - at_ns)}
    yield {"at": duration_text(2 * at_ns), "members": {"voters": voters}, "allow_empty": True}

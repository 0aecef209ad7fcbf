"""Adversaries that change the members while one of them is away, or has just come back."""

from collections.abc import Iterator

from splitbrain.actors.settings import MS
from splitbrain.chaos.cluster_fault import ClusterFault
from splitbrain.experiments.hunt.operators import OUTAGES
from splitbrain.experiments.hunt.scene import Scene, Step, aimed, lasting, timed

BEFORE_NS = (200 * MS, 1000 * MS)  # for clients to write
AROUND_NS = (MS, 300 * MS)  # between a server's return and a command
TAKEN_BACK = 0.4  # probability


def change_in_absence(scene: Scene) -> Iterator[Step]:
    """While a member is away, add the last server or remove a member; often only for a while."""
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


def add_at_return(scene: Scene) -> Iterator[Step]:
    """Add the last server as a member returns, which has missed writes and may be its source."""
    if (absence := _absence(scene)) is None:
        return
    outage, _, _, back_ns = absence
    yield outage
    yield timed(back_ns, {"add_node": {"nodes": scene.servers[-1]}})


def recall_removed(scene: Scene) -> Iterator[Step]:
    """Remove a member early in a long outage, and add it again just before it returns."""
    if (absence := _absence(scene)) is None:
        return
    outage, name, at_ns, back_ns = absence
    lasts_ns = max(1, back_ns - at_ns - scene.time_ns(*AROUND_NS))
    yield outage
    yield timed(at_ns, lasting({"remove_node": {"nodes": name}, "max_affected": "all"}, lasts_ns))


def _absence(scene: Scene) -> tuple[Step, str, int, int] | None:
    """A long outage of a member: its step, its server, and when it begins and ends. None if the file allows none."""
    outages, at_ns = scene.aimable(*OUTAGES), scene.time_ns(*BEFORE_NS)
    if not outages or not scene.kinds(ClusterFault) or len(scene.servers) == 1 or 2 * at_ns >= scene.safety_ns:
        return None
    name, back_ns = scene.rng.choice(scene.servers[:-1]), scene.rng.randrange(2 * at_ns, scene.safety_ns)
    outage = lasting(aimed(scene.choice(outages), name), back_ns - at_ns)
    return timed(at_ns, outage), name, at_ns, back_ns

"""Adversaries that restart servers while messages to them are in flight."""

from collections.abc import Iterator

from splitbrain.actors.settings import MS
from splitbrain.chaos.faults.add_node import AddNode
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.delay import Delay
from splitbrain.chaos.faults.reorder import Reorder
from splitbrain.chaos.faults.restart import Restart
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt.adversaries.context import OFTEN, AdversaryContext, Step, crowd
from splitbrain.experiments.tools.search.hunt.search_space import Kind

RETURNS_NS = (30 * MS, 500 * MS)
"""Between two restarts of a server."""

SERVES_NS = (100 * MS, 400 * MS)
"""Between two restarts if messages are duplicated: an incarnation must live long enough to finish some requests."""

DATA_LATE_NS = (40 * MS, 300 * MS)
"""Delay of a joining server's data; short enough that it does not repeat its request."""

DOUBLED = 0.5
"""Probability that messages are duplicated, so that an incarnation gets those of an earlier one, also from clients."""


def outrun(scene: AdversaryContext) -> Iterator[Step]:
    """Restart a server while messages to it are in flight, so that it gets replies meant for an earlier incarnation.

    It restarts at regular intervals, during surges of client requests. Either its incoming messages are delayed by
    about one interval, or messages are duplicated, so that a restart sometimes falls between the two copies.
    """
    late, doubles = scene.kinds(Delay, Reorder), any(kind.fault_type.repeats_messages for kind in scene.space.safe)
    if not (late or doubles) or not scene.stops(Restart, Crash):
        return
    is_doubled = doubles and (not late or scene.rng.random() < DOUBLED)
    name = scene.servers[scene.rng.randrange(len(scene.servers))]
    every_ns = scene.time_ns(*(SERVES_NS if is_doubled else RETURNS_NS))
    times = {"every": duration_text(every_ns), "count": max(1, scene.safety_ns // every_ns - 1)}
    yield {**times, **scene.restart(name, MS)}
    if is_doubled:
        twice = {"nodes": "all", "share": f"{scene.rng.randrange(30, 101)}%"}
        yield {"at": "0s", "duplicate": twice, "for": duration_text(scene.safety_ns)}
    else:
        yield delayed(scene, scene.choice(late), name, scene.time_ns(every_ns // 2, 3 * every_ns))
    yield from crowd(scene, "node recovers", (20, 80))


def restart_newcomer(scene: AdversaryContext) -> Iterator[Step]:
    """Add the last server, and restart it while a part of its data is in flight.

    The file's `answers` name the event by which another server reports such a part.

    Needs `add_node`, `delay` and `restart`.

    Needs `add_node`, `delay` and `restart`.
    """
    if not (late := scene.kinds(Delay)) or not scene.stops(Restart, Crash) or not scene.kinds(AddNode):
        return
    name, late_ns = scene.servers[-1], scene.time_ns(*DATA_LATE_NS)
    yield delayed(scene, late[0], name, late_ns)
    yield {"at": duration_text(scene.time_ns(scene.safety_ns // 8, scene.safety_ns // 2)), "add_node": {"nodes": name}}
    times = {"when": scene.promised(), "count": OFTEN, "timeout": scene.until(MS)}
    restart = scene.restart(name, MS)
    yield {**times, "sequence": [{**restart, "probability": f"{scene.rng.randrange(10, 50)}%"}]}


def delayed(scene: AdversaryContext, kind: Kind, name: str, time_ns: int) -> Step:
    """A step that delays a server's incoming messages."""
    settings = {
        **kind.step[kind.fault],
        "nodes": name,
        "peers": f"not {name}",
        "direction": "in",
        "time": duration_text(time_ns),
    }
    if "share" in settings:
        settings["share"] = f"{scene.rng.randrange(30, 101)}%"
    return {"at": "0s", kind.fault: settings, "for": duration_text(scene.safety_ns)}

"""Checks that a server which returns to its region gets the changes that it missed before it serves users."""

from collections.abc import Iterable

from splitbrain.actors.events.regions import CaughtUp, ChangeHeld
from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.anomalies import verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Observed, of_kinds
from splitbrain.experiments.text.plurals import counted


def caught_up(events: Iterable[Observed], topology: Topology) -> Verdict:
    """A server that reports it has caught up has all changes that some other server had when it came back.

    This applies after a crash or a partition. One other server is enough, because a server that is cut off itself can't
    report what it has. Sound in that sense.
    """
    held: dict[NodeId, dict[NodeId, int]] = {}  # server -> origin -> how many of its changes it has
    missed: dict[NodeId, dict[NodeId, dict[NodeId, int]]] = {}  # returned server -> what each other one had then
    early, checked = [], 0
    for observed in of_kinds(events, ChangeHeld, CaughtUp):
        server, event = observed.node, observed.event
        if isinstance(event, ChangeHeld):
            held.setdefault(server, {})[event.origin] = event.number
        elif isinstance(event, CaughtUp) and not event.yes:
            missed[server] = {other: dict(held.get(other, {})) for other in topology.servers if other != server}
        elif server in missed:
            checked += 1
            mine, others = held.get(server, {}), missed.pop(server)
            lacking = [_lacking(mine, theirs) for theirs in others.values()]
            if lacking and min(lacking) > 0:
                changes = counted(min(lacking), "change")
                text = f"{topology.name(server)} claimed to be caught up but lacked at least {changes}"
                about = {"nodes": (topology.name(server),), "time_ns": observed.time_ns}
                early.append({"node": server, "what": f"{text}, at {observed.time_ns / 1e9:.3f} s", "about": about})
    unknown = "" if checked else "no server recovered from an outage"
    return verdict_of(
        {"back-too-early": early}, history=(), checked=checked, method="changes held, server by server", unknown=unknown
    )


def _lacking(mine: dict[NodeId, int], theirs: dict[NodeId, int]) -> int:
    """How many of the other server's changes this one lacks."""
    return sum(max(0, count - mine.get(origin, 0)) for origin, count in theirs.items())


CAUGHT_UP = Checker(
    "caught-up",
    caught_up,
    lambda run: caught_up(run.events, run.topology),
    events=(CaughtUp,),
    properties=("a region is back when it has caught up",),
    why_delay_fails="a server may catch up from a report that was sent before it returned",
)

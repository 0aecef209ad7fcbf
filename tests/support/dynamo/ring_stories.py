"""Operators' commands to the ring of a Dynamo-style store, in a row or at once, and what became of them."""

import re
from typing import Any, NamedTuple

import msgspec
from support.dynamo.storms import fast, run_dynamo
from support.fabrics.scenario import Run

from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Workload
from splitbrain.chaos.controller import Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.measure.checkers.internal.commands import undone_commands

ENDS = ("writes-kept", "writes-visible", "deletes-final", "no-false-siblings", "replicas-agree")


class Line(NamedTuple):
    """A step of a schedule; times in ms."""

    at: int
    fault: str
    settings: dict[str, Any]
    lasts: int | None = None  # None: to the end of the run


def add(at: int, *nodes: str, lasts: int | None = None) -> Line:
    return Line(at, "add_node", {"nodes": nodes}, lasts)


def remove(at: int, *nodes: str, lasts: int | None = None) -> Line:
    return Line(at, "remove_node", {"nodes": nodes}, lasts)


def replace(at: int, node: str, by: str, lasts: int | None = None) -> Line:
    return Line(at, "replace_node", {"nodes": (node,), "by": (by,)}, lasts)


def crash(at: int, *nodes: str, lasts: int | None = None) -> Line:
    return Line(at, "crash", {"nodes": nodes}, lasts)


def cut(at: int, *nodes: str, lasts: int | None = None) -> Line:
    return Line(at, "partition", {"isolate": nodes}, lasts)


def tell(
    *lines: Line,
    servers: int = 6,
    spares: int = 2,
    seed: int = 1,
    kind: type[Actor] = Dynamo,
    seconds: int = 30,
    workload: Workload | None = None,
    **more: Any,
) -> Run:
    """Run a store of which the last servers stand outside at first through these steps."""
    settings = fast(**{"spares": spares, "quorum": "strict", "ring_delay_ns": 500 * MS} | more)
    steps = tuple(
        Step(fault, msgspec.convert(what, FAULTS[fault]), at * MS, None, lasts and lasts * MS, max_affected=servers)
        for at, fault, what, lasts in lines
    )
    end_ns = seconds * SECOND
    return run_dynamo(settings, steps, seed=seed, servers=servers, kind=kind, workload=workload, duration_ns=end_ns)


def members(run: Run) -> dict[str, int]:
    """Who stands in the ring and at which seat, as every server that is up sees it."""
    views = {actor.ring.members for actor in map(run.actor, range(run.recording.topology.server_count)) if actor}
    assert len(views) == 1, views
    return {f"n{member.node + 1}": member.seat + 1 for member in views.pop()}


def undone(run: Run) -> list[str]:
    """The commands that did not come to their end, in words; not who said so first, for all of them may know."""
    return [re.sub(r"refused by n\d", "refused", one.text) for one in undone_commands(run.recording)]


class Story(NamedTuple):
    """Steps, and how the ring is at their end."""

    steps: tuple[Line, ...]
    members: dict[str, int]  # who stands at which seat
    undone: tuple[str, ...] = ()  # what is said of commands that did not come to their end


FOUR = {"n1": 1, "n2": 2, "n3": 3, "n4": 4}
"""Who is there at first; n5 and n6 stand outside."""

THREE = {"n1": 1, "n3": 3, "n4": 4}

STORIES = {
    "a newcomer is replaced by a later one": Story(
        (replace(2000, "n2", "n5"), replace(7000, "n5", "n6")), THREE | {"n6": 2}
    ),
    "a newcomer is replaced by an earlier one": Story(
        (replace(2000, "n2", "n6"), replace(7000, "n6", "n5")), THREE | {"n5": 2}
    ),
    "who took a dead node's place leaves": Story(
        (crash(1000, "n2"), replace(6000, "n2", "n6"), remove(11000, "n6")), THREE
    ),
    "who was replaced joins again beside its successor": Story(
        (replace(2000, "n2", "n6"), add(7000, "n2")), THREE | {"n6": 2, "n2": 8}
    ),
    "there and back, twice": Story(
        (replace(2000, "n2", "n6", lasts=4000), replace(12000, "n2", "n6", lasts=4000)), FOUR
    ),
    "a dead node is removed, and comes back": Story((crash(1000, "n2", lasts=12000), remove(6000, "n2")), THREE),
    "a dead node is removed while another one leaves": Story(
        (crash(1000, "n2"), remove(6000, "n3"), remove(9000, "n2")), {"n1": 1, "n4": 4}
    ),
    "a dead node is replaced while another one leaves": Story(
        (crash(1000, "n2"), remove(6000, "n3"), replace(9000, "n2", "n6")), {"n1": 1, "n4": 4, "n6": 2}
    ),
    "a node dies while it leaves": Story((remove(2000, "n2"), crash(2400, "n2")), THREE),
    "a node dies while it joins, and is removed": Story(
        (add(2000, "n5"), crash(2200, "n5"), remove(7000, "n5"), add(8000, "n6")),
        FOUR | {"n6": 6},
        ("add_node at 2 s (n5 joins) was refused: a later command says otherwise",),
    ),
    "a node is asked to join while it is down": Story(
        (crash(2000, "n5", lasts=14000), add(3000, "n5")), FOUR | {"n5": 5}
    ),
    "three change at once": Story(
        (add(2000, "n5"), remove(2000, "n1"), replace(2000, "n2", "n6")), {"n3": 3, "n4": 4, "n5": 5, "n6": 2}
    ),
    "power fails while a node joins": Story(
        (add(2000, "n5"), crash(2400, "n1", "n2", "n3", "n4", "n5", "n6", lasts=600)), FOUR | {"n5": 5}
    ),
    "an operator thinks again": Story(
        (add(2000, "n5"), remove(2200, "n5")),
        FOUR,
        ("add_node at 2 s (n5 joins) was refused: a later command says otherwise",),
    ),
    "a member is to stay while it is being replaced": Story(
        (replace(2000, "n2", "n5"), add(2200, "n2")),
        FOUR,
        ("replace_node at 2 s (n2 replaced by n5) was refused: a later command says otherwise",),
    ),
    "a node restarts just after its leave was taken back": Story(
        (remove(2000, "n3"), add(2450, "n3"), add(2452, "n3"), crash(2457, "n3", lasts=50)),
        FOUR,
        (
            "remove_node at 2 s (n3 leaves) was refused: a later command says otherwise",
            "add_node at 2.45 s (n3 joins) was refused: a later command says otherwise",
        ),
    ),
    "a newcomer is removed while it is down for longer than the operator asks": Story(
        (add(1000, "n5"), crash(5000, "n5", lasts=15000), remove(7000, "n5")), FOUR
    ),
    "a member that was asked to stay is replaced while it is down for as long": Story(
        (add(1000, "n2"), crash(5000, "n2", lasts=15000), replace(7000, "n2", "n5")), THREE | {"n5": 2}
    ),
    "a member misses that its leave was taken back": Story(
        (remove(2000, "n3"), crash(2003, "n3", lasts=15000), add(2010, "n3")),
        FOUR,
        ("remove_node at 2 s (n3 leaves) was refused: a later command says otherwise",),
    ),
    "the first server is asked to come back while it is down for long": Story(
        (remove(1000, "n1"), crash(1450, "n1", lasts=15200), add(1460, "n1")),
        FOUR,
        ("remove_node at 1 s (n1 leaves) was refused: a later command says otherwise",),
    ),
    "the first server misses that a removal was taken back, and that member dies": Story(
        (
            remove(2000, "n3"),
            crash(2100, "n1", lasts=12000),
            add(2200, "n3"),
            crash(18000, "n3", lasts=6000),
        ),
        FOUR,
        ("remove_node at 2 s (n3 leaves) was refused: a later command says otherwise",),
    ),
    "all leave but one": Story(
        (remove(2000, "n4"), remove(5000, "n3"), remove(8000, "n2"), remove(11000, "n1")),
        {"n1": 1},
        ("remove_node at 11 s (n1 leaves) was refused: n1 is the only member",),
    ),
    "a member is to take another's place": Story(
        (replace(2000, "n2", "n3"),),
        FOUR,
        ("replace_node at 2 s (n2 replaced by n3) was refused: n3 is a member, and can't take the place of n2",),
    ),
    "the place of nobody is to be taken": Story(
        (replace(2000, "n5", "n6"),),
        FOUR,
        ("replace_node at 2 s (n5 replaced by n6) was refused: n5 is no member, whose place it could take",),
    ),
    "a node leaves for less time than that takes": Story(
        (remove(2000, "n3", lasts=300),),
        FOUR,
        ("remove_node at 2 s (n3 leaves) was taken back at 2.3 s, before it was done",),
    ),
}

"""Drawn commands to a ring, among outages that outlast the operator's patience; and what must hold afterwards."""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from support.dynamo.ring_stories import Line, add, crash, cut, remove, replace, tell
from support.fabrics.scenario import Run

from splitbrain.actors.node import Actor
from splitbrain.actors.operator import CommandRefused
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.membership_gossip import NORMAL
from splitbrain.actors.protocols.dynamo.ring_commands import names_of
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.streams import stream
from splitbrain.experiments.measure.checkers.internal.commands import commands
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.workloads.siblings import Siblings

GAPS_MS = (1, 5, 50, 150, 400, 1000, 3000, 11000)
OUTAGES_MS = (5, 300, 2000, 11000, 14000)
CALM_S = 12
SMALL = (2, 3, 4, 4, 5, 6)  # numbers of servers


def drawn_lines(rng: Random, names: list[str]) -> list[Line]:
    """Commands and outages, most of them for the same two servers."""
    often, lines, at = rng.sample(names, 2), [], 500
    for _ in range(rng.randint(3, 10)):
        at += rng.randint(1, rng.choice(GAPS_MS))
        name = rng.choice(rng.choice((often, often, names)))
        other = rng.choice([one for one in names if one != name])
        lines.append(rng.choice((_outage, _command, _command))(rng, at, name, other))
    return lines


def _outage(rng: Random, at: int, name: str, _: str) -> Line:
    away, lasts = rng.choice((name, name, "n1")), rng.choice(OUTAGES_MS)
    faults = {
        "crash": {"nodes": (away,)},
        "partition": {"isolate": (away,), "direction": rng.choice(("both", "both", "in", "out"))},
        "pause": {"nodes": (away,)},
        "loss": {"nodes": ("all",), "share": 0.3},
        "duplicate": {"nodes": ("all",), "share": 0.5},
    }
    (fault,) = rng.choices(list(faults), (6, 3, 1, 1, 1))
    return Line(at, fault, faults[fault], lasts)


def _command(rng: Random, at: int, name: str, other: str) -> Line:
    names = rng.choice(((name,), (name,), (name,), (name, other)))
    given = add(at, *names), remove(at, *names), replace(at, name, other), replace(at, other, name)
    return rng.choices(given, (3, 3, 1, 1))[0]._replace(lasts=rng.choice((None, None, None, rng.choice(GAPS_MS))))


def split_lines(rng: Random, names: list[str]) -> list[Line]:
    """A long partition with commands in it, often the removal of all; a server may be down around its end."""
    lasts = rng.choice((5000, 8000, 14000))
    lines = [cut(500, *rng.sample(names, rng.randint(1, len(names) // 2)), lasts=lasts)]
    if rng.random() < 0.5:
        lines += [remove(rng.randrange(lasts), name) for name in names]
    lines += [_command(rng, rng.randrange(lasts), *rng.sample(names, 2)) for _ in range(rng.randint(0, 3))]
    down = rng.sample(names, rng.choice((0, 0, 1, 2)))
    lines += [crash(rng.randrange(lasts + 2000), name, lasts=rng.choice(OUTAGES_MS)) for name in down]
    return sorted(lines, key=lambda line: line.at)


def drawn_run(
    seed: int, kind: type[Actor] = Dynamo, *, sizes: tuple[int, ...] = SMALL
) -> tuple[list[Line], dict[str, Any], Run]:
    """A seed's steps and settings, and its run, which ends in a calm."""
    return _run(seed, stream(seed, "ring storm"), drawn_lines, kind, sizes)


def split_run(
    seed: int, kind: type[Actor] = Dynamo, *, sizes: tuple[int, ...] = SMALL
) -> tuple[list[Line], dict[str, Any], Run]:
    """`drawn_run` with the steps of `split_lines`."""
    return _run(seed, stream(seed, "split ring"), split_lines, kind, sizes)


def _run(
    seed: int, rng: Random, draw: Callable[[Random, list[str]], list[Line]], kind: type[Actor], sizes: tuple[int, ...]
) -> tuple[list[Line], dict[str, Any], Run]:
    servers = rng.choice(sizes)
    lines = draw(rng, [f"n{number + 1}" for number in range(servers)])
    settings = {
        "servers": servers,
        "spares": rng.randrange(min(servers, 3)),
        "seconds": max(line.at + (line.lasts or 0) for line in lines) // 1000 + CALM_S,
        "n": rng.choice((1, 2, 3, 3)),
        "detector": rng.choice(("swim", "swim", "phi")),
        "ring_delay_ns": rng.choice((100, 500)) * MS,
        "anti_entropy": "none",
    }
    few = Siblings(clients=1, rate=0.5, keys=4, timeout_ns=SECOND)
    return lines, settings, tell(*lines, seed=seed, kind=kind, workload=few, **settings)


def _rightly_refused(lines: list[Line], run: Run) -> Iterator[int]:
    """The refused commands; not those that were refused only for the death of a server that never stopped."""
    stopped = {name for line in lines if line.fault in ("crash", "pause") for name in line.settings["nodes"]}
    for seen in of_kinds(run.recording.events, CommandRefused):
        name, is_dead, _ = seen.event.reason.partition(" is dead")
        if not is_dead or name in stopped:
            yield seen.event.command


def disorders(lines: list[Line], run: Run) -> Iterator[str]:
    """What is wrong at the end, by the servers' own state and by the checker."""
    servers = [run.actor(node) for node in range(run.recording.topology.server_count)]
    if all(servers[0].record_of(node).place != NORMAL for node in range(len(servers))):
        yield "the ring has no member"
    if len({server.ring.members for server in servers}) > 1:
        yield "the servers have different rings"
    if any(server.changers() for server in servers):
        yield "a change is under way"
    refused = set(_rightly_refused(lines, run))
    heard = {number: change for server in servers for number, change in server.commands.items()}
    for number, change in sorted(heard.items()):
        if any(number in server.commands and number not in server.ended for server in servers):
            yield f"{change} is still open on some server"
        if number in refused or any(names_of(change) & names_of(heard[later]) for later in heard if later > number):
            continue
        if any((servers[0].record_of(node).place == NORMAL) != (node in change.coming) for node in names_of(change)):
            yield f"{change} does not hold"
    if (verdict := commands(run.recording, within_ns=3 * SECOND)).valid is False:
        yield verdict.reason

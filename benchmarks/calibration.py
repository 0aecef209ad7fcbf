"""`splitbrain calibrate`: measures this machine's costs, for a capacity profile.

The kernel counts processor time per process. Other work on the machine therefore raises it only moderately (colder
caches, more context switches), whereas it could multiply a wall-clock time.
"""

import os
import platform
import tempfile
import time
import zlib
from collections import Counter
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from statistics import linear_regression, mean, median
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import SECOND
from splitbrain.benchmarks import load, raft
from splitbrain.benchmarks.failures import until_measured
from splitbrain.benchmarks.heap_loop import BareNode, HeapLoop
from splitbrain.benchmarks.volleys import SERVED_AT_NS, Ball, Player, PlayerSettings, cargo_of
from splitbrain.cluster.fabric import ActorSpec, DiskModel
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.journal_reader import read_journal
from splitbrain.cluster.models.capacity import Capacity, Cost, MachineModel
from splitbrain.cluster.models.codec import size_bytes
from splitbrain.cluster.ray_fabric.fabric import run
from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster
from splitbrain.cluster.sync import sync_data

PLAYED_NS = 2 * SECOND
PLAYS = 2
MANY = 256  # messages per batch, or commands per message; the cost of one is derived from that of many
ROUNDS = 5
CORE_MESSAGES = 10_000
SYNCS = 200


def measure(progress: Callable[[str], None], disk: Path, *, small: bool = False) -> Capacity:
    """Measure this machine's costs. Syncs are timed in the folder `disk`. Raises FabricError."""
    progress("handlers, syncs")
    handle, fsync_ns = handler_cost(CORE_MESSAGES // 10 if small else CORE_MESSAGES), sync_ns(disk)
    with ray_cluster(None):
        model = host_costs(progress, small=small)
    return Capacity(
        machine=f"{platform.node()}, {platform.machine()}, {time.strftime('%Y-%m-%d %H:%M')}, "
        f"load {os.getloadavg()[0]:.1f}",
        fsync_ns=fsync_ns,
        costs=msgspec.structs.replace(model, handle=handle),
    )


# the costs of a host's loop


def host_costs(progress: Callable[[str], None], *, small: bool = False) -> MachineModel:
    """A host's costs apart from its handlers, from ping-pong runs that differ in one setting each.

    One volley (see `volleys.py`) costs one turn of the loop, one received frame and one sent frame. These three can't
    be
    measured separately from outside, so they are assumed to be equal.
    """
    played_ns, plays = (PLAYED_NS // 10, 1) if small else (PLAYED_NS, PLAYS)
    play = partial(volleys, played_ns=played_ns, plays=plays)
    plain, saving = PlayerSettings(), PlayerSettings(keeps=True)
    serving, writing = PlayerSettings(serves=True), PlayerSettings(serves=True, keeps=True)
    progress("one round trip")
    alone, partner = play(serving, plain)
    progress("turns, frames, messages")
    lone, _, many, receiving = play(serving, plain, PlayerSettings(serves=True, balls=MANY), plain)
    progress("bytes, journals")
    empty, _, large_sender, large_receiver, written, _ = play(
        serving, plain, PlayerSettings(serves=True, cargo=MANY), plain, writing, saving
    )
    progress("syncs on busy hosts")
    synced, _ = play(writing, saving, real=True)
    send_ns, receive_ns = (max(0.0, (side.cpu_ns - lone.cpu_ns) / (MANY - 1)) for side in (many, receiving))
    third_ns = max(0.0, lone.cpu_ns - send_ns - receive_ns) / 3
    cargo = size_bytes(Ball(True, cargo_of(MANY))) - size_bytes(Ball(True, ()))
    return MachineModel(
        cores=os.cpu_count() or 1,
        turn_ns=round(third_ns + max(0.0, written.cpu_ns - empty.cpu_ns)),
        frame_ns=round(third_ns),
        sync_ns=round(max(0.0, synced.cpu_ns - written.cpu_ns)),
        wake_ns=round(max(0.0, played_ns / (alone.turns + partner.turns) - alone.cpu_ns)),
        send=Cost(round(send_ns), max(0.0, (large_sender.cpu_ns - empty.cpu_ns) / cargo)),
        receive=Cost(round(receive_ns), max(0.0, (large_receiver.cpu_ns - empty.cpu_ns) / cargo)),
    )


class TurnCost(NamedTuple):
    """The number of turns of a player's host, and their cost."""

    turns: float
    cpu_ns: float  # processor time per turn, minus the cost of an idle host


def volleys(
    *players: PlayerSettings, real: bool = False, played_ns: int = PLAYED_NS, plays: int = PLAYS
) -> list[TurnCost]:
    """Run pairs of players several times and keep the lowest cost, since other work on the machine only adds to it.

    Args:
        real: whether their disks really sync.
    """
    rounds = [until_measured("volleys", partial(_played, players, played_ns, real=real)) for _ in range(plays)]
    return [min(side, key=lambda played: played.cpu_ns) for side in zip(*rounds, strict=True)]


def _played(players: Sequence[PlayerSettings], played_ns: int, stretch: int, *, real: bool) -> list[TurnCost] | None:
    actors = tuple(ActorSpec(Player, player) for player in (*players, PlayerSettings()))
    setup = load.setup(
        "calibrate",
        actors,
        servers=len(actors),
        inside_region_rtt_ns=0,
        duration_ns=SERVED_AT_NS + played_ns * stretch,
        disk=DiskModel(fsync_ns=0, real=real),
    )
    cpu_ns, sent = Counter[str](), Counter[str]()
    with tempfile.TemporaryDirectory() as folder:
        run(setup, load.NoFaults(), Path(folder), lambda _: None)
        for path in sorted((Path(folder) / "journal").glob("n*.msgpack")):
            for entry in read_journal(path, Player.events):
                if isinstance(entry.item, Traffic):
                    cpu_ns[path.stem] += entry.item.cpu_ns
                    sent[path.stem] += entry.item.sent
    costs = [cpu_ns[f"n{number}-0"] for number in range(1, len(actors) + 1)]
    turns = [sent[f"n{number}-0"] / player.balls for number, player in enumerate(players, 1)]
    if not all(turns):
        return None
    return [
        TurnCost(count / stretch, max(0, cost - costs[-1]) / count)
        for count, cost in zip(turns, costs[:-1], strict=True)
    ]


# the costs of handlers


def handler_cost(messages: int = CORE_MESSAGES) -> Cost:
    """The cost of Raft's handlers under load, including the encoding of what they save.

    The cost per byte is the slope of handler time over message size. The rest, with timers, is the cost per message.
    """
    loop, samples = KeepingLoop(raft.setup(raft.WINDOW)), list[tuple[Message, int]]()
    loop.run(messages)
    each_ns = median(_spent_ns(lambda: loop.run(messages)) / messages for _ in range(ROUNDS))
    for actor in loop.actors:
        actor.handlers = {kind: _timed(handler, samples) for kind, handler in actor.handlers.items()}  # type: ignore[misc]
    loop.run(messages)
    sizes, took_ns = [size_bytes(message) for message, _ in samples], [took for _, took in samples]
    byte_ns = max(0.0, linear_regression(sizes, took_ns).slope)
    return Cost(round(max(0.0, each_ns - byte_ns * mean(sizes))), byte_ns)


def _timed(handler: Callable[..., Any], samples: list[tuple[Message, int]]) -> Callable[..., None]:
    """Wrap a handler to append each message and its processor time to `samples`."""

    def timed(actor: Actor, sender: NodeId, message: Message) -> None:
        began_ns = time.thread_time_ns()
        handler(actor, sender, message)
        samples.append((message, time.thread_time_ns() - began_ns))

    return timed


class KeepingNode(BareNode):
    """Encodes what is saved, as a host's disk does."""

    def save(self, **facts: Any) -> None:
        zlib.crc32(msgspec.msgpack.encode(facts))

    def append(self, log: str, items: Sequence[Any]) -> None:
        zlib.crc32(msgspec.msgpack.encode((log, items)))


class KeepingLoop(HeapLoop):
    """A bare loop of `KeepingNode`s."""

    node_kind = KeepingNode


def sync_ns(folder: Path) -> int:
    """The median time of an fdatasync after a small write into a file that is preallocated, as a host's log is.

    This is wall time, because waiting for a disk uses no processor time.
    """
    record, took_ns = b"x" * 128, []
    with tempfile.NamedTemporaryFile(dir=folder, buffering=0) as file:
        file.write(bytes(SYNCS * len(record)))
        os.fsync(file.fileno())
        file.seek(0)
        for _ in range(SYNCS):
            file.write(record)
            began_ns = time.perf_counter_ns()
            sync_data(file.fileno())
            took_ns.append(time.perf_counter_ns() - began_ns)
    return round(median(took_ns))


def _spent_ns(work: Callable[[], object]) -> int:
    began_ns = time.process_time_ns()
    work()
    return time.process_time_ns() - began_ns


def times_by_name(capacity: Capacity) -> dict[str, float]:
    """The measured times by name, in ns."""
    times: dict[str, float] = {"fsync": capacity.fsync_ns}
    for name, value in msgspec.structs.asdict(capacity.costs).items():
        if isinstance(value, Cost):
            times |= {name: value.each_ns, f"{name} a byte": value.byte_ns}
        elif name.endswith("_ns"):
            times[name.removesuffix("_ns")] = value
    return times

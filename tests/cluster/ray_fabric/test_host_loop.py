"""A host's loop without Ray around it: two of them in threads of this process, over real sockets."""

import shutil
import threading
import time
from collections.abc import Iterator
from functools import partial
from itertools import pairwise
from pathlib import Path
from random import Random

import msgspec
import pytest
import zmq
from support.fabrics.host_loops import close_loops
from support.fabrics.runs import entries_of
from support.fabrics.scenario import small_setup
from support.fabrics.witnesses import Beacon, Beat, Heard
from support.requirements import skip_without
from support.waiting import PATIENCE_S, until

from splitbrain.actors.settings import MS, SECOND, Settings
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults.slow_cpu import SlowCpu
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.engine.due import DELIVER
from splitbrain.cluster.fabric import ActorSpec, Setup
from splitbrain.cluster.journal import FaultTouched, NodeResumed, Steered, Traffic
from splitbrain.cluster.models.cpu import CpuModel
from splitbrain.cluster.ray_fabric import fabric, socket
from splitbrain.cluster.ray_fabric.hosts import host_loop
from splitbrain.cluster.ray_fabric.hosts.event_forwarder import COPY_HEADER
from splitbrain.cluster.ray_fabric.hosts.file_disk import FileDisk
from splitbrain.cluster.ray_fabric.hosts.host_loop import HostLoop
from splitbrain.cluster.ray_fabric.hosts.host_plan import Home, HostPlan
from splitbrain.cluster.ray_fabric.hosts.steered_loop import SteeredLoop
from splitbrain.cluster.ray_fabric.socket import LOOPBACK, Inbox, Keys, Outbox, new_keys
from splitbrain.cluster.sim.script import script_of

SETUP = small_setup([ActorSpec(Beacon, Settings())] * 2, duration_ns=SECOND)


class Pair:
    """Two hosts with a beacon each, and a socket of somebody who has the run's key."""

    def __init__(self, setup: Setup, folder: Path, began_ago_ns: int = 0) -> None:
        kind = HostLoop if setup.script is None else SteeredLoop
        (folder / "journal").mkdir(exist_ok=True)
        self.folder = folder
        self.context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self.keys: Keys = new_keys()
        self.observer = Inbox(self.context, self.keys)
        self.loops = [kind(setup, self.plan(number), self.context) for number in range(2)]
        for number, loop in enumerate(self.loops):
            loop.starts = {number: 0}
        addresses = {loop.host: loop.inbox.address for loop in self.loops}
        for loop in self.loops:
            loop.connect(addresses, {0: "n1", 1: "n2"}, self.observer.address)
        self.origin_ns = time.monotonic_ns() + 20 * MS - began_ago_ns
        for loop in self.loops:
            threading.Thread(target=loop.run, args=(self.origin_ns,), daemon=True).start()

    def plan(self, number: int) -> HostPlan:
        return HostPlan(
            name=f"n{number + 1}",
            number=number,
            life=0,
            folder=self.folder,
            keys=self.keys,
            home=Home(LOOPBACK, "", False),
            ip=LOOPBACK,
        )

    def insider(self) -> Outbox:
        """A socket to the first host, with the run's key."""
        return Outbox(self.context, self.keys, self.loops[0].inbox.address)

    def stop(self) -> None:
        for loop in self.loops:
            loop.command(loop.stop)
            assert loop.over.wait(PATIENCE_S)

    def close(self) -> None:
        close_loops(self.loops, self.context)


@pytest.fixture
def pair(tmp_path: Path) -> Iterator[Pair]:
    made = Pair(SETUP, tmp_path)
    yield made
    if not all(loop.over.is_set() for loop in made.loops):
        made.stop()
    made.close()


LAST = 9_999
GARBAGE = (
    b"",
    b"\xc1",
    b"\x80",
    msgspec.msgpack.encode([(0, 1, 0, ["Unknown", 1])]),
    msgspec.msgpack.encode([(0, 1, 0, ["Beat", "not a number", 1, 2])]),
    msgspec.msgpack.encode([(0, 99, 0, ["Beat", 0, 1, 2])]),
    msgspec.msgpack.encode({"what": "a map"}),
)


@pytest.mark.costly
def test_malformed_frames_are_counted_and_dropped(pair: Pair) -> None:
    """Whoever has the key and sends rubbish, a bug of ours say, must not bring a host down."""
    insider = pair.insider()
    for frame in (*GARBAGE, msgspec.msgpack.encode([(0, 1, 0, ["Beat", 0, LAST, 0])])):
        assert insider.send(frame)
    until(lambda: LAST in [beat.number for beat in heard_by(pair, 0)], "what was sent last")
    until(lambda: len(heard_by(pair, 0)) > 5, "the beacons, who talk on")
    pair.stop()
    assert [loop.failure for loop in pair.loops] == [None, None]
    entries = entries_of(SETUP, pair.folder)
    assert sum(e.item.malformed for e in entries if isinstance(e.item, Traffic)) == len(GARBAGE)
    assert {beat.sender for beat in heard_by(pair, 0)} == {1}


@pytest.mark.costly
def test_late_turns_cost_a_modelled_cpu_no_capacity(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Turns are always a little late. If the next message began only then, a server would be slower than its model."""
    ends_ns, begun = list[int](), HostLoop._begun

    def noted(loop: HostLoop, node, what):
        due = begun(loop, node, what)
        if node.id == 0 and what.incarnation == LAST:
            ends_ns.append(due[0])
        return due

    monkeypatch.setattr(HostLoop, "_begun", noted)
    pair = Pair(msgspec.structs.replace(SETUP, cpu=CpuModel(message_ns=MS)), tmp_path)
    insider = pair.insider()
    assert insider.send(msgspec.msgpack.encode([(0, 1, 0, ["Beat", LAST, number, 0]) for number in range(20)]))
    until(lambda: len(ends_ns) == 20, "all beats")
    pair.stop()
    pair.close()
    assert {later - earlier for earlier, later in pairwise(ends_ns)} == {MS}


@pytest.mark.costly
def test_a_steered_host_keeps_the_turns_of_a_busy_modelled_cpu(tmp_path: Path) -> None:
    setup = msgspec.structs.replace(SETUP, drain_ns=0)
    slow = Step("slow_cpu", SlowCpu(nodes=("n1",), time_ns=20 * MS), at_ns=100 * MS, for_ns=100 * MS)
    script = script_of(setup, Controller((slow,), seed=1, duration_ns=SECOND))
    pair = Pair(msgspec.structs.replace(setup, script=script), tmp_path)
    pair.stop()
    pair.close()
    reports = [entry.item for entry in entries_of(setup, tmp_path) if isinstance(entry.item, Steered)]
    assert [report.missed for report in reports] == [(), ()]


@pytest.mark.costly
def test_a_turn_that_makes_too_large_a_frame_sends_several(pair: Pair, monkeypatch: pytest.MonkeyPatch) -> None:
    """And what is too large by itself counts as dropped."""
    letters = [(0, 0, 1, Beat(0, number, 0)) for number in range(64)]
    loop, dropped, done = pair.loops[0], list[int](), threading.Event()

    def send() -> None:
        for largest_bytes in (100, 1):
            for module in (host_loop, socket):
                monkeypatch.setattr(module, "LARGEST_BYTES", largest_bytes)
            before = loop.dropped
            loop._send("n2", letters)
            dropped.append(loop.dropped - before)
        monkeypatch.undo()
        done.set()

    loop.command(send)
    assert done.wait(PATIENCE_S)
    assert dropped == [0, len(letters)]
    numbers = list(range(len(letters)))
    until(lambda: sorted(beat.number for beat in heard_by(pair, 1) if not beat.sent_ns) == numbers, "all letters")


def heard_by(pair: Pair, node: int) -> list[Heard]:
    return [e.item for e in entries_of(SETUP, pair.folder) if isinstance(e.item, Heard) and e.node == node]


def test_each_host_sends_its_journal_to_the_observer(pair: Pair) -> None:
    copied = 0
    while copied <= 60:
        copy = until(pair.observer.receive, "a copy")
        assert copy is not None
        copied += len(msgspec.msgpack.decode(copy[COPY_HEADER.size :]))


@skip_without("linux")
def test_a_full_disk_ends_the_loop_and_says_so(tmp_path: Path) -> None:
    """What was journalled before stays readable; here that is the other host's journal."""
    (tmp_path / "journal").mkdir()
    (tmp_path / "journal" / "n1-0.msgpack").symlink_to("/dev/full")
    pair = Pair(SETUP, tmp_path)
    assert pair.loops[0].over.wait(PATIENCE_S)
    assert isinstance(pair.loops[0].failure, OSError)
    assert "No space left on device" in str(pair.loops[0].failure)
    until(lambda: pair.loops[1].nodes, "the other host's start")
    pair.loops[1].command(pair.loops[1].stop)
    assert pair.loops[1].over.wait(PATIENCE_S)
    (tmp_path / "journal" / "n1-0.msgpack").unlink()
    assert entries_of(SETUP, tmp_path)
    pair.close()


def test_the_half_of_a_torn_write_is_there_for_whatever_process_comes_next(pair: Pair) -> None:
    """No crash may still lose it: whichever number of unsynced records the draw keeps, it is among them."""
    half = (("save", {"number": 3}),)
    pair.loops[0].command(lambda: pair.loops[0].keep(0, half))
    pair.stop()
    for seed in range(10):
        after = pair.folder / f"after{seed}"
        shutil.copytree(pair.folder / "disk", after)
        disk = FileDisk(after, "n1", sync=False)
        assert disk.recover(Random(seed))[-1:] == [(0, half)]
        disk.close()


@pytest.mark.costly
def test_what_is_done_to_idle_nodes_is_recorded_with_its_own_time(pair: Pair) -> None:
    until(lambda: all(loop.nodes for loop in pair.loops), "both nodes")
    for number, loop in enumerate(pair.loops):
        loop.command(partial(loop.pause, number))
    time.sleep(0.3)
    asked_ns = time.monotonic_ns() - pair.origin_ns
    pair.loops[0].command(partial(pair.loops[0].resume, 0))
    pair.stop()
    (resumed,) = (entry for entry in entries_of(SETUP, pair.folder) if isinstance(entry.item, NodeResumed))
    assert resumed.time_ns >= asked_ns


@pytest.mark.slow
def test_a_host_that_got_no_processor_for_a_while_says_so(pair: Pair) -> None:
    """Few turns are late then, but much was due meanwhile: what was measured of times means nothing."""
    until(lambda: len(heard_by(pair, 0)) > 5, "the beacons")
    pair.loops[0].command(partial(time.sleep, 0.5))
    until(lambda: len(heard_by(pair, 0)) > 300, "many more turns")
    pair.stop()
    traffic = [e.item for e in entries_of(SETUP, pair.folder) if isinstance(e.item, Traffic)]
    assert max(one.lag_p99_ns for one in traffic) > fabric.TOO_LATE_NS


@pytest.mark.costly
def test_what_is_late_in_the_warm_up_makes_no_host_late(tmp_path: Path) -> None:
    pair = Pair(msgspec.structs.replace(SETUP, warm_up_ns=3600 * SECOND), tmp_path)
    pair.loops[0].command(partial(time.sleep, 0.2))
    until(lambda: len(heard_by(pair, 0)) > 100, "many more turns")
    pair.stop()
    pair.close()
    assert pair.loops[0].last_traffic.lag_p99_ns == 0


def test_what_was_due_before_its_nodes_started_makes_no_host_late(tmp_path: Path) -> None:
    """Others send to a restarted host while it still reads its disk."""
    ago_ns = 60 * SECOND
    pair = Pair(SETUP, tmp_path, began_ago_ns=ago_ns)
    insider = pair.insider()  # a socket that is freed drops what it has not sent yet
    assert insider.send(msgspec.msgpack.encode([(0, 1, 0, ["Beat", 0, LAST, 0])] * 200))
    until(lambda: [beat.number for beat in heard_by(pair, 0)].count(LAST) == 200, "what was due a minute ago")
    pair.stop()
    pair.close()
    assert pair.loops[0].last_traffic.lag_p99_ns < ago_ns // 2


@pytest.mark.costly
def test_what_a_fault_did_is_known_while_it_lasts(pair: Pair) -> None:
    """For whoever is killed then."""
    cut = LinkRule(sources=(0,), targets=(1,), drop=True, injection=7)
    pair.loops[0].command(partial(pair.loops[0].apply_rules, (cut,)))

    def told() -> list[FaultTouched]:
        return [entry.item for entry in entries_of(SETUP, pair.folder) if isinstance(entry.item, FaultTouched)]

    until(lambda: sum(touched.messages for touched in told()) > 5, "what it touched")
    assert {touched.number for touched in told()} == {7}


def test_a_failing_handler_ends_the_loop_and_says_why(pair: Pair) -> None:
    def fail() -> None:
        raise ZeroDivisionError

    assert pair.loops[0].up.wait(PATIENCE_S)
    pair.loops[0].command(fail)
    assert pair.loops[0].over.wait(PATIENCE_S)
    assert isinstance(pair.loops[0].failure, ZeroDivisionError)


def test_what_waited_for_a_paused_node_comes_before_what_is_late(pair: Pair) -> None:
    """A busy machine takes in messages after their time; those that were sent earlier must not be overtaken by them."""
    loop = pair.loops[0]

    def pause_and_resume() -> None:
        loop.pause(0)
        loop.nodes[0].mailbox.append((DELIVER, 1, Beat(0, 1_001, 0)))
        loop.push(0, DELIVER, 0, 1, Beat(0, 1_002, 0))
        loop.resume(0)

    until(lambda: loop.nodes, "the node")
    loop.command(pause_and_resume)
    until(lambda: 1_002 in [beat.number for beat in heard_by(pair, 0)], "both")
    pair.stop()
    heard = [e.item.number for e in entries_of(SETUP, pair.folder) if isinstance(e.item, Heard) and e.node == 0]
    assert [number for number in heard if number > 1_000] == [1_001, 1_002]

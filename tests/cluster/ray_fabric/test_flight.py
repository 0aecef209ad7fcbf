"""The flight recorder: what nodes did on real processes is what the pure core does when it is given the same."""

import json
import shutil
import threading
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import msgspec
import pytest
import zmq
from click.testing import CliRunner, Result
from support.fabrics.host_loops import close_loops
from support.fabrics.runs import entries_of
from support.fabrics.scenario import Script, raft_setup
from support.waiting import PATIENCE_S, until

from splitbrain.actors.client import Request
from splitbrain.actors.history import Return
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.control import Control, LinkRule
from splitbrain.cluster.engine.due import DELIVER
from splitbrain.cluster.engine.flight import (
    WROTE,
    DamagedFlight,
    Line,
    encoded,
    flights_of,
    framed,
    merged,
    read_flight,
)
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.ray_fabric.fabric import run
from splitbrain.cluster.ray_fabric.hosts.host_plan import Home, HostPlan
from splitbrain.cluster.ray_fabric.hosts.recorded_loop import RecordedLoop
from splitbrain.cluster.ray_fabric.socket import LOOPBACK, Inbox, new_keys
from splitbrain.cluster.sim.flight_replay import FlightLoop, ReplayDiverged
from splitbrain.experiments.cli.tools.replay import replay_command
from splitbrain.experiments.results.store import create
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.request import Changes, plans_of_mapping

pytestmark = pytest.mark.costly

CLIENT = 3


PLAN = plans_of_mapping(
    {
        "name": "flown",
        "cluster": {"nodes": 3, "latency": "lan"},
        "system": {"raft": {"election_timeout": "150ms..300ms"}},
        "workload": {"append": {"clients": 4, "keys": 2}},
        "duration": "10s",
        "record": "inputs",
    },
    Changes(fabric="ray"),
).plans[0]


def setup() -> Setup:
    """Three servers and a client node."""
    return runner.setup_of(PLAN, name="flown")


class Hosts:
    """Servers and clients in two hosts, which are threads of this process, over real sockets and files."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        keys = new_keys()
        self.observer = Inbox(self.context, keys)
        nodes: dict[str, tuple[int, ...]] = {"n1": (0, 1, 2), "clients": (CLIENT,)}
        self.loops = [
            RecordedLoop(
                setup(),
                HostPlan(
                    name=name,
                    number=number,
                    life=0,
                    folder=folder,
                    keys=keys,
                    home=Home(LOOPBACK, "", False),
                    ip=LOOPBACK,
                ),
                self.context,
            )
            for number, name in enumerate(nodes)
        ]
        host_of = {node: name for name, inside in nodes.items() for node in inside}
        for loop in self.loops:
            loop.starts = dict.fromkeys(nodes[loop.host], 0)
            loop.connect({one.host: one.inbox.address for one in self.loops}, host_of, self.observer.address)
        origin_ns = time.monotonic_ns() + 50 * MS
        for loop in self.loops:
            threading.Thread(target=loop.run, args=(origin_ns,), daemon=True).start()

    def tell(self, after_s: float, call: Callable[[RecordedLoop], None]) -> None:
        """Have the servers' host do something; once it has, let the run go on for at least this long."""
        done = threading.Event()
        self.loops[0].command(partial(call, self.loops[0]))
        self.loops[0].command(done.set)
        assert done.wait(PATIENCE_S)
        time.sleep(after_s)

    def stop(self) -> None:
        for loop in self.loops:
            loop.command(loop.stop)
            assert loop.over.wait(PATIENCE_S)
            assert loop.failure is None
        self.observer.close()
        close_loops(self.loops, self.context)


def replayed(folder: Path, made: Setup, until_ns: int | None = None) -> FlightLoop:
    """The run of a folder, made again from what its nodes were given."""
    stops = [(e.time_ns, e.node) for e in entries_of(made, folder) if isinstance(e.item, NodeStopped)]
    loop = FlightLoop(made)
    loop.run(merged(flights_of(folder), stops), until_ns)
    return loop


@pytest.fixture(scope="module")
def flown(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A run's folder: a server crashes and starts again, disks, clocks and links ail, and one node pauses."""
    with create(tmp_path_factory.mktemp("store"), PLAN, group="g") as made:
        hosts = Hosts(made.path)
    until(lambda: sum(isinstance(e.item, Return) for e in entries_of(setup(), hosts.folder)) > 50, "answers")
    hosts.tell(0.3, lambda loop: loop.change_impairments({0: NodeImpairments(fsync_extra_ns=5 * MS, clock_ppm=50_000)}))
    hosts.tell(0.2, lambda loop: loop.crash(1))
    hosts.tell(0.3, lambda loop: loop.restart(1, 1))
    hosts.tell(0.2, lambda loop: loop.pause(2))
    hosts.tell(0.2, lambda loop: loop.resume(2))
    hosts.tell(
        0.3,
        lambda loop: loop.change_impairments({1: NodeImpairments(no_writes=True), 2: NodeImpairments(fsync_lies=True)}),
    )
    hosts.tell(0.5, lambda loop: loop.change_impairments(dict.fromkeys(range(3), NodeImpairments())))
    everybody = (0, 1, 2, CLIENT)
    hosts.tell(0.3, lambda loop: loop.apply_rules((LinkRule(sources=everybody, targets=everybody, corrupt=0.3),)))
    hosts.tell(0.1, lambda loop: loop.apply_rules(()))
    hosts.tell(0.2, lambda loop: loop.change_impairments({2: NodeImpairments(tears_write=True)}))
    until(lambda: 2 not in hosts.loops[0].nodes, "its next write")
    hosts.stop()
    return hosts.folder


def test_the_pure_core_does_what_the_nodes_did(flown: Path) -> None:
    """Through a crash, a restart, a drifting clock, a pause, a stalled disk, a lying one and a torn write."""
    loop = replayed(flown, setup())
    assert dict(loop.starts) == {0: 1, 1: 2, 2: 1, CLIENT: 1}
    assert all(loop.inputs[node] > 50 and loop.compared[node] > 50 for node in (0, CLIENT))
    assert loop.raised == {}
    assert 2 not in loop.nodes, "its torn write ended it"


def test_a_replay_stops_where_it_is_told_and_shows_who_is_down(flown: Path) -> None:
    stopped_ns = next(e.time_ns for e in entries_of(setup(), flown) if isinstance(e.item, NodeStopped) and e.node == 1)
    before, after = replayed(flown, setup(), stopped_ns - 1), replayed(flown, setup(), stopped_ns + 1)
    assert 1 in before.nodes
    assert 1 not in after.nodes
    assert after.now_ns == stopped_ns + 1
    term = before.nodes[0].actor.state()["term"]
    assert term >= 1, "a leader was elected before the crash"


def logged_command(lines: list[Line]) -> tuple[int, int, Request]:
    """The place of a command that was given to one server, once, and written to its log; its sender; itself."""
    written = b"".join(bytes(line.content) for line in lines if line.what == WROTE)
    given: dict[bytes, list[tuple[int, int, Request]]] = {}
    for at, line in enumerate(lines):
        if line.what == DELIVER and b"Request" in bytes(line.content) and b"RequestVote" not in bytes(line.content):
            sender, request = msgspec.msgpack.decode(line.content, type=tuple[int, Request])
            given.setdefault(encoded(request.command), []).append((at, sender, request))
    return next(places[0] for command, places in given.items() if len(places) == 1 and command in written)


def test_what_is_on_its_way_just_before_it_is_handled(flown: Path) -> None:
    lines = list(read_flight(flown / "inputs" / "n1-0.flight"))
    at, sender, request = logged_command(lines)
    loop = replayed(flown, setup(), lines[at].time_ns - 1)
    coming = {(due_ns, kind, node, source, what) for due_ns, _, kind, node, source, what in loop.heap}
    assert (lines[at].time_ns, DELIVER, lines[at].node, sender, request) in coming
    assert all(due_ns > loop.now_ns for due_ns, *_ in coming)


def tampered(flown: Path, folder: Path, change: Callable[[list[Line]], None]) -> Path:
    """A copy of a run whose server's journal was changed, checksums and all."""
    (folder / "inputs").mkdir()
    for path in flights_of(flown):
        lines = list(read_flight(path))
        if path.name.startswith("n1"):
            change(lines)
        (folder / "inputs" / path.name).write_bytes(framed(lines))
    return folder


def other_value(lines: list[Line]) -> None:
    at, sender, request = logged_command(lines)
    changed = Request(msgspec.structs.replace(request.command, value=987_654))
    lines[at] = msgspec.structs.replace(lines[at], content=msgspec.Raw(encoded((sender, changed))))


def lost_input(lines: list[Line]) -> None:
    del lines[logged_command(lines)[0]]


@pytest.mark.parametrize("change", [other_value, lost_input])
def test_a_changed_journal_is_caught_and_the_place_named(
    flown: Path, tmp_path: Path, change: Callable[[list[Line]], None]
) -> None:
    folder = tampered(flown, tmp_path, change)
    with pytest.raises(ReplayDiverged) as parted:
        FlightLoop(setup()).run(merged(flights_of(folder)), None)
    found = parted.value.difference
    assert found.node in (0, 1, 2)
    assert found.given
    assert found.expected != found.got


def test_an_unchanged_copy_is_not_accused(flown: Path, tmp_path: Path) -> None:
    folder = tampered(flown, tmp_path, lambda _: None)
    FlightLoop(setup()).run(merged(flights_of(folder)), None)


def test_other_code_is_caught(flown: Path) -> None:
    """A Raft with another seed draws other election time-outs, and so sends something else."""
    with pytest.raises(ReplayDiverged):
        FlightLoop(msgspec.structs.replace(setup(), seed=2)).run(merged(flights_of(flown)), None)


def test_a_damaged_file_is_named_and_a_torn_end_is_cut_off(flown: Path, tmp_path: Path) -> None:
    whole = flights_of(flown)[-1]
    data, copy = whole.read_bytes(), tmp_path / whole.name
    copy.write_bytes(data[:-3])
    assert 0 < len(list(read_flight(copy))) < len(list(read_flight(whole)))
    middle = len(data) // 2
    copy.write_bytes(data[:middle] + bytes([data[middle] ^ 1]) + data[middle + 1 :])
    with pytest.raises(DamagedFlight, match=rf"{whole.name}.*byte \d+"):
        list(read_flight(copy))


def command(flown: Path, *options: str) -> Result:
    return CliRunner().invoke(replay_command, [flown.name, "--store", str(flown.parent), *options])


def test_the_command_replays_a_real_run(flown: Path) -> None:
    done = command(flown, "--json")
    assert done.exit_code == 0, done.output
    document = json.loads(done.stdout)
    assert document["same"] is True
    assert document["nodes"]["n2"]["starts"] == 2


@pytest.mark.slow
def test_the_command_shows_a_real_run_at_a_moment(flown: Path) -> None:
    stopped_ns = next(e.time_ns for e in entries_of(setup(), flown) if isinstance(e.item, NodeStopped))
    seen = json.loads(command(flown, "--until", f"{stopped_ns}ns", "--node", "n1", "--json").stdout)
    assert seen["nodes"]["n1"]["state"]["term"] >= 1
    changes = json.loads(command(flown, "--watch", "n1.term", "--json").stdout)["changes"]
    assert [change["new"] for change in changes] == sorted({change["new"] for change in changes})
    around = json.loads(command(flown, "--around", "500ms", "--json").stdout)
    assert len(around["events"]) > 12


def test_the_command_names_the_first_difference(flown: Path, tmp_path: Path) -> None:
    copy = tmp_path / "store" / flown.name
    shutil.copytree(flown, copy)
    shutil.rmtree(copy / "inputs")
    tampered(flown, copy, other_value)
    done = command(copy)
    assert done.exit_code == 1
    assert "not the run that was recorded: n" in done.output
    assert "987654" in done.output
    (copy / "inputs" / "n1-0.flight").write_bytes(b"\x01\x00\x00\x00\x00\x00\x00\x00!")
    damaged = command(copy)
    assert damaged.exit_code == 2
    assert "n1-0.flight: the frame at byte 0" in damaged.output


@pytest.mark.ray
@pytest.mark.usefixtures("ray_session")
def test_a_run_on_ray_replays_through_kills_of_processes(tmp_path: Path) -> None:
    """Two servers' processes are killed in turn and start again; one killed node is down in between."""
    made = msgspec.structs.replace(raft_setup(Raft, servers=3, duration_ns=6 * SECOND), record="inputs")
    heals: list[Callable[[], None]] = []

    def crash(node: int) -> Callable[[Control], None]:
        return lambda control: heals.append(control.crash([node]))

    lines = [(1500 * MS, crash(0)), (2500 * MS, lambda _: heals.pop()()), (3500 * MS, crash(1))]
    script = Script([*lines, (4500 * MS, lambda _: heals.pop()())])
    run(made, script, tmp_path, lambda _: None)
    entries = entries_of(made, tmp_path)
    loop = replayed(tmp_path, made)
    assert dict(loop.starts) == {0: 2, 1: 2, 2: 1, 3: 1}
    assert sum(loop.starts.values()) == sum(isinstance(e.item, NodeStarted) for e in entries)
    assert all(loop.compared[node] > 20 for node in range(4))
    down_ns = next(e.time_ns for e in entries if e.node == 0 and isinstance(e.item, NodeStopped))
    up_ns = next(e.time_ns for e in entries if e.node == 0 and isinstance(e.item, NodeStarted) and e.time_ns > down_ns)
    assert 0 not in replayed(tmp_path, made, (down_ns + up_ns) // 2).nodes

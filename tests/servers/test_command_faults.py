"""Commands, damaged files, kills and a user's fault have their effect on a real program. One run has all."""

import json
import re
from types import SimpleNamespace

import pytest
from support.real_servers import needs

import splitbrain
from splitbrain.actors.real.events import ProcessExited
from splitbrain.cluster.journal import NodePaused, NodeStarted
from splitbrain.experiments.measure.checkers.internal.servers_up import servers_up
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.recording.shell_runs import shell_runs
from splitbrain.experiments.results.judge.schedule import schedule_verdict

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs()]

SERVER = """
import socket
print("version", open("version").read().strip(), flush=True)
if open("state", "rb").read() != b"sound\\n":
    raise SystemExit(7)
listener, connections = socket.create_server(("", 7000)), []
while True:
    connections.append(listener.accept())
"""
OWN = """
import socket
from splitbrain.faults import Fault, Injected
from splitbrain.servers import Connection

class Client(Connection):
    def __init__(self, address, settings, timeout_s):
        socket.create_connection((address, 7000), timeout_s).close()

    def invoke(self, function, key, value): ...

class Freeze(Fault, frozen=True):
    acts_like = ("slow_fsync",)

    def inject(self, control, resolve, rng):
        control.slow_fsync((0,), 1)()
        return Injected((0,), "frozen", control.pause((0,)))
"""
WATCH = """
import socket, time
idle = socket.create_connection(("n2", 7000), 3)
for attempt in (lambda: idle.recv(1), lambda: time.sleep(0.3) or socket.create_connection(("n2", 7000), 0.5)):
    try:
        print(attempt())
    except OSError as error:
        print(type(error).__name__)
"""


def command(nodes, run, **keys):
    return {"command": {"nodes": nodes, "run": run, "may_stop": "nobody", **keys}, "for": "1s"}


STEPS = [
    command("n1", '"$PYTHON" -IS "$CLIENT_DIR/watch.py" kill'),
    {"kill": {"nodes": "n2"}, "for": "2s"},
    command("n1", '"$PYTHON" -IS "$CLIENT_DIR/watch.py" crash'),
    {"crash": {"nodes": "n2"}, "for": "4s"},
    command("n2", "kill -TERM $PIDS", at_heal="sleep 0.3; echo 2 > version", may_stop="nodes"),
    {"together": [{"kill": {"nodes": "n2"}, "for": "200ms"}, command("n2", "sleep 1; echo 3 > version")]},
    {"together": [command("n1", "echo no >&2; exit 3"), command("n2", "sleep 99", timeout="200ms")]},
    command("n3", "sleep 98"),
    {"fault": "own.py:Freeze", "for": "100ms"},
    {"bit_rot": {"nodes": "n3", "files": "*.wal"}, "for": "10ms", "allow_empty": True},
    {"bit_rot": {"nodes": "n3", "files": "sta*"}, "for": "10ms"},
    {"power_loss": {"nodes": "n3"}, "for": "100ms"},
    {"command": {"nodes": "n1", "run": "true", "at_heal": "sleep 2; echo $NAME", "may_stop": "nobody"}},
]


@pytest.fixture(scope="module")
def run(ray_session, tmp_path_factory):
    folder = tmp_path_factory.mktemp("commands")
    server = {
        "setup": "echo 1 > version; echo sound > state",
        "run": 'exec "$PYTHON" -IS "$CLIENT_DIR/server.py"',
        "client": "own.py:Client",
    }
    document = {
        "name": "commands",
        "cluster": {"nodes": 3},
        "system": {"server": server},
        "workload": {"register": {"rate": "2/s", "mix": {"read": "100%"}}},
        "duration": "40s",
        "chaos": [{"at": "100ms", "sequence": STEPS}],
    }
    for name, text in {"server.py": SERVER, "own.py": OWN, "watch.py": WATCH, "a.yaml": json.dumps(document)}.items():
        (folder / name).write_text(text)
    (result,) = splitbrain.run(folder / "a.yaml", store=folder / "runs").runs
    recording = result.recording()
    return SimpleNamespace(result=result, recording=recording, commands=shell_runs(recording))


def output_of(run, ending):
    (found,) = (one for one in run.commands if one.started.command.endswith(ending))
    return found.ended.output


def test_a_kill_ends_connections_and_refuses_new_ones_and_a_crash_is_silent(run):
    assert output_of(run, "kill").split() == ["b''", "ConnectionRefusedError"]
    assert output_of(run, "crash").split() == ["TimeoutError", "TimeoutError"]


def test_a_restart_waits_for_commands_on_a_server_that_has_exited_or_is_down(run):
    log = (run.result.stored.path / "logs" / "n2.log").read_text()
    assert re.findall(r"version (\d)", log) == ["1", "1", "1", "2", "3"]


def test_failing_and_hanging_commands_make_the_run_not_ok(run):
    failed, hung = schedule_verdict(run.recording).violations
    assert "failed with status 3: no" in schedule_verdict(run.recording).reason
    assert (failed.nodes, hung.nodes) == (("n1",), ("n2",))
    assert "killed at its timeout" in hung.text
    assert not run.result.ok


def test_damage_survives_a_loss_of_power_and_no_exit_is_a_violation(run):
    exits = [(seen.node, seen.event.status) for seen in of_kinds(run.recording.events, ProcessExited)]
    assert exits == [(1, -15), (2, 7), (2, 7)]
    assert servers_up(run.recording).valid is True


def test_the_summary_names_a_pattern_without_a_match_and_the_exits(run):
    remarks = "\n".join(run.result.stored.summary.effects.remarks)
    assert "no file matches; the largest that can be damaged: state, version" in remarks
    assert ("n3", 7) in {(ended.server, ended.status) for ended in run.result.stored.summary.impact.exits}


def test_the_run_waits_for_the_last_heal_which_restarts_no_running_server(run):
    assert output_of(run, "echo $NAME") == "n1"
    assert sum(seen.node == 0 for seen in of_kinds(run.recording.events, NodeStarted)) == 1


def test_a_crash_interrupts_only_open_commands(run):
    assert [one.started.command for one in run.commands if one.ended.is_interrupted] == ["sleep 98"]


def test_a_users_fault_is_injected(run):
    assert [seen.node for seen in of_kinds(run.recording.events, NodePaused)] == [0]

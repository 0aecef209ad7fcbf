"""A planned stop sends the image's stop signal, and an exit by that signal is clean."""

import json
import signal
import subprocess

import duckdb
import pytest
from support.images import add_programs, unpacked_bundle, written_bundle
from support.real_servers import needs, run_unprivileged
from support.requirements import skip_without

from splitbrain.actors.real.server import ServerSettings
from splitbrain.cluster.processes.bundle.config import read_bundle
from splitbrain.cluster.processes.bundle.image import stop_signal_of
from splitbrain.cluster.processes.bundle.signals import signal_number
from splitbrain.cluster.processes.terminate import receivers

GRACE_S = 3
CLIENT = """\
from splitbrain.servers import Connection


class Client(Connection):
    def invoke(self, function, key, value):
        return None
"""
ON_RAY = [pytest.mark.ray, pytest.mark.timeout(300), pytest.mark.sampled(every=5)]
CLOCKS = ["virtual", pytest.param("real", marks=ON_RAY)]


@skip_without("linux", "bash")
def test_a_signal_has_the_number_that_bash_gives_it():
    words = subprocess.run(["bash", "-c", "kill -l"], capture_output=True, text=True, check=True).stdout.split()
    assert len(words) == 2 * 62
    for label, name in zip(words[::2], words[1::2], strict=True):
        number = int(label.rstrip(")"))
        spellings = name, name.lower(), name.removeprefix("SIG"), str(number)
        assert set(map(signal_number, spellings)) == {number}, name


@pytest.mark.parametrize("text", ["0", "65", "-2", "2.0", "SIG", "SIGHALT", "SIGRTMIN+31", "SIGRTMIN-1", "SIGRTMAX+1"])
def test_other_texts_are_no_signals(text):
    assert signal_number(text) is None


@pytest.mark.parametrize(
    ("named", "is_used", "sent"),
    [("SIGINT", True, 2), ("", True, 15), ("SIGINT", False, 15), ("SIGHALT", False, 15)],
)
def test_the_signal_is_the_images_if_it_names_one_and_the_settings_use_it(tmp_path, named, is_used, sent):
    written_bundle(tmp_path, stop_signal=named)
    settings = ServerSettings(image=str(tmp_path), image_stop_signal=is_used)
    assert stop_signal_of(read_bundle(str(tmp_path)), settings) == sent


@skip_without("umoci")
def test_the_signal_is_read_where_umoci_writes_it(tmp_path):
    unpacked_bundle(tmp_path / "bundle", [], "--config.stopsignal=SIGRTMIN+3")
    assert read_bundle(str(tmp_path / "bundle")).stop_signal == "SIGRTMIN+3"


@pytest.mark.parametrize(
    ("name", "caught", "sent", "expected"),
    [
        ("store", [], signal.SIGINT, [1]),
        ("sh", [signal.SIGINT], signal.SIGINT, [1, 2]),
        ("sh", [signal.SIGINT], signal.SIGTERM, [2]),
        ("sh", [signal.SIGTERM], signal.SIGTERM, [1]),
        ("sh", [signal.SIGTERM], signal.SIGQUIT, [2]),
        ("sh", [signal.SIGQUIT], signal.SIGQUIT, [1]),
    ],
)
def test_the_child_of_a_shell_gets_the_signal_unless_the_shell_is_known_to_trap_it(name, caught, sent, expected):
    mask = sum(1 << (number - 1) for number in caught)
    statuses = {1: {"Name": name, "SigCgt": f"{mask:016x}"}, 2: {"Name": "worker", "PPid": "1"}}
    assert list(receivers(1, sent, statuses)) == expected


def stopped(folder, stop_signal, run, clock="virtual", **settings):
    """Whether the server was killed at the end of its grace period, and its log. The run must be ok."""
    add_programs(written_bundle(folder / "bundle", stop_signal=stop_signal), "sleep", "env")
    (folder / "client.py").write_text(CLIENT)
    server = {"image": "bundle", "run": run, "client": "client.py:Client", "clock": clock} | settings
    document = {
        "name": "stop",
        "cluster": {"nodes": 1},
        "system": {"server": server},
        "workload": {"register": {"rate": "5/s", "mix": {"write": "100%"}}},
        "duration": f"{GRACE_S + 2}s",
        "chaos": [{"at": "1s", "rolling_restart": {"nodes": "all", "down": "100ms", "grace": f"{GRACE_S}s"}}],
    }
    (folder / "stop.yaml").write_text(json.dumps(document))
    said = run_unprivileged("run", "stop.yaml", folder=folder)
    assert said.code == 0, said
    with duckdb.connect() as database:
        events = database.read_parquet(f"{folder}/runs/*/events.parquet")
        first_ns = dict(events.aggregate("kind, min(time_ns)").fetchall())
    (log,) = folder.glob("runs/*/logs/n1.log")
    return first_ns["NodeStopped"] - first_ns["NodeDraining"] >= GRACE_S * 1e9, log.read_text()


@pytest.mark.slow
@needs("virtual-servers")
@pytest.mark.parametrize("clock", CLOCKS)
@pytest.mark.parametrize("stop_signal", ["SIGINT", "3", "SIGRTMIN+3"])
@pytest.mark.parametrize("run", ["exec env --ignore-signal=TERM sleep 99", "env --ignore-signal=TERM sleep 99; exit 7"])
def test_a_server_that_ignores_sigterm_is_ended_by_the_images_signal(tmp_path, clock, stop_signal, run):
    was_killed, _ = stopped(tmp_path, stop_signal, run, clock)
    assert not was_killed


@pytest.mark.slow
@needs("virtual-servers")
@pytest.mark.parametrize(("is_used", "got"), [(False, "TERM"), (True, "USR1")])
def test_the_setting_chooses_between_the_images_signal_and_sigterm(tmp_path, is_used, got):
    run = "trap 'echo TERM; exit' TERM; trap 'echo USR1; exit' USR1; while sleep 0.1; do :; done"
    _, log = stopped(tmp_path, "SIGUSR1", run, image_stop_signal=is_used)
    assert [word for word in log.split() if word in ("TERM", "USR1")] == [got]

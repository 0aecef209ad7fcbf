"""However a run ends, none of its processes and none of their files outlive it. The user is not root."""

import os
import secrets
import signal
from pathlib import Path

import pytest
from support.command import ended
from support.fabrics.processes import processes_marked
from support.real_servers import needs, start_unprivileged
from support.shell_servers import SERVE, write_experiment
from support.waiting import until

pytestmark = [pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(900), needs()]

SHARED = ("/tmp", "/var/tmp", "/run", "/dev/shm")
UNTIDY = (
    "".join(f"touch {folder}/$MARK; " for folder in SHARED)
    + "mkdir -p locked/inner; chmod 500 locked; "
    + "(trap '' HUP INT TERM; setsid sleep 1001 </dev/null >/dev/null 2>&1 &); "
)


def status_of(pid, field):
    try:
        lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    except OSError:
        return None
    return next(line.split()[1] for line in lines if line.startswith(f"{field}:"))


def daemons(mark):
    return [pid for pid, command in processes_marked(mark).items() if command.startswith("sleep 1001")]


def host_of(mark):
    """The process that has started the containers."""
    inits = [
        pid for pid, command in processes_marked(mark).items() if "-Pm splitbrain.cluster.processes.init" in command
    ]
    (host,) = {int(status_of(pid, "PPid")) for pid in inits} - set(inits)
    return host


@pytest.mark.parametrize(
    ("moment", "victim", "number", "code"),
    [
        ("paused", None, None, 0),
        ("paused", "driver", signal.SIGINT, 130),
        ("paused", "driver", signal.SIGKILL, -signal.SIGKILL),
        ("paused", "host", signal.SIGKILL, 3),
        ("starting", "driver", signal.SIGINT, 130),
        ("starting", "driver", signal.SIGKILL, -signal.SIGKILL),
    ],
)
def test_nothing_outlives_a_run(tmp_path, moment, victim, number, code):
    mark = f"splitbrain-test-{secrets.token_hex(8)}"
    run = UNTIDY + (SERVE if moment == "paused" else "exec sleep 1000")
    chaos = [{"at": "100ms", "pause": {"nodes": "n1"}}]
    write_experiment(tmp_path, run, {"ready_within": "10min"}, chaos=chaos, duration="600s" if victim else "5s")
    driver = start_unprivileged("run", "shell.yaml", "--quiet", folder=tmp_path, MARK=mark)
    try:
        until(lambda: len(daemons(mark)) == 2 or driver.poll() is not None, "the daemons")
        if moment == "paused":
            until(lambda: "T" in (status_of(pid, "State") for pid in daemons(mark)) or driver.poll() is not None)
        assert {status_of(pid, "Uid") for pid in daemons(mark)} == {str(os.geteuid() or 65534)}
        if victim:
            os.kill(driver.pid if victim == "driver" else host_of(mark), number)
        said = ended(driver)
    finally:
        driver.kill()
    assert said.code == code, said.out + said.err
    if code >= 0:  # the command itself waits for that
        assert (daemons(mark), list(tmp_path.glob("runs/*/data"))) == ([], [])
    until(lambda: not processes_marked(mark), "the end of all processes")
    assert list(tmp_path.glob("runs/*/data")) == []
    assert [folder for folder in SHARED if Path(folder, mark).exists()] == []

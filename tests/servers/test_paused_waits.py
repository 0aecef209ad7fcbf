"""With both clocks, a pause ends the waits that SIGSTOP and SIGCONT end on plain Linux, and no others."""

import os
import signal
import subprocess
import sys
import time
from contextlib import ExitStack, suppress
from pathlib import Path

import pytest
from support import paused_waits
from support.real_servers import needs, run_unprivileged
from support.requirements import skip_without
from support.shell_servers import SERVE as STAY_UP
from support.shell_servers import write_experiment
from support.waiting import until
from support.witnessed_run import SERVE, server, witness

pytestmark = [pytest.mark.slow, skip_without("virtual-servers")]

PROBE = (
    "case $NAME in n1) job=wait;; *) job=send;; esac; echo $$ > group; "
    '"$PYTHON" -PS "$CLIENT_DIR/paused_waits.py" $job $FIRST 9123; exec sleep 99'
)
PAUSE = {"at": "200ms", "pause": {"nodes": "n1"}, "for": "2s"}


def seen_in(lines):
    return dict(line.split()[1:] for line in lines[: lines.index("done")] if line.startswith("saw "))


def threads_of(group):
    threads = []
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(ProcessLookupError):
            threads += process.glob("task/*") if os.getpgid(int(process.name)) == group else []
    return threads


def all_wait(group):
    """Whether each thread sleeps in a call, and not for Python's lock, which is a futex with flags."""
    threads = threads_of(group)
    with suppress(FileNotFoundError, ProcessLookupError):  # one has just ended
        calls = [(thread / "syscall").read_text().split() for thread in threads]
        is_busy = any(len(call) < 4 or (int(call[0]) == paused_waits.FUTEX and call[2] != "0x0") for call in calls)
        return not is_busy and all_have_state(group, "S") and threads == threads_of(group)
    return False


def all_have_state(group, state):
    return all(f"State:\t{state}" in (thread / "status").read_text() for thread in threads_of(group))


@pytest.fixture(scope="module")
def on_linux():
    command = [sys.executable, "-PS", paused_waits.__file__, "wait", "127.0.0.1", "0"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True, process_group=0) as probe, ExitStack() as stack:
        stack.callback(probe.kill)
        port = probe.stderr.readline().split()[1]
        heartbeats, *remote = map(stack.enter_context, paused_waits.connect("127.0.0.1", port))
        assert probe.stderr.readline() == "ready\n"
        until(lambda: all_wait(probe.pid))
        os.killpg(probe.pid, signal.SIGSTOP)
        until(lambda: all_have_state(probe.pid, "T"))
        for each in remote:
            each.send(b"x")
        time.sleep(paused_waits.SHORTEST_PAUSE_S)
        os.killpg(probe.pid, signal.SIGCONT)
        until(lambda: all_wait(probe.pid))
        heartbeats.send(b"x")
        seen = seen_in(probe.stderr.read().splitlines())
    assert (seen["epoll_wait-with-data"], seen["poll-with-data"], seen.get("poll")) == ("EINTR", "some", None)
    return seen


def in_virtual_time(*chaos, settings=None):
    run = witness(system=server(run=[SERVE, PROBE], **settings or {}), chaos=list(chaos), duration="6s")
    assert not run.logged("n1", "saw", to_s=2.2)
    return seen_in([" ".join(line.words) for line in run.lines if line.node == "n1"])


@pytest.mark.parametrize("spares_kernel", [True, False])
def test_in_virtual_time(on_linux, spares_kernel):
    assert in_virtual_time(PAUSE, settings={"pause_spares_kernel": spares_kernel}) == on_linux


def test_a_command_that_sends_the_signals_has_the_same_effect(on_linux):
    command = "kill -STOP -$(cat group); sleep 2; kill -CONT -$(cat group)"
    assert in_virtual_time({"at": "200ms", "command": {"nodes": "n1", "run": command}}) == on_linux


@needs()
@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(300)
def test_in_real_time(on_linux, tmp_path):
    (tmp_path / "paused_waits.py").write_text(Path(paused_waits.__file__).read_text())
    file = write_experiment(tmp_path, [STAY_UP, PROBE], chaos=[PAUSE | {"at": "4s", "for": "3s"}], duration="12s")
    said = run_unprivileged("run", file, "--json", folder=tmp_path)
    assert said.code == 0, said.out + said.err
    assert seen_in(Path(said.document["runs"][0]["dir"], "logs/n1.log").read_text().splitlines()) == on_linux

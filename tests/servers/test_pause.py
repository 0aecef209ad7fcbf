"""The peer of a paused server sees what it would see after SIGSTOP on Linux, with both clocks."""

import shlex
import signal
import subprocess
import sys
from functools import cache
from pathlib import Path

import pytest
from support import paused_peer
from support.real_servers import needs, run_unprivileged
from support.requirements import skip_without
from support.shell_servers import SERVE as STAY_UP
from support.shell_servers import write_experiment
from support.witnessed_run import SERVE, server, witness

virtual = skip_without("virtual-servers")

PEER = (
    'case $NAME in n1) job=serve;; *) job=call;; esac; "$PYTHON" -S "$CLIENT_DIR/paused_peer.py" $job $FIRST 9123; '
    "exec sleep 99"
)
PAUSE = {"at": "1s", "pause": {"nodes": "n1"}, "for": "3s"}
KILL = {"at": "3s", "kill": {"nodes": "n1"}, "for": "500ms"}


def seen_in(lines):
    return [line.split() for line in lines if line.startswith("saw")]


@cache
def seen_on_loopback(ending):
    """`ending` is the signal that ends the pause."""

    def start(job, port):
        command = [sys.executable, "-PS", paused_peer.__file__, job, "127.0.0.1", port]
        return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)

    with start("serve", "0") as listener:
        try:
            with start("call", listener.stdout.readline()) as caller:
                caller.stdout.readline()
                listener.send_signal(signal.SIGSTOP)
                during = [caller.stdout.readline() for _ in range(4)]
                listener.send_signal(ending)
                return seen_in([*during, *caller.stdout])
        finally:
            listener.kill()


def seen_in_virtual_time(*chaos, **settings):
    run = witness(system=server(run=[SERVE, PEER], **settings), chaos=list(chaos), duration="5s")
    assert not run.logged("n1", "clocks", 1.001, 4)
    assert run.logged("n1", "clocks", 4)
    return [line.words for line in run.logged("n2", "saw")]


@pytest.mark.slow
@virtual
@pytest.mark.parametrize(
    ("chaos", "ending", "answer"),
    [([PAUSE], signal.SIGCONT, "b'20000'"), ([PAUSE, KILL], signal.SIGKILL, "ConnectionResetError:104")],
    ids=["resumed", "killed"],
)
def test_in_virtual_time(chaos, ending, answer):
    assert seen_on_loopback(ending)[-1] == ["saw", "answer", answer]
    assert seen_in_virtual_time(*chaos) == seen_on_loopback(ending)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@virtual
@pytest.mark.parametrize("fault", ["kill", "crash", "power_loss"])
def test_a_server_that_restarts_during_its_pause_refuses_connections(fault):
    outage = {"at": "1100ms", fault: {"nodes": "n1"}, "for": "100ms"}
    run = witness(nodes=1, system=server(sync_at_start=True), chaos=[PAUSE, outage], duration="3s")
    assert ["connection", "refused", "n1"] in [line.words for line in run.lines if 1.3 < line.time_s < 3]


@pytest.mark.costly
@virtual
def test_no_connection_opens_if_the_kernel_is_paused_too():
    assert seen_in_virtual_time(PAUSE, pause_spares_kernel=False)[0][2].startswith("TimeoutError")


@pytest.mark.slow
@virtual
def test_a_paused_server_queues_one_connection_more_than_its_backlog():
    program = """
import os, socket, time
listener, address = socket.create_server(("", 9123), backlog=5), (os.environ["FIRST"], 9123)
while os.environ["NAME"] == "n1":
    listener.accept()[0].close()
socket.setdefaulttimeout(0.1)
while True:
    time.sleep(0.1)
    try:
        socket.create_connection(address).recv(1)
    except ConnectionRefusedError:
        pass
    except TimeoutError:
        print("saw", 1 + sum(socket.socket().connect_ex(address) == 0 for _ in range(8)), flush=True)
        time.sleep(99)
"""
    system = server(run=[SERVE, f'exec "$PYTHON" -Sc {shlex.quote(program)}'])
    run = witness(nodes=2, system=system, chaos=[PAUSE], duration="5s")
    assert [line.words for line in run.logged("n2", "saw")] == [["saw", "6"]]


@needs()
@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(300)
@pytest.mark.parametrize("spares_kernel", [False, True])
def test_in_real_time(tmp_path, spares_kernel):
    (tmp_path / "paused_peer.py").write_text(Path(paused_peer.__file__).read_text())
    settings = {"pause_spares_kernel": spares_kernel}
    file = write_experiment(tmp_path, [STAY_UP, PEER], settings, chaos=[PAUSE | {"at": "2s"}], duration="7s")
    said = run_unprivileged("run", file, "--json", folder=tmp_path)
    assert said.code == 0, said.out + said.err
    seen = seen_in(Path(said.document["runs"][0]["dir"], "logs/n2.log").read_text().splitlines())
    if not spares_kernel:
        assert seen[0][2].startswith("TimeoutError")
    else:
        assert seen == seen_on_loopback(signal.SIGCONT)

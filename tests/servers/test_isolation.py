"""What the commands of a container can and can't reach, without Ray."""

import os
import pickle
import secrets
import select
import shlex
import socket
import sys
import tempfile
from pathlib import Path

import pytest
from support.real_servers import HOSTS, needs
from support.waiting import until

from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.real.connection import Connection
from splitbrain.actors.real.container import Exited
from splitbrain.actors.real.server import RealSettings
from splitbrain.cluster.processes import logs
from splitbrain.cluster.processes.agent import AgentSpec
from splitbrain.cluster.processes.container import LinuxContainer
from splitbrain.cluster.processes.init import ContainerSpec
from splitbrain.cluster.user_payload import Payload

pytestmark = needs()

CONNECT = """
import errno, socket, sys
port, path, name = sys.argv[1:]
addresses = [(socket.AF_INET, ("127.0.0.1", int(port))), (socket.AF_UNIX, path), (socket.AF_UNIX, "\\0" + name)]
for family, address in addresses:
    print(errno.errorcode.get(socket.socket(family).connect_ex(address)))
"""


def output_of(command, folder, *, is_wiped=False):
    """The lines that a command prints in a new incarnation of a container."""
    spec = ContainerSpec(
        name="n1", address=address_of(0), netmask=NETMASK, mtu=1500, hosts=HOSTS, folder=folder / "data" / "n1",
        is_wiped=is_wiped, setup="", run=(command,), environment=dict(os.environ),
    )  # fmt: skip
    agent, log = Payload((), (), pickle.dumps(AgentSpec(Connection, RealSettings(), None))), folder / "n1.log"
    log.unlink(missing_ok=True)
    container = LinuxContainer(spec, agent, log=log, nodes=1)
    try:
        (exited,) = until(lambda: [report for report in container.take_reports() if isinstance(report, Exited)])
    finally:
        container.close()
        container.wait()
    assert exited.status == 0, exited.log
    return log.read_text().splitlines()


def test_a_container_has_no_route_out_and_reaches_no_socket_of_the_machine(tmp_path):
    name = f"splitbrain-test-{secrets.token_hex(8)}"
    path = Path("/tmp", name)
    with (
        socket.create_server(("127.0.0.1", 0)) as tcp,
        socket.socket(socket.AF_UNIX) as named,
        socket.socket(socket.AF_UNIX) as abstract,
    ):
        for listener, address in ((named, str(path)), (abstract, f"\0{name}")):
            listener.bind(address)
            listener.listen()
        connect = shlex.join([sys.executable, "-Sc", CONNECT, str(tcp.getsockname()[1]), str(path), name])
        try:
            lines = output_of(f"{connect}; tail -n +2 /proc/net/route | cut -f 1-3,8", tmp_path)
        finally:
            path.unlink()
        assert select.select([tcp, named, abstract], (), (), 0)[0] == []
    assert lines == ["ECONNREFUSED", "ENOENT", "ECONNREFUSED", "net0\t00004D0A\t00000000\t0000FFFF"]


def test_a_container_sees_the_users_temporary_files_but_adds_none(tmp_path):
    name = f"splitbrain-test-{secrets.token_hex(8)}"
    paths = [f"{folder}/{name}" for folder in ("/tmp", "/var/tmp", "/var/run", "/run/postgresql", "/dev/shm")]
    with (
        tempfile.NamedTemporaryFile(dir="/tmp", buffering=0) as own,
        tempfile.NamedTemporaryFile(dir="/tmp", suffix=".lock") as lock,
    ):
        own.write(b"visible\n")
        assert output_of(f"cat {own.name}; test ! -e {lock.name}; touch {' '.join(paths)}", tmp_path) == ["visible"]
    assert [path for path in paths if os.path.exists(path)] == []


def test_the_nodes_folder_has_the_same_path_as_in_virtual_time(tmp_path):
    assert output_of("echo own > file; cat /run/node/file", tmp_path) == ["own"]


@pytest.mark.slow
def test_temporary_files_survive_a_crash_but_no_wipe(tmp_path):
    path = f"/tmp/splitbrain-test-{secrets.token_hex(8)}"
    count = f"echo start >> {path}; wc -l < {path}"
    counts = [output_of(count, tmp_path, is_wiped=is_wiped) for is_wiped in (False, False, True)]
    assert counts == [["1"], ["2"], ["1"]]


def test_a_large_log_keeps_its_beginning_and_its_end(tmp_path):
    chunks = [bytes([number]) * 200_000 for number in range(100)]
    for chunk in chunks:
        logs.append(tmp_path / "n1.log", chunk)
        assert (tmp_path / "n1.log").stat().st_size <= logs.LARGEST_BYTES
    beginning, end = (tmp_path / "n1.log").read_bytes().split(logs.OMITTED)
    assert b"".join(chunks).startswith(beginning)
    assert b"".join(chunks).endswith(end)
    assert min(len(beginning), len(end)) >= logs.KEPT_BYTES

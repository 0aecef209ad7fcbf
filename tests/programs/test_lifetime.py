"""No process of a program outlives its run, however that ends."""

import os
import signal

import pytest
from support import command, moody
from support.requirements import skip_without
from support.waiting import until

pytestmark = skip_without("linux")


@pytest.mark.costly
@pytest.mark.parametrize("clock", moody.CLOCKS)
def test_a_run_ends_the_children_of_its_programs(clock, tmp_path):
    chaos = [{"at": "50ms", "crash": {"nodes": "n0"}, "for": "50ms"}, {"at": "50ms", "pause": {"nodes": "n1"}}]
    done = moody.run(tmp_path / "runs", "child", tmp_path, clock=clock, chaos=chaos, duration="200ms")
    assert "I am n1" in moody.log_of(done, "n1")  # so it has started its child
    until(lambda: not moody.processes_with(tmp_path))


@pytest.mark.slow
@pytest.mark.parametrize("clock", moody.CLOCKS)
@pytest.mark.parametrize(
    ("number", "fabric_name"),
    [
        (signal.SIGKILL, "sim"),
        (signal.SIGINT, "sim"),
        pytest.param(signal.SIGKILL, "ray", marks=pytest.mark.ray),
    ],
)
def test_a_killed_command_leaves_no_process_and_no_folder(number, fabric_name, clock, tmp_path):
    marker, temporary = tmp_path / "marker", tmp_path / "temporary"
    temporary.mkdir()
    chaos = [{"at": "0s", "pause": {"nodes": "n2"}}]
    file = moody.write(tmp_path, "child", marker, clock=clock, duration="1h", cluster={"nodes": 3}, chaos=chaos)
    own_folder = {"TMPDIR": str(temporary)} if fabric_name == "sim" else {}  # Ray's sockets need a short path
    process = command.start("run", file, "--fabric", fabric_name, store=tmp_path / "runs", **own_folder)
    try:
        until(lambda: any(b"request from c" in log.read_bytes() for log in tmp_path.glob("runs/*/logs/n1.log")))
        assert len(moody.processes_with(marker)) >= 3
    finally:
        os.kill(process.pid, number)
    command.ended(process)
    until(lambda: not moody.processes_with(marker))
    until(lambda: not list(temporary.glob("splitbrain-program-*")))

"""A run's folder on another machine: it goes with the last process of the run, and a host has one process at most."""

import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from support.waiting import PATIENCE_S, until

LIVE = """
import sys
from pathlib import Path
from splitbrain.cluster.ray_fabric.hosts.remote_folder import hold_folder, leave
hold_folder(Path(sys.argv[1]), sys.argv[2])
print("here", flush=True)
if sys.stdin.readline():
    leave(Path(sys.argv[1]))
"""

Start = Callable[[str], "subprocess.Popen[str]"]


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    return tmp_path / "run"


@pytest.fixture
def start(folder: Path) -> Iterator[Start]:
    """Start a host's process, which lives until its input ends; a line before that says that the run is over."""
    started: list[subprocess.Popen[str]] = []

    def begin(host: str) -> subprocess.Popen[str]:
        command = [sys.executable, "-c", LIVE, str(folder), host]
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        started.append(process)
        assert process.stdout is not None
        assert process.stdout.readline() == "here\n"
        return process

    yield begin
    for process in started:
        process.communicate("over\n" if process.poll() is None else None)
    gone(folder)


def gone(folder: Path) -> None:
    until(lambda: not folder.exists(), "the folder's end")


@pytest.mark.costly
def test_the_folder_goes_with_the_last_process(start: Start, folder: Path) -> None:
    first, second = start("n1"), start("n2")
    first.communicate("over\n")
    assert folder.exists()
    second.communicate("over\n")
    gone(folder)


@pytest.mark.costly
def test_the_next_process_of_a_host_ends_the_one_before(start: Start) -> None:
    """That was killed on a machine that was cut off, and had not heard of it."""
    before, other = start("n1"), start("n2")
    start("n1")
    assert before.wait(PATIENCE_S) == -9
    assert other.poll() is None

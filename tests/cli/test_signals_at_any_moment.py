"""Each of three signals at ten moments. They go to the whole process group, as those of a terminal or `timeout` do."""

import contextlib
import os
import signal
import subprocess
import tempfile
import uuid
from collections.abc import Callable, Iterator
from itertools import chain, cycle, product
from pathlib import Path
from typing import NamedTuple

import pytest
from support.command import LONG, SMALL, ended, splitbrain, start, write
from support.fabrics.processes import processes_marked
from support.requirements import require
from support.search import sized
from support.stores.listing import runs
from support.waiting import until

from splitbrain.actors.history import Invoke, Return
from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.journal_reader import read_journal
from splitbrain.cluster.ray_fabric.startup.reaper import processes_of
from splitbrain.experiments.define.plan.actors import event_types
from splitbrain.experiments.results.store import tables
from splitbrain.experiments.results.store.folder import JOURNALS, read_run

pytestmark = [pytest.mark.slow, pytest.mark.timeout(300)]

WAITING = """\
import time
from pathlib import Path


def waiting(run):
    Path({trace!r}).touch()
    while True:
        time.sleep(0.02)
"""
ENDLESS = LONG.replace("3000s", "30000s")
JUDGED_FOR_EVER = SMALL + "metrics: [own.py:waiting]\n"


class Scene(NamedTuple):
    """Where one command works."""

    folder: Path
    temporary: str  # its TMPDIR
    mark: str  # in the environment of its processes

    @property
    def store(self) -> Path:
        return self.folder / "s"

    def processes(self) -> set[int]:
        """Some of Ray's overwrite their environment, but they hold its temporary files open."""
        return {*processes_marked(self.mark), *processes_of(self.mark, self.temporary)}


def has_folder(scene: Scene) -> bool:
    return bool(runs(scene.store))


def has_process(name: str) -> Callable[[Scene], bool]:
    return lambda scene: any(name in command.split(" ")[0] for command in processes_marked(scene.mark).values())


def has_journal(scene: Scene) -> bool:
    return any(scene.store.glob("*/journal/*"))


def are_warm(count: int) -> Callable[[Scene], bool]:
    def holds(scene: Scene) -> bool:
        return sum(is_warm(run.path) for run in runs(scene.store)) >= min(count, cores())

    return holds


def is_warm(run: Path) -> bool:
    """Whether a run has recorded an answer to a request that came after its warm-up.

    A journal is read no further than that answer, since a simulation can write it faster than a test reads it.
    """
    plan = read_run(run).plan
    if tables.written(run):
        return any(call.invoke_ns > plan.warm_up_ns and call.outcome == "ok" for call in tables.read_history(run))
    journals = [read_journal(path, event_types(plan)) for path in run.glob(f"{JOURNALS}/*.msgpack")]
    waiting = set()
    for time_ns, node, event in chain(*journals):
        if isinstance(event, Invoke) and time_ns > plan.warm_up_ns:
            waiting.add((node, event.process))
        elif isinstance(event, Return) and event.outcome == "ok" and (node, event.process) in waiting:
            return True
    return False


def is_judged(scene: Scene) -> bool:
    return (scene.folder / "judging").exists()


ON_SIMULATOR = {
    "folder made": (("run",), has_folder),
    "running": (("run",), are_warm(1)),
    "workers running": (("sweep", "--seeds", "4"), are_warm(2)),
    "judged": (("run",), is_judged),
}
ON_RAY = {
    "GCS server starting": (("run",), has_process("gcs_server")),
    "raylet starting": (("run",), has_process("raylet")),
    "hosts starting": (("run",), has_journal),
    "running on Ray": (("run",), are_warm(1)),
    "side by side": (("run", "--repeat", "3", "--jobs", "2"), are_warm(2)),
    "judged after Ray": (("run",), is_judged),
}
SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def cases() -> Iterator[object]:
    """Ray takes seconds to start, so only a search tries all signals at each of its moments."""
    for name, number in product(ON_SIMULATOR, SIGNALS):
        yield pytest.param(*ON_SIMULATOR[name], number, id=f"{name}-{number.name}")
    for name, number in sized(zip(ON_RAY, cycle(SIGNALS)), search=product(ON_RAY, SIGNALS)):
        arguments, is_due = ON_RAY[name]
        yield pytest.param(
            (*arguments, "--fabric", "ray"), is_due, number, id=f"{name}-{number.name}", marks=pytest.mark.ray
        )


@pytest.fixture
def scene(tmp_path: Path) -> Iterator[Scene]:
    require("linux")
    write(tmp_path, WAITING.format(trace=str(tmp_path / "judging")), "own.py")
    with tempfile.TemporaryDirectory(dir="/tmp") as temporary:  # Ray's sockets need a short path
        scene = Scene(tmp_path, temporary, uuid.uuid4().hex)
        yield scene
        for pid in scene.processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def started(scene: Scene, arguments: tuple[str, ...], is_due: Callable[[Scene], bool]) -> subprocess.Popen[str]:
    """The command, once it has reached a moment."""
    file = write(scene.folder, JUDGED_FOR_EVER if is_due is is_judged else ENDLESS)
    process = start(*arguments, file, store=scene.store, SPLITBRAIN_TEST=scene.mark, TMPDIR=scene.temporary)
    until(lambda: is_due(scene) or process.poll() is not None, "the moment")
    assert process.poll() is None, ended(process)
    return process


def assert_ends_well(process: subprocess.Popen[str], scene: Scene) -> None:
    said = ended(process)
    assert said.code == 130, said
    assert "Traceback" not in said.err
    assert "SIGTERM received" not in said.err  # the first line of a stack trace of Ray's C++ code
    until(lambda: not scene.processes(), "no process left")
    assert not list(Path(scene.temporary).glob("sb-*"))
    for run in runs(scene.store):
        shown = splitbrain("show", run.path, "--json", store=scene.store).document
        assert shown["state"] in ("interrupted", "cut off")
        assert not shown["ok"]
        assert "latency_p50_ms" in shown["metrics"] or not is_warm(run.path)
        assert splitbrain("show", run.path, store=scene.store).code == 0


@pytest.mark.parametrize(("arguments", "is_due", "number"), list(cases()))
def test_a_signal_leaves_no_traceback_and_no_process_but_the_metrics(
    arguments: tuple[str, ...], is_due: Callable[[Scene], bool], number: int, scene: Scene
) -> None:
    process = started(scene, arguments, is_due)
    begun = {run.path for run in runs(scene.store) if is_warm(run.path)}
    os.killpg(process.pid, number)
    assert_ends_well(process, scene)
    assert all(map(is_warm, begun))


@pytest.mark.ray
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM], ids=lambda number: number.name)
def test_two_signals_to_the_command_alone_during_rays_start_leave_nothing(number: int, scene: Scene) -> None:
    process = started(scene, ("run", "--fabric", "ray"), has_process("gcs_server"))
    process.send_signal(number)
    until(lambda: has_process("raylet")(scene) or process.poll() is not None, "the raylet")
    process.send_signal(number)
    assert_ends_well(process, scene)
    assert not runs(scene.store)

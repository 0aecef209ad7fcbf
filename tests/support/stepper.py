"""Runs small programs on Linux and in a stepped node. With SPLITBRAIN_SANITIZE=1 the stepper has ASan and UBSan."""

import atexit
import os
import shutil
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from functools import cache
from pathlib import Path

from support.requirements import require

from splitbrain.cluster.processes.program import LOCKSTEP, NEVER
from splitbrain.cluster.processes.virtual.disk import NO_SPACE, SYNC, WRITTEN, NodeDisk
from splitbrain.cluster.processes.virtual.stepper import EXITED, OUTPUT, NodeStepper, exit_code

COMPILE = ["cc", "-std=gnu23", "-D_GNU_SOURCE", "-Wall", "-Wextra", "-Werror"]
SANITIZERS = ["-g", "-fsanitize=address,undefined", "-fno-sanitize-recover=all"]
ENVIRONMENT = {"PATH": os.environ["PATH"], "LANG": "C.UTF-8"}
WALL_OFFSET_NS = 1_700_000_000 * 10**9
MOST_STEPS = 200_000
TESTS = Path(__file__).parents[1]
# The first line of a program that needs them. An isolated Python does not find `support` by itself.
LINUX_CALLS = f"import sys; sys.path.append({str(TESTS)!r}); from support.linux_calls import *\n"


@cache
def _compiled(*arguments):
    require("cc")
    folder = tempfile.mkdtemp(prefix="stepper-tests-")
    atexit.register(shutil.rmtree, folder)
    path = Path(folder, Path(arguments[0]).stem)
    subprocess.run([*COMPILE, "-o", path, *arguments], check=True)
    return path


def sanitized_stepper():
    return _compiled(f"{LOCKSTEP}.c", *sorted(LOCKSTEP.with_name("stepper").rglob("*.c")), *SANITIZERS)


def stepper_binary():
    return sanitized_stepper() if os.environ.get("SPLITBRAIN_SANITIZE") else LOCKSTEP


def command_for(source):
    """The command for the path of a .c or .py file, or for Python code."""
    if isinstance(source, str):
        return [sys.executable, "-BISuc", source]
    if source.suffix == ".py":
        return [sys.executable, "-BISu", str(source)]
    return [str(_compiled(source, "-pthread", "-lrt"))]


@contextmanager
def new_node(seed=1, visible=(), number=1, shared_paths=()):
    """A node, by default n1. Its stepper must exit cleanly, so a sanitizer's report fails the test."""
    require("virtual-servers")
    hosts = "127.0.0.1 localhost\n10.77.0.1 n1\n"
    paths = map(str, (*visible, sys.prefix, sys.base_prefix, TESTS))
    mounts = {path: path for path in paths if path.startswith(("/tmp/", "/var/tmp/", "/run/", "/dev/shm/"))}
    node = NodeStepper(
        f"n{number}",
        f"10.77.0.{number}",
        seed=seed,
        hosts=hosts,
        environment=ENVIRONMENT,
        mounts=mounts,
        shared_paths=shared_paths,
        binary=stepper_binary(),
    )
    try:
        yield node
    finally:
        assert node.close() == 0


def run_to_exit(node, command, disk=None, *, is_guarded=False):
    """What a command prints. It must exit with 0."""
    disk = disk or NodeDisk(node.root, node.send, fsync_ns=0)
    node.spawn(1, command, is_guarded=is_guarded)
    now_ns, printed = 0, ""
    for _ in range(MOST_STEPS):
        disk.time_out(now_ns)
        for kind, key, data in node.step(now_ns, now_ns + WALL_OFFSET_NS):
            if kind == OUTPUT:
                printed += data.decode()
            elif kind in (SYNC, WRITTEN, NO_SPACE):
                disk.on_frame(kind, key, data, now_ns)
            elif kind == EXITED:
                assert exit_code(data) == 0, f"exit code {exit_code(data)} after:\n{printed}"
                return printed
        now_ns = now_ns if node.has_frames else min(node.wake_ns, disk.due_ns())
        assert now_ns != NEVER, f"it waits for ever after:\n{printed}"
    raise AssertionError(f"it does not end after:\n{printed}")


def run_in_node(source, *arguments, seed=1):
    command = [*command_for(source), *arguments]
    with new_node(seed, visible=() if isinstance(source, str) else command_for(source)[-1:]) as node:
        return run_to_exit(node, command)


def run_on_linux(source, *arguments):
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(
            [*command_for(source), *arguments],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            cwd=folder,
            env=ENVIRONMENT,
            text=True,
            start_new_session=True,
            timeout=60,
            check=False,
        )
    assert done.returncode == 0, f"exit code {done.returncode} on Linux after:\n{done.stdout}"
    return done.stdout


def assert_conforms(source, *arguments):
    """The program prints something, and the same in a node as on Linux. Returns that."""
    stepped, real = run_in_node(source, *arguments), run_on_linux(source, *arguments)
    assert real
    assert stepped == real, f"in a node:\n{stepped}\non Linux:\n{real}"
    return real

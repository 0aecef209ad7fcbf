"""Reads the arguments of a held system call through /proc. A *caller* is its thread's folder there."""

import ctypes
import os
import re
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from splitbrain.cluster.processes.bundle.paths import ROOT, resolve

AT_FDCWD, PATH_MAX = -100, 4096


def proc_folder(thread: int) -> str:
    """A thread's folder in /proc. Raises OSError."""
    if os.readlink("/proc/self") == str(os.getpid()):
        return f"/proc/{thread}"
    if not os.path.exists(_outer_folder_of(thread)):
        _outer_folder_of.cache_clear()  # a new thread has the number of one that ended
    return _outer_folder_of(thread)


@lru_cache(maxsize=1024)
def _outer_folder_of(thread: int) -> str:
    """The same in a container that could not mount its own /proc, as in Docker, where threads have other numbers."""
    namespace = os.readlink("/proc/self/ns/pid")
    for process in filter(str.isdigit, os.listdir("/proc")):
        with suppress(OSError):
            if os.readlink(f"/proc/{process}/ns/pid") != namespace:
                continue
            for task in os.listdir(f"/proc/{process}/task"):
                with suppress(OSError):
                    if status_field(f"/proc/{task}", "NSpid") == str(thread):
                        return f"/proc/{task}"
    raise ProcessLookupError(f"thread {thread} is not in /proc")


def status_field(caller: str, field: str) -> str:
    """The last word of a field of a thread's status."""
    lines = Path(caller, "status").read_text(errors="replace").splitlines()
    return next(line for line in lines if line.startswith(f"{field}:")).split()[-1]


def descriptor_path(caller: str, argument: int) -> str:
    number = ctypes.c_int(argument).value
    return f"{caller}/cwd" if number == AT_FDCWD else f"{caller}/fd/{number}"


def path_argument(caller: str, base: int, address: int, *, follows_link: bool = True) -> str:
    """The path in a call's arguments, as this process can open it. `follows_link` says whether the call does."""
    name = os.fsdecode(read_memory(caller, address, PATH_MAX).partition(b"\0")[0])
    if os.readlink(f"{caller}/root") == ROOT:  # we would follow the image's links to files of the machine
        name = resolve(ROOT, _absolute_in_image(caller, base, name), follows_last=follows_link)
    if own := re.match(r"/(?:proc/self|proc/thread-self|dev(?=/fd/))/", name):
        return f"{caller}/{name[own.end() :]}"
    return f"{caller}/root{name}" if os.path.isabs(name) else f"{descriptor_path(caller, base)}/{name}"


def _absolute_in_image(caller: str, base: int, name: str) -> str:
    if os.path.isabs(name):
        return name
    folder = os.readlink(descriptor_path(caller, base))
    return f"{folder.removeprefix(ROOT)}/{name}"


def read_memory(caller: str, address: int, size_bytes: int) -> bytes:
    with open(f"{caller}/mem", "rb", buffering=0) as memory:
        return os.pread(memory.fileno(), size_bytes, address)

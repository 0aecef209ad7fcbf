"""Decides whether this process may fork, and forks it. Where it may not, the caller does the work itself.

A fork has only the thread that made it. A lock that another thread held at that moment stays locked for ever, and
resetting splitbrain's own locks would not help, since users' code and its libraries have locks too.

Threads that run no Python, such as those of NumPy and DuckDB, don't count. They hold no lock of Python code, and a fork
opens its own databases.
"""

import errno
import os
import sys
import threading
from collections.abc import Callable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from multiprocessing.process import BaseProcess

NOTEBOOK_PACKAGES = ("ipykernel", "IPython")
"""Every notebook has threads of these packages. They run none of the user's code, and are written to allow forks."""


class HarmlessThread(threading.Thread):
    """A thread that only waits or reports, and holds no lock that a fork needs."""


def can_fork() -> bool:
    """Whether a fork of this process is sure to find its locks free."""
    others = (thread for thread in threading.enumerate() if thread is not threading.current_thread())
    return all(map(_is_harmless, others)) and not _is_connected_to_ray()


def fork() -> int:
    """As `os.fork`. Raises OSError, also if a fork is not safe."""
    _require_safety()
    return os.fork()


def start_fork(work: Callable[[], None]) -> BaseProcess:
    """Call a function in a fork that flushes its output and joins its threads in the end. Raises as `fork`."""
    from multiprocessing.context import ForkProcess  # lazy: a single run needs no pool

    _require_safety()
    process = ForkProcess(target=work)
    process.start()
    return process


def _require_safety() -> None:
    if not can_fork():
        raise OSError(errno.EDEADLK, "other threads are running")


def _is_harmless(thread: threading.Thread) -> bool:
    code = getattr(thread, "_target", None) or type(thread)
    package = str(getattr(code, "__module__", "")).partition(".")[0]
    return isinstance(thread, HarmlessThread) or package in NOTEBOOK_PACKAGES


def _is_connected_to_ray() -> bool:
    """Ray's threads call Python code without being listed by `threading`."""
    ray = sys.modules.get("ray")
    return hasattr(ray, "is_initialized") and bool(ray and ray.is_initialized())

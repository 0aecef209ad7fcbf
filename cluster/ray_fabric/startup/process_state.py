"""Undoes what starting Ray changes in this process, which may be a program that uses splitbrain as a library.

Ray's authentication variables stay, because Ray reads them once per process and a later Ray needs the same values.
Its `atexit` callback and the files that its C++ code keeps open stay too.
"""

import faulthandler
import logging
import os
import random
import signal
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress

SET_AT_START = ("PYTHONBREAKPOINT", "RAY_ACCEL_ENV_VAR_OVERRIDE_ON_ZERO", "RAY_USAGE_STATS_ENABLED")


@contextmanager
def restoring_process() -> Iterator[None]:
    """Restore the process's state on exit. Ray must be started and shut down within the context."""
    with ExitStack() as stack:
        for name in SET_AT_START:
            stack.callback(set_variable, name, os.environ.get(name))
        logger = logging.getLogger("ray")
        stack.callback(logger.setLevel, logger.level)
        handler = signal.getsignal(signal.SIGTERM)  # None: one that was not set from Python
        if handler is not None and threading.current_thread() is threading.main_thread():
            stack.callback(signal.signal, signal.SIGTERM, handler)
        if not faulthandler.is_enabled():
            stack.callback(faulthandler.disable)
        if threading.active_count() == 1:  # otherwise another thread could get the same random numbers twice
            stack.callback(random.setstate, random.getstate())
        with suppress(FileNotFoundError):
            stack.callback(_reenter, os.getcwd())
        yield


def _reenter(folder: str) -> None:
    """Follow a working folder that was replaced. Each Ray node of a machine unpacks a job's folder at the same path."""
    try:
        os.getcwd()
    except FileNotFoundError:
        with suppress(FileNotFoundError):
            os.chdir(folder)


def set_variable(name: str, value: str | None) -> None:
    """Set an environment variable; None removes it."""
    if value is None:
        os.environ.pop(name, None)
    else:
        os.environ[name] = value

"""Calls `ray.init`: waits longer for a Ray that is slow, and begins again if one of its processes has exited."""

import contextlib
import io
import logging
import os
import signal
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import ray

from splitbrain.cluster.ray_fabric.connection import forget_head
from splitbrain.cluster.ray_fabric.load_factor import scaled_by_load
from splitbrain.cluster.ray_fabric.startup import ray_processes
from splitbrain.cluster.ray_fabric.startup.ray_internals import private, replaced

STARTS = 3
TOO_SLOW = "timed out during startup"
"""Ray's error if its processes took too long to start; see `PatientTime`. On a busy machine a retry may succeed."""
CLIENT_SERVER_DIED = "Starting Ray client server failed"
"""Ray's error if the process that the head forks for a client crashes, which a race in gRPC causes now and then."""


class RayNotStarted(Exception):
    """ray.init failed; the message has the reason."""


class PatientTime:
    """Replaces the module `time` while Ray starts, since Ray gives up after 30 s and that limit can't be configured.

    This clock runs slower on a busy machine, so that Ray does not give up just before it would succeed. Ray reads it
    each time that it has looked for the raylet in vain, so it also ends that wait if there is nothing to wait for.
    """

    def __init__(self) -> None:
        self._slower = scaled_by_load(1.0)

    def monotonic(self) -> float:
        """Seconds; only differences are meaningful. Raises RayNotStarted if a process of the private Ray is gone."""
        if reason := ray_processes.exit_reason():
            raise RayNotStarted(reason)
        return time.monotonic() / self._slower

    def __getattr__(self, name: str) -> Any:
        return getattr(time, name)


@contextlib.contextmanager
def more_time() -> Iterator[None]:
    """Extend Ray's start-up timeout within the context; see `PatientTime`."""
    with replaced(private("node"), "time", PatientTime()):
        yield


def init(clean_up: Callable[[], None], **options: Any) -> None:
    """Call `ray.init` with these options up to `STARTS` times, and `clean_up` between them. Raises RayNotStarted."""
    os.environ.setdefault("RAY_ACCEL_ENV_VAR_OVERRIDE_ON_ZERO", "0")
    os.environ.setdefault("RAY_USAGE_STATS_ENABLED", "0")
    forget_head()
    for retries_left in reversed(range(STARTS)):
        try:
            # Standard output belongs to the command.
            with _keeping_sigterm(), more_time(), contextlib.redirect_stdout(io.StringIO()):
                ray.init(logging_level=logging.ERROR, log_to_driver=False, **options)
            break
        except Exception as error:
            exit_reason = ray_processes.exit_reason()
            is_transient = exit_reason or TOO_SLOW in str(error) or CLIENT_SERVER_DIED in str(error)
            if not retries_left or not is_transient:
                raise RayNotStarted(exit_reason or last_line(error)) from error
            clean_up()


@contextlib.contextmanager
def _keeping_sigterm() -> Iterator[None]:
    """Keep this process's handler of SIGTERM. Ray has no option for that, and its own ends the process at once."""
    if not callable(signal.getsignal(signal.SIGTERM)) or threading.current_thread() is not threading.main_thread():
        yield
        return
    install = signal.signal

    def unless_of_ray(number: int, handler: Any) -> Any:
        if number == signal.SIGTERM and getattr(handler, "__module__", "").startswith("ray."):
            return signal.getsignal(number)
        return install(number, handler)

    try:
        with replaced(signal, "signal", unless_of_ray):
            yield
    finally:
        install(signal.SIGTERM, signal.getsignal(signal.SIGTERM))  # Ray's C++ code may have installed one too


def shut_down() -> None:
    """As `ray.shutdown`, but it raises nothing, however far the start has got."""
    with contextlib.suppress(Exception):
        ray.shutdown()


def last_line(error: BaseException) -> str:
    """The last line of an error's text: Ray's errors hold whole tracebacks."""
    lines = [line.strip() for line in str(error).splitlines() if line.strip()]
    return lines[-1].rstrip(".") if lines else type(error).__name__

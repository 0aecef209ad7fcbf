"""A time limit for a part of a program."""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager

AGAIN_S = 1.0  # repeat the alarm in case its exception was swallowed


class TimeUp(BaseException):
    """The time is up. Not an Exception, so that `except Exception` does not catch it."""


@contextmanager
def time_limit(limit_s: float | None) -> Iterator[None]:
    """Raise TimeUp inside the block after `limit_s`; None means no limit. Works in the main thread only."""
    if limit_s is None or threading.current_thread() is not threading.main_thread():
        yield
        return

    def on_alarm(*_: object) -> None:
        raise TimeUp

    previous_handler = signal.signal(signal.SIGALRM, on_alarm)
    signal.setitimer(signal.ITIMER_REAL, max(limit_s, 1e-3), AGAIN_S)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, previous_handler)

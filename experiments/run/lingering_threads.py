"""Ends a process whose work is done, although Python would wait for a thread that the user's code has started."""

import atexit
import os
import sys
import threading
import time
from contextlib import suppress

from splitbrain.cluster.failures import RAY_SHUTDOWN
from splitbrain.experiments.text.folding import print_to_stderr

GRACE_S = 3


def limit_wait_at_exit() -> None:
    """Call this in a process's outermost `finally`. If a thread outlasts `GRACE_S`, it exits without `atexit`."""
    if any(thread.name == RAY_SHUTDOWN for thread in threading.enumerate()):
        with suppress(OSError):
            sys.stdout.flush()
        os._exit(_exit_code(sys.exception()))
    if not _lingering():
        return
    threading.Thread(target=_exit_after_grace, args=(_exit_code(sys.exception()),), name="exit", daemon=True).start()
    with suppress(OSError):  # the reader may have closed the pipe
        sys.stdout.flush()
    atexit.register(setattr, sys, "stdout", sys.stdout)  # runs before the user's own handlers
    sys.stdout = sys.stderr  # what a thread prints must not follow a JSON document


def _exit_code(error: BaseException | None) -> int:
    status = error.code if isinstance(error, SystemExit) else error
    return status if isinstance(status, int) else int(status is not None)


def _exit_after_grace(code: int) -> None:
    time.sleep(GRACE_S)
    if threads := _lingering():
        try:
            print_to_stderr(f"{threads[0].name} still runs, and is ended; join the threads that you start")
        finally:
            os._exit(code)


def _lingering() -> list[threading.Thread]:
    return [thread for thread in threading.enumerate() if not thread.daemon and thread is not threading.main_thread()]

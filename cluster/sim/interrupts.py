"""Interrupts between steps: Ctrl-C in the middle of a step would leave half of it in the journal."""

import os
import signal
import threading
import time
from contextlib import AbstractContextManager, nullcontext
from types import FrameType, TracebackType
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from splitbrain.cluster.guard.watchdog import Watchdog

SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
PATIENCE_S = 3.0  # after this a second interrupt, or a watchdog, doesn't wait for the step's end
WATCHDOGS: dict[tuple[int, int], Watchdog] = {}  # by `thread_key`


def thread_key() -> tuple[int, int]:
    """This process and thread. A fork has the same thread id, but not its parent's watchdog."""
    return os.getpid(), threading.get_ident()


def watched(is_needed: bool = True) -> AbstractContextManager[object]:
    """A context in which this thread has a `Watchdog`, if it needs one."""
    if not is_needed or thread_key() in WATCHDOGS:
        return nullcontext()
    from splitbrain.cluster.guard.watchdog import Watchdog  # lazy: built-in systems need none

    return Watchdog()


class Interrupts:
    """A context that defers signals until the loop calls `look`, which passes them to their original handlers.

    Signals that are ignored or end the process are left as they are. Outside the main thread, which gets no signals,
    the context changes nothing.
    """

    def __init__(self) -> None:
        self._noted: tuple[int, float] | None = None  # the first waiting signal, and its time
        self._before: dict[int, Any] = {}

    def look(self) -> None:
        """Pass a waiting signal to its handler, which raises KeyboardInterrupt. Call it between steps."""
        if self._noted is not None:
            number, handler = self._noted[0], self._before[self._noted[0]]
            self._noted = None
            self._restore()
            handler(number, None)
        if WATCHDOGS and (watchdog := WATCHDOGS.get(thread_key())) is not None:
            watchdog.look()

    def end(self) -> None:
        """Restore the handlers, and then pass on a waiting signal, so that none is lost."""
        self._restore()
        if self._noted is not None:
            number, self._noted = self._noted[0], None
            signal.raise_signal(number)

    def __enter__(self) -> Interrupts:
        if threading.current_thread() is threading.main_thread():
            for number in SIGNALS:
                if callable(handler := signal.getsignal(number)):
                    self._before[number] = handler
                    signal.signal(number, self._note)
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        self.end()

    def _restore(self) -> None:
        for number, handler in self._before.items():
            signal.signal(number, handler)
        self._before = {}

    def _note(self, number: int, _: FrameType | None) -> None:
        now_s = time.monotonic()
        if self._noted is None:
            self._noted = number, now_s
            if (watchdog := WATCHDOGS.get(thread_key())) is not None:
                watchdog.defer(self.look)
        elif now_s - self._noted[1] > PATIENCE_S:
            self.look()  # the step does not end

"""Names a call of the user's code that does not return, and ends it for an interrupt, a deadline or its memory.

A thread samples the stack of the thread that works, so the run itself does nothing for it. A call that is only slow is
named and goes on: the wall clock never changes a result. A thread that stands at a breakpoint is left alone.

An interrupt or a deadline ends the work with KeyboardInterrupt at the best place that it reaches in time: between two
steps (`sim/interrupts.py`), else in a call that does not return, else anywhere.
"""

import os
import resource
import signal
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from traceback import walk_stack
from types import FrameType
from typing import Any

from splitbrain.cluster.forks import HarmlessThread
from splitbrain.cluster.guard.long_call import LongCall, Unwinding, is_debugged
from splitbrain.cluster.guard.user_line import called_frames, innermost_function
from splitbrain.cluster.sim.interrupts import PATIENCE_S, SIGNALS, WATCHDOGS, thread_key

SAMPLE_EVERY_S = 0.2
NAME_AFTER_S = 3.0
GRACE_S = 3.0  # for the work in progress when a search's budget ends
END_AFTER_S = 0.7  # a call may take so long once the work is to end
MOST_GROWTH_BYTES = 1 << 30  # in one call; a process that was larger before may double
WAKE = signal.SIGURG  # it reaches a thread that is blocked, and does nothing without a handler


class CallTooLarge(MemoryError):
    """One call of the user's code has taken more than `MOST_GROWTH_BYTES`."""


def warn(line: str) -> None:
    """Print to standard error, and also to pytest's terminal, since a test that hangs never shows its output."""
    with suppress(OSError, ValueError):
        print(line, file=sys.stderr, flush=True)
        for descriptor in getattr(sys.modules.get("pytest_splitbrain"), "terminals", ())[-1:]:
            os.write(descriptor, f"\n{line}\n".encode(errors="replace"))


class Watchdog:
    """A context that watches the thread that enters it. It leaves no thread and no signal handler."""

    def __init__(
        self, deadline_s: float | None = None, *, ends_slow_work: bool = True, say: Callable[[str], None] = warn
    ) -> None:
        """Args:
        deadline_s: by `time.monotonic`; the work then ends with KeyboardInterrupt, and `is_overdue` is set.
        ends_slow_work: if False, the deadline ends only a call that has been named.
        """
        self.label = ""  # what the thread works on, such as "seed 3"
        self.is_interrupted = self.is_overdue = False
        self.ended = "", 0.0  # the last call that it has ended, as text, and how many seconds that had taken
        self.samples = Counter[str]()  # by the user's function that was running; "" if none was
        self._call: LongCall | None = None  # of the last sample
        self._deadline_s, self._ends_slow_work, self._say = deadline_s, ends_slow_work, say
        self._end_by_s: float | None = None  # when to raise anywhere; None if there is nothing to raise
        self._deferred: Callable[[], None] | None = None  # passes on a signal that waits for the end of a step
        self._error: BaseException | None = None  # for `_on_wake` to raise
        self._unwinding: Unwinding | None = None
        self._before: dict[int, Any] = {}
        self._is_left = threading.Event()
        self._thread = HarmlessThread(target=self._watch, name="watchdog", daemon=True)

    def __enter__(self) -> Watchdog:
        self._key = thread_key()
        self._callers = {frame for frame, _ in walk_stack(sys._getframe(1))}
        self._outer = WATCHDOGS.get(self._key)
        with suppress(RuntimeError):  # no thread can start; the work may still succeed
            self._thread.start()
        WATCHDOGS[self._key] = self
        if threading.current_thread() is threading.main_thread():
            for number in (*SIGNALS, WAKE):
                if callable(handler := signal.getsignal(number)) or (number == WAKE and handler is not None):
                    self._before[number] = handler
                    signal.signal(number, self._on_signal)
        return self

    def __exit__(self, *_: object) -> None:
        self._is_left.set()
        try:
            if self._thread.ident is not None:
                self._thread.join()
        finally:
            del WATCHDOGS[self._key]
            if self._outer is not None:
                WATCHDOGS[self._key] = self._outer
            for number, handler in self._before.items():
                if signal.getsignal(number) == self._on_signal:  # else the handler has replaced itself
                    signal.signal(number, handler)
            self._call = None
            self._callers.clear()

    def defer(self, pass_on: Callable[[], None]) -> None:
        """Note a signal that waits for the end of a step. If that does not come, `pass_on` is called."""
        self._deferred, self._end_by_s = pass_on, time.monotonic() + PATIENCE_S

    def look(self) -> None:
        """Raise KeyboardInterrupt if the deadline has passed. Call it between steps."""
        if self.is_overdue and self._end_by_s is not None:
            self._end_by_s = None
            raise KeyboardInterrupt

    def describe(self, least_s: float) -> str:
        """The call that has not returned for so long; "" if there is none."""
        if (call := self._call) is None or call.took_s < least_s:
            return ""
        frame = sys._current_frames().get(self._key[1])
        return call.text(frame) if frame is not None and call.is_in(called_frames(frame, self._callers)) else ""

    # in the thread that works

    def _on_signal(self, number: int, frame: FrameType | None) -> None:
        if number == WAKE:
            self._on_wake(frame or sys._getframe())
            return
        self._deferred = self._end_by_s = None
        try:
            self._before[number](number, frame)
        except KeyboardInterrupt as interrupt:
            if not is_debugged(frame := frame or sys._getframe()):
                self.is_interrupted = True
                self._unwind(frame, interrupt)
            raise

    def _on_wake(self, frame: FrameType) -> None:
        error, self._error = self._error, None
        if error is None or self._is_left.is_set():
            return
        is_late = self._end_by_s is not None and time.monotonic() >= self._end_by_s
        if not is_late and not (self._call and self._call.is_in(called_frames(frame, self._callers))):
            return  # the call has returned meanwhile
        if self._deferred is not None:
            self._deferred()
            return
        self._end_by_s = None
        self._unwind(frame, error)
        raise error

    def _unwind(self, frame: FrameType, error: BaseException) -> None:
        self.ended = self._name() or self.ended
        if frames := called_frames(frame, self._callers):
            if self._unwinding is not None:
                self._unwinding.end()
            self._unwinding = Unwinding(frames, error)

    def _name(self) -> tuple[str, float] | None:
        """Name the call that does not return, once. Returns its text and its time so far."""
        if (call := self._call) is None or not (text := self.describe(END_AFTER_S)):
            return None
        if not call.is_named:
            call.is_named = True
            self._say(f"{self.label}: {text}" if self.label else text)
        return text, call.took_s

    # in the watchdog's thread

    def _watch(self) -> None:
        while not self._is_left.wait(SAMPLE_EVERY_S):
            if (error := self._sample()) is not None:
                self._raise(error)

    def _sample(self) -> BaseException | None:
        """Look at the stack. Returns the error with which the work must end now, if any."""
        frame, now_s = sys._current_frames().get(self._key[1]), time.monotonic()
        if frame is None or is_debugged(frame):
            self._call = None
            return None
        frames = called_frames(frame, self._callers)
        self.samples[innermost_function(frames)] += 1
        if self._call is None or not self._call.is_in(frames):
            self._call = LongCall(frames[-1], _memory_bytes()) if frames else None
        call = self._call
        if call is not None and call.took_s >= NAME_AFTER_S:
            self._name()
        is_due = self._deadline_s is not None and now_s >= self._deadline_s
        if is_due and not self.is_overdue and (self._ends_slow_work or (call is not None and call.is_named)):
            self._end_by_s, self.is_overdue = now_s + PATIENCE_S, True
        if call is not None and _memory_bytes() - call.memory_bytes > max(MOST_GROWTH_BYTES, call.memory_bytes):
            text = f"{call.text(frame)}, and has taken more than {MOST_GROWTH_BYTES >> 20:,} MB of memory"
            call.is_named = True
            self._say(text)
            return CallTooLarge(text)
        is_ending = self.is_interrupted or self.is_overdue or self._deferred is not None
        is_stuck = is_ending and call is not None and call.took_s >= END_AFTER_S
        return KeyboardInterrupt() if is_stuck or (self._end_by_s is not None and now_s >= self._end_by_s) else None

    def _raise(self, error: BaseException) -> None:
        """Raise an error in the thread that works."""
        if WAKE in self._before:
            self._error = error
            signal.pthread_kill(self._key[1], WAKE)
            return
        import ctypes  # lazy: only a thread other than the main one, which gets no signals, needs it

        self.ended, self._end_by_s = self._name() or self.ended, None
        ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(self._key[1]), ctypes.py_object(type(error)))


def _memory_bytes() -> int:
    """The resident memory of this process; without /proc, its peak."""
    try:
        return int(Path("/proc/self/statm").read_bytes().split()[1]) * resource.getpagesize()
    except OSError:
        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss

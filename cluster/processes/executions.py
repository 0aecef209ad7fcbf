"""Follows a shell command that runs once in a container: its output, its time limit and its status."""

import os
import signal
import threading
from collections.abc import Callable
from contextlib import suppress
from queue import Empty, SimpleQueue

from splitbrain.cluster.processes.logs import without_colours

POLL_S = 0.05
END_BYTES = 1200  # of the output, for the report; the log gets all of it


def await_status(process: int, ended: SimpleQueue[int], timeout_s: float, is_paused: Callable[[], bool]) -> int | None:
    """The status that arrives in `ended`. After `timeout_s` without pauses, kill its group and return None."""
    while timeout_s > 0:
        with suppress(Empty):
            return ended.get(timeout=POLL_S)
        if not is_paused():
            timeout_s -= POLL_S
    with suppress(ProcessLookupError):
        os.killpg(process, signal.SIGKILL)
    return None


class Tee:
    """A pipe whose content is copied to standard output, and whose end is kept."""

    def __init__(self) -> None:
        self._reader, self.writer = os.pipe()
        self._end = b""
        self._copier = threading.Thread(target=self._copy, daemon=True)
        self._copier.start()

    def finish(self) -> str:
        """Close `writer`, and return the end of the output. A process in the background may go on writing."""
        os.close(self.writer)
        self._copier.join(timeout=1)
        return without_colours(self._end).decode(errors="replace").strip()

    def _copy(self) -> None:
        while data := os.read(self._reader, 1 << 16):
            self._end = (self._end + data)[-END_BYTES:]
            os.write(1, data)
        os.close(self._reader)

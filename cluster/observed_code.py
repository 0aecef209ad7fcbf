"""Notes what a user's servers do outside the simulator: real files, threads, sleeps, and state that can't be reset."""

import _thread
import os
import sys
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import cache, lru_cache
from traceback import walk_stack
from types import FrameType
from typing import Any

from splitbrain.actors.node import Actor
from splitbrain.actors.remarks import COLLECTED, Remarks, remark
from splitbrain.actors.unchanging import is_user_defined
from splitbrain.cluster.user_places import Places, is_users_file

REAL_FILE = "opened a real file for writing, which no fault reaches; keep a server's data on its node's disk"
REAL_TIME = "which runs in real time; use a timer, or `self.sleep` and `self.spawn` in a service"
REAL_TIME_CALLS = {
    time.sleep: "called time.sleep",
    _thread.start_joinable_thread: "started a thread",
}

# A profile function slows a run, and an audit hook each `id()` of the process. Only code with such names gets them.
FILE_NAMES = ("open", "connect", "write_text", "write_bytes", "mkstemp", "NamedTemporaryFile")
THREAD_NAMES = ("Thread", "Timer", "ThreadPoolExecutor")


@contextmanager
def observing(kinds: Iterable[type[Actor]], *, may_profile: bool = True) -> Iterator[Remarks]:
    """A context for simulated runs of servers of these classes. The remarks are complete when it is left.

    Args:
        may_profile: False if the caller has a profile function, which calls `note_real_time`.
    """
    remarks: Remarks = {}
    if not (own := tuple(filter(is_user_defined, dict.fromkeys(kinds)))):
        yield remarks
        return
    from splitbrain.cluster.guard.shared_state import described  # lazy: for users' classes
    from splitbrain.cluster.state_hashes import StateHashes  # lazy: for users' classes

    key: Sequence[type[Actor]] = own  # mypy takes no tuple of classes for Hashable
    found = _places_of(key)
    if not found.names.isdisjoint(FILE_NAMES):
        _add_audit_hook()
    can_sleep = id(time.sleep) in found.references or (id(time) in found.references and "sleep" in found.names)
    can_wait = can_sleep or not found.names.isdisjoint(THREAD_NAMES)
    if is_profiled := can_wait and may_profile and sys.getprofile() is None:
        sys.setprofile(note_real_time)
    hashes, token = StateHashes(found.unreadable), COLLECTED.set(remarks)
    try:
        yield remarks
        for state in described(found, hashes.changed()):
            remark(f"{state} changes, and can't be copied or reset, so all servers and runs share it")
    finally:
        COLLECTED.reset(token)
        if is_profiled:
            sys.setprofile(None)


def note_real_time(frame: FrameType, event: str, function: Any) -> None:
    """A profile function that notes the `REAL_TIME_CALLS`."""
    if event == "c_call" and function in REAL_TIME_CALLS:
        _note(frame, f"{REAL_TIME_CALLS[function]}, {REAL_TIME}")


@lru_cache(maxsize=16)
def _places_of(kinds: Sequence[type[Actor]]) -> Places:
    return Places(kinds)


@cache
def _add_audit_hook() -> None:
    sys.addaudithook(_audit)


def _audit(event: str, args: tuple[Any, ...]) -> None:
    if event not in ("open", "sqlite3.connect") or COLLECTED.get() is None:
        return
    if _is_lasting(args[0]) and (event != "open" or args[2] & (os.O_WRONLY | os.O_RDWR)):
        _note(sys._getframe(1), REAL_FILE)


def _is_lasting(path: Any) -> bool:
    """Whether writes to a path or an SQLite address can outlast a crash."""
    name = os.fsdecode(path) if isinstance(path, str | bytes | os.PathLike) else ""
    is_stream = name in ("", os.devnull, "/dev/stdout", "/dev/stderr")
    return not is_stream and not any(word in name for word in (":memory:", "mode=memory", "mode=ro"))


def _note(innermost: FrameType, what: str) -> None:
    """Name the user's line, if a method of their actor has caused the call, other than by an import or by logging."""
    place = ""
    for frame, line in walk_stack(innermost):
        if "__source__" in frame.f_globals or is_users_file(frame.f_code.co_filename):
            place = place or f"{os.path.basename(frame.f_code.co_filename)}:{line}"
            if any(issubclass(type(value), Actor) for value in frame.f_locals.values()):
                remark(f"{place} {what}")
                return
        elif str(frame.f_globals.get("__name__")).partition(".")[0] in ("splitbrain", "importlib", "logging"):
            return

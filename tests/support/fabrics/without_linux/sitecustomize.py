"""Imported by every Python that has this folder on its path: takes away what only Linux has, as far as we may use it.

Ray and psutil, which have their own ways on other systems, still see /proc.
"""

import builtins
import io
import os
import signal
import sys
import time

FOR_PATHS = ("genericpath", "os", "pathlib")
ONLY_LINUX = {
    os: ("eventfd", "fdatasync", "memfd_create", "pidfd_open", "pipe2", "sched_getaffinity", "sched_setaffinity"),
    signal: ("sigtimedwait", "sigwaitinfo", "pidfd_send_signal"),
    time: ("CLOCK_BOOTTIME",),
}
for module, names in ONLY_LINUX.items():
    for name in names:
        if hasattr(module, name):
            delattr(module, name)


def is_ours() -> bool:
    """Whether splitbrain's code has asked, be it through the standard library."""
    frame = sys._getframe(2)
    while frame.f_back is not None and frame.f_globals.get("__name__", "").partition(".")[0] in FOR_PATHS:
        frame = frame.f_back
    return frame.f_globals.get("__name__", "").startswith("splitbrain")


def without_proc(function):
    """The same function of a path, for which there is no /proc."""

    def call(path=".", *arguments, **options):
        if isinstance(path, str | os.PathLike) and os.fspath(path).startswith("/proc") and is_ours():
            raise FileNotFoundError(2, "No such file or directory", os.fspath(path))
        return function(path, *arguments, **options)

    return call


for module, name in (
    (os, "stat"),
    (os, "listdir"),
    (os, "scandir"),
    (os, "readlink"),
    (io, "open"),
    (builtins, "open"),
):
    setattr(module, name, without_proc(getattr(module, name)))

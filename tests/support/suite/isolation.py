"""A pytest plugin that keeps tests which share a process from affecting each other.

Tests call the command and hosts in-process, although both normally own their process. What they change on purpose is
restored. Threads and descriptors can't be restored, so a test file that leaves one fails.
"""

import gc
import os
import signal
import sys
import threading
import time
from contextlib import contextmanager, suppress

import pytest
from support.waiting import LOOK_EVERY_S

from splitbrain.cluster import user_class, user_imports, user_modules

CLOSED_WITHIN_S = 60
RAY_LOG = "python-core-driver"  # stays open in a process that has ever connected to Ray
CAPTURED = {"0", "1", "2"}  # pytest redirects these

_interrupted = threading.Event()


def pytest_keyboard_interrupt():
    _interrupted.set()


@contextmanager
def restored_process():
    """Restore signal handlers and the garbage collector, and unload users' files: a user's next command has none."""
    handlers = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)}
    threshold, path, modules = gc.get_threshold(), list(sys.path), set(sys.modules)
    yield
    for number, handler in handlers.items():
        signal.signal(number, handler)
    gc.set_threshold(*threshold)
    folders = [folder for folder in sys.path if folder in user_class.added_folders and folder not in path]
    for folder in folders:
        sys.path.remove(folder)
    new = sys.modules.keys() - modules
    user_imports._take_modules(new, folders)
    for name in new:
        if name.startswith(user_class.PREFIX):
            sys.modules.pop(name, None)
    _forget_copies()


def _forget_copies():
    user_class._copies.clear()
    copies = user_modules._COPIES
    for name in copies.sources:
        if getattr(sys.modules.get(name), "__loader__", None) is copies:
            del sys.modules[name]
    copies.sources.clear()


def open_resources():
    """A description of each thread and each open descriptor of this process."""
    found = {f"thread {thread.name} ({thread.ident})" for thread in threading.enumerate()}
    for descriptor in set(os.listdir("/dev/fd")) - CAPTURED:
        with suppress(OSError):  # the descriptor of the listing itself
            os.fstat(int(descriptor))
            found.add(f"descriptor {descriptor}: {os.path.realpath(f'/dev/fd/{descriptor}')}")
    return found


def left_open(before):
    """The resources that are not in `before` and stay open, although garbage is collected and threads have time."""
    give_up_s = time.monotonic() + CLOSED_WITHIN_S
    while (left := open_resources() - before) and time.monotonic() < give_up_s:
        gc.collect()
        time.sleep(LOOK_EVERY_S)
    return sorted(left)


@pytest.fixture(autouse=True)
def _isolated_test():
    with restored_process():
        yield


@pytest.fixture(autouse=True, scope="module")
def _isolated_file(request):
    before, failures = open_resources(), request.session.testsfailed
    with restored_process():
        yield
    if request.session.testsfailed > failures or _interrupted.is_set():
        return  # the traceback of a failed or interrupted test holds what that has opened
    if any(RAY_LOG in resource for resource in open_resources()):
        return  # Ray opens connections at any time, and keeps some after its shutdown
    if sys.platform == "linux" and (left := left_open(before)):  # elsewhere a descriptor does not name its file
        pytest.fail(f"the tests of {request.node.nodeid} have left open:\n" + "\n".join(left), pytrace=False)

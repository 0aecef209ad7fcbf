"""A program that has set up its process in its own way, and calls the library: python host.py FABRIC, in any folder.

Prints, as JSON, each call that changed the process -> what it changed.
"""

import atexit
import concurrent.futures.process  # noqa: F401
import contextlib
import csv
import faulthandler
import gc
import json
import logging
import multiprocessing
import os
import random
import resource
import signal
import sys
import tempfile
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import duckdb  # noqa: F401  (what the imports of these do is not splitbrain's doing)
import numpy as np

FILES = {
    "project/helper.py": "ANSWER = 1",
    "project/late/__init__.py": "",
    "project/store.py": """
import helper
from splitbrain.nodes import Service

class Store(Service):
    def on_get(self, key):
        import late
        return helper.ANSWER

class Broken(Service):
    def on_get(self, key):
        return 1 / 0
""",
    "project/store.yaml": """
name: store
services: {db: {use: "store.py:Store"}}
workload: {calls: {clients: 2, rate: 20/s, mix: {get: 100%}}}
duration: 1s
""",
    "raft.yaml": """
name: raft
cluster: {nodes: 3}
system: raft
workload: {register: {clients: 2, rate: 20/s}}
duration: 1s
check: [linearizable]
""",
    "history.csv": "client,f,value,call,return\n1,write,1,1,2\n2,read,1,3,4\n",
}
BROKEN = {"services.db.use": "project/store.py:Broken"}


def set_up():
    for name, text in FILES.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
    gc.set_threshold(12_345, 11, 12)
    gc.freeze()
    signal.signal(signal.SIGINT, lambda *_: None)
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 3600)
    sys.setrecursionlimit(2345)
    sys.setswitchinterval(0.004)
    sys.excepthook = lambda *error: sys.__excepthook__(*error)
    csv.field_size_limit(4321)
    os.umask(0o027)
    tempfile.gettempdir()


def state():
    umask = os.umask(0)
    os.umask(umask)
    tasks = Path("/proc/self/task")
    here = str(Path.cwd())
    files = {name: str(vars(module).get("__file__")) for name, module in list(sys.modules.items())}
    return {
        "gc": (gc.get_threshold(), gc.isenabled(), list(gc.callbacks)),
        "frozen": gc.get_freeze_count() // 10_000 > 0 and not any(item is FILES for item in gc.get_objects()),
        "not frozen": any(item is LATER for item in gc.get_objects()),
        "signals": {number: signal.getsignal(number) for number in signal.valid_signals()},
        "blocked": signal.pthread_sigmask(signal.SIG_BLOCK, ()),
        "timer": signal.getitimer(signal.ITIMER_REAL)[0] > 3000,
        "environment": {name: value for name, value in os.environ.items() if not name.startswith("RAY_AUTH_")},
        "folder": (here, tempfile.tempdir, umask),
        "path": list(sys.path),
        "finders": list(sys.meta_path),
        "modules": [name for name, file in files.items() if name in ("helper", "late", "store")],
        "interpreter": (sys.getrecursionlimit(), sys.getswitchinterval(), sys.gettrace(), csv.field_size_limit()),
        "hooks": (sys.excepthook, sys.unraisablehook, threading.excepthook, faulthandler.is_enabled()),
        "streams": (sys.stdin, sys.stdout, sys.stderr),
        "atexit": atexit._ncallbacks(),
        "warnings": list(warnings.filters),
        "logging": (logging.root.level, list(logging.root.handlers), logging.root.manager.disable),
        "random": (hash(random.getstate()), hash(np.random.get_state()[1].tobytes()), np.random.get_state()[2]),
        "numpy": np.geterr(),
        "start method": multiprocessing.get_start_method(allow_none=True),
        "scheduling": (os.nice(0), os.sched_getaffinity(0), Path("/proc/self/timerslack_ns").read_text()),
        "limits": [resource.getrlimit(value) for name, value in vars(resource).items() if name.startswith("RLIMIT_")],
        "threads": threading.enumerate(),
        "open files": sorted(os.path.realpath(f"/proc/self/fd/{name}") for name in os.listdir("/proc/self/fd")),
        "children": (tasks / str(os.getpid()) / "children").read_text() if HAS_CHILDREN else "",
    }


def failing(error, function, *arguments, **keywords):
    with contextlib.suppress(error):
        function(*arguments, **keywords)
        raise AssertionError(f"{function.__name__} did not fail")


def in_a_thread(function):
    with ThreadPoolExecutor(1) as pool:
        pool.submit(function).result()


def calls(fabric):
    import splitbrain

    yield "import"
    assert splitbrain.run("raft.yaml", fabric=fabric).ok
    yield "run"
    if fabric != "sim":
        return

    def all_functions():
        (run,) = splitbrain.run("project/store.yaml").runs
        assert {operation.result for operation in run.recording().history} == {1}
        yield "run with files of the user"
        splitbrain.run(run.stored.path)
        yield "run again"
        for experiment in ("project/store.yaml", run.stored.path):
            simulation = splitbrain.simulate(experiment)
            simulation.run_until(lambda: simulation.now_ns > 300_000_000)  # noqa: B023
            assert simulation.pause("db1").is_active
            yield f"simulate {experiment}, while it is open"
            assert simulation.finish().ok
            yield f"simulate {experiment}"
        run = splitbrain.load_run("@last", trust=True)
        assert splitbrain.check(run)
        assert run.check().ok
        assert repr(run)
        assert run.plot()
        assert run.history().fetchall()
        yield "load_run"
        assert splitbrain.check("history.csv", "register", timeout="10s")
        yield "check"
        for jobs in (1, 2):
            assert splitbrain.hunt("raft.yaml", runs=2, jobs=jobs, store=tempfile.mkdtemp(dir=".")).runs == 2
            yield f"hunt with {jobs} jobs"
        failing(splitbrain.InvalidFile, splitbrain.run, "project/store.yaml", sets=BROKEN)
        failing(splitbrain.BadRequest, splitbrain.hunt, "project/store.yaml", mutant="none")
        failing(splitbrain.BadRequest, splitbrain.check, "history.csv", "mutex")
        failing(splitbrain.StoreError, splitbrain.load_run, "none")
        yield "errors"

    yield from all_functions()
    in_a_thread(lambda: list(all_functions()))
    yield "all in another thread"


if __name__ == "__main__":
    HAS_CHILDREN = Path(f"/proc/self/task/{os.getpid()}/children").exists()
    if sys.argv[1] == "ray":
        import ray  # noqa: F401
    set_up()
    LATER = [[]]  # made after the freeze
    changes, before = {}, state()
    for call in calls(sys.argv[1]):
        after = state()
        changes[call] = {name: f"{before[name]} -> {value}" for name, value in after.items() if value != before[name]}
        before = after
    print(json.dumps({call: changed for call, changed in changes.items() if changed}))

"""One function decides about every fork, and one opens every DuckDB database."""

import ast
import os
import re
import subprocess
import sys
import threading
from contextlib import contextmanager

import pytest
from support.command import ROOT, SMALL, write
from support.requirements import skip_without
from support.waiting import PATIENCE_S

from splitbrain.cluster import forks
from splitbrain.experiments.run.pool import in_pools

FORKING = re.compile(
    r"os\.fork|pty\.fork|ForkProcess|ProcessPoolExecutor|multiprocessing\.(get_context|Pool|Process)\b"
)
FRESH_INTERPRETERS = {
    "cluster/processes/data_folder.py",
    "cluster/processes/namespaces.py",
    "cluster/ray_fabric/hosts/remote_folder.py",
    "cluster/ray_fabric/startup/fork_server.py",
}
"""Scripts that splitbrain starts in order that they fork. They have no other thread."""
WITHOUT_DATABASE = re.compile(r"duckdb\.([A-Z]\w*|tokenize|token_type)\b")  # `duckdb.sql` and the like open one too


def names_in(text):
    """The dotted names that some code uses or imports."""
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.Attribute):
            yield ast.unparse(node)
        elif isinstance(node, ast.ImportFrom):
            yield from (f"{node.module}.{alias.name}" for alias in node.names)


def files_that_use(words, is_sought):
    """The source files with a name that is sought. Only those that contain one of the words are parsed."""
    found = set()
    for package in ("actors", "cluster", "chaos", "experiments", "splitbrain"):
        for path in (ROOT / package).rglob("*.py"):
            text = path.read_text()
            if any(word in text for word in words) and any(map(is_sought, names_in(text))):
                found.add(str(path.relative_to(ROOT)))
    return found


@pytest.mark.costly
def test_only_one_module_forks():
    forking = files_that_use(("fork", "multiprocessing", "ProcessPool"), FORKING.search)
    assert forking == {"cluster/forks.py", *FRESH_INTERPRETERS}


@pytest.mark.costly
def test_only_one_function_opens_a_database():
    def opens_one(name):
        return name.startswith("duckdb.") and not WITHOUT_DATABASE.match(name)

    place = "experiments/measure/recording/databases.py"
    assert files_that_use(("duckdb",), opens_one) == {place}
    assert list(filter(opens_one, names_in((ROOT / place).read_text()))) == ["duckdb.connect"]


THREADS_OF_DATABASES = """
import os, resource
from splitbrain.experiments.measure.recording.databases import open_database
databases = [open_database()]
resource.setrlimit(resource.RLIMIT_AS, (1 << 36, 1 << 36))
databases.append(open_database(is_parallel=True))
print(len(os.listdir("/proc/self/task")))
"""


@pytest.mark.costly
@skip_without("linux")
def test_a_database_starts_no_thread_unless_it_is_parallel_and_has_the_room():
    assert subprocess.check_output([sys.executable, "-c", THREADS_OF_DATABASES], timeout=PATIENCE_S) == b"1\n"


@contextmanager
def waiting_thread(kind=threading.Thread, package=__name__):
    """A thread whose code is of this package."""
    is_over = threading.Event()

    def wait():
        is_over.wait()

    wait.__module__ = package
    thread = kind(target=wait)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def test_another_thread_forbids_every_fork():
    with waiting_thread():
        assert not forks.can_fork()
        for start in (forks.fork, lambda: forks.start_fork(print)):
            with pytest.raises(OSError, match="other threads"):
                start()


@pytest.mark.parametrize("thread", [{"kind": forks.HarmlessThread}, {"package": "ipykernel.iostream"}])
def test_a_harmless_thread_changes_nothing(thread):
    before = forks.can_fork()
    with waiting_thread(**thread):
        assert forks.can_fork() == before


def process_of(divisor):
    return os.getpid() // divisor


def test_beside_a_thread_a_pool_works_in_this_process():
    with waiting_thread():
        outcomes = dict(in_pools(process_of, [1, 0, 1], 2))
    assert (outcomes[0], type(outcomes[1]), outcomes[2]) == (os.getpid(), ZeroDivisionError, os.getpid())


REPORTS_DECISIONS = """
import os, splitbrain
from splitbrain.cluster import available_cores, forks
def can_fork(decide=forks.can_fork):
    os.write(2, b"may fork\\n" if (answer := decide()) else b"may not fork\\n")
    return answer
forks.can_fork, available_cores.cores = can_fork, lambda: 2
splitbrain.main()
"""


@pytest.mark.costly
@pytest.mark.parametrize("line", ["run --repeat 2", "sweep --repeat 2", "hunt --runs 2"])
def test_the_commands_own_threads_never_cost_it_a_core(line, tmp_path):
    command = [sys.executable, "-c", REPORTS_DECISIONS, *line.split(), write(tmp_path, SMALL)]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert ("may fork" in done.stderr, "may not fork" in done.stderr) == (True, False), done.stderr

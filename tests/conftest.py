"""The arms of tests that run on every fabric."""

import gc
import os
import re
import signal
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from unittest.mock import patch

import hypothesis
import pytest
from support.chromium import started_chromium
from support.fabrics.runs import Ended, RunOn, entries_of
from support.search import EXAMPLES

from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import Setup, load_fabric
from splitbrain.experiments.run.collecting import COLLECT_AFTER

pytest_plugins = ["support.suite.isolation", "support.suite.tiers"]

# A busy machine is no failure, hence no deadlines. Only a search draws examples from a new seed. But Hypothesis also
# tries constants of the modules that are loaded, so a property must hold for every example, not only for today's.
hypothesis.settings.register_profile("normal", deadline=None, derandomize=True)
hypothesis.settings.register_profile("few", deadline=None, derandomize=True, max_examples=15)
hypothesis.settings.register_profile("search", deadline=None, derandomize=False)
hypothesis.settings.load_profile(EXAMPLES)

os.environ.pop("COLUMNS", None)  # set by pytest-xdist: tables are as wide with as without it
os.environ.pop("SPLITBRAIN_STORE", None)  # tests must neither read nor fill the store of whoever runs them

RAY_USE = re.compile(r"mark\.ray\b|\brun_on\b|[(, ]fabric[:,)]")
"""What each file with a test on Ray contains: the mark, or a fixture that brings it."""


def pytest_configure() -> None:
    """A shell's background job ignores SIGINT, and so would each test and command that is to be interrupted."""
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) is signal.SIG_IGN:  # under `nohup`; commands don't inherit a handler
        signal.signal(signal.SIGHUP, lambda *_: None)


def pytest_collection() -> None:
    """Keep the garbage collector from looking through thousands of tests and modules again and again."""
    gc.disable()


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Spare the session on Ray the import of hundreds of files without a test on Ray."""
    if config.option.markexpr.startswith("ray and ") and collection_path.match("test_*.py"):
        return None if RAY_USE.search(collection_path.read_text()) else True
    return None


def pytest_itemcollected(item: pytest.Item) -> None:
    if item.get_closest_marker("ray") and not RAY_USE.search(item.path.read_text()):
        raise pytest.UsageError(f"The Makefile would miss {item.nodeid}: see RAY_USE in tests/conftest.py")


def pytest_collection_finish() -> None:
    gc.freeze()
    gc.enable()
    gc.set_threshold(COLLECT_AFTER, 10, 10)


@pytest.fixture(scope="session")
def ray_session() -> Iterator[None]:
    """One Ray for all tests. Its workers are forks, whatever files of users earlier tests have loaded."""
    from splitbrain.cluster.ray_fabric.startup.cluster_start import ray_cluster

    with ExitStack() as stack:
        with patch("splitbrain.cluster.ray_fabric.startup.lean_start.loaded_sources", tuple):
            stack.enter_context(ray_cluster(None))
        yield


@pytest.fixture(scope="session", params=["sim", pytest.param("ray", marks=pytest.mark.ray)])
def fabric(request: pytest.FixtureRequest) -> str:
    """The fabric's name."""
    name: str = request.param
    if name == "ray":
        request.getfixturevalue("ray_session")
    return name


@pytest.fixture(scope="session")
def run_on(fabric: str, tmp_path_factory: pytest.TempPathFactory) -> RunOn:
    """Run a setup to its end."""

    def run(setup: Setup, director: Director) -> Ended:
        folder = tmp_path_factory.mktemp("run")
        result = load_fabric(fabric)(setup, director, folder, lambda _: None)
        return Ended(result, entries_of(setup, folder), folder)

    return run


@pytest.fixture
def may_fork(monkeypatch: pytest.MonkeyPatch) -> None:
    """Fork even beside a Ray that earlier tests have started. Otherwise a test that kills a worker may end pytest."""
    monkeypatch.setattr("splitbrain.cluster.forks.can_fork", lambda: True)


@pytest.fixture(scope="module")
def chromium() -> Iterator[object]:
    """One browser for a file's tests. While Playwright runs, no other event loop can start in this thread."""
    with started_chromium() as started:
        yield started

"""The pytest plugin: options, the fixture `splitbrain`, and experiment files as tests.

pytest loads this in every project of an environment. So it lies outside the package, and imports that only when a test
needs it. The work is done in `splitbrain.experiments.tools.testing`.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import closing, suppress
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from splitbrain.experiments.tools.testing.fixture import PytestFixture

SETTINGS = {
    "seed": ("N", "The first seed of runs, hunts and simulations."),
    "repeat": ("N", "How many seeds `run` takes."),
    "runs": ("N", "How many seeds `hunt` takes; default: 100, and no limit if there is a budget."),
    "budget": ("TIME", "How long each hunt may search, such as 60s."),
    "shrink": ("N", "How many runs `hunt` may spend on shrinking a finding; default: 200."),
    "fabric": ("NAME", "Where `run` runs: sim or ray."),
    "store": ("FOLDER", "The folder for runs and their reports; default: runs, in the root directory."),
}
"""Each is the option --splitbrain-NAME and the ini key splitbrain_NAME, and applies unless a test passes its own."""
COMMANDS = ("run", "hunt")
COUNTEREXAMPLES = "counterexamples"
UNTESTED, NOTE = "splitbrain_untested", "splitbrain_note"  # the names of a test's properties
terminals: list[int] = []
"""For each session that captures output, a copy of its standard error. A handler that hangs is named there."""


class PlainImports:
    """Keeps pytest from rewriting the assertions of splitbrain, as it does for any package that has a plugin.

    The built-in systems state their invariants as assertions, and a run must be the same with and without pytest.
    """

    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path, target) if name.partition(".")[0] == "splitbrain" else None
        return spec if spec is not None and spec.origin else None  # any folder of that name is a namespace package


def pytest_addoption(parser: pytest.Parser, pluginmanager: pytest.PytestPluginManager) -> None:
    """Declare the options. This is the first hook, so it comes before a conftest.py can import splitbrain."""
    finders: list[Any] = sys.meta_path
    if pluginmanager.rewrite_hook in finders:
        if PlainImports in finders:  # from an earlier session of this process, and so behind the new hook
            finders.remove(PlainImports)
        finders.insert(finders.index(pluginmanager.rewrite_hook), PlainImports)
    group = parser.getgroup("splitbrain")
    for name, (metavar, text) in SETTINGS.items():
        group.addoption(f"--splitbrain-{name}", metavar=metavar, help=text)
        parser.addini(f"splitbrain_{name}", text)
    for command in COMMANDS:
        parser.addini(f"splitbrain_{command}_files", f"Patterns of experiment files to {command} as tests.", "args")


def pytest_configure(config: pytest.Config) -> None:
    """Copy standard error, which pytest does not capture at this moment."""
    if config.getoption("capture", "no") in ("fd", "sys"):
        with suppress(OSError):
            terminals.append(os.dup(2))
            config.add_cleanup(lambda: os.close(terminals.pop()))


def pytest_sessionstart(session: pytest.Session) -> None:
    """Refuse a wrong setting once, and not in each test."""
    if any(_given(session.config)):
        _settings(session.config)


def _given(config: pytest.Config) -> tuple[dict[str, str], dict[str, str]]:
    """The settings on the command line, and those in the ini file."""
    options = {name: value for name in SETTINGS if (value := config.getoption(f"splitbrain_{name}"))}
    return options, {name: value for name in SETTINGS if (value := config.getini(f"splitbrain_{name}"))}


def _settings(config: pytest.Config) -> Any:
    from splitbrain.experiments.text.bad_request import BadRequest
    from splitbrain.experiments.tools.testing.settings import settings_of

    root, cwd = config.rootpath, config.invocation_params.dir
    try:
        return settings_of(*_given(config), root=root, cwd=cwd, is_worker=hasattr(config, "workerinput"))
    except BadRequest as error:
        raise pytest.UsageError(str(error)) from None


def _fixture_of(item: pytest.Item) -> PytestFixture:
    from splitbrain.experiments.tools.testing.fixture import PytestFixture

    names = [node.name for node in item.listchain() if isinstance(node, pytest.Class | pytest.Item)]
    return PytestFixture(_settings(item.config), item.path, ".".join(names))


@pytest.fixture(name="splitbrain")
def splitbrain_fixture(request: pytest.FixtureRequest) -> Iterator[PytestFixture]:
    """`run` and `hunt`, which fail the test unless all is ok, and `simulate`. Paths are relative to the test's file."""
    fixture = _fixture_of(request.node)
    yield fixture
    _record_properties(request.node, fixture)
    fixture.close()


def _record_properties(item: pytest.Item, fixture: PytestFixture) -> None:
    """A property reaches JUnit files and leaves xdist's workers, and unlike a warning it never fails the test."""
    if fixture.untested:
        item.user_properties.append((UNTESTED, "; ".join(dict.fromkeys(fixture.untested))))
    item.user_properties += [(NOTE, note) for note in dict.fromkeys(fixture.notes)]


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Print what each test's runs left untested, and their notes."""
    for report in terminalreporter.stats.get("", ()):
        for name, text in report.user_properties if getattr(report, "when", "") == "teardown" else ():
            if name in (UNTESTED, NOTE):
                terminalreporter.write_line(f"{report.nodeid}: {name.removeprefix('splitbrain_')}: {text}", yellow=True)


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> ExperimentFile | None:
    """Collect the files that the ini keys name."""
    if not _commands_for(file_path, parent.config):
        return None
    is_saved = COUNTEREXAMPLES in (folder.name for folder in file_path.parents[1:3])
    if is_saved or file_path.is_relative_to(_settings(parent.config).store):
        return None
    return ExperimentFile.from_parent(parent, path=file_path)


def _commands_for(path: Path, config: pytest.Config) -> list[str]:
    return [command for command in COMMANDS if any(map(path.match, config.getini(f"splitbrain_{command}_files")))]


class ExperimentFile(pytest.File):
    """An experiment file, with the test `run`, the test `hunt`, or both."""

    def collect(self) -> Iterator[ExperimentTest]:
        for command in _commands_for(self.path, self.config):
            yield ExperimentTest.from_parent(self, name=command)


class ExperimentTest(pytest.Item):
    """Passes its file to the method of the fixture that has its name."""

    def runtest(self) -> None:
        with closing(_fixture_of(self)) as fixture:
            getattr(fixture, self.name)(self.path)
            _record_properties(self, fixture)

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        from splitbrain.experiments.tools.testing.tracebacks import message_of

        return message_of(excinfo.value) or super().repr_failure(excinfo, style)

    def reportinfo(self) -> tuple[Path, int, str]:
        return self.path, 0, f"{self.name} {self.path.name}"


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> None:
    """End the traceback of a failure or a mistake at the line of the test."""
    if call.excinfo and "splitbrain" in getattr(item, "fixturenames", ()) and not item.config.getoption("fulltrace"):
        from splitbrain.experiments.tools.testing.tracebacks import shorten

        error = shorten(call.excinfo.value)
        if error.__traceback__ is not None:
            call.excinfo = pytest.ExceptionInfo.from_exc_info((type(error), error, error.__traceback__))

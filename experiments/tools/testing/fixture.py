"""The value of the pytest fixture `splitbrain`."""

import os
import re
import warnings
from collections.abc import Mapping
from contextlib import ExitStack, chdir, suppress
from hashlib import sha256
from importlib import import_module
from pathlib import Path
from typing import Any

from splitbrain import library
from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.define.spec import InvalidFile, load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG, experiment_file
from splitbrain.experiments.define.spec.warning_table import about_system
from splitbrain.experiments.results.overview.broken import untested_in
from splitbrain.experiments.run.kept_code import folder_of
from splitbrain.experiments.tools.search.hunt.hunting import HuntResult, read_target
from splitbrain.experiments.tools.testing.failures import failure_of
from splitbrain.experiments.tools.testing.hunts import Counterexamples
from splitbrain.experiments.tools.testing.settings import Settings
from splitbrain.results import Run, Runs
from splitbrain.simulation import Simulation, simulate

RUNS = 100
RUNS_WITHIN_BUDGET = 1_000_000_000
SHRINK_RUNS = 200  # fewer than the command takes: a test shows no progress, and saves its finding only afterwards
LONGEST_NAME = 80  # characters of a folder's name


class PytestFixture:
    """The pytest fixture `splitbrain`. It shadows the module in a test, so it also offers its other names.

    The methods take the arguments of the functions of their names. Paths are relative to the test's file, and what a
    test does not pass comes from pytest's options.
    """

    def __init__(self, settings: Settings, test_file: Path, test_name: str) -> None:
        self._settings, self._folder = settings, test_file.parent.resolve()
        self._test = Path(_folder_name(test_file.stem), _folder_name(test_name))
        self._simulations = ExitStack()
        self.untested: list[str] = []  # by the runs and hunts that have passed
        self.notes: list[str] = []  # of the same
        self._was_tried: dict[Path, bool] = {}  # the counterexamples that its hunts have read

    def run(self, experiment: str | Path | Mapping[str, Any] | Run, **arguments: Any) -> Runs:
        """Run an experiment. Raises AssertionError, which fails the test, unless the result is ok."""
        with chdir(self._folder):
            experiment = _located(experiment)
            arguments = self._with_settings(arguments, *self._changes_for(experiment, "seed", "repeat"), "fabric")
            runs = library.run(experiment, **arguments)
            if not runs.ok:
                raise AssertionError(failure_of(runs, _command(experiment, arguments)).text(self._settings.cwd))
            self.notes += (*_system_warnings(experiment, arguments), *_notes_of(runs))
        self.untested += untested_in((run.stored.plan, run.stored.summary) for run in runs.runs)
        return runs

    def hunt(self, experiment: str | Path, **arguments: Any) -> HuntResult:
        """Replay the test's saved counterexamples, then hunt until the first finding, by default for 100 runs.

        A finding is saved in `counterexamples/FILE/TEST/`, beside the test's file.

        Raises: AssertionError, which fails the test, for a violation, lost runs, or a check that no run decided.
        """
        arguments = self._with_settings(arguments, "seed", "runs", "budget_s", "shrink_runs", "jobs")
        arguments = {"until_found": True, "shrink_runs": SHRINK_RUNS} | arguments
        arguments.setdefault("runs", RUNS if arguments.get("budget_s") is None else RUNS_WITHIN_BUDGET)
        with chdir(self._folder):
            if isinstance(experiment, Mapping):
                return library.hunt(experiment)  # which refuses it, and says why
            file = Path(os.path.abspath(experiment_file(Path(experiment))))
            saved = self._counterexamples(file, arguments)
            if (failure := saved.first_failing()) is None:
                hunt_arguments: dict[str, Any] = {**arguments, "store": self._hunt_store(arguments["store"])}
                result = library.hunt(file, **hunt_arguments)
                failure = saved.failure_of(result)
            if failure is not None:
                raise AssertionError(failure.text(self._settings.cwd))
            self.notes += (*_system_warnings(file, arguments), *result.notes)
        self.untested += result.untested
        return result

    def simulate(self, experiment: str | Path | Mapping[str, Any] | Run, **arguments: Any) -> Simulation:
        """Start a simulation, which is closed when the test ends."""
        with chdir(self._folder):
            experiment = _located(experiment)
            arguments = self._with_settings(arguments, *self._changes_for(experiment, "seed"))
            return self._simulations.enter_context(simulate(experiment, **arguments))

    def load_run(self, name: str | Path, **arguments: Any) -> Run:
        """A recorded run, by default from the store of the tests."""
        with chdir(self._folder):
            return library.load_run(_located(name), **self._with_settings(arguments))

    def load_runs(self, name: str | Path, **arguments: Any) -> Runs:
        """Recorded runs, by default from the store of the tests."""
        with chdir(self._folder):
            return library.load_runs(_located(name), **self._with_settings(arguments))

    def close(self) -> None:
        """Close the test's simulations, and warn of counterexamples that belong to none of its hunts."""
        self._simulations.close()
        for path in (path for path, was_tried in self._was_tried.items() if not was_tried):
            why = "the test hunted no experiment and variant of the names in its last line"
            warnings.warn(f"{path} was not tried: {why}; correct or delete it", stacklevel=2)

    def __getattr__(self, name: str) -> Any:
        return getattr(import_module("splitbrain"), name)

    def __repr__(self) -> str:
        return "<fixture splitbrain>"

    def _with_settings(self, arguments: dict[str, Any], *names: str) -> dict[str, Any]:
        """A test's arguments over the settings of these names, with an absolute store."""
        defaults = {name: value for name in names if (value := getattr(self._settings, name)) is not None}
        return defaults | arguments | {"store": self._folder / arguments.get("store", self._settings.store)}

    def _changes_for(self, experiment: object, *names: str) -> tuple[str, ...]:
        """These settings; none for a stored run, which a test names in order to repeat it."""
        is_named = isinstance(experiment, str | Path) and folder_of(experiment, self._settings.store) is not None
        return () if is_named or isinstance(experiment, Run) else names

    def _hunt_store(self, store: Path) -> Path:
        """A folder of this test alone, since tests that run at the same time may find files of the same name."""
        return store / "tests" / sha256(bytes(self._folder / self._test)).hexdigest()[:12]

    def _counterexamples(self, file: Path, arguments: Mapping[str, Any]) -> Counterexamples:
        sets = _sets_of(arguments)
        with UserImports():
            target = read_target(file, sets=sets, mutant=arguments.get("mutant"), variant=arguments.get("variant"))
        repository = [folder for folder in self._folder.parents if (folder / ".git").exists()][:1]
        folders = (self._folder, self._settings.root, *repository, *(() if file.parent == CATALOG else (file.parent,)))
        project = [folder.resolve() for folder in folders if folder.resolve().parent != folder.resolve()]
        folder = self._folder / "counterexamples" / self._test
        return Counterexamples(folder, target, project, arguments["store"], self._was_tried)


def _sets_of(arguments: Mapping[str, Any]) -> dict[str, str]:
    return {path: str(value) for path, value in (arguments.get("sets") or {}).items()}


def _system_warnings(experiment: object, arguments: Mapping[str, Any]) -> list[str]:
    """The warnings about the systems that an experiment file names."""
    if not isinstance(experiment, Path) or experiment.suffix != ".yaml":
        return []
    with UserImports(), suppress(InvalidFile):  # it may be valid only with the test's other arguments
        spec = load_spec(experiment, _sets_of(arguments), chosen=arguments.get("variant"))
        return [problem.message for problem in about_system(spec.warnings)]
    return []


def _notes_of(runs: Runs) -> list[str]:
    """The notes of the first run that has any; those of the others mostly differ only in numbers."""
    for summary in filter(None, (run.stored.summary for run in runs.runs)):
        steps = (summary.effects and summary.effects.steps) or ()
        if notes := [*summary.notes, *(step.note for step in steps if step.note and step.outcome != "injected")]:
            return notes
    return []


def _located(experiment: Any) -> Any:
    """An absolute path if it names a file, so that errors are true in any folder."""
    is_file = isinstance(experiment, str | Path) and (Path(experiment).suffix == ".yaml" or Path(experiment).exists())
    return Path(os.path.abspath(experiment)) if is_file else experiment


def _command(experiment: object, arguments: Mapping[str, Any]) -> list[str | Path]:
    """The words of the command that runs the same; none for an experiment that has no file."""
    if not isinstance(experiment, str | Path):
        return []
    words: list[str | Path] = ["splitbrain", "run", experiment]
    for name in ("fabric", "seed", "repeat", "duration", "variant", "scenario", "address"):
        words += [] if arguments.get(name) is None else [f"--{name}", str(arguments[name])]
    for path, value in (arguments.get("sets") or {}).items():
        file = str(value).rpartition(":")[0] or str(value)
        words += ["--set", f"{path}={Path.cwd() / str(value) if Path(file).is_file() else value}"]
    return words


def _folder_name(name: str) -> str:
    """A test's name as that of a folder on any system. If characters are lost, a hash keeps names apart."""
    plain = re.sub(r"\[([A-Za-z0-9_.-]+)]$", r"-\1", name)
    safe = re.sub(r"[^A-Za-z0-9_.-]+", "_", plain)[:LONGEST_NAME]
    return safe if safe == plain else f"{safe}-{sha256(name.encode(errors='replace')).hexdigest()[:8]}"

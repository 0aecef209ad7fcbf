"""Registration is a table that a reader can see: no file of a registered folder is left out of its table.

What is none of its kind must serve those that are: one of them imports it, by way of others perhaps.
"""

import ast
import inspect
from collections.abc import Iterable
from functools import cache
from importlib import import_module
from pathlib import Path

import pytest

import splitbrain
from splitbrain.actors.systems import SYSTEMS
from splitbrain.benchmarks import BENCHES
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.cli import COMMANDS, HELP, SECTIONS
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.workloads import WORKLOADS

ROOT = Path(splitbrain.__file__).parent


def files_of(kinds: Iterable[object]) -> set[str]:
    """The files in which classes and functions are defined."""
    return {Path(inspect.getfile(kind)).relative_to(ROOT).as_posix() for kind in kinds}


def files_named(places: Iterable[str]) -> set[str]:
    """The files of `package.module:name` texts, each of which must be there."""
    found = set()
    for place in places:
        module, _, name = place.partition(":")
        assert hasattr(import_module(module), name), f"{place} is not there"
        found.add(module.removeprefix("splitbrain.").replace(".", "/") + ".py")
    return found


@cache
def imported_by(file: str) -> list[str]:
    """The files of ours that a file imports."""
    modules: list[str] = []
    for node in ast.walk(ast.parse((ROOT / file).read_text())):
        if isinstance(node, ast.ImportFrom) and node.module:
            modules += [node.module, *(f"{node.module}.{alias.name}" for alias in node.names)]
        elif isinstance(node, ast.Import):
            modules += [alias.name for alias in node.names]
    places = (module.removeprefix("splitbrain.").replace(".", "/") for module in modules)
    return [place for name in places for place in (f"{name}.py", f"{name}/__init__.py") if (ROOT / place).is_file()]


def files_imported(files: Iterable[str]) -> set[str]:
    """These files, and those of ours that they import, by way of others too."""
    found: set[str] = set()
    waiting = list(files)
    while waiting:
        file = waiting.pop()
        if file not in found:
            found.add(file)
            waiting += imported_by(file)
    return found


LISTED = {
    "actors/protocols": files_of(SYSTEMS.values())
    | {"actors/protocols/raft/like_etcd/requests.py"},  # Raft's settings select it
    "actors/services": files_of(SYSTEMS.values()),
    "chaos/faults": files_of(FAULTS.values()),
    "chaos/zoo": files_of(kind for kinds in MUTANTS.values() for kind in kinds.values())
    | {"chaos/zoo/__init__.py", "chaos/zoo/needs.py"},
    "experiments/measure/checkers": files_of(row.function for row in CHECKERS.values())
    | files_named(COMMANDS.values()),
    "experiments/measure/workloads": files_of(WORKLOADS.values()) | files_named(COMMANDS.values()),
    "experiments/cli": files_named(COMMANDS.values())
    | {"experiments/cli/manual_pages.py", "experiments/cli/formats_page.py"},  # `make docs` uses them
    "benchmarks": files_named(BENCHES.values())
    | {f"benchmarks/blind/{path.name}" for path in (ROOT / "benchmarks/blind").glob("*_mistakes.py")},
}
"""folder -> the files that its table lists, and those that lead to the rest."""


@pytest.mark.slow
@pytest.mark.parametrize("folder", LISTED)
def test_every_file_is_in_its_table(folder):
    there = {path.relative_to(ROOT).as_posix() for path in (ROOT / folder).rglob("*.py") if path.stem != "__init__"}
    assert there - files_imported(LISTED[folder]) == set(), "add a line to the folder's table"


def test_a_faults_key_is_the_name_of_its_file():
    """So that a reader of a schedule knows where to look."""
    assert [Path(inspect.getfile(kind)).stem for kind in FAULTS.values()] == list(FAULTS)


def test_a_systems_key_is_the_name_of_its_file():
    assert [Path(inspect.getfile(kind)).stem.replace("_", "-") for kind in SYSTEMS.values()] == list(SYSTEMS)


def test_every_command_has_a_line_of_help():
    assert HELP.keys() == COMMANDS.keys()
    assert sorted(name for names in SECTIONS.values() for name in names) == sorted(COMMANDS)

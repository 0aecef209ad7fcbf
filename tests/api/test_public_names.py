"""The four public modules: their names load, lazily, and all that we show users needs no others."""

import re
import subprocess
import sys
from importlib import import_module
from pathlib import Path

import pytest
from support.command import splitbrain as command

import splitbrain
from splitbrain.experiments.define.plan.declared_values import imported
from splitbrain.experiments.measure.workloads.register import Register
from splitbrain.experiments.views.reference.api import MODULES, members, public_definitions

ROOT = Path(__file__).parents[2]
PACKAGES = "actors|chaos|cluster|experiments"
IMPORT = re.compile(rf"\bfrom ((?:splitbrain|{PACKAGES})[\w.]*) import (\([^)]*\)|\w+(?:, \w+)*)")
PRIVATE_PATH = re.compile(rf"\bsplitbrain\.(?:{PACKAGES})\.[\w.]+|\bimport (?:{PACKAGES})\b")
ATTRIBUTE = re.compile(r"\bsplitbrain\.(\w+)\(")
ABOUT_THE_SOURCE = ("internals",)


def private_names(text: str) -> list[str]:
    """What a text imports or names that is not public."""
    used = [(module, name) for module, names in IMPORT.findall(text) for name in re.findall(r"\w+", names)]
    used += [("splitbrain", name) for name in ATTRIBUTE.findall(text)]
    private = [f"{module}:{name}" for module, name in used if not is_public(module, name)]
    return private + PRIVATE_PATH.findall(text)


def is_public(module: str, name: str) -> bool:
    return module in MODULES and name in import_module(module).__all__


def test_the_search_for_private_names_finds_each_form():
    assert private_names("from splitbrain.nodes import Actor, Node\nsplitbrain.run('x')") == []
    for text in (
        "from splitbrain.nodes import (\n Actor,\n Slot)",
        "from actors.node import Actor",
        "import splitbrain.actors.node",
        "splitbrain.lazy_exports()",
    ):
        assert private_names(text), text


def test_docs_and_examples_use_only_public_names():
    files = [ROOT / "README.md", *(ROOT / "docs").rglob("*.md"), *(ROOT / "docs").rglob("*.ipynb")]
    files += [file for file in (ROOT / "experiments" / "catalog").iterdir() if file.is_file()]
    files += [file for file in (ROOT / "tests" / "added").glob("*.py") if not file.name.startswith("test_")]
    shown = [file for file in files if set(ABOUT_THE_SOURCE).isdisjoint(file.relative_to(ROOT).parts)]
    assert {file.name: names for file in shown if (names := private_names(file.read_text()))} == {}


def test_an_example_has_one_import_line_of_ours():
    for page in (ROOT / "docs").glob("*/**/*.md"):
        for block in re.findall(r"```python\n(.*?)```", page.read_text(), flags=re.S):
            assert len(IMPORT.findall(block)) <= 1, page.name


def test_what_new_writes_uses_only_public_names(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert command("new", "shop", "--services").code == command("new", "plain").code == 0
    assert command("new", "real", "--server").code == 0
    text = "".join(file.read_text() for file in tmp_path.iterdir())
    assert IMPORT.search(text)
    assert private_names(text) == []


def test_help_texts_and_messages_suggest_no_private_class():
    """A string of one line that names a class by its path. Docstrings are for those who read the source."""
    in_a_string = re.compile(rf"(?<!\")\"[^\"\n]* splitbrain\.(?:{PACKAGES})\.[\w.]+[^\"\n]*\"(?!\")")
    files = [file for folder in PACKAGES.split("|") for file in (ROOT / folder).rglob("*.py")]
    lines = (line for file in files for line in file.read_text().splitlines() if "splitbrain." in line)
    shown = (line for line in lines if '"""' not in line and "MUTANTS[" not in line)  # a mystery's code is hidden
    assert [line for line in shown if in_a_string.search(line)] == []


@pytest.mark.costly
@pytest.mark.parametrize("name", MODULES)
def test_each_public_name_loads_and_is_documented(name):
    module = import_module(name)
    assert len(set(module.__all__)) == len(module.__all__)
    assert all(hasattr(module, public) for public in module.__all__)
    assert set(module.__all__) <= set(dir(module))
    documented = {defined.name for defined in public_definitions(name) if defined.doc}
    submodules = {other.partition(".")[2] for other in MODULES[1:]} if module is splitbrain else set()
    assert set(module.__all__) - documented == submodules - {"strategies"}  # `import *` must not need Hypothesis


def test_a_wrong_name_is_an_error_as_in_any_module():
    with pytest.raises(ImportError, match="cannot import name 'Actr'"):
        from splitbrain.nodes import Actr  # noqa: F401


def test_a_module_imports_only_the_names_that_are_used():
    code = """
import sys, splitbrain, splitbrain.nodes, splitbrain.faults, splitbrain.checks
assert not [name for name in sys.modules if name.count(".") > 1 and name.startswith("splitbrain.")]
from splitbrain import BadRequest, FabricError, InvalidFile, StoreError
from splitbrain.nodes import Actor, Service
from splitbrain.faults import Fault
assert not {"numpy", "duckdb", "ray", "splitbrain.actors.protocols.raft"} & set(sys.modules), sorted(sys.modules)
"""
    subprocess.run([sys.executable, "-c", code], check=True)


@pytest.mark.parametrize("name", ["splitbrain.nodes", "splitbrain.faults"])
def test_the_reader_of_untrusted_files_knows_the_public_names(name):
    module = import_module(name)
    assert all(imported(name, public) is getattr(module, public) for public in module.__all__)


@pytest.mark.parametrize("package", ["experiments.workloads", "splitbrain.experiments.workloads"])
def test_the_reader_of_stored_source_finds_the_workloads_under_their_stored_paths(package):
    assert imported(f"{package}.register", "Register") is Register


def test_the_reference_lists_the_methods_that_the_guides_override():
    kinds = public_definitions("splitbrain.nodes")
    listed = {f"{kind.name}.{member.name}" for kind in kinds for member in members(kind)}
    assert {"Raft.propose", "Workload.final_calls"} <= listed


@pytest.mark.costly
def test_a_file_may_import_all_names_at_once(tmp_path):
    code = "from splitbrain.nodes import *\nfrom splitbrain.faults import *\n\nclass Mine(Raft):\n    pass\n"
    (tmp_path / "mine.py").write_text(code)
    system = {"use": f"{tmp_path}/mine.py:Mine"}
    experiment = {"name": "t", "cluster": {"nodes": 1}, "system": system, "workload": "register", "duration": "1s"}
    (run,) = splitbrain.run(experiment, store=tmp_path / "runs").runs
    assert splitbrain.load_run(run.stored.path).recording().history == run.recording().history

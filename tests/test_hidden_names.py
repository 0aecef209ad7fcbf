"""Importing a submodule binds its name in the package, and so hides whatever the package's own code calls by it."""

import ast
import dis
import pkgutil
from pathlib import Path
from types import CodeType

import pytest

ROOT = Path(__file__).parents[1]
TOP_FOLDERS = ("actors", "benchmarks", "chaos", "cluster", "experiments")


def hidden_names(source: str, package: str, submodules: set[str]) -> set[str]:
    """The submodules whose names the code of a package also uses for another module, a built-in or a value."""
    code = compile(source, package, "exec", dont_inherit=True)
    used = set()
    blocks = [code]
    for block in blocks:
        blocks += [constant for constant in block.co_consts if isinstance(constant, CodeType)]
        if submodules.intersection(block.co_names):
            used |= {step.argval for step in dis.get_instructions(block) if step.opname in ("LOAD_GLOBAL", "LOAD_NAME")}
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.ImportFrom):
            for name in node.names:
                # After either form the submodule is imported, so that nothing binds its name again.
                if node.module in (package, f"{package}.{name.name}") and name.asname in (None, name.name):
                    used.discard(name.name)
    return used & submodules


@pytest.mark.parametrize(
    ("source", "hidden"),
    [
        ("import gc\ndef main(): gc.freeze()", {"gc"}),
        ("def names(): return list('ab')", {"list"}),
        ("from gc import freeze\ndef main(): freeze()", set()),
        ("from cli import gc\ndef main(): gc.gc()", set()),
        ("def names(list): return list", set()),
    ],
)
def test_the_search_finds_modules_and_built_ins(source: str, hidden: set[str]) -> None:
    assert hidden_names(source, "cli", {"gc", "list"}) == hidden


def test_no_submodule_hides_a_name_that_its_package_uses() -> None:
    folders = {"splitbrain": ROOT / "splitbrain"}
    for top in TOP_FOLDERS:
        for path in (ROOT / top).rglob("__init__.py"):
            folders[".".join(("splitbrain", *path.parent.relative_to(ROOT).parts))] = path.parent
    hidden = set()
    for package, folder in folders.items():
        submodules = {module.name for module in pkgutil.iter_modules([str(folder)])}
        names = hidden_names((folder / "__init__.py").read_text(), package, submodules)
        hidden |= {f"{package}.{name}" for name in names}
    assert hidden == set()

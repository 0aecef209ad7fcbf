"""The notebooks under docs/ run from top to bottom, and their pictures are pictures.

A reader of our own runs the cells, since Jupyter's brings two dozen packages for what are JSON and `exec`.
"""

import ast
import json
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from splitbrain.experiments.views.notebook.plots import Plot

ROOT = Path(__file__).parents[2]
NOTEBOOKS = sorted((ROOT / "docs/guides/notebooks").glob("*.ipynb"))
SVG = "{http://www.w3.org/2000/svg}"


def cells(path: Path) -> list[dict[str, Any]]:
    """The cells of a notebook of format 4.5; each has an id of its own."""
    notebook = json.loads(path.read_text())
    assert (notebook["nbformat"], notebook["nbformat_minor"]) == (4, 5)
    found: list[dict[str, Any]] = notebook["cells"]
    assert len({cell["id"] for cell in found}) == len(found)
    return found


def run_cell(source: str, names: dict[str, Any]) -> Any:
    """Run a cell. Gives the value of its last line, which a notebook would show."""
    tree = ast.parse(source)
    last = tree.body.pop() if isinstance(tree.body[-1], ast.Expr) else None
    exec(compile(tree, "cell", "exec"), names)
    if isinstance(last, ast.Expr):
        return eval(compile(ast.Expression(last.value), "cell", "eval"), names)
    return None


@pytest.mark.costly
@pytest.mark.parametrize("path", NOTEBOOKS, ids=lambda path: path.name)
def test_a_notebook_runs_from_top_to_bottom(path: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    names: dict[str, Any] = {}
    shown = [run_cell("".join(cell["source"]), names) for cell in cells(path) if cell["cell_type"] == "code"]
    plots = [value for value in shown if isinstance(value, Plot)]
    assert len(plots) == 4
    for plot in plots:
        picture = ElementTree.fromstring(plot.svg)
        assert picture.tag == f"{SVG}svg"
        assert len(picture.findall(f".//{SVG}text")) > 5
        assert plot.svg in plot._repr_html_()
    ElementTree.parse(tmp_path / "roles.svg")


@pytest.mark.parametrize("path", NOTEBOOKS, ids=lambda path: path.name)
def test_a_notebook_is_stored_without_outputs(path: Path) -> None:
    """They would change with every version, and nobody reads such a difference."""
    for cell in cells(path):
        assert cell["cell_type"] == "markdown" or (cell["outputs"], cell["execution_count"]) == ([], None)

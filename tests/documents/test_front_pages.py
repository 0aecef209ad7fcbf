"""The docstring of each package names only files that exist."""

import ast
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
FOLDERS = ("actors", "benchmarks", "chaos", "cluster", "experiments")
PAGES = sorted(page for folder in FOLDERS for page in (ROOT / folder).rglob("__init__.py"))
NO_MODULES = {"path/to/file.py", "journal/"}  # an example, and a folder of a run


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.parent.relative_to(ROOT)))
def test_a_front_page_names_files_that_exist(page):
    text = ast.get_docstring(ast.parse(page.read_text())) or ""
    files = re.findall(r"[\w/]+\.(?:py|md)\b|\b\w+/(?=[\s`])", text)
    rows = [f"{name}.py" for name in re.findall(r"(?:^|(?<=\S)  +)([a-z_]+)  +\S", text, flags=re.M)]
    named = {*files, *(rows if "runs/<when>" not in text else ())} - NO_MODULES
    assert [name for name in named if not (page.parent / name).exists() and not (ROOT / name).exists()] == []

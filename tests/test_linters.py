"""The checks of JavaScript and C in `make lint`, on a small tree with an exempt file that would not pass them."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
LINT = ROOT / ".ci/lint"
SCRIPT, HEADER = "experiments/tools/ui/static/new.js", "cluster/processes/stepper/new.h"
OLD_FILES = {
    "experiments/views/report/page/dom.js": "let a=1,  count=0; function html( ) { missing() }",
    "cluster/processes/lockstep.c": 'int count;\n#include "stepper/new.h"\n',
}


@pytest.fixture
def check(tmp_path):
    """Adds a file to the tree, and checks the tree. Returns the exit code and the output."""

    def run(path, text, *options, **environment):
        for name, content in (OLD_FILES | {HEADER: "", path: text}).items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(content)
        command = [sys.executable, LINT / "check.py", *options]
        done = subprocess.run(command, cwd=tmp_path, env=os.environ | environment, capture_output=True, text=True)
        if "skipped" in done.stdout and not environment:
            pytest.skip(done.stdout)
        return done.returncode, done.stdout + done.stderr

    return run


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("path", "text", "errors"),
    [
        (SCRIPT, "const name = htlm();\nlet count;\n", ["'htlm' is not defined", "'count' is already defined"]),
        (SCRIPT, "html( );\n", ["prettier failed"]),
        (HEADER, "#define TWICE(x) x * 2\n", ["bugprone-macro-parentheses"]),
        (HEADER, "int  other;\n", ["clang-format failed"]),
    ],
    ids=["eslint", "prettier", "clang-tidy", "clang-format"],
)
def test_a_bad_new_file_fails(check, path, text, errors):
    code, output = check(path, text, *["--tidy"] * errors[0].startswith("bugprone"))
    assert code == 1
    assert all(error in output for error in (path, *errors)), output


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("path", "text"),
    [(SCRIPT, "function open( ) { count+=1; html(document.title) }"), (HEADER, "int  next(void) {return ++count;}")],
    ids=["javascript", "c"],
)
def test_a_formatted_file_that_uses_older_names_passes(check, tmp_path, path, text):
    check(path, text, "--format")
    assert {name: (tmp_path / name).read_text() for name in OLD_FILES} == OLD_FILES
    for options in ([], ["--tidy"]):
        assert check(path, (tmp_path / path).read_text(), *options) == (0, "")


@pytest.mark.parametrize(("required", "expected"), [("", 0), ("1", 1)])
def test_only_ci_needs_node(check, tmp_path, required, expected):
    code, output = check(SCRIPT, "html();\n", PATH=str(tmp_path), SPLITBRAIN_REQUIRE=required)
    assert code == expected
    assert "ESLint and Prettier: install Node.js" in output


def test_exempt_files_exist():
    _comment, *paths = (LINT / "exempt.txt").read_text().splitlines()
    assert [path for path in paths if not (ROOT / path).exists()] == []

"""Every example of the README and the hand-written pages works, in an empty folder and in the order of its page.

yaml     is parsed; a complete experiment is validated. With `# NAME.yaml` as its first line it defines that file.
python   runs, in one namespace for the page. With `# NAME.py` as its first line it only defines that file.
sh       runs its lines that begin with one of PROGRAMS. Each exits with 0, or with N if it ends in `# exits N`.
console  is compared with today's output by test_samples.py.

A block after `<!-- test: skip REASON -->` is only parsed. One after `<!-- test: long -->` runs only in the slow tests,
so a block that needs its results is marked too.
"""

import ast
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path
from types import ModuleType

import click
import pytest
import yaml
from markdown_it import MarkdownIt
from support.command import ROOT, Said, splitbrain
from support.requirements import require

from splitbrain.experiments.cli import cli
from splitbrain.experiments.views.reference.samples import blocks_of

pytestmark = pytest.mark.costly

REFERENCE = ROOT / "docs/reference"
PAGES = [ROOT / "README.md", *sorted(page for page in ROOT.glob("docs/**/*.md") if REFERENCE not in page.parents)]
NATS_TUTORIAL = ROOT / "docs/start/real-server.md"
APPLICATION_TUTORIAL = ROOT / "docs/start/application.md"
ON_RAY = {"guides/ray-cluster.md", "guides/real-servers.md"}
"""Pages whose long examples run in real time. Without the mark `ray`, `make` would give them the lowest priority."""
TESTED = {"yaml", "python", "sh", "console"}
DATA = {"text", "json", "jsonl", "sql", "csv", "edn", "clojure", "diff", "promql", "toml", "ini"}
PROGRAMS = re.compile(r"(splitbrain|python3? \S+\.py|pytest|sed|cat|cp|mv|mkdir|echo|printf|sha256sum)\b")
SHELL_SYNTAX = re.compile(r"\s(\||\|\||&&?|2?>>?|<)(\s|$)|[;$*]")
NEEDS = {
    "--program": ["virtual-time"],
    "--server": ["real-servers"],
    "system.server.clock=virtual": ["virtual-servers"],
    "nats.yaml": ["virtual-servers", "nats-server"],
}
"""A word of an example's command -> the features and programs that its page needs."""


def name_of(page):
    return str(page.relative_to(ROOT)).removeprefix("docs/")


def cases():
    for page in PAGES:
        marks = {block.mark for block in blocks_of(page.read_text()) if block.language in TESTED}
        if "" in marks:
            yield pytest.param(page, {""}, id=name_of(page))
        if "long" in marks and page not in (NATS_TUTORIAL, APPLICATION_TUTORIAL):
            tiers = [pytest.mark.slow, pytest.mark.ray] if name_of(page) in ON_RAY else [pytest.mark.slow]
            yield pytest.param(page, {"", "long"}, id=f"{name_of(page)}-long", marks=tiers)


@pytest.mark.parametrize("page", PAGES, ids=name_of)
def test_no_example_escapes_the_tests(page):
    tokens = MarkdownIt().parse(page.read_text())
    assert [token.map[0] + 1 for token in tokens if token.type == "code_block"] == [], "indented blocks: use fences"
    blocks = blocks_of(page.read_text())
    assert len(blocks) == sum(token.type == "fence" for token in tokens)
    assert page.read_text().count("<!-- test:") == sum(bool(block.mark) for block in blocks), "a mark without a block"
    for block in blocks:
        assert block.language in TESTED | DATA, block.text
        assert block.language in TESTED or not re.search(r"^(\$ )?splitbrain [a-z]", block.text, re.M), block.text


@pytest.mark.parametrize("page", PAGES, ids=name_of)
def test_every_block_parses(page):
    for block in blocks_of(page.read_text()):
        if block.language == "yaml":
            list(yaml.compose_all(block.text))
        elif block.language == "python":
            ast.parse(block.text, name_of(page))
        for line in block.commands:
            if line.startswith("splitbrain "):
                parse_options(line)


def parse_options(line):
    """Raise a UsageError if the command or one of its options does not exist."""
    words = shlex.split(line, comments=True)[1:]
    words = words[: next((index for index, word in enumerate(words) if word in ("|", "||", "&&", ">")), None)]
    command = cli if words[0].startswith("-") else cli.resolve_command(click.Context(cli), words)[1]
    command.make_parser(click.Context(command)).parse_args(words if command is cli else words[1:])


@pytest.fixture
def namespace(tmp_path, monkeypatch):
    """The globals of a script in an empty folder. What it imports from there is forgotten afterwards."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.delenv("SPLITBRAIN_STORE", raising=False)
    monkeypatch.setitem(sys.modules, "page", ModuleType("page"))
    yield vars(sys.modules["page"])
    for file in tmp_path.glob("*.py"):
        if getattr(sys.modules.get(file.stem), "__file__", None) == str(file):
            del sys.modules[file.stem]


@pytest.mark.sampled(every=33)
@pytest.mark.parametrize(("page", "marks"), list(cases()))
def test_the_examples_run(page, marks, namespace):
    run_examples(page.read_text(), marks, namespace)


@pytest.mark.slow
def test_the_nats_tutorial_runs(namespace):
    """In virtual time: in real time, NATS now and then fails to form a cluster, as the page says."""
    before, after = NATS_TUTORIAL.read_text().split("\n  server:\n")
    run_examples(f"{before}\n  server:\n    clock: virtual\n{after}", {"", "long"}, namespace)


@pytest.mark.slow
def test_the_application_tutorial_runs(namespace):
    """It is not marked `slow`, so that CI runs one application with its database whenever the manual changes."""
    require("virtual-servers", "postgres")
    run_examples(APPLICATION_TUTORIAL.read_text(), {"", "long"}, namespace)


def run_examples(text, marks, namespace):
    blocks = [
        block for block in blocks_of(text) if block.language in TESTED and (block.mark in marks or block.file_name)
    ]
    while blocks and blocks[-1].language == "console":  # test_samples.py runs them, and nothing here needs their runs
        blocks.pop()
    words = [word for block in blocks for line in block.commands for word in line.split()]
    require(*(need for word in words for need in NEEDS.get(word, ())))
    for block in blocks:
        if block.file_name:
            Path(block.file_name).write_text(block.text)
        elif block.language == "python":
            exec(compile(block.text, "<example>", "exec"), namespace)
        for line in filter(PROGRAMS.match, block.commands):
            result, stated = run_line(line), re.search(r"#.*\bexits (?:with )?(\d+)", line)
            expected = [int(stated[1])] if stated else [0, 1] if block.language == "console" else [0]
            assert result.code in expected, f"{line}\n{result.out}\n{result.err}"
    for block in blocks:  # last, since a page may show an experiment before the code that it uses
        if block.language == "yaml" and block.mark != "skip" and is_experiment(block.text):
            Path("example-under-test.yaml").write_text(block.text)
            result = splitbrain("validate", "example-under-test.yaml")
            assert result.code == 0, f"{block.text}\n{result.out}\n{result.err}"


def is_experiment(text):
    keys = set(re.findall(r"^(\w+):", text, re.M))
    return "extends" in keys or ("name" in keys and not keys.isdisjoint({"system", "services", "size"}))


def run_line(line):
    """Run a command line: in this process if it needs no shell."""
    unquoted = re.sub(r"\"[^\"$]*\"|'[^']*'|\s#.*", "", line)
    if line.startswith("splitbrain ") and not SHELL_SYNTAX.search(unquoted):
        return splitbrain(*shlex.split(line, comments=True)[1:])
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    env = {**os.environ, "PATH": path, "PYTHONPATH": str(ROOT), "PYTEST_PLUGINS": "pytest_splitbrain"}
    process = subprocess.run(["bash", "-o", "pipefail", "-c", line], env=env, capture_output=True, text=True)
    return Said(process.returncode, process.stdout, process.stderr)


@pytest.mark.parametrize(
    "example",
    [
        "```sh\nsplitbrain show @last\n```",
        "```sh\nsplitbrain list faults  # exits 1\n```",
        "```sh\nsplitbrain show @last | cat\n```",
        "```yaml\nname: wrong\nsystem: rafd\n```",
        "```python\nassert 1 == 2\n```",
    ],
)
def test_a_wrong_example_fails_unless_it_is_skipped(example, namespace):
    run_examples(f"<!-- test: skip wrong -->\n{example}\n", {""}, namespace)
    with pytest.raises(AssertionError):
        run_examples(f"{example}\n", {""}, namespace)


def test_an_unknown_option_fails():
    with pytest.raises(click.UsageError):
        parse_options("splitbrain run mine.yaml --fabrik ray")

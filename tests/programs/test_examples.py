"""The example nodes, as `new --program` writes them: the right ones pass, and a hunt finds each mistake."""

import subprocess
from pathlib import Path

import pytest
from support.command import ROOT, refused, splitbrain
from support.requirements import require
from support.search import sized
from support.toolchains import needs_stepper

from splitbrain.experiments.define.examples import SUFFIXES, source_of
from splitbrain.experiments.views.reference.samples import blocks_of

TOOLS = {"python": "python3", "javascript": "node", "go": "go"}


@pytest.fixture(scope="module", params=SUFFIXES)
def folder(request, tmp_path_factory):
    """A folder with mine.yaml and its nodes, whose programs are also called `echo` and `broadcast`."""
    language, folder = request.param, tmp_path_factory.mktemp(request.param)
    require(TOOLS[language])
    assert splitbrain("new", folder / "mine", "--program", language).code == 0
    for node in ("echo", "broadcast"):
        program = folder / f"mine_{node}{SUFFIXES[language]}"
        if language == "go":
            subprocess.run(["go", "build", program], cwd=folder, check=True)
            program = program.with_suffix("")
        (folder / node).symlink_to(program)
    return folder


@pytest.fixture(autouse=True)
def empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("SPLITBRAIN_STORE", raising=False)


def maelstrom(command, program, options):
    return splitbrain("maelstrom", command, "--json", "-w", program.name, "--bin", program, *options.split())


@pytest.mark.slow
@needs_stepper
def test_the_echo_node_passes(folder):
    result = maelstrom("test", folder / "echo", "--node-count 1 --time-limit 10 --availability total")
    assert result.code == 0, result


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@needs_stepper
def test_the_experiment_passes_in_virtual_time(folder):
    result = splitbrain("run", folder / "mine.yaml", "--json")
    assert result.code == 0, result
    assert result.document["runs"][0]["digest"]


@needs_stepper
@pytest.mark.slow
def test_the_runs_of_a_seed_have_one_digest(folder):
    results = [splitbrain("run", folder / "mine.yaml", "--json") for _ in range(sized(3, search=10))]
    (digest,) = {result.document["runs"][0]["digest"] for result in results}
    assert digest


@needs_stepper
@pytest.mark.slow
def test_a_hunt_finds_the_mistake(folder):
    result = maelstrom("hunt", folder / "broadcast", "--runs 100 --budget 10m --shrink 0 --jobs 1 -- --mistake")
    assert result.code == 1, result
    assert "final-reads" in result.out


@needs_stepper
@pytest.mark.slow
def test_a_hunt_finds_nothing_in_the_right_node(folder):
    result = maelstrom("hunt", folder / "broadcast", f"--runs {sized(4, search=30)} --budget 10m --jobs 1")
    assert result.code == 0, result


@pytest.mark.slow
def test_the_broadcast_node_passes_in_real_time(folder):
    sets = ["--set", "system.program.clock=real"]
    assert splitbrain("run", folder / "mine.yaml", *sets).code == 0


@needs_stepper
@pytest.mark.slow
def test_the_benchmark_measures_each_language():
    for tool in TOOLS.values():
        require(tool)
    results = splitbrain("bench", "programs", *sized(["--small"], search=[]), "--json").document["figures"]
    for language in SUFFIXES:
        assert min(results[f"{language}_{name}"] for name in ("times_real_time", "echo_message_ms")) > 0


def test_new_writes_python_by_default():
    written = splitbrain("new", "mine", "--program", "--json").document
    assert written == {"file": "mine.yaml", "code": "mine_broadcast.py", "echo": "mine_echo.py"}


def test_new_prints_the_command_that_builds_a_go_node():
    assert "go build -o mine_broadcast mine_broadcast.go && " in splitbrain("new", "mine", "--program", "go").out


def test_new_keeps_an_existing_node_unless_it_is_forced():
    node = Path("mine_echo.py")
    node.write_text("mine")
    assert "mine_echo.py is there already" in refused(splitbrain("new", "mine", "--program"))
    assert [path.name for path in Path().iterdir()] == [node.name]
    assert splitbrain("new", "mine", "--program", "--force").code == 0
    assert node.stat().st_mode & 0o100


@pytest.mark.parametrize(("options", "words"), [("--program rust", "javascript"), ("--server --program", "leave one")])
def test_new_refuses_bad_options(options, words):
    assert words in refused(splitbrain("new", "mine", *options.split()))


def test_the_guide_quotes_the_python_nodes():
    sources = "".join(source_of(node, "python").read_text() for node in ("echo", "broadcast"))
    blocks = blocks_of((ROOT / "docs/guides/programs.md").read_text())
    quoted = [
        line[block.language == "diff" :]
        for block in blocks
        if block.language in ("python", "diff")
        for line in block.text.splitlines()
    ]
    assert quoted
    assert [line for line in quoted if line.strip() not in sources] == []

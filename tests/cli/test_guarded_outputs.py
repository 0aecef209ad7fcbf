"""No output replaces a file of a stored run, an input, an experiment file or a file of another format."""

import ast
import csv
import io
import os
import shutil
from collections.abc import Iterator
from itertools import permutations
from pathlib import Path
from typing import Any

import click
import duckdb
import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.command import ROOT, SMALL, refused, splitbrain, write

from splitbrain import BadRequest
from splitbrain.cluster.models.capacity import Capacity, MachineModel, write_capacity
from splitbrain.experiments.cli import cli
from splitbrain.experiments.cli.export import TABLES
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.tools.learn.teaching import answer
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.exporters.output_formats import FORMATS
from splitbrain.experiments.views.notebook.plots import spread
from splitbrain.experiments.views.terminal.output_paths import OutputFile, OutputFolder

SHORT = SMALL.replace("3s", "300ms").replace("warm_up: 1s", "warm_up: 0s").replace("chaos:", "record: messages\n#")
STALE_READ = "client,f,value,call,return\n1,write,1,1,2\n1,write,2,3,4\n2,read,1,5,6\n"
OUTPUTS = {  # an option -> a command line with it, and a file that this writes
    "run junit": ("run small.yaml --junit out", "out"),
    "hunt junit": ("hunt small.yaml --junit out", "out"),
    "compare junit_file": ("compare @last @last~1 --junit out", "out"),
    "check svg": ("check stale.csv --model register --svg out", "out"),
    "export out": ("export @last --to csv --out out", "out"),
    "report out": ("report @last -o out", "out"),
    "trace out": ("trace @last --out out", "out"),
    "prometheus out": ("prometheus @last --out out", "out"),
    "calibrate file": ("calibrate out", "out"),
    "grafana push out": ("grafana push @last --out out", "out/provisioning/dashboards/splitbrain.yaml"),
    "claims report": ("claims --only C03 --report out", "out/index.html"),
    "mystery out": ("mystery small.yaml --out out", "out-answer.yaml"),
}
INPUTS = {
    *(f"{command} file" for command in ("hunt", "explore", "validate", "sweep", "tip", "size")),
    *(f"maelstrom {command} nodes_file" for command in ("file", "hunt", "test")),
    "mystery what",
    "bench baseline",
}
WRITERS = {"write_output", "draft_of_output", "write_lines", "write_capacity"}
GUARDED_BY_CALLERS = {
    "cluster/whole_files.py",
    "cluster/models/capacity.py",
    "experiments/results/store/query.py",
    "experiments/views/exporters/files.py",
}
COMMAND_OF_FORMAT = {
    **{form: f"export @last --to {form} --out" for form in ("csv", "parquet", "edn", "jsonl")},
    **{form: f"trace @last --to {form} --out" for form in ("chrome", "otlp")},
    "html": "report @last -o",
    "svg": "check stale.csv --model register --svg",
    "junit": "compare @last @last~1 --junit",
    "openmetrics": "prometheus @last --out",
}


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("guard")
    write(folder, STALE_READ, "stale.csv")
    for seed in (1, 2):
        assert splitbrain("run", write(folder, SHORT), "--seed", seed, store=folder / "runs").code == 0
    return folder


@pytest.fixture(scope="module")
def samples(made: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with an output of each format, under the name of that format."""
    folder = tmp_path_factory.mktemp("samples")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(made)
        for form, line in COMMAND_OF_FORMAT.items():
            splitbrain(*line.split(), folder / form)
        splitbrain("grafana", "push", "@last", "--out", folder / "grafana")
    next(folder.glob("grafana/dashboards/*")).rename(folder / "dashboard")
    (folder / "grafana/provisioning/dashboards/splitbrain.yaml").rename(folder / "provisioning")
    write_capacity(folder / "capacity", Capacity(fsync_ns=1, costs=MachineModel(cores=1)))
    solution = answer.Answer(answers=["a"], mutant="m", breaks="", what="", hints=[], code="")
    write(folder, answer.text_of(solution), "answer")
    return folder


@pytest.fixture
def project(made: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current folder, with an experiment, a history and a store."""
    shutil.copytree(made, tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    return tmp_path


def contents(folder: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file() and ".index" not in path.parts}


def path_parameters(
    command: click.Command, names: tuple[str, ...] = (), *, kind: Any = click.Path | click.File
) -> Iterator[str]:
    for parameter in command.params:
        if isinstance(parameter.type, kind) and parameter.name != "store":
            yield " ".join((*names, parameter.name))
    if isinstance(command, click.Group):
        for name in command.list_commands(None):
            yield from path_parameters(command.get_command(None, name), (*names, name), kind=kind)


def test_each_path_of_a_command_is_an_input_or_an_output_that_is_tested_here() -> None:
    assert set(path_parameters(cli)) == INPUTS | OUTPUTS.keys()


def test_a_module_that_writes_to_a_named_path_calls_the_guard() -> None:
    unguarded = set()
    for package in ("cluster", "chaos", "experiments", "splitbrain"):
        for path in (ROOT / package).rglob("*.py"):
            text = path.read_text()
            if not any(name in text for name in WRITERS):
                continue
            calls = (node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.Call))
            called = {ast.unparse(call.func).rpartition(".")[2] for call in calls}
            if called & WRITERS and "guard_output" not in called:
                unguarded.add(str(path.relative_to(ROOT)))
    assert unguarded == GUARDED_BY_CALLERS


@pytest.mark.costly
@pytest.mark.parametrize(("line", "name"), [*OUTPUTS.values(), ("report small.yaml", "small.html")])
def test_an_experiment_in_an_outputs_place_is_refused_before_any_work(line: str, name: str, project: Path) -> None:
    (project / name).parent.mkdir(parents=True, exist_ok=True)
    write(project, SHORT, name)
    before = contents(project)
    assert f"{name} is not written, because it exists and is not " in refused(splitbrain(*line.split()))
    assert contents(project) == before


@pytest.mark.costly
def test_a_file_of_each_format_is_replaced_only_by_that_format(samples: Path) -> None:
    for form in FORMATS:
        assert (samples / form).stat().st_size
        guard_output(samples / form, form)
    for existing, form in permutations(FORMATS, 2):
        with pytest.raises(BadRequest, match="it exists and is not"):
            guard_output(samples / existing, form)


def test_no_format_recognises_a_file_of_the_catalogue_under_any_ending() -> None:
    for file in CATALOG.glob("*.yaml"):
        text = file.read_text()
        assert [name for name, form in FORMATS.items() if form.recognises(text, form.endings[0])] == [], file


@pytest.mark.parametrize("text", ["notes\n", "Hello, all\n", "import os, sys\n", "<html>mine</html>", "\0\1", "\n"])
def test_no_format_replaces_what_the_user_wrote(text: str, tmp_path: Path) -> None:
    for form in FORMATS:
        with pytest.raises(BadRequest, match="it exists and is not"):
            guard_output(write(tmp_path, text, "mine"), form)


@given(st.lists(st.lists(st.text('a1 ,"\n\r{#:'), min_size=2, max_size=2)), st.integers(min_value=0))
def test_any_table_counts_as_csv_wherever_its_start_is_cut_off(rows: list[list[str]], length: int) -> None:
    table = io.StringIO()
    csv.writer(table).writerows(rows)
    assert FORMATS["csv"].recognises("run,note\n" + table.getvalue()[:length], ".txt")


@pytest.mark.parametrize("spelling", ["{run}/history.parquet", "link", "folder/history.parquet", "no/../link"])
def test_a_file_of_a_stored_run_is_refused_under_any_spelling(spelling: str, project: Path) -> None:
    run = next(project.glob("runs/2*"))
    Path("link").symlink_to(run / "history.parquet")
    Path("folder").symlink_to(run)
    said = splitbrain("export", "@last", "--to", "parquet", "--out", spelling.format(run=run))
    assert f"it is in the stored run {run.name}" in refused(said)


def test_a_copy_of_a_run_takes_only_its_report_even_with_force(project: Path) -> None:
    shutil.copytree(next(project.glob("runs/2*")), "copy")
    assert "stored run copy" in refused(splitbrain("new", "copy/experiment", "--force"))
    assert "stored run copy" in refused(splitbrain("export", "@last", "--to", "jsonl", "--out", "copy/marks.json"))
    guard_output(Path("copy/report.html"), "html")


def test_the_table_of_a_sweep_is_refused(tmp_path: Path) -> None:
    with pytest.raises(BadRequest, match="a file of a store"):
        guard_output(write(tmp_path, "PAR1", "s0123abcd.parquet"), "parquet")


def test_a_folder_with_a_plan_of_the_users_is_no_run(tmp_path: Path) -> None:
    write(tmp_path, "{}", "plan.json")
    guard_output(tmp_path / "page.html", "html")


@pytest.mark.parametrize("spelling", ["empty", "./empty", "link", "hard-link"])
def test_an_input_is_refused_although_an_empty_file_may_be_replaced(spelling: str, project: Path) -> None:
    Path("empty").touch()
    Path("link").symlink_to("empty")
    Path("hard-link").hardlink_to("empty")
    guard_output(Path(spelling), "svg")
    assert "this command reads it" in refused(splitbrain("check", "empty", "--model", "register", "--svg", spelling))
    assert "this command reads it" in refused(splitbrain("run", "empty", "--junit", spelling))


def test_a_descriptor_is_written_to_whatever_its_file_holds(tmp_path: Path) -> None:
    with write(tmp_path, "a log\n", "log").open("a") as log:
        guard_output(Path(f"/dev/fd/{log.fileno()}"), "csv")
    guard_output(Path(os.devnull), "csv")


@pytest.mark.parametrize(
    ("form", "name", "remedy"),
    [("html", "a.PNG", ".html"), ("csv", "a.csv.gz", ".csv"), ("csv", "a.parquet", ".csv"), ("junit", "a.yml", ".xml")],
)
def test_another_formats_ending_is_refused(form: str, name: str, remedy: str, project: Path) -> None:
    assert f"end its name in {remedy}" in refused(splitbrain(*COMMAND_OF_FORMAT[form].split(), name))
    assert not Path(name).exists()


@pytest.mark.parametrize("name", ["out", "a.txt", "a.log", "run.2024", "raft-3.1", "a.png/b", ".png"])
def test_a_name_that_promises_no_format_suits_each(name: str, tmp_path: Path) -> None:
    for form in FORMATS:
        guard_output(tmp_path / name, form)


@pytest.mark.parametrize(
    ("form", "text"),
    [
        ("csv", "from,us,eu\nus,1,80\neu,80,1\n"),
        ("csv", STALE_READ),
        ("edn", "{:process 0, :type :invoke, :f :read, :value nil}\n"),
        ("jsonl", '{"client":1,"f":"read","value":1,"call":1,"return":2}\n'),
        ("openmetrics", "# TYPE up gauge\nup 1\n"),
    ],
)
def test_an_export_does_not_replace_the_users_file_of_its_format(form: str, text: str, project: Path) -> None:
    mine = write(project, text, f"mine{FORMATS[form].endings[0]}")
    assert "is not written" in refused(splitbrain(*COMMAND_OF_FORMAT[form].split(), mine))
    assert mine.read_text() == text


@pytest.mark.costly
@pytest.mark.parametrize("form", ["csv", "parquet"])
def test_a_table_replaces_an_exported_table_or_the_result_of_the_same_query(form: str, project: Path) -> None:
    def code(*options: str) -> int:
        return splitbrain("export", "--to", form, "--out", f"out.{form}", *options).code

    select = """SELECT 1 AS "=a,b", 2 AS c, 3 AS c; -- a comment"""
    assert [code("--table", table) for table in TABLES] == [0] * len(TABLES)
    assert [code("--sql", select), code("--sql", select)] == [0, 0]
    duckdb.execute(f"COPY (SELECT 1 AS mine) TO '{project}/out.{form}'")
    before = Path(f"out.{form}").read_bytes()
    assert [code("--sql", select), code("--table", "runs")] == [2, 2]
    assert Path(f"out.{form}").read_bytes() == before


@pytest.mark.costly
@pytest.mark.parametrize(("form", "line"), [*COMMAND_OF_FORMAT.items(), ("junit", "run small.yaml --junit")])
def test_a_dash_is_standard_output(form: str, line: str, project: Path, capfdbinary: pytest.CaptureFixture) -> None:
    said = splitbrain(*line.split(), "-")
    written = capfdbinary.readouterr().out.decode(errors="replace")
    assert FORMATS[form].recognises(written, "")
    assert (said.out, Path("-").exists()) == ("", False)
    assert "--json" in splitbrain(*line.split(), "-", "--json").document["error"]


@pytest.mark.parametrize("line", [line for line, name in OUTPUTS.values() if name != "out"])
def test_a_dash_is_no_folder(line: str, project: Path) -> None:
    assert "name a folder" in refused(splitbrain(*line.split()[:-1], "-"))


def test_every_output_knows_the_dash() -> None:
    assert set(path_parameters(cli, kind=OutputFile | OutputFolder)) == OUTPUTS.keys()


def test_a_plot_replaces_only_a_picture(tmp_path: Path) -> None:
    plot = spread("p50", {"raft": [1.0]})
    for _ in range(2):
        plot.save(tmp_path / "a.svg")
    for path in (tmp_path / "a.png", write(tmp_path)):
        with pytest.raises(BadRequest, match="is not written"):
            plot.save(path)
    assert sorted(path.name for path in tmp_path.iterdir()) == ["a.svg", "small.yaml"]

"""What every command prints fits the terminal, and the examples of its help work in an empty folder."""

import re
import shlex
import shutil
import sys
from contextlib import suppress

import pytest
import yaml
from support.command import TWO, splitbrain, write
from support.search import IS_SEARCH, sized

from splitbrain.experiments.cli import COMMANDS, _run_command
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.tools.learn.claims.table import CLAIMS

COPIED = re.compile(r"(splitbrain|promtool) [a-z-].*|\S*/\S*")
LINES = (
    *("--help", "valdate", "run --seed x", "run missing.yaml", "show nothing", "explain nothing-at-all"),
    *(f"{command} --help" for command in COMMANDS),
    *("run small.yaml", "show @last", "show @last-group", "check @last", "replay @last --until 2s", "why @last"),
    *("compare @last-group", "compare @last~1 @last --all", "sweep small.yaml --over cluster.nodes=1,2,3 --seeds 1"),
    *("list", "list groups", "list faults", "list metrics", "list experiments", "explain raft", "explain partition"),
    *("validate small.yaml --plan", "size cross-region-replication", "place --clients us-east-1,eu-west-1 --no-run"),
    *("sql", "sql 'SELECT * FROM verdicts'", "tag @last a-tag", "gc --keep 0", "rm @last --dry-run", "report @last"),
    "hunt small.yaml --runs 2 --jobs 1",
    "doctor virtual-time valkey",
)
LONG = ("run", "hunt", "mystery", "replay", "why", "sweep", "tip", "place", "claims", "trace", "bench", "calibrate")
LONG += ("maelstrom", "doctor")
"""The commands whose examples take more than seconds."""
MARKS = dict.fromkeys(LONG, pytest.mark.slow)
MARKS |= dict.fromkeys(("tip", "claims"), (pytest.mark.slow, pytest.mark.timeout(sized(900, search=3600))))


@pytest.fixture(autouse=True)
def _empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("SPLITBRAIN_STORE", raising=False)
    monkeypatch.setattr("webbrowser.open", lambda _: True)


@pytest.mark.costly
@pytest.mark.parametrize("width", [pytest.param(60, marks=pytest.mark.smoke), 80, 120])
@pytest.mark.sampled(every=3)
def test_no_line_ends_in_padding_or_runs_past_the_terminal(width, tmp_path, monkeypatch, capfd):
    monkeypatch.setenv("COLUMNS", str(width))
    write(tmp_path, TWO)
    wrong = []
    for command in LINES:
        monkeypatch.setattr(sys, "argv", ["splitbrain", *shlex.split(command)])
        with suppress(SystemExit):
            _run_command()
        lines = "".join(capfd.readouterr()).splitlines()
        assert lines, command
        wrong += [(command, line) for line in lines if line.endswith(" ") or len(COPIED.sub("", line)) > width]
    assert wrong == []


@pytest.fixture(scope="module")
def earlier_runs(tmp_path_factory):
    """The folder of a reader who has made runs before."""
    folder = tmp_path_factory.mktemp("reader")
    for seed in (1, 3):
        assert splitbrain("run", write(folder, TWO), "--seed", seed, store=folder / "runs").code == 0
    return folder


def write_short_tipping_point(folder):
    """Two of the file's twenty cases, at a fifth of its size. A file in the folder comes before the catalogue's."""
    file = yaml.safe_load((CATALOG / "tipping-point.yaml").read_text())
    file["variants"] = {name: file["variants"][name] for name in ("retries", "no-retries")}
    file["services"]["shop"]["api"] |= {"cores": 4, "workers": 4}
    file["workload"]["calls"]["rate"] = "50/s"
    del file["matrix"], file["expect"]
    write(folder, yaml.safe_dump(file, sort_keys=False), "tipping-point")


@pytest.mark.parametrize("command", [pytest.param(name, marks=MARKS.get(name, ())) for name in COMMANDS])
@pytest.mark.smoke
def test_the_examples_of_help_work_in_an_empty_folder(command, tmp_path, earlier_runs, monkeypatch):
    if command == "ui":  # it would serve until Ctrl-C
        monkeypatch.setattr("splitbrain.experiments.cli.tools.ui._serve", lambda *_, **__: None)
    if command == "tip" and not IS_SEARCH:
        write_short_tipping_point(tmp_path)
    if command == "claims" and not IS_SEARCH:  # test_claims.py runs each claim
        named = [claim for claim in CLAIMS if claim.id in ("C03", "C10")]
        monkeypatch.setattr("splitbrain.experiments.cli.tools.claims.CLAIMS", named)
    examples = re.findall(r"^ +splitbrain (.*?)(?: > \S+|  .*)?$", splitbrain(command, "--help").out, re.MULTILINE)
    assert examples
    if command in ("list", "sql") or any("@last" in example for example in examples):
        shutil.copytree(earlier_runs, tmp_path, dirs_exist_ok=True)
    for example in examples:
        said = splitbrain(*shlex.split(example))
        if said.code == 1 and "machine too small" in said.out:
            continue  # it ran, but other tests kept it from checking its times
        assert said.code in ((0, 1) if command in ("hunt", "mystery", "compare", "maelstrom") else (0,)), (
            example,
            said.err,
        )


def test_help_and_errors_give_the_bounds_of_a_number_in_words():
    assert "RANGE" not in "".join(splitbrain(command, "--help").out for command in COMMANDS)
    assert "'16' is not a whole number from 1 to 15" in splitbrain("place", "--voters", 16).err
    assert "'x' is not a whole number of 0 or more" in splitbrain("run", "split-brain", "--seed", "x").err


def test_explain_keeps_the_table_of_a_docstring():
    text = splitbrain("explain", "transactions").out
    assert "|" not in text
    assert re.search(r"^`read-committed` +the latest commit +nothing$", text, re.MULTILINE)


@pytest.mark.costly
def test_an_expectation_shows_both_of_its_sides(tmp_path):
    lines = "[availability >= 1%, latency_p50_ms <= 2 * latency_p50_ms, a.latency_p50_ms < b.latency_p50_ms]"
    group = splitbrain("run", write(tmp_path, TWO.replace("[availability >= 1%]", lines)), "--full").out
    assert re.search(r"measured [\d.]+ ms to [\d.]+ ms against [\d.]+ ms to [\d.]+ ms in 2 runs", group)
    one = splitbrain("show", "@last").out
    assert re.search(r"measured [\d.]+ ms against [\d.]+ m?s\b", one)
    assert re.search(r"measured [\d.]+%(?! against)", one)


@pytest.mark.costly
def test_compare_says_which_variant_an_expectation_is_about(tmp_path):
    lines = '["a: linearizable is valid", "b: linearizable is invalid", "b: availability >= 1%"]'
    splitbrain("run", write(tmp_path, TWO.replace("[availability >= 1%]", lines)))
    text = splitbrain("compare", "@last-group", "--full").out
    assert "linearizable passed unexpectedly on b in 2 of 2\n" in text
    assert "expected of b only: availability >= 1% passed in 2 of 2\n" in text
    assert "valid" not in text

"""A variable that a program inherits reaches it, and no file or screen has its value."""

import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from support import moody
from support.command import splitbrain
from support.stores.listing import runs
from support.toolchains import needs_stepper

from splitbrain.cluster.processes.inherited_variables import inherited_values, sent_variables
from splitbrain.experiments.define.plan.user_files import user_files

pytestmark = [pytest.mark.costly, needs_stepper]

SECRET = "made-up-3f9a1c"
NODE = shlex.join([sys.executable, "-S", str(moody.NODE)])
SCRIPT = f'#!/bin/sh\ntest "${{#API_TOKEN}}" = {len(SECRET)} && exec {NODE} "$@"\n'
OPTIONS = shlex.split("-w broadcast --bin ./node --node-count 2 --time-limit 0.2 --rate 50 --env API_TOKEN")
UNSET = "the program inherits the variable API_TOKEN, which is not set"


@pytest.fixture(autouse=True)
def _project(tmp_path, monkeypatch):
    """The current folder has a program that fails without the variable."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("API_TOKEN", SECRET)
    Path("node").write_text(SCRIPT)
    Path("node").chmod(0o755)


def written_file() -> str:
    Path("mine.yaml").write_text(splitbrain("maelstrom", "file", *OPTIONS).out)
    return "mine.yaml"


def files_with_secret() -> list[Path]:
    return [path for path in Path().rglob("*") if path.is_file() and SECRET.encode() in path.read_bytes()]


def test_a_run_and_all_that_is_made_of_it_have_only_the_name():
    lines = [["maelstrom", "test", *OPTIONS], ["report", "@last"], ["show", "--json"], ["replay", "@last"]]
    for line in (*lines, ["new", "again", "--from", "@last", "--trust"]):
        said = splitbrain(*line)
        assert (said.code, SECRET in said.out + said.err) == (0, False), said
    assert "API_TOKEN" in Path("again.yaml").read_text()
    assert files_with_secret() == []


def test_a_finding_has_only_the_name_and_replays():
    Path("node").write_text(SCRIPT.replace("&& exec", "&& exit 7; exec"))
    assert splitbrain("maelstrom", "hunt", *OPTIONS, "--runs", 1, "--jobs", 1, "--shrink", 1).code == 1
    (finding,) = Path("runs/found").glob("*.yaml")
    assert "API_TOKEN" in finding.read_text()
    assert "status 7" in " ".join(splitbrain("replay", finding).out.split())
    assert files_with_secret() == []


def test_a_run_is_read_without_the_variable_but_not_repeated(monkeypatch):
    splitbrain("run", written_file())
    monkeypatch.delenv("API_TOKEN")
    assert splitbrain("report", "@last").code == 0
    for line in ("run mine.yaml", "run @last", "replay @last", "hunt mine.yaml --runs 1 --jobs 1"):
        said = splitbrain(*line.split())
        assert (said.code, UNSET in " ".join((said.out + said.err).split())) == (3, True), said
    assert len(runs(Path("runs"))) == 1


def test_the_last_mention_of_a_variable_counts():
    mentions = ["--env", "API_TOKEN=given", "--env", "HOME=given", "--env", "HOME"]
    program = splitbrain("maelstrom", "file", *OPTIONS, *mentions, "--json").document["system"]["program"]
    assert (program["env"], program["inherited_variables"]) == ({"API_TOKEN": "given"}, ["HOME"])


def test_a_cluster_gets_the_value_of_the_command_and_no_other_variable(monkeypatch):
    from splitbrain.cluster.ray_fabric import payload  # it imports Ray

    document = splitbrain("maelstrom", "file", *OPTIONS, "--json").document
    monkeypatch.setattr(payload.ray, "put", lambda _archive: None)
    monkeypatch.setattr(payload, "_receive", lambda _sent: {})
    monkeypatch.setattr(payload, "show_notes", lambda _notes: None)
    parcel = payload.pack(None, payload.send(user_files(document), "auto"))
    monkeypatch.delenv("API_TOKEN")
    payload.unpack(parcel)
    assert sent_variables == inherited_values(["API_TOKEN"]) == {"API_TOKEN": SECRET}
    payload.unpack(payload.pack(None))
    assert sent_variables == {}


@pytest.mark.ray
@pytest.mark.slow
def test_a_program_on_ray_gets_the_variable():
    command = [sys.executable, "-m", "splitbrain", "run", written_file(), "--fabric", "ray", "--set", "final.wait=1s"]
    subprocess.run(command, check=False)  # a Ray that other tests share has an older environment
    (run,) = runs(Path("runs"))
    assert run.summary.verdicts["servers-up"].valid is True
    assert files_with_secret() == []

"""`show`, `report` and `compare` without an argument."""

import shlex
import shutil

import pytest
from support.command import splitbrain, write
from support.stores.damage import without_checksums
from support.stores.listing import runs

pytestmark = pytest.mark.costly

ALONE = "name: tiny\ncluster: {nodes: 1}\nsystem: raft\nworkload: {register: {rate: 20/s}}\nduration: 500ms\n"
VARIANTS = ALONE + "variants: {a: {}, b: {cluster.fsync: 5ms}}\n"
COMMANDS = ("show", "report", "compare")


def offered(said):
    """The arguments of the command with which an error ends."""
    assert said.code == 2
    return shlex.split(said.err.rpartition("splitbrain ")[2])


def test_they_take_the_last_group(tmp_path):
    for text in (ALONE, VARIANTS):
        splitbrain("run", write(tmp_path, text), store=tmp_path)
    for command in COMMANDS:
        said = splitbrain(command, store=tmp_path)
        assert (said.code, said.out) == (0, splitbrain(command, "@last-group", store=tmp_path).out)


@pytest.mark.parametrize("command", COMMANDS)
def test_an_empty_store_gets_the_command_that_fills_it(command, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert offered(splitbrain(command, "--store", tmp_path / "my runs")) == [
        "run",
        "raft-vs-dynamo",
        "--store",
        "my runs",
    ]


def test_nothing_to_compare_gets_a_command_that_works(tmp_path):
    for command in ("show", "compare"):
        splitbrain("run", write(tmp_path, ALONE), "--store", tmp_path / "my runs")
        arguments = offered(splitbrain("compare", "--store", tmp_path / "my runs"))
        assert (arguments[0], splitbrain(*arguments).code) == (command, 0)


@pytest.mark.parametrize("has_finished_one", [False, True])
def test_compare_says_that_a_group_was_cut_off_in_its_first_variant(has_finished_one, tmp_path):
    splitbrain("run", write(tmp_path, VARIANTS), store=tmp_path)
    first, second = runs(tmp_path)
    shutil.rmtree(second.path)
    if not has_finished_one:
        (without_checksums(first.path) / "summary.json").unlink()
    for arguments in ((), ("@last-group",), ("tiny",), ("--group-by", "variant")):
        said = splitbrain("compare", *arguments, store=tmp_path)
        assert said.code == 2
        assert "the group was cut off" in said.err
        assert "lacks 1 of its 2 runs" in said.err
    assert "two designs" in splitbrain("compare", "@last", store=tmp_path).err


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("line", ["a: operations < 0", "a.operations < b.operations - 99"])
def test_a_failed_expectation_is_printed_once(line, tmp_path):
    file = write(tmp_path, f"{VARIANTS}expect: ['{line}']")
    for command in (("run", file), ("show",)):
        out = splitbrain(*command, store=tmp_path).out
        assert out.count("operations <") + out.count("is below") == 1

"""Every file that a command writes appears whole or not at all."""

import os
import shutil
from concurrent.futures import wait
from pathlib import Path
from typing import Any

import pytest
from support.command import SMALL, refused, splitbrain, write
from support.file_limit import files_of_at_most

from splitbrain.cluster.whole_files import DRAFTS
from splitbrain.experiments.results.store import query

STALE_READ = "client,f,value,call,return\n1,write,1,1,2\n1,write,2,3,4\n2,read,1,5,6\n"
COMMANDS = [
    *(f"export @last --to {form} --out out.txt" for form in ("edn", "jsonl", "csv", "parquet")),
    "report @last -o out.txt",
    "compare @last @last~1 --junit out.txt",
    "prometheus @last --out out.txt",
    "trace @last --out out.txt",
    "check ../stale.csv --model register --svg out.txt",
    "new out --force",
    "new out --force --services",
]
SHORT = SMALL.replace("3s", "300ms").replace("warm_up: 1s", "warm_up: 0s").replace("chaos:", "record: messages\n#")


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("store")
    for seed in (1, 2):
        assert splitbrain("run", write(folder, SHORT), "--seed", seed, store=folder / "runs").code == 0
    return folder / "runs"


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current folder, with an empty file that commands are to replace."""
    write(tmp_path, STALE_READ, "stale.csv")
    (tmp_path / "here").mkdir()
    monkeypatch.chdir(tmp_path / "here")
    return write(tmp_path / "here", "", "out.txt").parent


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("command", COMMANDS)
def test_a_full_disk_is_one_error_and_leaves_the_old_file(command: str, store: Path, folder: Path) -> None:
    name = "out.yaml" if command.startswith("new") else "out.txt"
    (folder / "out.txt").rename(name)
    splitbrain(*command.split(), store=store)
    old = {path.name: path.read_bytes() for path in folder.iterdir()}
    with files_of_at_most(100):
        said = splitbrain(*command.split(), "--json", store=store)
    assert refused(said).endswith(f"{name} can't be written: File too large\n")
    assert old[name]
    assert said.document["error"] == said.err.strip()
    assert {path.name: path.read_bytes() for path in folder.iterdir()} == old


@pytest.mark.parametrize("command", ["run", "sweep"])
def test_a_run_on_a_full_disk_leaves_no_draft(command: str, store: Path, tmp_path: Path) -> None:
    with files_of_at_most(next(store.glob("*/plan.json")).stat().st_size + 100):
        said = splitbrain(command, store.with_name("small.yaml"), "--set", "record=history", store=tmp_path)
    assert (said.code in (2, 3), "File too large" in said.err) == (True, True)
    assert list(tmp_path.glob("*/plan.json"))
    assert [path.name for path in tmp_path.rglob(".*") if path.name not in (".index", ".groups")] == []


@pytest.mark.costly
@pytest.mark.parametrize("form", ["edn", "csv"])
def test_a_pipe_gets_what_a_file_gets(form: str, store: Path, folder: Path) -> None:
    reader, writer = os.pipe()
    for out in ("out.txt", f"/dev/fd/{writer}"):
        assert splitbrain("export", "@last", "--to", form, "--out", out, store=store).code == 0
    os.close(writer)
    with open(reader, "rb") as pipe:
        assert pipe.read() == (folder / "out.txt").read_bytes()


def test_two_exports_to_one_file_both_succeed(store: Path, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    answer = query._run_query

    def with_another_export(*args: Any, **more: Any) -> Any:
        count = answer(*args, **more)
        monkeypatch.setattr(query, "_run_query", answer)
        assert query.write(store, "SELECT 2 AS n", folder / "out.txt", form="csv", runs=[]) == 1
        return count

    monkeypatch.setattr(query, "_run_query", with_another_export)
    assert query.write(store, "SELECT 1 AS n", folder / "out.txt", form="csv", runs=[]) == 1
    assert {path.name: path.read_text() for path in folder.iterdir()} == {"out.txt": "n\n1\n"}


def test_ctrl_c_ends_a_long_query_and_leaves_the_old_file(
    store: Path, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def ctrl_c(*_: object) -> None:
        monkeypatch.setattr(query, "wait", wait)
        raise KeyboardInterrupt

    monkeypatch.setattr(query, "wait", ctrl_c)
    write(folder, "old,table\n", "out.txt")
    endless = "SELECT sum(hash(range)) FROM range(1_000_000_000_000)"
    assert splitbrain("export", "--to", "csv", "--sql", endless, "--out", "out.txt", store=store).code == 130
    assert {path.name: path.read_text() for path in folder.iterdir()} == {"out.txt": "old,table\n"}


def test_a_link_that_came_with_a_run_directs_no_page_elsewhere(store: Path, folder: Path) -> None:
    run = shutil.copytree(next(store.glob("2*")), folder / "run")
    (run / "report.html").symlink_to(write(folder, "old", "out.txt"))
    assert splitbrain("report", run).code == 0
    assert ((folder / "out.txt").read_text(), (run / "report.html").is_symlink()) == ("old", False)


def test_gc_removes_the_drafts_of_killed_processes_and_no_others(store: Path, tmp_path: Path) -> None:
    copy = shutil.copytree(store, tmp_path / "runs")
    (copy / "hunts").mkdir()
    places = [copy, copy / "hunts", next(copy.glob("2*"))]
    for place in places:
        os.utime(write(place, "", DRAFTS.replace("*", "killed")), (0, 0))
    in_use = {write(place, "", DRAFTS.replace("*", "in-use")) for place in places}
    assert len(splitbrain("gc", "--yes", "--json", store=copy).document["removed"]) == len(places)
    assert set(copy.rglob(DRAFTS)) == in_use

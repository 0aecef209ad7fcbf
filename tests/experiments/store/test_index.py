"""The index of a store: as fast as a file, as right as the folders."""

import fcntl
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.stores.made_store import make_run, settle
from support.waiting import PATIENCE_S

from splitbrain.experiments.results.store import StoreError, index, marks
from splitbrain.experiments.results.store.index import INDEX, LOCK, PLAN, SUMMARY, Entry, entries

ROOT = Path(__file__).resolve().parents[3]


@pytest.fixture
def store(tmp_path: Path) -> Path:
    """Three runs that nobody has touched for years, and their index."""
    for number in range(3):
        settle(make_run(tmp_path / "runs", number))
    entries(tmp_path / "runs")
    return tmp_path / "runs"


def seen(store: Path) -> dict[str, Entry]:
    return {entry.folder: entry for entry in entries(store)}


def fresh(store: Path) -> dict[str, Entry]:
    """What the folders say without any index."""
    (store / INDEX).unlink(missing_ok=True)
    return seen(store)


def reads(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The folders that are read from here on."""
    read: list[str] = []
    real = index.entry_of
    monkeypatch.setattr(index, "entry_of", lambda folder: (read.append(Path(folder).name), real(folder))[1])
    return read


def test_a_second_look_reads_no_folder(store: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    read = reads(monkeypatch)
    assert len(entries(store)) == 3
    assert read == []


def test_a_folder_that_changed_a_moment_ago_is_read_again(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """It may change once more within the same tick of the clock that stamps files."""
    folder = make_run(tmp_path, 0)
    entries(tmp_path)
    read = reads(monkeypatch)
    entries(tmp_path)
    assert read == [folder.name]


CHANGES: dict[str, Callable[[Path, Path], object]] = {
    "a run is added": lambda store, _: make_run(store, 9),
    "a run is removed": lambda _, folder: shutil.rmtree(folder),
    "a run is tagged": lambda _, folder: marks.tag(folder, add=("main",)),
    "a run gets a note": lambda _, folder: marks.note(folder, "so so"),
    "a summary is written over in place": lambda _, folder: (folder / SUMMARY).write_text(
        (folder / SUMMARY).read_text().replace('"ok":true', '"ok":false')
    ),
    "a plan is edited": lambda _, folder: (folder / PLAN).write_text(
        (folder / PLAN).read_text().replace("made-up", "other")
    ),
    "a summary goes": lambda _, folder: (folder / SUMMARY).unlink(),
    "a summary breaks": lambda _, folder: (folder / SUMMARY).write_text("{"),
    "a plan breaks": lambda _, folder: (folder / PLAN).write_text("nonsense"),
    "a plan is of a later format": lambda _, folder: (folder / PLAN).write_text(
        (folder / PLAN).read_text().replace('"format":1', '"format":99')
    ),
    "a folder is renamed": lambda _, folder: folder.rename(folder.with_name("mine")),
    "the index is deleted": lambda store, _: (store / INDEX).unlink(),
    "the index is cut off": lambda store, _: (store / INDEX).write_bytes((store / INDEX).read_bytes()[:-10]),
    "the index is another file": lambda store, _: (store / INDEX).write_bytes(b"\x01" + os.urandom(500)),
    "the index is empty": lambda store, _: (store / INDEX).write_bytes(b""),
    "the index is a folder": lambda store, _: ((store / INDEX).unlink(), (store / INDEX).mkdir()),
    "a byte of the index turns": lambda store, _: (store / INDEX).write_bytes(
        bytes(byte ^ (place == 60) for place, byte in enumerate((store / INDEX).read_bytes()))
    ),
}


@pytest.mark.costly
@pytest.mark.parametrize("change", CHANGES)
def test_whatever_happens_the_index_says_what_the_folders_say(store: Path, tmp_path: Path, change: str) -> None:
    before = seen(store)
    folder = sorted(path for path in store.iterdir() if path.is_dir())[1]
    CHANGES[change](store, folder)
    after = seen(store)
    shutil.copytree(store, tmp_path / "copy", ignore=shutil.ignore_patterns(INDEX))
    anew = seen(tmp_path / "copy")
    assert {name: _said(entry) for name, entry in after.items()} == {name: _said(entry) for name, entry in anew.items()}
    assert (after == before) is change.startswith(("the index", "a byte"))


def _said(entry: Entry) -> object:
    """An entry without the path that a problem names."""
    return [getattr(entry, name) for name in Entry.__struct_fields__ if name != "problem"] + [bool(entry.problem)]


@given(st.binary(max_size=200))
def test_no_bytes_in_the_place_of_the_index_do_harm(tmp_path_factory: pytest.TempPathFactory, data: bytes) -> None:
    store = tmp_path_factory.mktemp("s")
    make_run(store, 1)
    (store / INDEX).write_bytes(index._head(data) + data)  # with the right checksum
    assert [entry.run for entry in entries(store)] == ["00000001"]


def test_a_run_is_running_while_its_lock_is_held_whatever_the_index_says(store: Path) -> None:
    folder = make_run(store, 5, ended=False)
    settle(folder)
    states = []
    with (folder / LOCK).open("w") as lock:
        settle(folder)
        for locked in (True, False, True):
            fcntl.flock(lock, fcntl.LOCK_EX if locked else fcntl.LOCK_UN)
            states.append(seen(store)[folder.name].state)
    assert states == ["running", "cut off", "running"]


def test_a_store_that_nobody_may_write_to_is_listed_all_the_same(store: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (store / INDEX).unlink()

    def refuse(*_: object) -> None:
        raise PermissionError("read-only")

    monkeypatch.setattr(Path, "write_bytes", refuse)
    assert len(entries(store)) == 3
    assert not (store / INDEX).exists()


def test_no_store_is_an_empty_store_and_a_file_is_none(tmp_path: Path) -> None:
    assert entries(tmp_path / "none") == []
    (tmp_path / "file").touch()
    with pytest.raises(StoreError, match="can't be read"):
        entries(tmp_path / "file")


def test_drafts_and_other_folders_are_no_runs(store: Path) -> None:
    (store / "notes").mkdir()
    make_run(store, 7).rename(store / ".20231114-000007-made-up-00000007")
    assert len(entries(store)) == 3


LOOKS = """
import sys
from pathlib import Path
from splitbrain.experiments.results.store import marks
from splitbrain.experiments.results.store.index import entries
store, tag = Path(sys.argv[1]), sys.argv[2]
for _ in range(25):
    rows = entries(store)
    assert len(rows) == 40, len(rows)
    for row in rows[:4]:
        marks.tag(store / row.folder, add=(tag,))
print("done")
"""


@pytest.mark.costly
def test_processes_that_list_and_tag_one_store_at_once_lose_nothing(tmp_path: Path) -> None:
    for number in range(40):
        make_run(tmp_path, number)
    children = [
        subprocess.Popen([sys.executable, "-c", LOOKS, str(tmp_path), f"t{number}"], cwd=ROOT, stdout=subprocess.PIPE)
        for number in range(3)
    ]
    assert [child.communicate(timeout=PATIENCE_S)[0] for child in children] == [b"done\n"] * 3
    assert [entry.tags for entry in entries(tmp_path)] == [("t0", "t1", "t2")] * 4 + [()] * 36
    assert [path.name for path in tmp_path.iterdir() if path.name.startswith(".")] == [INDEX]


@pytest.mark.costly
def test_a_store_brought_from_another_machine_works(store: Path, tmp_path: Path) -> None:
    """Neither the index nor a summary's own path is relied on."""
    there = tmp_path / "elsewhere" / "runs"
    shutil.copytree(store, there)
    shutil.rmtree(store)
    assert [entry.run for entry in entries(there)] == ["00000000", "00000001", "00000002"]
    said = subprocess.run(
        [sys.executable, "-m", "splitbrain", "show", "@last", "--json", "--store", str(there)],
        capture_output=True, text=True, check=True, timeout=PATIENCE_S,
    )  # fmt: skip
    assert json.loads(said.stdout)["dir"] == str(there / "20231114-000002-made-up-00000002")


def test_listing_reads_a_new_folder_once_and_no_other(store: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """This is why listing is fast; `splitbrain bench store` has the times of 10,000 runs."""
    read, opened = index.entry_of, list[str]()

    def counted(folder: str) -> Entry:
        opened.append(Path(folder).name)
        return read(folder)

    monkeypatch.setattr(index, "entry_of", counted)
    assert (len(entries(store)), opened) == (3, [])
    settle(make_run(store, 3))
    entries(store)
    listed = entries(store)
    assert (len(listed), opened) == (4, [listed[-1].folder])

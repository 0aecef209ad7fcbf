"""Which changes a snapshot of input files notices, in a small folder and beyond its limits."""

import os
import subprocess
import sys
import time

import pytest

from splitbrain.experiments.results.store import input_files
from splitbrain.experiments.results.store.input_files import changed_since, snapshot_of
from splitbrain.experiments.results.store.inputs import Build, keep_inputs, note_edits, standing, this_build

TICK_S = 0.011  # of the clock that dates files
DEEP = "data/runs/.deep"


def put(path, text="1"):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def keeping_size_and_date(path):
    status = path.stat()
    path.write_text("2")
    os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))


EDITS = {
    "edit": keeping_size_and_date,
    "remove": os.remove,
    "rename": lambda path: path.rename(path.with_name("other")),
    "add": lambda path: put(path.with_name("other")),
}


@pytest.fixture
def take(tmp_path):
    for name in ("a", "b", "data/c", "data/d", DEEP):
        put(tmp_path / name)
    os.mkfifo(tmp_path / "pipe")
    (tmp_path / "circle").symlink_to(tmp_path)
    (tmp_path / "nowhere").symlink_to("nowhere")
    return lambda: snapshot_of([tmp_path], [], tmp_path / "store")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("edit", EDITS)
@pytest.mark.parametrize("name", ["a", DEEP])
@pytest.mark.parametrize("limits", [{}, {"MOST_LISTED": 0}, {"MOST_LISTED": 3}, {"MOST_HASHED_BYTES": 0}], ids=str)
def test_every_edit_is_noticed(take, tmp_path, monkeypatch, edit, name, limits):
    for limit, value in limits.items():
        monkeypatch.setattr(input_files, limit, value)
    before = take()
    assert len(before.hashes) <= input_files.MOST_LISTED + 1
    assert not changed_since(before, take(), tmp_path / "store")
    time.sleep(TICK_S)
    EDITS[edit](tmp_path / name)
    changed = changed_since(before, take(), tmp_path / "store")
    assert changed == [str(tmp_path / name)] if edit == "edit" else changed


def test_stores_caches_and_the_same_content_change_nothing(take, tmp_path):
    before = take()
    for name in (
        "a",
        "__pycache__/a.pyc",
        ".git/HEAD",
        "store/found/a.yaml",
        "b2/20260101-120000-a-01234567/plan.json",
    ):
        put(tmp_path / name)
    assert not changed_since(before, take(), tmp_path / "store")


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_redirections_and_tee_are_outputs(tmp_path):
    code = "from splitbrain.experiments.results.store.output_files import *; print(*output_files())"
    script = '(until [ -e log ]; do sleep 0.01; done; "$0" -c "$1") 2> errors | tee log'
    printed = subprocess.check_output(["sh", "-c", script, sys.executable, code], cwd=tmp_path, text=True)
    assert {str(tmp_path / "log"), str(tmp_path / "errors")} <= set(printed.split())


def test_an_edit_during_the_runs_counts_though_it_was_undone(take, tmp_path):
    store = tmp_path / "store"
    if sys.platform == "linux":
        put(tmp_path / os.fsdecode(b"not UTF-8: \xff"))
    keep_inputs(store, "g", take())
    note_edits(store, "g")
    assert standing(store, "g", take(), builds=[this_build()], is_finished=False) == (True, "")
    time.sleep(TICK_S)
    put(tmp_path / DEEP, "2")
    note_edits(store, "g")
    put(tmp_path / DEEP)
    assert standing(store, "g", take(), builds=[this_build()], is_finished=False) == (False, f"{DEEP} changed")


def test_work_of_another_release_or_without_a_record_of_its_inputs_does_not_stand(take, tmp_path):
    def stands(build, inputs, is_finished=False):
        return standing(tmp_path / "store", "g", inputs, builds=[build], is_finished=is_finished).stands

    assert not stands(Build("0.1", ""), take())
    assert not stands(Build("0.1", ""), take(), is_finished=True)
    assert not stands(this_build(), take())
    assert not stands(this_build()._replace(sources="edited"), None)

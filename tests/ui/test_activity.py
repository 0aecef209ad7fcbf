"""Progress is true: it grows while a command works, and ends with its process."""

import os
import re
import signal

import pytest
from support.command import LONG, ended, splitbrain, start, write
from support.waiting import until

from splitbrain.experiments.results.store import removal
from splitbrain.experiments.results.store.activity import PREFIX, Activity, activities, published

HUNT = Activity(kind="hunt", name="h", total=9)


@pytest.mark.costly
def test_a_sweep_shows_its_progress_until_it_is_killed(client_of, tmp_path):
    store = tmp_path / "runs"
    client = client_of(store)
    process = start("sweep", write(tmp_path, LONG), "--over", "duration=2s,3000s", store=store)
    try:
        until(lambda: re.search(r"1 of 2 runs.*[1-9][\d.]* s of 3,000 s", client.get("/activity").text))
    finally:
        os.killpg(process.pid, signal.SIGKILL)
        ended(process)
    until(lambda: "Nothing is running" in client.get("/activity").text)
    assert [(one.kind, one.done, one.state) for one in activities(store)] == [("sweep", 1, "killed")]
    assert client.get("/activity").text.count("<li><h3>") == 1
    assert "has no complete run" in client.get("/compare").text


@pytest.mark.costly
def test_a_hunt_leaves_its_result_and_its_finding(client_of, swept_once, tmp_path):
    file = write(tmp_path, re.sub("expect:.*", "", next(swept_once.glob("*.yaml")).read_text()))
    splitbrain("hunt", file, "--variant", "dynamo", "--until-found", "--shrink", 0, "--jobs", 1, store=tmp_path)
    assert [(one.state, one.failed) for one in activities(tmp_path)] == [("finished", 1)]
    assert "linearizable failed" in client_of(tmp_path).get("/findings").text


def test_a_hunt_without_findings_is_not_shown_as_passed(client_of, tmp_path):
    with published(tmp_path, HUNT, keep=True) as update:
        update(state="finished")
    assert 'class="word">ended' in client_of(tmp_path).get("/activity").text


@pytest.mark.slow
def test_a_batch_that_ends_leaves_no_file(swept_once):
    assert not list(swept_once.glob(f"{PREFIX}*"))


def test_an_error_is_recorded_and_gc_takes_only_ended_work(tmp_path, monkeypatch):
    monkeypatch.setattr(removal, "ABANDONED_NS", -(10**12))
    with pytest.raises(KeyError), published(tmp_path, HUNT, keep=True):
        raise KeyError
    failed = list(tmp_path.iterdir())
    with published(tmp_path, HUNT):
        assert {one.state for one in activities(tmp_path)} == {"running", "failed"}
        assert [one.path for one in removal.unneeded(tmp_path, [])] == failed


def test_damaged_progress_is_not_shown(tmp_path):
    with published(tmp_path, HUNT):
        [path] = tmp_path.iterdir()
        path.write_text(path.read_text().replace('"total":9', '"total":8'))
        assert activities(tmp_path) == []

"""A stored run is upgraded in memory, and only if its reader needs that."""

import pickle
import shutil

import pytest
from msgspec.structs import replace
from support.command import splitbrain as called
from support.releases import RELEASED, RELEASES

import splitbrain
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import tables
from splitbrain.experiments.results.store.harms import VERSION
from splitbrain.experiments.results.store.recorded import recording_of
from splitbrain.experiments.results.upgrade import summary as upgrade
from splitbrain.experiments.results.upgrade.recording import WITH_COVERAGE, WITH_LONGEST_WAITS, timeouts_ns


def copy_of_run(release, store):
    """A run of Raft under faults, alone in a new store."""
    original = min((RELEASED / release / "store").glob("2*-released-raft-*"))
    return shutil.copytree(original, store / original.name)


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("release", RELEASES)
def test_a_run_opens_in_todays_format_and_its_files_stay_as_they_were(release, tmp_path):
    store = tmp_path / "runs"
    folder = copy_of_run(release, store)
    before = contents(folder)
    summary = open_run(folder).summary
    assert (summary.impact.version, "downtime_ms" in summary.metrics, bool(summary.users)) == (VERSION, True, True)
    for words in (
        ["list"],
        ["show", "@last"],
        ["check", "@last"],
        ["report", "@last", "--out", tmp_path / "page.html"],
        ["export", "@last", "--to", "jsonl"],
        ["sql", "SELECT count(*) FROM history"],
    ):
        assert called(*words, store=store).code in (0, 1), words  # 1: a check is not passed
    assert contents(folder) == before


def test_only_what_shows_a_runs_metrics_reads_its_history(tmp_path, monkeypatch):
    folder = copy_of_run(RELEASES[0], tmp_path)
    monkeypatch.setattr(upgrade, "upgraded_summary", None)
    assert called("check", "@last", store=tmp_path).code == 0
    monkeypatch.setattr(tables, "read_history", None)
    assert called("list", "groups", store=tmp_path).code == 0
    assert called("sql", "SELECT * FROM settings", store=tmp_path).code == 0
    (run,) = splitbrain.load_runs(folder.name, store=tmp_path).runs
    assert run.ok


def test_a_copy_for_another_process_has_both_summaries(tmp_path):
    run = open_run(copy_of_run(RELEASES[0], tmp_path))
    summary = run.summary
    copy = pickle.loads(pickle.dumps(run))
    assert (copy.summary, copy.stored_summary) == (summary, run.stored_summary)
    assert copy.stored_summary.impact is None


@pytest.mark.parametrize("revision", [WITH_COVERAGE - 1, WITH_COVERAGE, WITH_LONGEST_WAITS])
def test_a_recording_is_checked_by_the_rules_of_its_revision(revision, tmp_path, monkeypatch):
    run = open_run(copy_of_run(RELEASES[-1], tmp_path))
    monkeypatch.setattr(Raft, "longest_wait_ns", classmethod(lambda cls, settings: 1))
    recording = recording_of(replace(run, plan=replace(run.plan, revision=revision)))
    (service,) = recording.known_of.values()
    guessed_ns = max(timeouts_ns(run.plan.system.settings))
    assert service.longest_timeout_ns == (1 if revision == WITH_LONGEST_WAITS else guessed_ns)
    assert recording.needs_coverage is (revision >= WITH_COVERAGE)

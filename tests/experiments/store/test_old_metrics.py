"""Every reader gives a run of an earlier release today's metrics, and measures it only once and only if it must."""

import csv
import json
import shutil

import pytest
from support.command import splitbrain as called
from support.releases import RELEASED
from support.stores.made_store import settle

import splitbrain
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import other_releases
from splitbrain.experiments.results.store.cache_files import CACHE
from splitbrain.experiments.results.store.index import INDEX
from splitbrain.experiments.text.progress_line import ERASE_LINE, with_progress

RAFT, DYNAMO = "50816dcd", "93c274a1"
FAILED = 3  # of the run of Raft, whose release stored 0, because their outcomes are unknown


def copy_of(run, store):
    (folder,) = RELEASED.glob(f"*/store/*-{run}")
    copy = shutil.copytree(folder, store / folder.name)
    settle(copy)
    return copy


@pytest.fixture
def store(tmp_path):
    return copy_of(RAFT, tmp_path / "runs").parent


@pytest.fixture
def measured(monkeypatch):
    """The id of each run whose recording is measured."""
    runs, measure = [], other_releases._measure

    def counting(folder):
        runs.append(folder.name.rpartition("-")[2])
        return measure(folder)

    monkeypatch.setattr(other_releases, "_measure", counting)
    return runs


def listed(store, *words):
    return called("list", *words, "--json", store=store).document["runs"]


def selected(store, sql):
    return float(called("sql", sql, store=store).out.split()[-1])


def exported(store):
    file = store.parent / "runs.csv"
    called("export", "--to", "csv", "--table", "runs", "--out", file, store=store)
    (row,) = csv.DictReader(file.read_text().splitlines())
    return float(row["failed"])


READERS = {
    "list": lambda store: listed(store)[0]["metrics"]["failed"],
    "runs": lambda store: selected(store, "SELECT failed FROM runs"),
    "metrics": lambda store: selected(store, "SELECT value FROM metrics WHERE metric = 'failed'"),
    "export": exported,
    "show": lambda store: called("show", RAFT, "--json", store=store).document["metrics"]["failed"],
    "run": lambda store: splitbrain.load_run(RAFT, store=store).metrics["failed"],
    "rows": lambda store: splitbrain.load_runs(RAFT, store=store).metrics()[0]["failed"],
    "views": lambda store: open_run(next(store.glob("2*"))).summary.metrics["failed"],
}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("read", READERS.values(), ids=READERS)
def test_each_reader_has_the_corrected_value_and_measures_once(read, store, measured):
    assert [read(store), read(store)] == [FAILED, FAILED]
    assert measured == [RAFT]


@pytest.mark.parametrize("condition", ["failed = 3", "failed[region=us-east-1a] = 1", "no_answers_ms < 1s"])
def test_a_condition_has_the_corrected_and_the_new_metrics(condition, store):
    assert [row["run"] for row in listed(store, "--where", condition)] == [RAFT]


@pytest.mark.costly
@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (["--limit", "1"], [DYNAMO]),
        (["--where", "experiment = 'released-raft'"], [RAFT]),
        (["--sort", "created", "--limit", "1"], [RAFT]),
        (["--sort", "total outage", "--limit", "1"], [RAFT, DYNAMO]),
        (["groups"], []),
    ],
)
def test_list_measures_only_the_runs_that_it_shows_or_chooses_by_a_metric(words, expected, store, measured):
    copy_of(DYNAMO, store)
    assert called("list", *words, store=store).code == 0
    assert sorted(measured) == expected


@pytest.mark.parametrize("removed", [INDEX, CACHE])
def test_the_index_and_the_cache_each_keep_the_values(removed, store, measured):
    before = listed(store)
    (store / removed).rename(store.parent / "removed")
    assert (listed(store), measured) == (before, [RAFT])


def test_a_run_without_its_recording_lacks_the_corrected_metrics_until_it_is_repaired(store):
    (history,) = store.glob("*/history.parquet")
    content = history.read_bytes()
    history.write_bytes(b"damaged")
    run = splitbrain.load_run(RAFT, store=store)
    for metrics in (run.metrics, listed(store)[0]["metrics"]):
        assert (metrics["unknown_outcomes"], metrics.keys() & {"operations", "failed", "availability"}) == (3, set())
    assert run.ok
    assert "history.parquet is damaged" in run.stored.summary.no_value["failed"]
    history.write_bytes(content)
    assert listed(store)[0]["metrics"]["failed"] == FAILED


def test_a_run_without_its_recording_meets_no_limit_on_a_percentile(store):
    (history,) = store.glob("*/history.parquet")
    history.write_bytes(b"damaged")
    copy_of(DYNAMO, store)
    assert RAFT not in [row["run"] for row in listed(store, "--where", "latency_p99_ms < 1h")]


def test_the_downtime_of_a_function_is_measured_again(store):
    (folder,) = store.glob("2*")
    stored, name = open_run(folder).stored_summary, "downtime_ms[op=write]"
    stored.metrics.update({name: -1, "downtime_ms": -1})
    metrics = other_releases.corrected(folder, stored).metrics
    assert (metrics[name], metrics["downtime_ms"]) == (other_releases.measured_today(folder).metrics[name], -1)


def test_a_group_has_the_corrected_values(tmp_path):
    folders = [copy_of(run, tmp_path) for run in ("0b9f8db1", "8d56dad1", "da7574de", "f2a5cd0a")]
    shown = called("show", "@last-group", "--json", store=tmp_path).document["runs"]
    assert {run["run"]: run["metrics"] for run in shown} == {
        run.origin.run: run.metrics for run in map(open_run, folders)
    }
    assert all(run["metrics"]["no_answers_ms"] for run in shown)


def test_a_stored_value_with_the_name_of_a_new_metric_stays(store):
    (folder,) = store.glob("2*")
    stored = open_run(folder).stored_summary
    stored.metrics["no_answers_ms"] = 7
    assert other_releases.corrected(folder, stored).metrics["no_answers_ms"] == 7


def test_the_results_of_checks_and_expectations_stay_as_stored(store):
    (file,) = store.glob("*/summary.json")
    stored, shown = json.loads(file.read_text()), called("show", RAFT, "--json", store=store).document
    assert (shown["ok"], shown["expect"], shown["verdicts"]) == (stored["ok"], stored["expect"], stored["verdicts"])


def test_reads_of_the_last_write_are_not_stale(tmp_path):
    run = splitbrain.load_run(copy_of("e79973d6", tmp_path))
    assert (run.stored.stored_summary.metrics["stale_reads_share"] > 0.7, run.metrics["stale_reads_share"]) == (True, 0)


@pytest.mark.parametrize(("is_terminal", "expected"), [(True, ["", "work: 1 of 2", "work: 2 of 2", ""]), (False, [""])])
def test_only_a_terminal_shows_the_progress(is_terminal, expected, capsys, monkeypatch):
    monkeypatch.setattr("sys.stderr.isatty", lambda: is_terminal)
    assert list(with_progress("ab", "work")) == ["a", "b"]
    assert capsys.readouterr().err.split(ERASE_LINE) == expected

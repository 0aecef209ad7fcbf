"""Options and variables that no example uses: each has the effect that its help states."""

import webbrowser
from pathlib import Path

import pytest
from support.command import SMALL, TWO, refused, splitbrain, write
from support.outside.grafana_fake import TOKEN, FakeGrafana, serving
from support.stores.listing import runs

from splitbrain.benchmarks import sim_scale

pytestmark = pytest.mark.costly

SURGE = """\
name: surge
services: {shop: {api: {request: 20ms, cores: 1, workers: 1}}}
workload: {calls: {clients: 50, rate: 10/s, mix: {read: 100%}, timeout: 200ms}}
duration: 3s
chaos: [{at: 500ms, surge: {factor: 2}, for: 200ms}]
"""


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("rare")
    file = write(folder, TWO.replace("repeat: 2", "record: messages"))
    assert splitbrain("run", file, store=folder / "runs").code == 0
    return folder / "runs"


def test_compare_shows_more_metrics_with_all_and_those_with_labels_too_with_labels(store):
    def shown(*options: str) -> set[str]:
        rows = splitbrain("compare", "@last-group", "--json", *options, store=store).document["metrics"]
        return {row["name"] for row in rows if row["shown"]}

    usual, every, labelled = shown(), shown("--all"), shown("--labels")
    assert usual < every < labelled
    assert all("[" in name for name in labelled - every)
    of_one = {name for name in labelled if name.partition("[")[0] == "latency_p50_ms"}
    assert shown("--labels", "--metric", "latency_p50_ms") == of_one > {"latency_p50_ms"}


@pytest.mark.slow
@pytest.mark.parametrize("command", ["trace", "prometheus", "why"])
def test_store_wins_over_the_variable(command, store, tmp_path):
    refused(splitbrain(command, "@last", store=tmp_path))
    assert splitbrain(command, "@last", "--store", store, store=tmp_path).code == 0


def test_size_reads_the_runs_of_its_store(tmp_path):
    sums = "size: {given: {rate: 50/s}, sums: {done: {sum: rate, measured: throughput_ops_s}}, run: {rate: 50/s}}\n"
    file = write(tmp_path, SMALL + sums)
    splitbrain("run", file, store=tmp_path / "s")
    asked = splitbrain("size", file, "--json", "--store", tmp_path / "s", store=tmp_path / "other").document
    assert asked == splitbrain("size", file, "--json", store=tmp_path / "s").document
    assert asked != splitbrain("size", file, "--json", store=tmp_path / "other").document


@pytest.mark.slow
def test_a_mystery_is_kept_in_its_store(tmp_path):
    assert splitbrain("mystery", "--store", tmp_path / "s", store=tmp_path / "other").code == 0
    assert list((tmp_path / "s" / "mysteries").iterdir())
    assert not (tmp_path / "other").exists()


def test_a_sweep_begins_with_its_seed(tmp_path):
    grid = ("--over", "cluster.nodes=3", "--seed", 7, "--seeds", 2)
    splitbrain("sweep", write(tmp_path), *grid, store=tmp_path / "s")
    assert {run.plan.seed for run in runs(tmp_path / "s")} == {7, 8}


@pytest.mark.slow
def test_tip_opens_the_page_in_its_store(tmp_path, monkeypatch):
    opened: list[str] = []
    monkeypatch.setattr(webbrowser, "open", opened.append)
    options = ("--seeds", 1, "--open", "--store", tmp_path / "s")
    splitbrain("tip", write(tmp_path, SURGE), *options, store=tmp_path / "other")
    assert opened == [(tmp_path / "s" / "tip-surge.html").as_uri()]


def test_bench_with_scale_measures_growth_where_it_can(monkeypatch):
    monkeypatch.setattr(sim_scale, "scale", lambda _: {"growth": 2.0})
    assert splitbrain("bench", "sim", "--scale", "--json").document["figures"] == {"growth": 2.0}
    assert "has no --scale" in refused(splitbrain("bench", "raft", "--scale"))


def test_calibrate_answers_in_json(tmp_path):
    assert "can't be written" in splitbrain("calibrate", tmp_path, "--json").document["error"]


def test_grafana_takes_its_url_from_the_variable(store, monkeypatch):
    with serving(FakeGrafana()) as url:
        monkeypatch.setenv("GRAFANA_URL", url)
        assert splitbrain("grafana", "push", "@last", "--token", TOKEN, store=store).code == 0

"""A recorded run in a real Prometheus: what it answers is what the run's own metrics say."""

import re
import shutil
from collections.abc import Iterator
from itertools import product
from pathlib import Path
from typing import NamedTuple

import pytest
from support.command import splitbrain, write
from support.outside.real_prometheus import Prometheus, backfill, prometheus
from support.releases import RELEASED

import splitbrain as door
from splitbrain.experiments.results.meters.families import FAMILIES
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import StoredRun, load_recording
from splitbrain.experiments.views.exporters.openmetrics import braces

FILE = """\
name: watched
description: Two crashes and a partition.
cluster: {regions: {us-east-1: 2, eu-west-1: 1}, cpu: {message: 1ms}}
system: raft
workload: {register: {rate: 50/s, clients: 4, timeout: 500ms}}
duration: 12s
chaos:
  - {at: 3s, crash: {nodes: leader}, for: 2s}
  - {at: 7s, partition: {isolate: leader}, for: 2s}
"""


class Backfilled(NamedTuple):
    server: Prometheus
    run: StoredRun
    text: str
    start_s: float
    end_s: float


@pytest.fixture(scope="module")
def backfilled(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Backfilled]:
    folder = tmp_path_factory.mktemp("prometheus")
    (folder / "watched.yaml").write_text(FILE)
    splitbrain("run", folder / "watched.yaml", store=folder / "runs")
    assert splitbrain("prometheus", "@last", "--out", folder / "run.om", store=folder / "runs").code == 0
    backfill(folder / "run.om", folder / "data")
    run = find_run(folder / "runs", "@last")
    start_s = run.origin.created_ns / 1e9
    end_s = start_s + load_recording(run.path).end_ns / 1e9
    with prometheus(folder / "data") as server:
        yield Backfilled(server, run, (folder / "run.om").read_text(), start_s, end_s)


def test_prometheus_counts_the_operations_that_the_run_counts(backfilled: Backfilled) -> None:
    assert backfilled.run.summary is not None
    metrics = backfilled.run.summary.metrics
    counted = backfilled.server.values("sum by (outcome) (splitbrain_operations_total)", at_s=backfilled.end_s + 1)
    by_outcome = {"ok": metrics["ok"], "info": metrics["unknown_outcomes"]}
    by_outcome["fail"] = metrics["operations"] - metrics["unsent"] - sum(by_outcome.values())
    assert counted == {f"outcome={outcome}": count for outcome, count in by_outcome.items() if count}


def test_a_percentile_by_prometheus_is_within_a_bucket_of_the_runs_own(backfilled: Backfilled) -> None:
    assert backfilled.run.summary is not None
    query = "histogram_quantile(0.5, sum by (le) (splitbrain_operation_latency_seconds_bucket))"
    (median_s,) = backfilled.server.values(query, at_s=backfilled.end_s + 1).values()
    assert 0.5 <= median_s * 1000 / backfilled.run.summary.metrics["latency_p50_ms"] <= 2


def test_a_crashed_node_is_down_in_prometheus_while_it_was_down_in_the_run(backfilled: Backfilled) -> None:
    down = backfilled.server.values("splitbrain_node_up == 0", at_s=backfilled.start_s + 4.5)
    assert len(down) == 1
    assert backfilled.server.values("splitbrain_node_up == 0", at_s=backfilled.start_s + 6.5) == {}
    active = backfilled.server.values("splitbrain_faults_active == 1", at_s=backfilled.start_s + 4.5)
    assert list(active) == [f"fault=crash,run={backfilled.run.origin.run}"]


def test_at_most_one_node_leads_in_any_second_without_a_fault(backfilled: Backfilled) -> None:
    query = 'sum(splitbrain_node_role{role="leader"})'
    (leaders,) = backfilled.server.values(query, at_s=backfilled.start_s + 2.5).values()
    assert leaders == 1


def test_timestamps_of_a_series_grow_and_begin_at_the_runs_start(backfilled: Backfilled) -> None:
    last: dict[str, float] = {}
    for line in backfilled.text.splitlines():
        if line.startswith("#"):
            continue
        name, _, stamp = line.rpartition(" ")
        series = name.rpartition(" ")[0]
        assert float(stamp) > last.get(series, backfilled.start_s - 0.001)
        last[series] = float(stamp)
    assert max(last.values()) == pytest.approx(backfilled.end_s, abs=0.002)


def test_the_metrics_of_a_family_stand_together(backfilled: Backfilled) -> None:
    headers = re.findall(r"^# TYPE (\S+)", backfilled.text, re.MULTILINE)
    assert len(headers) == len(set(headers))
    assert backfilled.text.endswith("# EOF\n")


@pytest.mark.costly
def test_a_group_becomes_one_file_in_which_each_run_has_its_label(tmp_path: Path) -> None:
    splitbrain("run", write(tmp_path), "--repeat", 2, store=tmp_path / "runs")
    told = splitbrain("prometheus", "@last-group", "--out", tmp_path / "g.om", "--json", store=tmp_path / "runs")
    assert told.document["samples"] > 0
    text = (tmp_path / "g.om").read_text()
    assert {f'run="{run}"' for run in told.document["runs"]} == set(re.findall(r'run="\w+"', text))
    backfill(tmp_path / "g.om", tmp_path / "data")


@pytest.mark.costly
def test_the_last_3_hours_are_left_to_a_prometheus_that_scrapes(tmp_path: Path) -> None:
    splitbrain("run", write(tmp_path), store=tmp_path / "runs")
    command = ("prometheus", "@last", "--out", tmp_path / "g.om")
    document = splitbrain(*command, "--json", store=tmp_path / "runs").document
    assert document["safe_from_ns"] - document["end_ns"] == 3 * 3600 * 10**9
    assert "if that Prometheus scrapes, wait until" in splitbrain(*command, store=tmp_path / "runs").out


@pytest.mark.parametrize(
    ("value", "label"),
    [('a"b\\c\n', r'"a\"b\\c\n"'), ("\x1b[31mred", r'"\\x1b[31mred"'), ("Malmö", '"Malmö"')],
)
def test_a_label_ends_where_it_ends_and_steers_no_terminal(value: str, label: str) -> None:
    assert braces((("region", value),)) == f"{{region={label}}}"


def test_labels_that_differ_stay_different() -> None:
    pieces = ("\\", "\x1b", "x1b", "x5c", "\r", "r", "\n", "n", "\u2028", "u2028")
    texts = {"".join(some) for some in product(pieces, repeat=3)}
    assert len({braces((("op", text),)) for text in texts}) == len(texts)


@pytest.mark.costly
def test_what_the_samples_lack_is_counted(tmp_path: Path) -> None:
    file = """{name: lacking, system: {multi-raft: {groups: 103, replicas: 1}}, cluster: {nodes: 1}, duration: 1s,
        workload: {register: {rate: 5/s}}, repeat: 2, chaos: [{at: 400ms, pause: {nodes: n1}, for: 200ms}]}"""
    splitbrain("run", write(tmp_path, file), store=tmp_path / "runs")
    shutil.rmtree(find_run(tmp_path / "runs", "@last").path)
    for step, faults in (("1s", 1), ("500ms", 0)):
        command = ("prometheus", "@last-group", "--step", step, "--out", tmp_path / "g.om", "--json")
        said = splitbrain(*command, store=tmp_path / "runs")
        assert said.document["omitted"] == {"unfinished_operations": 0, "faults_between_samples": faults, "groups": 3}
        assert said.err.splitlines() == [f"{message} (warning)" for message in said.document["warnings"]]
        assert (len(said.document["warnings"]), "lacks 1 of its 2 runs" in said.err) == (2 + faults, True)


def test_a_step_that_is_none_is_refused(tmp_path: Path) -> None:
    splitbrain("run", write(tmp_path), store=tmp_path / "runs")
    for step in ("soon", "0s", "1us"):
        refused = splitbrain("prometheus", "@last", "--step", step, store=tmp_path / "runs")
        assert (refused.code, f"--step {step}" in refused.err) == (2, True)


def test_a_run_whose_own_class_is_gone_is_exported_from_its_data(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The first release kept no copy of it."""
    (stored,) = RELEASED.glob("8c98307/store/*-released-store-*")
    run = shutil.copytree(stored, tmp_path / "runs" / stored.name)
    monkeypatch.chdir(tmp_path)  # its file is named from the repository's folder on
    assert splitbrain("prometheus", run, "--out", "run.om").code == 0
    assert "splitbrain_operations_total{" in Path("run.om").read_text()


def test_the_document_names_only_metrics_that_exist() -> None:
    text = (Path(door.__file__).parents[1] / "docs/guides/prometheus.md").read_text()
    exported = {f"{family.name}_total" if family.kind == "counter" else family.name for family in FAMILIES.values()}
    named = set(re.findall(r"splitbrain_\w+", text))
    assert named
    assert named <= exported

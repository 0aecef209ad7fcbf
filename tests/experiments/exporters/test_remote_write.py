"""Finished runs, sent by remote write to a real Prometheus that also scrapes."""

import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from support.command import splitbrain, write
from support.outside.real_prometheus import Prometheus, prometheus

from splitbrain.experiments.cli.prometheus import series
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.meters.meters import Metric
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.overview.results import overview
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.live_write import LiveWriter
from splitbrain.experiments.views.exporters.openmetrics import SECOND, Series
from splitbrain.experiments.views.exporters.receiver import Receiver, TimeSeries
from splitbrain.experiments.views.exporters.remote_write import Sent, send_runs

FILE = """\
name: sent
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 50/s, clients: 4, timeout: 500ms}}
duration: 6s
check: [linearizable]
expect: ["latency_p99_ms[op=read,answered=true] < 5s", "availability > 0.1"]
chaos: [{at: 2s, crash: {nodes: all}, for: 1s}]
variants: {short: {duration: 4s}, long: {}}
"""


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Prometheus]:
    """It has a current sample, as one that scrapes does, and so refuses old ones."""
    with prometheus(tmp_path_factory.mktemp("receiver") / "data", receives=True) as running:
        Receiver(running.url).write([TimeSeries((("__name__", "up"),), [(int(time.time() * 1000), 1)])])
        yield running


@pytest.fixture(scope="module")
def runs(tmp_path_factory: pytest.TempPathFactory) -> list[StoredRun]:
    folder = tmp_path_factory.mktemp("sent")
    (folder / "sent.yaml").write_text(FILE)
    splitbrain("run", folder / "sent.yaml", store=folder / "runs")
    return find_runs(folder / "runs", "@last-group")


@pytest.fixture(scope="module")
def sent(server: Prometheus, runs: list[StoredRun]) -> Sent:
    return send_runs(Receiver(server.url), [series(run, None) for run in runs])


def last(server: Prometheus, sent: Sent, name: str, run: str, by: str = "") -> dict[str, float]:
    query = f'sum by ({by}) (last_over_time({name}{{run="{run}",push="{sent.push}"}}[1d]))'
    return server.values(query, at_s=sent.end_ns / 1e9 + 0.01)


def scheduled_operations(server: Prometheus, run: StoredRun, at_s: float) -> float:
    counters = f'{{__name__=~"splitbrain_operations(_unsent)?_total", run="{run.origin.run}"}}'
    return server.values(f"sum(last_over_time({counters}[1h]))", at_s=at_s)[""]


def hours_long(run: str, hours: float) -> Series:
    """A run whose only gauge is its minutes."""
    minutes, labels = range(int(hours * 60) + 1), (("run", run),)
    changes = {
        ("splitbrain_run_info", labels): [(0, (1.0,))],
        ("splitbrain_run_elapsed_seconds", labels): [(minute, (minute * 60.0,)) for minute in minutes],
        ("splitbrain_run_ok", labels): [(minutes[-1], (1.0,))],
    }
    return Series(0, tuple(minute * 60 * SECOND for minute in minutes), changes, 60 * SECOND)


@pytest.mark.costly
def test_runs_begin_together_and_end_by_now(server: Prometheus, sent: Sent) -> None:
    elapsed = server.values(f'splitbrain_run_elapsed_seconds{{push="{sent.push}"}}', at_s=sent.start_ns / 1e9 + 3.5)
    assert list(elapsed.values()) == [3, 3]
    assert sent.end_ns < time.time_ns()


@pytest.mark.costly
def test_a_series_ends_with_its_run(server: Prometheus, sent: Sent, runs: list[StoredRun]) -> None:
    ends_s = sorted(last(server, sent, "splitbrain_run_end_timestamp_seconds", run.origin.run)[""] for run in runs)
    assert ends_s[1] == pytest.approx(sent.end_ns / 1e9, abs=1e-4)
    running = f'splitbrain_run_elapsed_seconds{{push="{sent.push}"}}'
    assert [len(server.values(running, at_s=end_s + 0.01)) for end_s in ends_s] == [1, 0]


@pytest.mark.costly
def test_results_are_those_of_the_summary(server: Prometheus, sent: Sent, runs: list[StoredRun]) -> None:
    for run in runs:
        summary, name = run.summary, run.origin.run
        metrics = last(server, sent, "splitbrain_run_metric", name, "name")
        shown = [row.name for row in overview({"only": [Run(run.plan, summary)]}).metrics]
        assert "latency_p99_ms[op=read]" in shown
        shown = [key.replace("wait_p", "latency_p") for key in shown]  # a wait is no metric, so its latency is sent
        assert all(metrics[f"name={key}"] == summary.metrics[key] for key in (*shown, "operations"))
        assert len(metrics) < len(summary.metrics) / 2
        assert last(server, sent, "splitbrain_run_ok", name) == {"": 1}
        checks = last(server, sent, "splitbrain_check_result", name, "check,result")
        assert checks == {f"check={check},result=passed": 1 for check in summary.verdicts} != {}


@pytest.mark.costly
def test_runs_can_be_sent_again_at_once(server: Prometheus, sent: Sent, runs: list[StoredRun]) -> None:
    run = runs[0].origin.run
    again = send_runs(Receiver(server.url), [series(runs[0], None)])
    counts = [last(server, push, "splitbrain_operations_total", run)[""] for push in (sent, again)]
    assert counts[0] == counts[1] > 100


def test_a_run_of_hours_loses_its_start_with_a_warning_and_no_run_its_results(server: Prometheus) -> None:
    sent = send_runs(Receiver(server.url), [hours_long("long", 3), hours_long("short", 0.5)])
    (warning,) = sent.warnings
    assert "out_of_order_time_window" in warning
    kept = server.values('count_over_time(splitbrain_run_elapsed_seconds{run="long"}[1d])', at_s=time.time())
    assert 55 <= sum(kept.values()) <= 61
    for name in ("splitbrain_run_ok", "splitbrain_run_info"):
        assert last(server, sent, name, "long") == last(server, sent, name, "short") == {"": 1}


@pytest.mark.costly
def test_the_remedy_for_a_run_of_hours_works(tmp_path: Path) -> None:
    config = "storage: {tsdb: {out_of_order_time_window: 1d}}"
    with prometheus(tmp_path / "data", config=config, receives=True) as server:
        receiver = Receiver(server.url)
        send_runs(receiver, [hours_long("first", 0.1)])
        assert send_runs(receiver, [hours_long("long", 3)]).warnings == ()
        kept = server.values('count_over_time(splitbrain_run_elapsed_seconds{run="long"}[1d])', at_s=time.time())
    assert list(kept.values()) == [181]


def test_a_refusal_by_a_prometheus_without_a_receiver_names_the_flag(tmp_path: Path) -> None:
    with prometheus(tmp_path / "data") as server, pytest.raises(BadRequest, match="enable-remote-write-receiver"):
        send_runs(Receiver(server.url), [hours_long("refused", 0.1)])


def test_a_running_run_has_its_last_counts_and_its_results(server: Prometheus) -> None:
    labels, warnings = (("run", "live"),), []
    with LiveWriter(Receiver(server.url), warnings.append) as writer:
        for count in (5.0, 7.0, 9.0):
            writer.show([Metric("splitbrain_retries", labels, (count,))])
            time.sleep(0.005)
        writer.finish([Metric("splitbrain_run_ok", labels, (1.0,))])
    now_s, counter = time.time() + 1, 'splitbrain_retries_total{run="live",push=""}'
    assert server.values(f"max_over_time({counter}[1h]) - min_over_time({counter}[1h])", at_s=now_s) == {"run=live": 9}
    assert server.values(counter, at_s=now_s) == {}
    assert (server.values('splitbrain_run_ok{run="live"}', at_s=now_s), warnings) == ({"run=live": 1}, [])


def test_the_end_of_one_run_leaves_the_series_of_another_open(server: Prometheus) -> None:
    with LiveWriter(Receiver(server.url), pytest.fail) as writer:
        for count in (5.0, 7.0):
            for number in (0, 1):
                writer.show([Metric("splitbrain_retries", (("run", f"overlap{number}"),), (count + number,))], number)
            time.sleep(0.005)  # samples have whole milliseconds
        writer.finish([], 0)
        writer.show([Metric("splitbrain_retries", (("run", "overlap1"),), (20.0,))], 1)
    counters = 'last_over_time(splitbrain_retries_total{run=~"overlap."}[1h])'
    assert server.values(counters, at_s=time.time() + 1) == {"run=overlap0": 7, "run=overlap1": 20}


def test_a_simulated_run_is_not_sent_while_it_runs(tmp_path: Path, server: Prometheus) -> None:
    refused = splitbrain("run", write(tmp_path), "--remote-write", server.url, store=tmp_path / "runs")
    assert (refused.code, "grafana push" in refused.err) == (2, True)


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(300)
def test_a_run_on_ray_is_sent_at_its_true_wall_time(tmp_path: Path, server: Prometheus) -> None:
    file = write(tmp_path, FILE + "warm_up: 0s\n")
    options = ("--variant", "long", "--fabric", "ray", "--remote-write", server.url)
    splitbrain("run", file, *options, store=tmp_path / "runs")
    (run,) = find_runs(tmp_path / "runs", "@last")
    of_run, now_s = f'{{run="{run.origin.run}"}}', time.time()
    (elapsed,) = server.ask("query", query=f"splitbrain_run_elapsed_seconds{of_run}[1h]", time=now_s)["result"]
    start_s = min(time_s - float(value) for time_s, value in elapsed["values"])
    assert start_s == pytest.approx(run.start_wall_ns / 1e9, abs=0.5)
    assert float(elapsed["values"][-1][1]) > 6, "the last operations end after the planned duration"
    metrics = server.values(f"sum by (name) (splitbrain_run_metric{of_run})", at_s=now_s)
    assert metrics["name=availability"] == run.summary.metrics["availability"]
    count = scheduled_operations(server, run, now_s)
    assert count == pytest.approx(run.summary.metrics["operations"], abs=4)  # each client may have one open


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(300)
def test_runs_on_ray_overlap_and_each_is_sent_from_start_to_end(tmp_path: Path, server: Prometheus) -> None:
    file = write(tmp_path, FILE + "warm_up: 0s\n")
    options = ("--duration", "15s", "--fabric", "ray", "--jobs", "2", "--remote-write", server.url, "--quiet")
    splitbrain("run", file, "--variant", "long", "--repeat", "2", *options, store=tmp_path / "runs")
    sent_s, now_s = [], time.time()
    for run in find_runs(tmp_path / "runs", "@last-group"):
        of_run = f'{{run="{run.origin.run}"}}'
        (elapsed,) = server.ask("query", query=f"splitbrain_run_elapsed_seconds{of_run}[1h]", time=now_s)["result"]
        sent_s.append([time_s for time_s, _ in elapsed["values"]])
        count = scheduled_operations(server, run, now_s)
        assert count == pytest.approx(run.summary.metrics["operations"], abs=4)  # each client may have one open
        assert list(server.values(f"splitbrain_run_ok{of_run}", at_s=now_s).values()) == [run.summary.ok]
    first_s, second_s = sent_s
    assert max(first_s[0], second_s[0]) < min(first_s[-2], second_s[-2]), "both were sent before either ended"

"""What Prometheus is served while a run lives."""

import re
import signal
import socket
import struct
import subprocess
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support.command import splitbrain, start, write
from support.fabrics.scenario import RAFT, raft_setup, simulate
from support.outside.real_prometheus import check_metrics, prometheus
from support.stores.watched import measured
from support.waiting import PATIENCE_S

from splitbrain.actors.history import CallBegan, CallEnded, Invoke, Return
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.results.meters.families import FAMILIES
from splitbrain.experiments.results.meters.meters import Metric, PrometheusCollector
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.scrape import Endpoint, lines

pytestmark = pytest.mark.costly

ABOUT = {"run": "abc", "experiment": 'quotes " and \\ and\nlines', "fabric": "sim"}


def fetch(url: str) -> str:
    with urllib.request.urlopen(url, timeout=PATIENCE_S) as answer:
        text: str = answer.read().decode()
        return text


def counted() -> PrometheusCollector:
    run = simulate(raft_setup(Raft, RAFT, servers=3))
    meters = PrometheusCollector(run.recording.topology, ABOUT)
    for entry in run.entries:
        meters.observe(entry.node, entry.item, entry.time_ns)
    return meters


def test_promtool_has_nothing_against_the_metrics() -> None:
    text = "".join(lines(counted().metrics(6_000_000_000)))
    assert "splitbrain_operation_latency_seconds_bucket" in text
    assert "splitbrain_elections_total" in text
    assert check_metrics(text) == ""


def test_every_metric_is_of_a_family_and_names_its_run() -> None:
    for metric in counted().metrics(0):
        assert metric.family in FAMILIES
        assert ("run", "abc") in metric.labels


def test_counters_and_buckets_only_grow() -> None:
    run = simulate(raft_setup(Raft, RAFT, servers=3))
    meters = PrometheusCollector(run.recording.topology, ABOUT)
    last: dict[object, tuple[float, ...]] = {}
    for number, entry in enumerate(run.entries):
        meters.observe(entry.node, entry.item, entry.time_ns)
        if number % 200 == 0:
            for metric in meters.metrics(entry.time_ns):
                if FAMILIES[metric.family].kind != "gauge":
                    before = last.get((metric.family, metric.labels), (0.0,) * len(metric.values))
                    assert all(now >= then for now, then in zip(metric.values, before, strict=True))
                    last[metric.family, metric.labels] = metric.values
    assert last


def test_the_buckets_of_a_histogram_are_cumulative_and_the_last_holds_all() -> None:
    for metric in counted().metrics(0):
        if FAMILIES[metric.family].kind == "histogram":
            *buckets, total_s = metric.values
            assert buckets == sorted(buckets)
            assert total_s > 0


def test_the_endpoint_is_on_the_loopback_and_serves_what_it_was_shown_last() -> None:
    with Endpoint(0) as endpoint:
        assert endpoint.url.startswith("http://127.0.0.1:")
        assert fetch(endpoint.url) == ""
        endpoint.show(counted().metrics(0))
        assert 'splitbrain_node_up{run="abc",node="n1",region="us-east-1"} 1' in fetch(endpoint.url)
        with pytest.raises(urllib.error.HTTPError, match="404"):
            fetch(endpoint.url.replace("/metrics", "/"))


def test_a_port_that_is_taken_is_refused_with_the_remedy() -> None:
    with Endpoint(0) as endpoint, pytest.raises(BadRequest, match="0 takes any port that is free"):
        Endpoint(int(endpoint.url.split(":")[2].split("/")[0]))


def test_simulated_runs_are_not_served(tmp_path: Path) -> None:
    refused = splitbrain("run", write(tmp_path), "--metrics-port", 0, store=tmp_path / "runs")
    assert (refused.code, "splitbrain prometheus RUN" in refused.err) == (2, True)


@pytest.mark.ray
def test_a_run_on_ray_is_scraped_by_prometheus_while_it_lives(tmp_path: Path) -> None:
    arguments = ("run", write(tmp_path), "--fabric", "ray", "--metrics-port", 0, "--duration", "600s", "--quiet")
    process = start(*arguments, store=tmp_path / "runs")
    try:
        url = _url(process)
        target = url.removeprefix("http://").removesuffix("/metrics")
        (tmp_path / "data").mkdir()
        job = f"{{job_name: splitbrain, scrape_interval: 1s, static_configs: [{{targets: ['{target}']}}]}}"
        with prometheus(tmp_path / "data", config=f"scrape_configs: [{job}]") as server:
            asked = "sum(splitbrain_operations_total) > 0 and sum(splitbrain_messages_total{fate='delivered'}) > 0"
            while not server.values(asked, at_s=time.time()):  # hosts tell of messages once a second
                assert process.poll() is None, process.communicate()
                time.sleep(0.5)
            text = fetch(url)
            nodes = server.values("sum(splitbrain_node_up)", at_s=time.time())
            assert nodes[""] in (2, 3), "one of three may be down"
        assert check_metrics(text) == ""
        assert re.search(r'splitbrain_messages_total\{run="\w+",fate="delivered"\} [1-9]', text)
        process.send_signal(signal.SIGINT)  # enough was seen
        out, err = process.communicate(timeout=PATIENCE_S)
        assert process.returncode == 130, out + err
    finally:
        process.kill()


def test_a_scrape_that_was_given_up_prints_nothing(capsys: pytest.CaptureFixture[str]) -> None:
    with Endpoint(0) as endpoint:
        endpoint._server.daemon_threads = False  # so that closing waits for the handler
        with socket.create_connection(endpoint._server.server_address) as connection:
            connection.sendall(b"GET /metrics HTTP/1.1\r\n")
            fetch(endpoint.url)  # connections are accepted in order
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    assert capsys.readouterr().err == ""


def test_a_run_that_has_ended_is_served_with_its_results() -> None:
    with Endpoint(0) as endpoint:
        endpoint.show([Metric("splitbrain_run_info", (("run", "a"),), (1,))])
        endpoint.finish([Metric("splitbrain_run_ok", (("run", "a"),), (1,))])
        text = fetch(endpoint.url)
    assert (text.count('{run="a"} 1'), check_metrics(text)) == (2, "")


def test_overlapping_runs_are_served_together_and_each_until_its_results_were_scraped() -> None:
    def of(run: str, *families: str) -> list[Metric]:
        return [Metric(f"splitbrain_{family}", (("run", run),), (1,)) for family in families]

    with Endpoint(0) as endpoint, ThreadPoolExecutor(1) as executor:
        endpoint.show(of("a", "run_info", "retries"), 0)
        endpoint.show(of("b", "run_info", "retries"), 1)
        both = fetch(endpoint.url)
        finishing = executor.submit(endpoint.finish, of("a", "run_ok"), 0)
        while 'splitbrain_run_ok{run="a"}' not in fetch(endpoint.url):
            endpoint.show(of("b", "run_info", "retries"), 1)
        finishing.result()
        endpoint.show(of("b", "run_info"), 1)
        assert re.findall(r'run="(\w)"', fetch(endpoint.url)) == ["b"]
    assert (re.findall(r'run="(\w)"', both), check_metrics(both)) == (["a", "b", "a", "b"], "")


def _url(process: subprocess.Popen[str]) -> str:
    assert process.stderr is not None
    for line in process.stderr:
        if line.startswith("metrics: "):
            return line.split()[1]
    raise AssertionError(f"no address was printed: {process.communicate()}")


def test_a_node_whose_end_is_heard_of_before_its_start_is_down() -> None:
    """On Ray the driver's word that it killed a process may come first; what the process still says is not heard."""
    meters = PrometheusCollector(Topology(("here", "here"), 2), ABOUT)
    meters.observe(1, NodeStopped(killed_process=True), 0)
    found = {metric.family: metric.values for metric in meters.metrics(0) if ("node", "n2") in metric.labels}
    assert (found["splitbrain_node_up"], found["splitbrain_node_paused"]) == ((0.0,), (0.0,))


def test_requests_are_counted_by_caller_though_a_workload_has_a_services_name() -> None:
    """And a call ends with the server that made it."""
    topology = Topology.of({"web": ("here",), "db": ("here",)}, [("here", "db")])
    meters = PrometheusCollector(topology, ABOUT, ["web"])
    for node, event in (
        (2, Invoke(1, "web", "read", "x", None, 0)),
        (0, CallBegan(100, -1, 0, "db", "read", "x", None)),
        (0, CallBegan(101, -1, 0, "db", "read", "x", None)),
        (2, Return(1, "ok")),
        (0, CallEnded(101, "ok")),
        (0, NodeStopped(killed_process=True)),
    ):
        meters.observe(node, event, 0)
    asked = [dict(metric.labels) for metric in meters.metrics(0) if metric.family == "splitbrain_requests"]
    assert [(one["service"], one["caller"], one["outcome"]) for one in asked] == [
        ("db", "web", "ok"),
        ("db", "service web", "ok"),
        ("db", "service web", "info"),
    ]


def test_the_groups_of_two_services_stay_apart_and_promtool_accepts_them() -> None:
    run = measured("""
        services:
          a: {nodes: 1, multi-raft: {groups: 2, replicas: 1}}
          b: {nodes: 1, multi-raft: {groups: 3, replicas: 1}}
        workload: {service: a, register: {rate: 5/s}}
        duration: 500ms
    """).run
    meters = PrometheusCollector(run.topology, {"run": "r"})
    for seen in run.events:
        if type(seen.event) in meters.watches:
            meters.observe(seen.node, seen.event, seen.time_ns)
    text = "".join(lines(meters.metrics(run.end_ns)))
    assert 'splitbrain_groups_led{run="r",service="a"} 2\nsplitbrain_groups_led{run="r",service="b"} 3\n' in text
    assert check_metrics(text) == ""

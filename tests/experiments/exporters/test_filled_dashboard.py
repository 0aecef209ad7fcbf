"""Pushed dashboards, filled from a real Prometheus that also scrapes: each panel has data, and it is the runs' own."""

import json
import re
import subprocess
import sys
import time
from statistics import median

import pytest
from msgspec.structs import replace
from support.command import splitbrain
from support.outside.grafana_fake import TOKEN, FakeGrafana, serving
from support.outside.grafana_view import View, results_of
from support.outside.real_prometheus import backfill, free_port, prometheus

from splitbrain.experiments.cli.prometheus import series
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import load_recording
from splitbrain.experiments.views.exporters.grafana.dashboard import dashboard as dashboard_of
from splitbrain.experiments.views.exporters.grafana.live_panels import live_panels
from splitbrain.experiments.views.exporters.grafana.panels import meter_panels
from splitbrain.experiments.views.exporters.grafana.promql import Scope
from splitbrain.experiments.views.exporters.receiver import Receiver
from splitbrain.experiments.views.exporters.remote_write import send_runs

TILL = """
from splitbrain.nodes import Service

class Till(Service):
    def start(self):
        self.sales = 0

    def on_sell(self, key, number):
        self.sales += 1
        self.node.count("sales")
        self.node.gauge("drawer", self.sales)

def sold(run):
    return len(run.history)
"""
FILES = {
    "disks": """
name: disks
duration: 6s
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 30/s}}
variants: {calm: {cluster.fsync: 1ms}, slow.disk: {cluster.fsync: 20ms}}
chaos: [{at: 2s, for: 2s, crash: {nodes: n1}}]
check: [linearizable]
repeat: 3
""",
    "till": """
name: till
duration: 3s
cluster: {}
services: {till: {use: till.py:Till}}
workload: {calls: {clients: 2, rate: 10/s, mix: {sell: 100%}}}
matrix: {cluster.fsync: [1ms, 2ms]}
metrics: [till.py:sold]
""",
    "live": """
name: live
duration: 15s
cluster: {nodes: 3}
system: dynamo
workload: {register: {rate: 20/s}}
chaos: [{at: 1s, for: 4s, partition: {isolate: n1}}]
""",
}
OVERLOAD = """
name: overload
duration: 6s
warm_up: 0s
cluster: {nodes: 1, fsync: 50ms}
system: raft
workload: {register: {rate: 100/s, clients: 1, timeout: 500ms, mix: {write: 100%}}}
"""
NOT_LIVE = ["Stale reads", "Slow requests"]
WEEK_S = 7 * 86_400
SCRAPING = "scrape_configs: [{job_name: runs, scrape_interval: 1s, static_configs: [{targets: ['127.0.0.1:%d']}]}]"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("filled")
    (folder / "till.py").write_text(TILL)
    for name, text in FILES.items():
        (folder / f"{name}.yaml").write_text(text)
    real_ns = time.time_ns
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(time, "time_ns", lambda: real_ns() - WEEK_S * 10**9)
        assert splitbrain("run", folder / "disks.yaml", "--repeat", "1", store=folder / "old").code == 0
    for name in ("disks", "till"):
        assert splitbrain("run", folder / f"{name}.yaml", store=folder / name).code == 0
    return folder


@pytest.fixture(scope="module")
def scraped_port():
    return free_port()


@pytest.fixture(scope="module")
def server(folder, scraped_port):
    assert find_runs(folder / "old", "@last")[0].start_wall_ns / 1e9 < time.time() - WEEK_S
    splitbrain("prometheus", "@last-group", "--out", folder / "old.om", store=folder / "old")
    backfill(folder / "old.om", folder / "data")
    with prometheus(folder / "data", config=SCRAPING % scraped_port, receives=True) as running:
        yield running


def pushed(store, *options, run="@last-group"):
    """The dashboard and the annotations that a push leaves in Grafana."""
    grafana = FakeGrafana()
    with serving(grafana) as url:
        said = splitbrain("grafana", "push", run, "--url", url, "--token", TOKEN, *options, store=store)
    assert (said.code, grafana.broken) == (0, []), said.err
    (made,) = grafana.dashboards.values()
    return made["dashboard"], list(grafana.annotations.values())


def empty_panels(view):
    return [title for title, curves in view.panels().items() if not curves]


def filled(view, empty):
    panels = view.panels()
    assert [name for name, found in (*view.options.items(), *panels.items()) if not found] == list(empty)
    return panels


def assert_agrees(view, runs, empty=()):
    """The curves have the runs' operations. `empty`: the titles of the panels without any."""
    panels = filled(view, empty)
    assert view.values["run"] == sorted(run.origin.run for run in runs)
    for run in runs:
        curves = [curve for curve in panels["Throughput by outcome"] if curve.labels["run"] == run.origin.run]
        ended = sum(operation.ended_ns is not None for operation in load_recording(run.path).history)
        assert sum(value for curve in curves for _, value in curve.points) == pytest.approx(ended, rel=0.2)
    return panels


def assert_faults_lie_on_their_curves(view, annotations):
    active = view.panels()["Active faults"]
    shown = view.faults(annotations)
    assert len(shown) == len(active) == len(view.values["run"])
    for curve in active:
        times_s = [time_s for time_s, value in curve.points if value]
        name = f"seed {curve.labels['seed']}"
        assert any(name in text and -0.1 < times_s[0] - start_s < 2.5 for text, start_s, _ in shown), (times_s, shown)


@pytest.mark.slow
@pytest.mark.parametrize(("store", "is_sent"), [("disks", True), ("old", True), ("old", False)])
def test_a_group_fills_its_dashboard_however_old_it_is(folder, server, store, is_sent):
    dashboard, annotations = pushed(folder / store, *(["--remote-write", server.url] if is_sent else []))
    view, runs = View(dashboard, server), find_runs(folder / store, "@last-group")
    assert_agrees(view, runs)
    assert_faults_lie_on_their_curves(view, annotations)
    assert "check linearizable passes" in results_of(dashboard)
    assert max(map(int, re.findall(r"\[(\d+)s\]", str(dashboard)))) < 100, "no query reads far beyond the runs"


@pytest.mark.slow
def test_operations_that_were_never_sent_count_in_the_graphs_and_in_the_live_estimate(server, tmp_path):
    file = tmp_path / "overload.yaml"
    file.write_text(OVERLOAD)
    splitbrain("run", file, store=tmp_path)
    (run,) = find_runs(tmp_path, "@last")
    answered = run.summary.metrics["availability"]
    assert answered < 0.5
    panels = View(pushed(tmp_path, "--remote-write", server.url)[0], server).panels()
    for title, share in (("Availability by region", answered), ("Failed requests", 1 - answered)):
        assert median(value for _, value in panels[title][0].points) == pytest.approx(share, abs=0.1)

    sent = send_runs(Receiver(server.url), [series(replace(run, summary=None), None)])
    period = {"from_ms": sent.start_ns // 10**6, "to_ms": sent.end_ns // 10**6}
    live = dashboard_of([run.plan], panels=live_panels([run.plan]), scope=Scope(sent.push), **period)
    assert View(live, server).panels()["availability"][0].points[0][1] == pytest.approx(answered, abs=0.01)
    assert {panel["options"]["textMode"] for panel in live["panels"]} == {"value_and_name"}


@pytest.mark.slow
def test_curves_and_annotations_follow_the_selection_and_name_it(folder, server):
    dashboard, annotations = pushed(folder / "disks", "--remote-write", server.url)
    view = View(dashboard, server, variant=["slow.disk"], seed=["1", "3"], node=["n2"])
    assert (view.options["variant"], view.options["seed"]) == (["calm", "slow.disk"], ["1", "2", "3"])
    runs = [run for run in find_runs(folder / "disks", "@last-group") if run.plan.variant != "calm"]
    panels = assert_agrees(view, [run for run in runs if run.plan.seed != 2])
    assert sorted(curve.legend for curve in panels["Nodes"]) == ["slow.disk seed 1 n2", "slow.disk seed 3 n2"]
    assert sorted(text.partition(":")[0] for text, _, _ in view.faults(annotations)) == [
        "slow.disk seed 1",
        "slow.disk seed 3",
    ]


@pytest.mark.slow
def test_own_metrics_have_panels_and_the_points_of_a_matrix_are_told_apart(folder, server):
    runs = find_runs(folder / "till", "@last-group")
    dashboard, _ = pushed(folder / "till", "--remote-write", server.url)
    panels = assert_agrees(View(dashboard, server), runs)
    assert re.search(r"(?s)fsync=1ms +fsync=2ms.*\nsold +\d+ +\d+", results_of(dashboard))
    assert sorted(curve.points[-1][1] for curve in panels["drawer over time"]) == sorted(
        run.summary.metrics["sales"] for run in runs
    )
    assert median(value for _, value in panels["sales per second"][0].points) == pytest.approx(10, rel=0.5)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("name", ["$run ${seed} [[node]]", 'a "b" \\d.*', 'run=~"$run" {{x}} é'])
def test_a_users_text_stays_text(folder, server, name):
    (run,) = find_runs(folder / "till", "@last")
    sampled = series(run, None)
    for family, labels in [key for key in sampled.changes if key[0] == "splitbrain_own_gauge"]:
        sampled.changes[family, tuple((dict(labels) | {"name": name}).items())] = [(0, (7,))]
    sent = send_runs(Receiver(server.url), [sampled])
    period = {"from_ms": sent.start_ns // 10**6, "to_ms": sent.end_ns // 10**6}
    dashboard = dashboard_of([run.plan], panels=meter_panels("gauge", [name]), scope=Scope(sent.push), **period)
    (curve,) = View(dashboard, server).panels()[f"{name} over time"]
    assert (curve.labels["name"], curve.points[0][1]) == (name, 7)


@pytest.mark.slow
def test_a_dashboard_in_a_file_is_filled_and_takes_its_faults_from_the_samples(folder, server, tmp_path):
    options = ("--out", tmp_path, "--remote-write", server.url)
    assert splitbrain("grafana", "push", "@last-group", *options, store=folder / "disks").code == 0
    (file,) = (tmp_path / "dashboards").iterdir()
    view = View(json.loads(file.read_text()), server)
    assert_agrees(view, find_runs(folder / "disks", "@last-group"))
    assert_faults_lie_on_their_curves(view, [])


@pytest.mark.costly
def test_a_fault_between_two_samples_is_marked(folder, server, tmp_path):
    file = tmp_path / "brief.yaml"
    file.write_text(FILES["live"].replace("15s", "4s").replace("at: 1s, for: 4s", "at: 2100ms, for: 300ms"))
    assert splitbrain("run", file, store=tmp_path).code == 0
    said = splitbrain(
        "grafana", "push", "@last", "--out", tmp_path, "--remote-write", server.url, "--json", store=tmp_path
    )
    (written,) = (tmp_path / "dashboards").iterdir()
    ((text, from_s, to_s),) = View(json.loads(written.read_text()), server).faults([])
    assert (text, from_s, said.document["warnings"]) == ("seed 1: partition", to_s, [])
    assert 2.1 < from_s - said.document["sent"]["start_ns"] / 1e9 <= 4


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(300)
@pytest.mark.parametrize("ways", [["scraped"], ["written"], ["scraped", "written"]], ids="-".join)
def test_a_run_on_ray_fills_a_dashboard_while_it_runs_and_afterwards(folder, server, scraped_port, tmp_path, ways):
    file = folder / f"{'-'.join(ways)}.yaml"
    file.write_text(FILES["live"].replace("live", file.stem))
    early, _ = pushed(tmp_path, run=file)
    options = {"scraped": f"--metrics-port={scraped_port}", "written": f"--remote-write={server.url}"}
    command = ["-m", "splitbrain", "run", file, "--fabric=ray", f"--store={tmp_path}", *map(options.get, ways)]
    with subprocess.Popen([sys.executable, *command], stdout=subprocess.DEVNULL) as process:
        while empty_panels(View(early, server)) != NOT_LIVE:
            assert process.poll() is None, View(early, server).panels()
            time.sleep(0.5)
        running, _ = pushed(tmp_path)
        assert set(empty_panels(View(running, server))) <= set(NOT_LIVE)
        assert running["time"]["to"] == "now" or find_runs(tmp_path, "@last")[0].state != "running"
    (run,) = find_runs(tmp_path, "@last")
    watched = View(early, server).panels()
    assert watched["availability"][0].points[0][1] == pytest.approx(run.summary.metrics["availability"], abs=0.1)
    assert empty_panels(View(early, server)) == ([] if "written" in ways else NOT_LIVE)
    assert_faults_lie_on_their_curves(View(early, server), [])
    for again in ([], ["--remote-write", server.url]):
        dashboard, annotations = pushed(tmp_path, *again)
        assert_agrees(View(dashboard, server), [run], empty=[] if again or "written" in ways else NOT_LIVE)
        assert_faults_lie_on_their_curves(View(dashboard, server), annotations)

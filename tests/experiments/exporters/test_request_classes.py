"""The panels of failed, refused, stale and slow requests, in a real Prometheus."""

import json
import math
import time
from collections import Counter
from pathlib import Path

import pytest
from support.command import splitbrain, write
from support.laws.history_sql import History
from support.outside.grafana_view import View
from support.outside.real_prometheus import backfill, prometheus
from support.stores.live_samples import live_series

from splitbrain.cluster.fabric import Progress
from splitbrain.experiments.cli.live_metrics import live_metrics
from splitbrain.experiments.cli.prometheus import series
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.pipeline.requests import with_classes
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.harms.shares import shares_of
from splitbrain.experiments.results.meters.families import DUE_FAMILY
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.run.watched_director import ClusterSnapshot
from splitbrain.experiments.views.exporters.grafana.dashboard import dashboard
from splitbrain.experiments.views.exporters.grafana.panels import panels_with
from splitbrain.experiments.views.exporters.grafana.promql import Scope
from splitbrain.experiments.views.exporters.openmetrics import SECOND
from splitbrain.experiments.views.exporters.receiver import Receiver
from splitbrain.experiments.views.exporters.remote_write import send_runs

pytestmark = pytest.mark.costly

LOOSE = """
name: loose
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {dynamo: {n: 3, r: 1, w: 1}}
workload: {set: {rate: 60/s, keys: 1, mix: {add: 50%, read: 50%}, timeout: 1s}}
duration: 8s
warm_up: 1s
chaos: [{at: 3s, for: 4s, region_cut: {region: eu-west-1}}]
"""
DELAYED = """{name: delayed, system: raft, cluster: {nodes: 3}, duration: 9s, workload: {register: {rate: 40/s}},
    chaos: [{at: 4s, for: 3s, delay: {nodes: all, time: 40ms}}]}"""
PAUSED = """{name: paused, system: raft, cluster: {nodes: 1}, duration: 8s, warm_up: 0s,
    workload: {register: {rate: 40/s, clients: %d, timeout: 300ms}}, chaos: [{at: 3s, for: 2s, pause: {nodes: n1}}]}"""
ENDED = """SELECT function, ceil(ended_ms / 1000)::INT, avg((NOT answered)::INT) FROM requests WHERE ended_ms <= 7000
           GROUP BY GROUPING SETS ((function, ceil(ended_ms / 1000)::INT), (ceil(ended_ms / 1000)::INT))"""


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with prometheus(tmp_path_factory.mktemp("classes") / "data", receives=True) as running:
        yield running


def stored(folder, text):
    splitbrain("run", write(folder, text), store=folder)
    return find_run(folder, "@last")


def shares(server, run, start_s, push=""):
    """By title and (region, function), the share at each sample, whose number is the second that it ends."""
    period = {"from_ms": int(start_s * 1000), "to_ms": int(start_s * 1000) + run.plan.duration_ns // 10**6}
    made = dashboard([run.plan], panels=panels_with([DUE_FAMILY]), scope=Scope(push), **period)
    found = {}
    for title, curves in View(made, server, run=[run.origin.run]).panels().items():
        found[title] = {}
        for curve in curves:
            points = {math.floor(round(time_s - start_s, 3)): share for time_s, share in curve.points}
            found[title][curve.labels["region"], curve.labels.get("op")] = points
    return found


def pushed_shares(server, run, sampled):
    sent = send_runs(Receiver(server.url), [sampled])
    return shares(server, run, sent.start_ns / 1e9, sent.push)


def assert_cut_off_reads_are_stale(panels):
    stale = panels["Stale reads"]["eu-west-1", "read"]
    assert [stale[second] for second in (5, 6, 7)] == [1, 1, 1]
    assert set(panels["Stale reads"]["eu-west-1", "add"].values()) == {0}
    assert max(stale) == 8, "nothing is drawn after the last request"
    assert set(panels["Failed requests"]["eu-west-1", "read"]) == set(stale), "one curve, without the warm-up"


def test_a_backfill_shows_stale_reads_where_all_were_served(tmp_path):
    run = stored(tmp_path, LOOSE)
    splitbrain("prometheus", "@last", "--out", tmp_path / "run.om", store=tmp_path)
    backfill(tmp_path / "run.om", tmp_path / "data")
    start_s = run.start_wall_ns // 10**6 / 1000
    with prometheus(tmp_path / "data") as backfilled:
        assert_cut_off_reads_are_stale(shares(backfilled, run, start_s))
        assert set(backfilled.values("splitbrain_served_share", at_s=start_s + 6.5).values()) == {1}


def test_the_classes_of_a_run_that_has_ended_replace_its_live_ones(tmp_path, server):
    run = stored(tmp_path, LOOSE)
    assert_cut_off_reads_are_stale(
        pushed_shares(server, run, with_classes(live_series(run, tmp_path), run.origin.run, run.path, run.summary))
    )


def test_a_slowdown_is_drawn_while_its_fault_lasts(tmp_path, server):
    run = stored(tmp_path, DELAYED)
    for slow in pushed_shares(server, run, series(run, None))["Slow requests"].values():
        assert [slow[second] for second in (3, 6, 7, 9)] == pytest.approx([0, 1, 1, 0], abs=0.2)


@pytest.mark.parametrize(("clients", "has_unsent"), [(100, False), (2, True)])
def test_before_its_end_a_run_has_the_failures_that_have_ended(tmp_path, server, clients, has_unsent):
    run = stored(tmp_path, PAUSED % clients)
    panels = pushed_shares(server, run, live_series(run, tmp_path))
    assert (panels["Stale reads"], panels["Slow requests"]) == ({}, {})

    expected = {row[:2]: row[2] for row in History(run.path, 0, 8000, sets=[]).rows(ENDED)}
    drawn = {}
    for (_, function), points in panels["Failed requests"].items():
        drawn |= {(function, second): share for second, share in points.items() if 0 < second <= 7}
    if has_unsent:  # these have no function, so all functions share a curve
        expected = {(function, second): share for (function, second), share in expected.items() if function is None}
    else:
        expected = {(function, second): share for (function, second), share in expected.items() if function}
    assert drawn == pytest.approx(expected)
    assert max(drawn.values()) == 1


def due_by_second(server, run, at_s):
    """By labels, the first samples of the counters that lie at their true wall time; and when they begin."""
    query = f'{DUE_FAMILY}_total{{run="{run.origin.run}", push=""}}[1h]'
    found = server.ask("query", query=query, time=at_s)["result"]
    (start_s,) = {counter["values"][0][0] for counter in found}
    return {str(counter["metric"]): [value for _, value in counter["values"][:9]] for counter in found}, start_s


def test_a_run_that_is_sent_live_gets_its_classes_when_it_ends(tmp_path, server):
    run = stored(tmp_path, LOOSE)

    def ended(watch):
        report = Progress(20 * SECOND, 8 * SECOND, 0, 0, None, (), told=ClusterSnapshot((), {}, {}, ()))
        watch(report)
        return Finished(path=run.path, plan=run.plan, summary=run.summary, recording=None)

    before_s = time.time()
    with live_metrics(None, server.url, [run.plan]) as metrics:
        metrics.export(ended, lambda _: None)
    counters, start_s = due_by_second(server, run, at_s=time.time())
    assert before_s - 0.001 <= start_s + 20 <= time.time()

    splitbrain("prometheus", "@last", "--out", tmp_path / "run.om", store=tmp_path)
    backfill(tmp_path / "run.om", tmp_path / "data")
    with prometheus(tmp_path / "data") as backfilled:
        assert counters == due_by_second(backfilled, run, at_s=time.time() + 60)[0]


@pytest.mark.ray
@pytest.mark.slow
@pytest.mark.timeout(300)
def test_the_live_dashboard_of_a_run_on_ray_ends_with_its_stale_reads(tmp_path, server):
    file = write(tmp_path, LOOSE)
    splitbrain("grafana", "push", file, "--live", "--out", tmp_path / "grafana", store=tmp_path)
    splitbrain("run", file, "--fabric", "ray", "--remote-write", server.url, store=tmp_path)
    run, (written,) = find_run(tmp_path, "@last"), tmp_path.glob("grafana/dashboards/*.json")
    view = View(json.loads(written.read_text()), server, run=[run.origin.run])
    view.end_s += 2  # Grafana rounds the end down to a step
    curves = {(curve.labels["region"], curve.labels["op"]): curve for curve in view.panels()["Stale reads"]}
    start_s = due_by_second(server, run, at_s=time.time())[1]
    drawn = {math.floor(round(time_s - start_s, 3)): share for time_s, share in curves["eu-west-1", "read"].points}
    strips = series_in(stored_evidence(Path(run.summary.dir)), run.summary.impact, 8, Span(0, 8 * SECOND))
    shown = shares_of(strips, run.summary.impact, [strips.facts.users.index(("eu-west-1", "set", "read"))])
    assert drawn == pytest.approx({step + 1: shown.stale[step] for step in range(8) if shown.has_requests[step]})
    assert max(drawn.values()) > 0.5
    assert start_s == pytest.approx(run.start_wall_ns / 1e9, abs=0.5)


def test_a_run_of_a_month_has_all_its_requests(tmp_path):
    file = """{name: month, services: {db: {database: {}}}, cluster: {}, duration: 720h, warm_up: 0s,
        workload: {register: {rate: 0.0001/s, clients: 1}}}"""
    run, totals = stored(tmp_path, file), Counter()
    for (family, _), changes in series(run, 300 * SECOND).changes.items():
        totals[family] += changes[-1][1][0]
    assert totals[DUE_FAMILY] == run.summary.metrics["operations"] > 100

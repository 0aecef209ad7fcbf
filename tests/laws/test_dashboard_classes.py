"""On drawn files, a real Prometheus gives the dashboard the classes of requests that SQL and the strips have."""

import json
import math
from collections import Counter
from pathlib import Path

import pytest
from support.command import splitbrain
from support.laws.harm_counts import by_slot
from support.laws.harm_files import draw_faulty_file, draw_further_file
from support.laws.stored_files import ran
from support.outside.grafana_view import View
from support.outside.real_prometheus import prometheus
from support.stores.live_samples import live_series

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.meters.families import DUE_FAMILY, ENDED_FAMILY

SECONDS = 16  # of a drawn file
TITLES = {"failed": "Failed requests", "refused": "Refused requests", "stale": "Stale reads", "slow": "Slow requests"}
DUE = """SELECT region, workload, function, floor(due_ms / 1000)::INT, coalesce(slot, 'fresh'), count(*)
         FROM requests WHERE due_ms >= $begin_ms GROUP BY ALL"""
ENDED = """SELECT region, workload, if(slot IN ('failed', 'refused'), slot, 'answered'), count(*)
           FROM requests GROUP BY ALL"""
CASES = [(draw_faulty_file, seed) for seed in range(40)] + [(draw_further_file, seed) for seed in range(12)]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with prometheus(tmp_path_factory.mktemp("classes") / "data", receives=True) as running:
        yield running


def by_sql(run):
    """Counts by (group of users, second, class). SQL doesn't tell slow from fine, and calls both fresh."""
    rows = run.history.rows(DUE, begin_ms=run.history.begin_ms)
    return Counter({(tuple(users), second, name): count for *users, second, name, count in rows})


def in_strips(run):
    """The same counts as the strips have them."""
    strips = series_in(stored_evidence(Path(run.summary.dir)), run.summary.impact, SECONDS, Span(0, SECONDS * 10**9))
    counts = Counter()
    for name, of_groups in strips.due._asdict().items():
        for users, of_seconds in zip(strips.facts.users, of_groups.tolist(), strict=True):
            counts.update({(tuple(users), second, name): count for second, count in enumerate(of_seconds)})
    return +counts


def users_of(labels):
    return labels["region"], labels["workload"], labels.get("op", "")


def in_prometheus(server, run, sent):
    """The same counts from the samples."""
    counts, selector = Counter(), f'{DUE_FAMILY}_total{{run="{run.summary.run}", push="{sent["push"]}"}}[1h]'
    for found in server.ask("query", query=selector, time=sent["end_ns"] / 1e9 + 1)["result"]:
        totals = [float(value) for _, value in found["values"]]
        assert totals[0] == 0
        for second in range(len(totals) - 1):
            counts[users_of(found["metric"]), second, found["metric"]["class"]] = totals[second + 1] - totals[second]
    return +counts


def assert_panels_show(counts, view, run, start_s):
    requests = Counter()
    for (users, second, _), count in counts.items():
        requests[users, second] += count
    panels = view.panels()
    for name, title in TITLES.items():
        drawn = {}
        for curve in (curve for curve in panels[title] if curve.labels["run"] == run.summary.run):
            for time_s, share in curve.points:  # a point has the second that ended with the last sample
                drawn[users_of(curve.labels), math.floor(round(time_s - start_s, 3)) - 1] = share
        expected = {(users, second): counts[users, second, name] / total for (users, second), total in requests.items()}
        assert drawn == pytest.approx(expected), title


@pytest.mark.costly
@pytest.mark.sampled(every=44)
@pytest.mark.parametrize(("draw", "seed"), CASES)
def test_the_dashboard_has_the_classes_of_sql_and_of_the_strips(tmp_path, server, draw, seed):
    run = ran(draw(seed), tmp_path)
    options = ("--out", tmp_path / "grafana", "--remote-write", server.url, "--json")
    sent = splitbrain("grafana", "push", "@last-group", *options, store=run.stored.path.parent).document["sent"]
    counts = in_prometheus(server, run, sent)
    assert counts == in_strips(run) != {}

    of_clients, harmed = Counter(), Counter()
    for (users, second, name), count in counts.items():
        if users[2] != DELIVERY:  # the history has no deliveries
            of_clients[users, second, "fresh" if name in ("slow", "fine") else name] += count
        if name not in ("slow", "fine"):
            harmed[name] += count
    assert of_clients == by_sql(run)
    assert harmed == by_slot([*run.harms, *run.impact.as_usual]), "the cells count the same requests"

    (file,) = tmp_path.glob("grafana/dashboards/*.json")
    dashboard = json.loads(file.read_text())
    dashboard["panels"] = [panel for panel in dashboard["panels"] if panel["title"] in TITLES.values()]
    assert_panels_show(counts, View(dashboard, server, matrix=["$__all"]), run, sent["start_ns"] / 1e9)


@pytest.mark.costly
@pytest.mark.sampled(every=31)
@pytest.mark.parametrize(("draw", "seed"), CASES)
def test_the_live_counters_end_with_the_classes_of_sql(tmp_path, draw, seed):
    run, ended = ran(draw(seed), tmp_path), Counter()
    for (family, labels), changes in live_series(run.stored, tmp_path).changes.items():
        if family == ENDED_FAMILY:
            named = dict(labels)
            ended[named["region"], named["workload"], named["class"]] += changes[-1][1][0]
    assert +ended == {tuple(key): count for *key, count in run.history.rows(ENDED)}

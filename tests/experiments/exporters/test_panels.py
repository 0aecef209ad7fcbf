"""The dashboard's queries in a real Prometheus that holds one run several times, each with another step."""

import re
from bisect import bisect_right
from collections.abc import Iterator
from datetime import datetime
from typing import NamedTuple

import pytest
from support.outside.real_prometheus import Prometheus, backfill, prometheus
from support.stores.watched import measured

from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.leadership import beliefs
from splitbrain.experiments.results.meters.families import DUE_FAMILY, FAMILIES
from splitbrain.experiments.results.meters.group_meters import MAX_GROUPS
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.views.exporters.grafana.dashboard import dashboard
from splitbrain.experiments.views.exporters.grafana.panels import PANELS, Panel, panels_with
from splitbrain.experiments.views.exporters.openmetrics import SECOND, Series, lines, sample_names, series_of

FILE = """
cluster: {cpu: {message: 1ms}}
services:
  one: {nodes: 1, raft: {election_timeout: 20s..40s}}
  many: {nodes: 2, groups: 2, raft: {replicas: 2, election_timeout: 20s..40s}}
workload: {service: one, register: {rate: 0.2/s, clients: 2, mix: {write: 100%}}}
duration: 1000s
chaos: [{at: 100s, crash: {nodes: many1}, for: 800s}]
"""
PLAN = plan_of({"name": "any", "system": "raft", "cluster": {"nodes": 1}, "workload": "register", "duration": "1s"})
OF_RECORDINGS = [panel for panel in PANELS if panel.family != DUE_FAMILY]  # test_request_classes.py has the others
START_S = 1_700_000_003
STEPS_S = (7, 420, 7200)  # longer than the least window, than Prometheus looks back, and than the run


class Backfilled(NamedTuple):
    server: Prometheus
    run: Recording
    series: dict[int, Series]  # by step, which is also the label `run`


@pytest.fixture(scope="module")
def backfilled(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Backfilled]:
    folder, run = tmp_path_factory.mktemp("panels"), measured(FILE).run
    series = {s: series_of(run, {"run": str(s)}, start_ns=START_S * SECOND, step_ns=s * SECOND) for s in STEPS_S}
    (folder / "runs.om").write_text("".join(lines(series.values())))
    backfill(folder / "runs.om", folder / "data")
    with prometheus(folder / "data") as server:
        yield Backfilled(server, run, series)


def drawn(backfilled: Backfilled, expression: str, *, interval_s: int) -> list[tuple[str, float, float]]:
    """(run, seconds since its start, value) of each point, for the request that Grafana makes of the dashboard."""
    end_ms = START_S * 1000 + backfilled.run.end_ns // 10**6
    shown = dashboard([PLAN], from_ms=START_S * 1000, to_ms=end_ms)["time"]
    start, end = (datetime.fromisoformat(shown[key]).timestamp() // interval_s * interval_s for key in ("from", "to"))
    query = re.sub(r"\$run|\$node", ".*", expression).replace("$__interval", f"{interval_s}s")
    query = query.replace("$__range", f"{end - start:.0f}s")
    curves = backfilled.server.ask("query_range", query=query, start=start, end=end, step=interval_s)["result"]
    return [
        (curve["metric"]["run"], at_s - START_S, float(value))
        for curve in curves
        for at_s, value in curve["values"]
        if value != "NaN"
    ]


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("panel", OF_RECORDINGS, ids=lambda panel: panel.title)
def test_each_panel_has_data_for_each_step(backfilled: Backfilled, panel: Panel) -> None:
    for query in panel.queries:
        points = drawn(backfilled, query.expression, interval_s=3)
        assert {run for run, _, _ in points} == set(map(str, STEPS_S))
        only_zero = {"7200"} if panel.title == "Active faults" else set()  # the crash lies between its two samples
        assert {run for run, _, value in points if value > 0} == set(map(str, STEPS_S)) - only_zero


@pytest.mark.costly
@pytest.mark.parametrize("interval_s", [1, 10, 30])
@pytest.mark.parametrize("step_s", STEPS_S)
def test_throughput_is_that_of_the_history_without_a_gap_up_to_the_last_step(
    backfilled: Backfilled, step_s: int, interval_s: int
) -> None:
    times_s = [time_ns // 10**6 / 1000 for time_ns in backfilled.series[step_s].times_ns]
    ends_s = sorted(one.ended_ns / SECOND for one in backfilled.run.history if one.ended_ns is not None)
    points = drawn(backfilled, f"sum by (run) ({PANELS[0].queries[0].expression})", interval_s=interval_s)
    window_s, covered = interval_s, set()
    points = [(at_s, value) for run, at_s, value in points if run == str(step_s)]
    for at_s, value in points:
        last = bisect_right(times_s, at_s) - 1
        first = min(bisect_right(times_s, at_s - window_s) - 1, last - 1)
        covered |= set(range(max(first, 0), last))
        if first >= 0:
            count = bisect_right(ends_s, times_s[last] + 0.001) - bisect_right(ends_s, times_s[first])
            assert value == pytest.approx(count / (times_s[last] - times_s[first]), rel=0.01)
    assert covered == set(range(len(times_s) - 1))
    assert len(points) == (points[-1][0] - points[0][0]) / interval_s + 1
    assert points[-1][0] <= times_s[-1] + window_s, "nothing is drawn for a run that is over"


def test_a_gauge_has_no_gap_where_the_step_is_longer_than_prometheus_looks_back(backfilled: Backfilled) -> None:
    (panel,) = (panel for panel in PANELS if panel.title == "Nodes")
    points = drawn(backfilled, f"sum by (run) ({panel.queries[0].expression})", interval_s=1)
    up = {at_s: value for run, at_s, value in points if run == "420"}
    assert [up.get(at_s) for at_s in range(1000)] == [3] * 420 + [2] * 580


def test_panels_name_only_metrics_that_exist() -> None:
    exported = {name.partition("{")[0] for family in FAMILIES.values() for name in sample_names(family, ())}
    for panel in PANELS:
        named = set(re.findall(r"splitbrain_\w+", " ".join(query.expression for query in panel.queries)))
        assert named <= exported
        assert panel.family in FAMILIES
        assert any(name.startswith(panel.family) for name in named)


@pytest.mark.parametrize(
    ("services", "titles"),
    [
        ("db: {raft: {}}", {"Leaders", "Terms"}),
        ("db: {nodes: 2, log-shipping: {}}, monitor: {monitor: {}}", {"Leaders", "Terms"}),
        ("db: {nodes: 3, multi-raft: {groups: 2}}", {"Leaders by group", "Terms by group"}),
        ("db: {database: {}}", set()),
    ],
)
def test_a_system_has_panels_of_leaders_and_terms_if_it_emits_roles(services: str, titles: set[str]) -> None:
    workload = "{service: db, register: {rate: 5/s}}"
    run = measured(f"{{services: {{{services}}}, workload: {workload}, duration: 500ms}}").run
    families = {family for family, _ in series_of(run, {"run": "r"}, start_ns=0, step_ns=SECOND).changes}
    shown = {panel.title.partition(" (")[0] for panel in panels_with(families)}
    assert shown & {"Leaders", "Terms", "Leaders by group", "Terms by group"} == titles


@pytest.mark.costly
def test_the_leaders_of_groups_are_the_runs_own_and_totals_cover_the_groups_without_series() -> None:
    run = measured(f"""
        system: {{multi-raft: {{groups: {MAX_GROUPS + 5}}}}}
        cluster: {{nodes: 3}}
        workload: {{register: {{rate: 5/s}}}}
        duration: 2s
        chaos: [{{at: 990ms, crash: {{nodes: n1}}, for: 500ms}}]
    """).run
    series, held = series_of(run, {"run": "r"}, start_ns=0, step_ns=SECOND // 4), beliefs(run.events, run.end_ns + 1)

    def gauge(name: str, label: str, step: int) -> dict[str, float]:
        changes = {dict(labels)[label]: steps for (family, labels), steps in series.changes.items() if family == name}
        return {key: [values[0] for since, values in steps if since <= step][-1] for key, steps in changes.items()}

    for step, time_ns in list(enumerate(series.times_ns))[3:]:
        now = [one for one in held if one.start_ns <= time_ns < one.end_ns]
        by_group = gauge("splitbrain_group_leaders", "replica_group", step)
        assert len(by_group) == MAX_GROUPS
        assert by_group == {group: sum(str(one.group) == group for one in now) for group in by_group}
        by_node = {run.topology.name(node): sum(one.node == node for one in now) for node in run.topology.servers}
        assert gauge("splitbrain_node_groups_led", "node", step) == by_node
        assert gauge("splitbrain_groups_led", "service", step) == {"n": len({one.group for one in now})}
    assert gauge("splitbrain_groups_omitted", "service", step) == {"n": 5}
    assert gauge("splitbrain_groups_term_max", "service", step) == {"n": max(one.term for one in held)}
    assert sum(gauge("splitbrain_elections", "node", step).values()) == len(held)

"""Runs in Grafana: what is pushed, twice as once; what goes wrong; and that each panel's query gives data."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.cog.plugins import register_default_plugins
from grafana_foundation_sdk.models.dashboard import Dashboard
from support.command import Said, splitbrain
from support.outside.grafana_fake import TOKEN, FakeGrafana, serving
from support.outside.real_prometheus import Prometheus, backfill, prometheus

from splitbrain.experiments.exporters.grafana.dashboard import UID_LENGTH, dashboard, dashboard_uid
from splitbrain.experiments.exporters.grafana.panels import PANELS, panels_of
from splitbrain.experiments.exporters.grafana.server import Grafana, GrafanaError
from splitbrain.experiments.store import StoredRun, create, find_group, load_recording

FILE = """\
name: shown
description: A crash and a partition.
cluster: {cpu: {message: 1ms}}
services:
  n: {regions: {us-east-1: 2, eu-west-1: 1}, raft: {}}
  other: {regions: {us-east-1: 1}, groups: 2, raft: {replicas: 1}}
workload:
  - {register: {rate: 50/s, clients: 4, timeout: 500ms}}
  - {name: more, service: other, register: {rate: 10/s, clients: 1}}
duration: 8s
chaos:
  - {at: 2s, crash: {nodes: leader of n}, for: 2s}
  - {at: 5s, partition: {isolate: leader of n}, for: 1s}
repeat: 2
"""


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("grafana")
    (folder / "shown.yaml").write_text(FILE)
    assert splitbrain("run", folder / "shown.yaml", store=folder / "runs").code == 0
    return folder / "runs"


@pytest.fixture(scope="module")
def group(store: Path) -> list[StoredRun]:
    return find_group(store, "@last-group")


def push(grafana: FakeGrafana, store: Path, *arguments: str, token: str = TOKEN) -> Said:
    with serving(grafana) as url:
        return splitbrain("grafana", "push", "@last-group", "--url", url, "--token", token, *arguments, store=store)


def test_a_push_makes_all_that_belongs_together_and_keeps_the_contract(store: Path, group: list[StoredRun]) -> None:
    grafana = FakeGrafana()
    told = push(grafana, store, "--json")
    assert (told.code, grafana.broken) == (0, [])
    assert list(grafana.folders.values()) == [{"uid": "splitbrain", "title": "splitbrain"}]
    (made,) = grafana.dashboards.values()
    assert [one["name"] for one in made["dashboard"]["templating"]["list"]] == ["run", "node"]
    assert len(made["dashboard"]["panels"]) == len(PANELS)
    assert told.document["dashboards"][0]["runs"] == 2
    faults = [fault for run in group for fault in load_recording(run.path).faults]
    assert len(grafana.annotations) == len(faults) == told.document["dashboards"][0]["faults"]


def named(value: Any, path: str = "") -> Iterator[str]:
    """The paths of all that a document names."""
    inner = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for key, one in inner:
        yield f"{path}.{key}"
        yield from named(one, f"{path}.{key}")


def test_grafanas_own_types_know_all_that_a_dashboard_says(group: list[StoredRun]) -> None:
    """They are its makers' `grafana-foundation-sdk`; what they don't know is gone once they have read it."""
    register_default_plugins()
    said = dashboard([run.plan for run in group], from_ms=1_700_000_000_000, to_ms=1_700_000_060_000)
    known = json.loads(json.dumps(Dashboard.from_json(said), cls=JSONEncoder))
    gone = {path.rpartition(".")[2] for path in set(named(said)) - set(named(known))}
    assert gone == {"builtIn", "definition"}, "Grafana's pages have these, though the types do not"


def test_every_fault_has_an_annotation_at_its_wall_time(store: Path, group: list[StoredRun]) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    shown = {(note["time"], note["timeEnd"], note["text"]) for note in grafana.annotations.values()}
    expected = {
        (
            (run.origin.created_ns + fault.injected_ns) // 1_000_000,
            (run.origin.created_ns + (fault.healed_ns or 0)) // 1_000_000,
            f"{fault.fault} {fault.detail}",
        )
        for run in group
        for fault in load_recording(run.path).faults
    }
    assert shown == expected


def test_runs_of_an_experiment_share_a_dashboard_whatever_ran_between_them(tmp_path: Path) -> None:
    for name in "aba":
        (tmp_path / "f.yaml").write_text(
            f"{{name: {name}, system: database, cluster: {{nodes: 1}}, workload: register, duration: 20ms}}"
        )
        splitbrain("run", tmp_path / "f.yaml", store=tmp_path / "runs")
        splitbrain("tag", "@last", "mixed", store=tmp_path / "runs")
    with serving(FakeGrafana()) as url:
        said = splitbrain("grafana", "push", "mixed", "--url", url, "--token", TOKEN, "--json", store=tmp_path / "runs")
    assert [one["runs"] for one in said.document["dashboards"]] == [2, 1]


def test_a_running_run_has_the_panels_whose_data_is_still_to_come(group: list[StoredRun], tmp_path: Path) -> None:
    grafana = FakeGrafana()
    with create(tmp_path, group[0].plan, group="g1"):
        assert push(grafana, tmp_path).code == 0
    (made,) = grafana.dashboards.values()
    assert [panel["title"] for panel in made["dashboard"]["panels"]] == [panel.title for panel in PANELS]


def test_a_second_push_changes_nothing(store: Path) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    state, notes = grafana.state(), set(grafana.annotations)
    assert push(grafana, store).code == 0
    assert grafana.state() == state
    assert set(grafana.annotations) == notes, "not written anew"
    assert grafana.broken == []


def test_a_push_puts_right_what_others_changed(store: Path) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    state = grafana.state()
    first, second = list(grafana.annotations)[:2]
    grafana.annotations[first]["text"] = "something else"
    grafana.annotations[9000] = {**grafana.annotations[second], "id": 9000}
    next(iter(grafana.sources.values()))["url"] = "http://elsewhere"
    next(iter(grafana.dashboards.values()))["dashboard"]["panels"] = []
    assert push(grafana, store).code == 0
    assert grafana.state() == state


def test_annotations_of_other_runs_are_left_alone(store: Path) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    foreign = {**next(iter(grafana.annotations.values())), "id": 9000, "tags": ["splitbrain", "run:other", "fault:0"]}
    grafana.annotations[9000] = foreign
    push(grafana, store)
    assert grafana.annotations[9000] == foreign


@pytest.mark.parametrize("trouble", ["", "unaware"])
def test_a_server_behind_a_path_is_reached_and_its_dashboards_lie_below_it(store: Path, trouble: str) -> None:
    """It puts the path in front of the url that it answers, if it knows of it."""
    grafana = FakeGrafana(trouble, prefix="/monitoring")
    (dashboard,) = push(grafana, store, "--json").document["dashboards"]
    (uid,) = grafana.dashboards
    assert urlsplit(dashboard["url"]).path == f"/monitoring/d/{uid}/x"


@pytest.mark.parametrize(
    ("trouble", "said"),
    [
        ("forbidden", "the token may not write the data source"),
        ("moved", "/grafana/api/health: give --url as it is there"),
        ("other-source", "has a data source 'splitbrain' that is not ours"),
        ("other-folder", "has a folder 'splitbrain' that is not ours"),
        ("provisioned", "that a provisioning file made"),
        ("old", "runs Grafana 8.5.27; splitbrain needs 9.0 or later"),
        ("html", "not in JSON: is it a Grafana server"),
        ("list", "answered no health"),
        ("failing", "failed: status 502"),
        ("no-grafana", "is it a Grafana server, and is its path right?"),
    ],
)
def test_what_goes_wrong_is_said_in_a_line_without_the_token(store: Path, trouble: str, said: str) -> None:
    told = push(FakeGrafana(trouble), store)
    assert (told.code, said in told.err) == (2, True), told.err
    assert TOKEN not in told.err + told.out
    assert "Traceback" not in told.err


def test_a_server_that_does_not_tell_its_version_is_used_all_the_same(store: Path) -> None:
    assert push(FakeGrafana("no-version"), store).code == 0


def test_a_wrong_token_is_told_and_not_shown(store: Path) -> None:
    told = push(FakeGrafana(), store, token="glsa_wrong")
    assert (told.code, "does not know the token" in told.err, "glsa_wrong" in told.err) == (2, True, False)
    odd = push(FakeGrafana(), store, token="two\nlines")
    assert (odd.code, "invalid characters" in odd.err, "two" in odd.err) == (2, True, False)


def test_a_slow_server_is_given_up_on() -> None:
    with serving(FakeGrafana("slow")) as url, pytest.raises(GrafanaError, match=r"did not answer within 0\.2 s"):
        Grafana(url, TOKEN, timeout_s=0.2).version()


def test_a_server_that_is_not_there_is_named(store: Path) -> None:
    with serving(FakeGrafana()) as url:
        pass
    told = splitbrain("grafana", "push", "@last", "--url", url, "--token", TOKEN, store=store)
    assert (told.code, f"no server answers at {url}" in told.err) == (2, True), told.err


@pytest.mark.parametrize("url", ["localhost:3000", "ftp://host", "http://", "http://host:port", "http://me@host"])
def test_an_address_that_is_none_is_refused(store: Path, url: str) -> None:
    told = splitbrain("grafana", "push", "@last", "--url", url, "--token", TOKEN, store=store)
    assert (told.code, f"--url {url}" in told.err) == (2, True), told.err


def test_a_token_is_asked_for(store: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("GRAFANA_TOKEN", raising=False)
    told = splitbrain("grafana", "push", "@last", "--url", "http://localhost:1", store=store)
    assert (told.code, "set GRAFANA_TOKEN" in told.err) == (2, True)
    monkeypatch.setenv("GRAFANA_TOKEN", TOKEN)
    assert "no server answers" in splitbrain("grafana", "push", "@last", "--url", "http://localhost:1", store=store).err


@pytest.mark.parametrize("name", ["raft", "A name: with signs / and Capitals", "x" * 200, "é"])
def test_a_dashboards_uid_is_one_that_grafana_takes(name: str) -> None:
    uid = dashboard_uid(name)
    assert len(uid) <= UID_LENGTH
    assert set(uid) <= set("abcdefghijklmnopqrstuvwxyz0123456789-")
    assert uid != dashboard_uid(name + "2")


# the queries, asked of a real Prometheus


@pytest.fixture(scope="module")
def server(store: Path, group: list[StoredRun]) -> Iterator[Prometheus]:
    folder = store.parent
    splitbrain("prometheus", "@last-group", "--out", folder / "group.om", store=store)
    backfill(folder / "group.om", folder / "data")
    with prometheus(folder / "data") as running:
        yield running


def filled_in(expression: str, run: str = ".*", node: str = ".*") -> str:
    """A query as Grafana sends it, with the variables' values in their places."""
    return expression.replace("$run", run).replace("$node", node).replace("$__rate_interval", "4s")


@pytest.mark.parametrize("panel", PANELS, ids=lambda panel: panel.title)
def test_each_panels_query_gives_data_for_each_run(server: Prometheus, group: list[StoredRun], panel: object) -> None:
    assert panel in panels_of([run.plan for run in group]), "this run can show every panel"
    start_s = group[0].origin.created_ns / 1e9
    for query in panel.queries:  # type: ignore[attr-defined]
        for run in group:
            expression = filled_in(query.expression, run=run.origin.run)
            curves = server.curves(expression, start_s=start_s, end_s=start_s + 14, step_s=1)
            assert any(values for values in curves.values()), expression
            assert any(value > 0 for values in curves.values() for value in values), expression


def test_a_panel_by_node_shows_the_node_that_was_chosen(server: Prometheus, group: list[StoredRun]) -> None:
    (panel,) = (panel for panel in PANELS if panel.title.startswith("Nodes"))
    start_s = group[0].origin.created_ns / 1e9
    expression = filled_in(panel.queries[0].expression, run=group[0].origin.run, node="n2")
    (labels,) = server.curves(expression, start_s=start_s, end_s=start_s + 8, step_s=1)
    assert "node=n2" in labels


def test_the_variables_have_values(server: Prometheus, group: list[StoredRun]) -> None:
    window = {"start": group[0].origin.created_ns / 1e9 - 5, "end": group[0].origin.created_ns / 1e9 + 60}
    runs = server.ask("label/run/values", **{"match[]": 'splitbrain_run_info{experiment="shown"}'}, **window)
    assert sorted(runs) == sorted(run.origin.run for run in group)
    nodes = server.ask("label/node/values", **{"match[]": 'splitbrain_node_up{run=~".*"}'}, **window)
    assert nodes == ["n1", "n2", "n3", "other1"]


def test_a_store_without_leaders_has_no_panel_of_leaders(group: list[StoredRun]) -> None:
    import msgspec

    plan = group[0].plan
    system = msgspec.structs.replace(plan.system, name="dynamo")
    dynamo = msgspec.structs.replace(plan, system=system, services=(), chaos=())
    titles = {panel.title for panel in panels_of([dynamo])}
    assert "Latency" in titles
    assert not titles & {"Leaders", "Commit index", "Terms", "Faults at work"}


def test_the_fake_server_refuses_what_the_library_sends_without_ids() -> None:
    """Nulls for the ids that were not given: the reason why annotations go by raw calls."""
    from grafana_api.grafana_api import GrafanaBadInputError
    from grafana_api.grafana_face import GrafanaFace

    grafana = FakeGrafana()
    with serving(grafana) as url:
        face = GrafanaFace(TOKEN, host="127.0.0.1", port=int(url.rpartition(":")[2]))
        with pytest.raises(GrafanaBadInputError):
            face.annotations.add_annotation(time_from=1_700_000_000_000, tags=["splitbrain"], text="t")
    assert grafana.broken

"""Runs in Grafana: what is pushed, twice as once; what is left alone; and what goes wrong."""

import json
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from urllib.parse import urlsplit

import jsonschema
import pytest
import requests
import yaml
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.cog.plugins import register_default_plugins
from grafana_foundation_sdk.models.dashboard import Dashboard
from support.command import Said, splitbrain
from support.outside.grafana_fake import DASHBOARD, TOKEN, FakeGrafana, serving

from splitbrain.experiments.results.opening import find_group
from splitbrain.experiments.results.store import StoredRun, create, load_recording
from splitbrain.experiments.views.exporters import retries
from splitbrain.experiments.views.exporters.grafana.dashboard import UID_LENGTH, dashboard_uid, data_source
from splitbrain.experiments.views.exporters.grafana.panels import PANELS, panels_of
from splitbrain.experiments.views.exporters.grafana.selection import selected_source
from splitbrain.experiments.views.exporters.grafana.server import Grafana, GrafanaError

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


def titles_over_time(dashboard: dict[str, Any]) -> list[str]:
    return [panel["title"] for panel in dashboard["panels"] if panel["type"] not in ("stat", "text")]


@pytest.mark.costly
def test_a_push_makes_all_that_belongs_together_and_keeps_the_contract(store: Path, group: list[StoredRun]) -> None:
    grafana = FakeGrafana()
    told = push(grafana, store, "--json")
    assert (told.code, grafana.broken) == (0, [])
    assert list(grafana.folders.values()) == [{"uid": "splitbrain", "title": "splitbrain"}]
    (made,) = grafana.dashboards.values()
    assert [one["name"] for one in made["dashboard"]["templating"]["list"]] == [
        "datasource",
        "group",
        "seed",
        "run",
        "node",
    ]
    assert titles_over_time(made["dashboard"]) == [panel.title for panel in PANELS]
    assert told.document["dashboards"][0]["runs"] == 2
    faults = [fault for run in group for fault in load_recording(run.path).faults]
    assert len(grafana.annotations) == len(faults) == told.document["dashboards"][0]["faults"]


def named(value: Any, path: str = "") -> Iterator[str]:
    """The paths of all that a document names."""
    inner = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for key, one in inner:
        yield f"{path}.{key}"
        yield from named(one, f"{path}.{key}")


def unknown_keys(said: dict[str, Any]) -> set[str]:
    """The keys that are gone once the types of Grafana's own `grafana-foundation-sdk` have read a dashboard."""
    register_default_plugins()
    known = json.loads(json.dumps(Dashboard.from_json(said), cls=JSONEncoder))
    return {path.rpartition(".")[2] for path in set(named(said)) - set(named(known))}


def test_grafanas_own_types_know_all_that_a_dashboard_says(store: Path) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    (made,) = grafana.dashboards.values()
    gone = unknown_keys(made["dashboard"])
    assert gone == {"builtIn", "definition"}, "Grafana's pages have these, though the types do not"


@pytest.mark.costly
def test_every_fault_has_an_annotation_at_its_wall_time(store: Path, group: list[StoredRun]) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    shown = {(note["time"], note["timeEnd"], note["text"]) for note in grafana.annotations.values()}
    expected = {
        (
            (run.origin.created_ns + fault.injected_ns) // 1_000_000,
            (run.origin.created_ns + (fault.healed_ns or 0)) // 1_000_000,
            f"shown seed {run.plan.seed}: {fault.fault} {fault.detail}",
        )
        for run in group
        for fault in load_recording(run.path).faults
    }
    assert shown == expected


@pytest.mark.costly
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
    assert titles_over_time(made["dashboard"]) == [panel.title for panel in PANELS if "Served" not in panel.title]
    assert (made["dashboard"]["time"], made["dashboard"]["refresh"]) == ({"from": "now-3m", "to": "now"}, "5s")


@pytest.mark.costly
def test_a_second_push_changes_nothing(store: Path) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    state, notes = grafana.state(), set(grafana.annotations)
    assert push(grafana, store).code == 0
    assert grafana.state() == state
    assert set(grafana.annotations) == notes, "not written anew"
    assert grafana.broken == []


@pytest.mark.costly
def test_a_push_puts_right_what_others_changed(store: Path) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    state = grafana.state()
    first, second = list(grafana.annotations)[:2]
    grafana.annotations[first]["text"] = "something else"
    grafana.annotations[9000] = {**grafana.annotations[second], "id": 9000}
    next(iter(grafana.dashboards.values()))["dashboard"]["panels"] = []
    assert push(grafana, store).code == 0
    assert grafana.state() == state


@pytest.mark.costly
@pytest.mark.parametrize("tags", [["run:other", "fault:0"], ["run:{}", "a note"]])
def test_other_annotations_are_left_alone(store: Path, group: list[StoredRun], tags: list[str]) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    tags = ["splitbrain", *(tag.format(group[0].origin.run) for tag in tags)]
    foreign = {**next(iter(grafana.annotations.values())), "id": 9000, "tags": tags}
    grafana.annotations[9000] = foreign
    push(grafana, store)
    assert grafana.annotations[9000] == foreign


@pytest.mark.costly
@pytest.mark.parametrize("trouble", ["", "unaware"])
def test_a_server_behind_a_path_is_reached_and_its_dashboards_lie_below_it(store: Path, trouble: str) -> None:
    """It puts the path in front of the url that it answers, if it knows of it."""
    grafana = FakeGrafana(trouble, prefix="/monitoring")
    (dashboard,) = push(grafana, store, "--json").document["dashboards"]
    (uid,) = grafana.dashboards
    assert urlsplit(dashboard["url"]).path == f"/monitoring/d/{uid}/x"


@pytest.mark.costly
@pytest.mark.parametrize(
    ("trouble", "said"),
    [
        ("forbidden", "the token may not write the folder"),
        ("moved", "/grafana/api/health: use that as --url"),
        ("old", "runs Grafana 8.5.27; splitbrain needs 9.0 or later"),
        ("html", "not in JSON: is it a Grafana server"),
        ("list", "returned no health"),
        ("failing", "failed: status 502"),
        ("no-grafana", "is it a Grafana server, and is its path right?"),
    ],
)
def test_what_goes_wrong_is_said_in_a_line_without_the_token(store: Path, trouble: str, said: str) -> None:
    told = push(FakeGrafana(trouble), store)
    assert (told.code, said in told.err) == (2, True), told.err
    assert TOKEN not in told.err + told.out
    assert "Traceback" not in told.err


def test_a_dashboard_in_schema_v2_is_replaced_and_keeps_its_folder_and_data_source(store: Path) -> None:
    grafana = FakeGrafana(prefix="/monitoring")
    assert push(grafana, store).code == 0
    (uid,), (source,) = grafana.dashboards, grafana.sources.values()
    grafana.folders["team"] = {"uid": "team", "title": "Team"}
    grafana.sources["chosen"] = source | {"uid": "chosen", "name": "Chosen", "url": "http://chosen.invalid"}
    grafana.save_as_v2(uid, "team", "chosen")
    told = push(grafana, store)
    assert (told.code, grafana.broken) == (0, []), told.err
    stored = grafana.dashboards[uid]
    assert (stored["meta"]["folderUid"], selected_source(stored["dashboard"])) == ("team", "chosen")


def test_a_server_that_does_not_tell_its_version_is_used_all_the_same(store: Path) -> None:
    assert push(FakeGrafana("no-version"), store).code == 0


def test_a_wrong_token_is_told_and_not_shown(store: Path) -> None:
    told = push(FakeGrafana(), store, token="glsa_wrong")
    assert (told.code, "does not know the token" in told.err, "glsa_wrong" in told.err) == (2, True, False)
    odd = push(FakeGrafana(), store, token="two\nlines")
    assert (odd.code, "invalid characters" in odd.err, "two" in odd.err) == (2, True, False)


@pytest.fixture
def waits_s(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """The waits before retries, which take no time."""
    waits_s: list[float] = []
    monkeypatch.setattr(retries, "time", SimpleNamespace(sleep=waits_s.append))
    return waits_s


def test_a_request_is_repeated_while_the_server_is_busy_and_no_sooner_than_it_asks(waits_s: list[float]) -> None:
    grafana = FakeGrafana()
    grafana.busy = [503, 429]
    with serving(grafana) as url:
        assert Grafana(url, TOKEN).version() == "10.4.2"
    assert waits_s == [0.25, 7]


@pytest.mark.parametrize(("status", "attempts"), [(429, 17), (503, 19), (500, 1)])
@pytest.mark.usefixtures("waits_s")
def test_only_a_busy_server_is_asked_again_and_not_for_ever(status: int, attempts: int) -> None:
    grafana = FakeGrafana()
    grafana.busy = [status] * 99
    with serving(grafana) as url, pytest.raises(GrafanaError, match=f"status {status}: .*overloaded"):
        Grafana(url, TOKEN).version()
    assert len(grafana.requests) == attempts


def test_a_server_that_sleeps_for_two_minutes_is_waited_for(waits_s: list[float]) -> None:
    grafana = FakeGrafana()
    grafana.busy = [503] * 15
    with serving(grafana) as url:
        assert Grafana(url, TOKEN).version() == "10.4.2"
    assert sum(waits_s) > 120


@pytest.mark.parametrize(
    ("after", "wait_s"),
    [
        ("Sun, 06 Nov 1994 08:49:37 GMT", 37),
        ("Sunday, 06-Nov-94 08:49:37 GMT", 37),
        ("Sun Nov  6 08:49:37 1994", 37),
        ("Sun, 06 Nov 1994 08:00:00 GMT", 0),
        ("Mon, 07 Nov 1994 08:00:00 GMT", 60),
        pytest.param("9" * 5000, 60, id="huge"),
        ("soon", 0),
    ],
)
def test_a_date_to_retry_after_counts_by_the_servers_clock(after: str, wait_s: float) -> None:
    headers = {"Retry-After": after, "Date": "Sun, 06 Nov 1994 08:49:00 GMT"}
    assert retries.Unavailable("busy", 503, headers).retry_after_s == wait_s


def test_a_slow_server_is_given_up_on() -> None:
    with serving(FakeGrafana("slow")) as url, pytest.raises(GrafanaError, match=r"did not respond within 0\.2 s"):
        Grafana(url, TOKEN, timeout_s=0.2).version()


def test_a_server_that_is_not_there_is_named(store: Path) -> None:
    with serving(FakeGrafana()) as url:
        pass
    told = splitbrain("grafana", "push", "@last", "--url", url, "--token", TOKEN, store=store)
    assert (told.code, f"no server responds at {url}" in told.err) == (2, True), told.err


@pytest.mark.parametrize("url", ["localhost:3000", "ftp://host", "http://", "http://host:port", "http://me@host"])
def test_an_address_that_is_none_is_refused(store: Path, url: str) -> None:
    told = splitbrain("grafana", "push", "@last", "--url", url, "--token", TOKEN, store=store)
    assert (told.code, f"--url {url}" in told.err) == (2, True), told.err


def test_a_token_is_asked_for(store: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("GRAFANA_TOKEN", raising=False)
    told = splitbrain("grafana", "push", "@last", "--url", "http://localhost:1", store=store)
    assert (told.code, "set GRAFANA_TOKEN" in told.err) == (2, True)
    monkeypatch.setenv("GRAFANA_TOKEN", TOKEN)
    assert (
        "no server responds" in splitbrain("grafana", "push", "@last", "--url", "http://localhost:1", store=store).err
    )


@pytest.mark.parametrize("name", ["raft", "A name: with signs / and Capitals", "x" * 200, "é"])
def test_a_dashboards_uid_is_one_that_grafana_takes(name: str) -> None:
    uid = dashboard_uid(name)
    assert len(uid) <= UID_LENGTH
    assert set(uid) <= set("abcdefghijklmnopqrstuvwxyz0123456789-")
    assert uid != dashboard_uid(name + "2")


# a Grafana that is not ours

OURS = "splitbrain-prometheus"


def having(*sources: dict[str, Any], trouble: str = "") -> FakeGrafana:
    grafana = FakeGrafana(trouble)
    for source in sources:
        grafana.sources[source["uid"]] = data_source("http://elsewhere:9090") | {"name": source["uid"].title()} | source
    return grafana


def chosen_source(grafana: FakeGrafana) -> str:
    (made,) = grafana.dashboards.values()
    return made["dashboard"]["templating"]["list"][0]["current"].get("value", "")


@pytest.mark.costly
@pytest.mark.parametrize(
    ("sources", "options", "chosen"),
    [
        ([{"uid": OURS, "readOnly": True}], [], OURS),
        ([{"uid": "logs", "type": "loki", "isDefault": True}, {"uid": "a"}], [], "a"),
        ([{"uid": "a"}, {"uid": "b", "isDefault": True}], [], "b"),
        ([{"uid": "a", "isDefault": True}, {"uid": OURS}], [], OURS),
        ([{"uid": OURS}, {"uid": "b"}], ["--data-source", "B"], "b"),
        ([{"uid": OURS}, {"uid": "b"}], ["--data-source", "b"], "b"),
        ([{"uid": OURS}, {"uid": "b", "url": "http://b:9090/"}], ["--prometheus-url", "http://b:9090"], "b"),
        ([{"uid": OURS}, {"uid": "b", "url": "http://127.0.0.1:1"}], ["--remote-write", "http://localhost:1"], "b"),
    ],
)
def test_an_editor_uses_an_existing_data_source(tmp_path: Path, sources: list, options: list, chosen: str) -> None:
    grafana = having(*sources, trouble="editor")
    with serving(grafana) as url:
        said = splitbrain("grafana", "push", "split-brain", "--url", url, "--token", TOKEN, *options, store=tmp_path)
    assert (said.code, grafana.broken, chosen_source(grafana)) == (0, [], chosen)


@pytest.mark.costly
def test_the_data_source_that_was_named_stays_selected(store: Path) -> None:
    grafana = having({"uid": OURS}, {"uid": "b"})
    push(grafana, store, "--data-source", "B")
    push(grafana, store)
    assert chosen_source(grafana) == "b"


@pytest.mark.costly
def test_a_token_that_may_not_list_data_sources_leaves_the_choice_to_grafana(store: Path) -> None:
    grafana = having({"uid": "a"}, trouble="unlisted")
    assert (push(grafana, store).code, chosen_source(grafana)) == (0, "")


@pytest.mark.costly
def test_only_the_url_of_a_data_source_changes_and_only_on_request(store: Path) -> None:
    grafana = having({"uid": OURS, "basicAuthUser": "reader", "jsonData": {"httpHeaderName1": "X-Scope-OrgID"}})
    before = grafana.state()[0][OURS]
    push(grafana, store)
    assert grafana.sources == {OURS: before}
    push(grafana, store, "--prometheus-url", "http://new:9090")
    assert grafana.sources == {OURS: before | {"url": "http://new:9090"}}


@pytest.mark.parametrize(
    ("grafana", "option", "said"),
    [
        (having({"uid": "a"}), "--data-source", "no such Prometheus data source; it has 'A'"),
        (having({"uid": "a", "name": "splitbrain"}), "--prometheus-url", "'splitbrain' that is not ours"),
        (having({"uid": OURS, "readOnly": True}), "--prometheus-url", "that a provisioning file made"),
        (having(trouble="editor"), "--prometheus-url", "have an Admin add one for http://new:9090"),
    ],
)
def test_a_data_source_that_cant_be_had_is_an_error(store: Path, grafana: FakeGrafana, option: str, said: str) -> None:
    told = push(grafana, store, option, "http://new:9090")
    assert (told.code, said in told.err, grafana.dashboards) == (2, True, {}), told.err


@pytest.mark.costly
@pytest.mark.parametrize("folder", [{"uid": "theirs", "title": "splitbrain"}, {"uid": "splitbrain", "title": "Chaos"}])
def test_an_existing_folder_is_used_as_it_is(store: Path, folder: dict[str, str]) -> None:
    grafana = FakeGrafana()
    grafana.folders[folder["uid"]] = dict(folder)
    push(grafana, store)
    (made,) = grafana.dashboards.values()
    assert (list(grafana.folders.values()), made["meta"]["folderUid"]) == ([folder], folder["uid"])


@pytest.mark.costly
@pytest.mark.parametrize("folder", ["team", ""])
def test_a_dashboard_stays_in_the_folder_to_which_it_was_moved(store: Path, folder: str) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    (uid,) = grafana.dashboards
    grafana.folders = {"team": {"uid": "team", "title": "Team"}}
    grafana.dashboards[uid]["meta"]["folderUid"] = folder
    assert push(grafana, store).code == 0
    assert (list(grafana.folders), grafana.dashboards[uid]["meta"]["folderUid"]) == (["team"], folder)


def test_a_certificate_that_is_not_trusted_names_the_remedy(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: Any, **__: Any) -> None:
        raise requests.exceptions.SSLError("certificate verify failed: self-signed certificate (_ssl.c:992)')))")

    monkeypatch.setattr(requests.Session, "send", refuse)
    with pytest.raises(GrafanaError, match=r"self-signed certificate; .* set REQUESTS_CA_BUNDLE"):
        Grafana("https://127.0.0.1:1", TOKEN).version()


@pytest.mark.costly
@pytest.mark.parametrize("options", [["--prometheus-url", "http://p:9090"], ["--data-source", "Theirs"]])
def test_files_need_neither_server_nor_token(store: Path, tmp_path: Path, options: list[str]) -> None:
    said = splitbrain("grafana", "push", "@last-group", "--out", tmp_path, *options, "--json", store=store)
    files = {path.parent.name: yaml.safe_load(path.read_text()) for path in tmp_path.glob("provisioning/*/*.yaml")}
    (file,) = Path(files["dashboards"]["providers"][0]["options"]["path"]).iterdir()
    assert said.document["dashboards"][0]["file"] == str(file)
    written = json.loads(file.read_text())
    jsonschema.validate(written, DASHBOARD)
    assert unknown_keys(written) == {"builtIn", "definition", "step", "titleFormat", "textFormat"}
    provisioned = [(one["uid"], one["url"]) for one in files.get("datasources", {}).get("datasources", ())]
    selected = written["templating"]["list"][0]["current"]["value"]
    assert (selected, provisioned) in ((OURS, [(OURS, options[1])]), (options[1], []))


@pytest.mark.costly
@pytest.mark.parametrize(("edit", "code"), [({}, 0), ({"allowUiUpdates": False}, 2)])
def test_a_push_replaces_a_provisioned_dashboard_or_says_how(
    store: Path, tmp_path: Path, edit: dict, code: int
) -> None:
    splitbrain("grafana", "push", store.with_name("shown.yaml"), "--live", "--out", tmp_path, store=store)
    (provider,) = yaml.safe_load((tmp_path / "provisioning/dashboards/splitbrain.yaml").read_text())["providers"]
    grafana = having({"uid": OURS, "readOnly": True})
    grafana.provision(provider | edit)
    said = push(grafana, store)
    assert (said.code, "allowUiUpdates: true" in said.err) == (code, bool(code))
    assert [stored["version"] for stored in grafana.dashboards.values()] == [1 if code else 2]


def test_the_file_of_a_data_source_changes_only_on_request(tmp_path: Path) -> None:
    def url_after(*options: str) -> str:
        assert splitbrain("grafana", "push", "split-brain", "--out", tmp_path, *options, store=tmp_path).code == 0
        written = yaml.safe_load((tmp_path / "provisioning/datasources/splitbrain.yaml").read_text())
        return written["datasources"][0]["url"]

    assert url_after("--prometheus-url", "http://a:9090") == url_after() == "http://a:9090"
    assert url_after("--prometheus-url", "http://b:9090") == "http://b:9090"


@pytest.mark.parametrize(
    ("url", "options", "warns"),
    [
        ("http://other:1", [], True),
        ("http://other:1", ["--data-source", "a"], False),
        ("http://localhost:1", [], False),
    ],
)
def test_a_guessed_data_source_on_another_server_is_a_warning(tmp_path: Path, url: str, options: list, warns: bool):
    options = ["--token", TOKEN, "--remote-write", "http://127.0.0.1:1", *options]
    with serving(having({"uid": "a", "url": url})) as grafana:
        said = splitbrain("grafana", "push", "split-brain", "--url", grafana, *options, store=tmp_path)
    assert (said.code, "does not have the address of --remote-write" in said.err) == (0, warns)


def test_a_push_of_finished_runs_says_that_it_sent_no_samples(store: Path) -> None:
    said = push(FakeGrafana(), store)
    assert (said.out.startswith("http://"), "add --remote-write" in said.err) == (True, True)


@pytest.mark.parametrize("option", ["--url", "--prometheus-url"])
def test_an_error_hides_the_password_of_a_url(store: Path, option: str) -> None:
    said = push(having(trouble="editor"), store, option, "http://me:s3cr:et@127.0.0.1:1")
    assert (said.code, "http://me:***@127.0.0.1:1" in said.err, "s3cr" in said.err) == (2, True, False)


def test_panels_fill_the_grid_without_overlap(store: Path) -> None:
    grafana = FakeGrafana()
    push(grafana, store)
    (made,) = grafana.dashboards.values()
    boxes = [panel["gridPos"] for panel in made["dashboard"]["panels"]]
    cells = [(box["x"] + x, box["y"] + y) for box in boxes for x in range(box["w"]) for y in range(box["h"])]
    assert len(cells) == len(set(cells))
    assert sorted(x for x, y in cells if y == 0) == list(range(24))


def test_a_store_without_leaders_has_no_panel_of_leaders(group: list[StoredRun]) -> None:
    import msgspec

    plan = group[0].plan
    system = msgspec.structs.replace(plan.system, name="dynamo")
    dynamo = msgspec.structs.replace(plan, system=system, services=(), chaos=())
    titles = {panel.title for panel in panels_of([dynamo])}
    assert "Latency" in titles
    assert not titles & {"Leaders", "Commit index", "Terms", "Active faults"}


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

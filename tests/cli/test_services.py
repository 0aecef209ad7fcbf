"""What commands say of a run with several services, by the shop of `tests/shop.py`."""

import json
import re
from collections import defaultdict
from pathlib import Path
from typing import Any

import pytest
from msgspec import structs
from support.command import splitbrain, write

from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.views.exporters.grafana.panels import panels_of
from splitbrain.experiments.views.report.services import section

pytestmark = pytest.mark.costly

SHOP = """\
name: shop
services:
  web: {nodes: 2, use: shop.py:Web}
  cache: {use: shop.py:Cache, with: {workers: 1}}
  db: {nodes: 3, raft: {}}
workload:
  - {name: shoppers, register: {clients: 5, rate: 100/s, mix: {read: 100%}}}
  - {name: stock, service: db, register: {clients: 1, rate: 5/s, mix: {write: 100%}}}
duration: 2s
record: messages
chaos: [{at: 1s, crash: {nodes: leader of db}, for: 500ms}]
check: [linearizable of db]
expect: ["availability[workload=shoppers] > 50%", "latency_max_ms[workload=web,service=cache] < 50ms"]
"""
CODE = """\
from splitbrain.actors.service import Service


class Web(Service):
    async def on_read(self, key):
        found = await self.call("cache", "read", key)
        if found is None:
            found = await self.call("db", "read", key)
            self.call("cache", "write", key, found)
        return found


class Cache(Service):
    def start(self):
        self.values = {}
        self.spawn(self.forget())

    def on_read(self, key):
        return self.values.get(key)

    def on_write(self, key, value):
        self.values[key] = value

    async def forget(self):
        await self.sleep(300_000_000)
        await self.call("db", "cas", "x", (1, 2))
"""


def written(folder: Path) -> Path:
    """The shop's file, beside its code."""
    (folder / "shop.py").write_text(CODE)
    return write(folder, SHOP)


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("shop")
    said = splitbrain("run", written(folder), "--full", store=folder / "runs")
    assert said.code == 0, said
    (folder / "said").write_text(said.out)
    return folder / "runs"


def test_run_and_show_have_a_table_by_service(store: Path) -> None:
    for out in ((store.parent / "said").read_text(), splitbrain("show", "@last", store=store).out):
        lines = [line.split() for line in out.splitlines()]
        head = next(line for line in lines if line[:2] == ["service", "operations"])
        at = lines.index(head)
        assert [line[0] for line in lines[at + 1 : at + 4]] == ["web", "cache", "db"]


def test_flows_that_failed_and_nobody_awaited_have_a_line(store: Path) -> None:
    assert "nobody awaited it: Cache.forget, once: compare-failed" in (store.parent / "said").read_text()


def spans_in(file: Path) -> dict[str, dict[str, Any]]:
    """OpenTelemetry's spans by their ids, each with the node that it went on at."""
    found = {}
    for line in file.read_text().splitlines():
        for resource in json.loads(line)["resourceSpans"]:
            node = resource["resource"]["attributes"][0]["value"]["stringValue"]
            for span in resource["scopeSpans"][0]["spans"]:
                assert span["spanId"] not in found
                found[span["spanId"]] = {**span, "node": node}
    return found


def test_the_way_of_a_clients_operation_leads_through_its_services(store: Path) -> None:
    said = splitbrain("trace", "@last", "--to", "otlp", "--out", store.parent / "run.jsonl", "--json", store=store)
    assert said.document["whole"] == said.document["operations"] > 0
    spans = spans_in(store.parent / "run.jsonl")
    ways = set()
    for span in spans.values():
        way = [span]
        while way[0].get("parentSpanId"):
            way.insert(0, spans[way[0]["parentSpanId"]])
        assert len({one["traceId"] for one in way}) == 1
        ways.add(tuple(f"{one['node'].rstrip('0123456789')}: {one['name']}" for one in way))
    assert {("c: read", "web: cache read"), ("c: read", "web: db read"), ("c: read", "web: cache write")} <= ways


def test_a_call_that_nobody_waits_for_has_a_slice_of_its_own(store: Path) -> None:
    out = store.parent / "run.json"
    assert splitbrain("trace", "@last", "--out", out, store=store).code == 0
    slices = [one for one in json.loads(out.read_text())["traceEvents"] if one["ph"] in "be"]
    open_at: dict[str, list[str]] = defaultdict(list)
    for one in slices:  # what has one id ends in the order in which it began
        if one["ph"] == "b":
            open_at[one["id"]].append(one["name"])
        else:
            assert open_at[one["id"]].pop() == one["name"]
    assert not any(open_at.values())
    assert any(one["name"].startswith("cache write") and "outcome" in one.get("args", {}) for one in slices)


def test_settings_are_told_by_service(store: Path) -> None:
    changed = ("--set", "services.db.raft.pre_vote=false", "--set", "services.web.nodes=1")
    assert splitbrain("run", store.parent / "small.yaml", *changed, store=store).code == 0
    document = splitbrain("compare", "@last~1", "@last", "--json", store=store).document
    assert {one["path"]: [one["a"], one["b"]] for one in document["differs"]} == {
        "cluster.nodes": [6, 5],
        "services.web.nodes": [2, 1],
        "services.db.raft.pre_vote": [True, False],
    }
    assert splitbrain("rm", "@last", "--yes", store=store).code == 0


def test_a_grid_tells_the_same_setting_of_two_services_apart(store: Path) -> None:
    grid = ("--over", "services.web.nodes=1", "--over", "services.db.nodes=1,3", "--set", "record=history")
    said = splitbrain("sweep", store.parent / "small.yaml", *grid, store=store.parent / "grid")
    assert "web.nodes=1 db.nodes=3" in said.out, said


def test_prometheus_and_grafana_know_who_asked_whom(store: Path) -> None:
    run = find_run(store, "@last")
    out = store.parent / "run.om"
    assert splitbrain("prometheus", run.path, "--out", out, store=store).code == 0
    ended = re.findall(
        r'^splitbrain_requests_total{.*service="(.*)",caller="(.*)",outcome="ok"} (\d+)', out.read_text(), re.M
    )
    counts = {(caller, service): int(count) for service, caller, count in ended}  # the last of each
    assert run.summary is not None
    assert counts["web", "cache"] == run.summary.metrics["ok[workload=web,service=cache]"]
    assert counts["shoppers", "web"] == run.summary.metrics["ok[workload=shoppers,service=web]"]
    assert {"Requests by service and caller", "Leaders"} <= {panel.title for panel in panels_of([run.plan])}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("command", "told"),
    [
        (("validate", "small.yaml", "--plan"), "1 server with Cache"),
        (("list",), "shop"),
        (("check", "@last"), "linearizable of db"),
        (("replay", "@last", "--until", "1.5s"), "cache1"),
        (("why", "small.yaml"), "step 1 (db3 crashed)"),
    ],
    ids=lambda given: given[0],
)
def test_other_commands_take_services(command: tuple[str, ...], told: str, store: Path) -> None:
    said = splitbrain(*(store.parent / word if word == "small.yaml" else word for word in command), store=store)
    assert (said.code, told in said.out) == (0, True), said


def test_a_page_shows_who_asks_whom_and_names_stay_text(store: Path) -> None:
    run = find_run(store, "@last")
    assert splitbrain("report", run.path, "-o", store.parent / "page.html", store=store).code == 0
    page = (store.parent / "page.html").read_text()
    assert '<section id="services">' in page
    evil = "<b onclick=x>\"'"
    services = tuple(structs.replace(one, name=evil) if one.name == "web" else one for one in run.plan.services)
    assert run.summary is not None
    metrics = {name.replace("=web", f"={evil}"): value for name, value in run.summary.metrics.items()}
    drawn = section(structs.replace(run.plan, services=services), metrics)
    assert "<b" not in drawn
    assert drawn.count("&lt;b onclick=x&gt;&#34;&#39;") >= 4, "in the picture and in both tables"

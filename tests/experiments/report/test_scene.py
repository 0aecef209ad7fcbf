"""The strips, the picture and the lines say what the simulator recorded and what the metrics measured."""

import re
import shutil
from itertools import combinations, product
from pathlib import Path

import msgspec
import pytest
from support.command import splitbrain, write
from support.releases import RELEASED
from support.stores.chart_areas import heights
from support.stores.made_runs import EXPERIMENT, made_run

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import RoleInGroup
from splitbrain.cluster.control import Control
from splitbrain.cluster.journal import Entry, NodeStopped
from splitbrain.cluster.models.latency import load_profile
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import record
from splitbrain.experiments.pipeline.run_pages import scene_of
from splitbrain.experiments.results.opening import find_run, open_run
from splitbrain.experiments.results.overview.fault_words import fault_title
from splitbrain.experiments.results.store import load_recording, source
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.views.report.chronicle import chronicle
from splitbrain.experiments.views.report.cluster_picture import cluster_picture
from splitbrain.experiments.views.report.fault_marks import rules
from splitbrain.experiments.views.report.page import Page
from splitbrain.experiments.views.report.scene import scene

pytestmark = pytest.mark.costly

SECOND = 10**9
REGIONS = ("us-east-1", "eu-west-1", "ap-southeast-1")
CUT = """\
name: cut
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {raft: {election_timeout: 600ms..1200ms, heartbeat: 200ms}}
workload: {register: {rate: 30/s, clients: 6, timeout: 1s}}
duration: 12s
warm_up: 2s
chaos:
  - {at: 3s, partition: {isolate: eu-west-1, clients: true}, for: 2s}
  - {at: 8s, crash: {nodes: leader}, for: 2s}
  - {at: 11s, partition: {isolate: n1, direction: out}, for: 500ms}
check: [linearizable]
"""
STALL = """\
name: stall
cluster: {nodes: 1}
system: raft
workload: {register: {rate: 50/s, clients: 300, timeout: 10s}}
duration: 7s
warm_up: 1s
chaos: [{at: 2s, pause: {nodes: n1}, for: 3s}]
"""
MANUAL_TIMER = """
let tick = null, step = 0, now = 0;
performance.now = () => now;
window.setInterval = (callback, ms) => { [tick, step] = [callback, ms]; return 1; };
window.clearInterval = () => { tick = null; };
window.tickUntilStopped = () => {
  const captions = [];
  while (tick && captions.length < 1000) {
    now += step;
    tick();
    captions.push(document.querySelector("[data-part=moment]").textContent);
  }
  return captions;
};
"""
LINK_FAULTS = {
    "partition: {isolate: eu-west-1, clients: true}": "eu-west-1 cut off",
    "partition: {isolate: [n1, n2, n3, n4]}": "n5 cut off",
    "partition: {isolate: clients in eu-west-1}": "clients in eu-west-1 cut off",
    "partition: {between: [n1, n2]}": "n1 cut off from n2",
    "partition: {between: [n1, n2], direction: in}": "n2 can't send to n1",
    "partition: {between: [n1, n2], direction: out}": "n1 can't send to n2",
    "partition: {between: [n1, n2, rest]}": "partition into 3 groups",
    "partition: {ring: majorities}": "partition into a ring",
    "region_cut: {region: us-east-1}": "us-east-1 cut off",
    "half_open: {nodes: n2}": "n2 can't send",
    "delay: {nodes: [n1, n2], time: 5ms}": "slow links at n1, n2",
    "delay: {nodes: n1, time: 5ms, direction: in, peers: [n3, n4]}": "slow links between n1 and n3, n4",
    "loss: {nodes: n3, share: 10%, direction: out}": "lossy links at n3",
}


def stored_run(folder: Path, text: str):
    said = splitbrain("run", write(folder, text), store=folder / "runs")
    assert said.code in (0, 1), said.err
    return find_run(folder / "runs", "@last")


def data_of(stored):
    with source.opened(stored) as opened:
        return scene_of(opened)


def page_of(folder: Path, variants) -> Path:
    frame, data = scene(variants)
    (folder / "scene.html").write_text(Page("scene", frame, [], data).html())
    return folder / "scene.html"


def plan_in(regions):
    return plans_of_mapping({**EXPERIMENT, "cluster": {"regions": regions}}, Changes()).plans[0]


@pytest.fixture(scope="module")
def cut(tmp_path_factory):
    stored = stored_run(tmp_path_factory.mktemp("cut"), CUT)
    return stored, data_of(stored)


def test_each_election_fault_and_heal_has_a_line_at_its_time(cut):
    stored, data = cut
    run = load_recording(stored.path)
    elected = [
        (one.time_ns, f"n{one.node + 1} ({REGIONS[one.node]}) becomes leader in term {one.event.term}")
        for one in run.events
        if isinstance(one.event, RoleChanged) and one.event.role == "leader"
    ]
    lines = [(at, text) for at, _, _, text in data["lines"] if "becomes leader" in text]
    assert len(elected) > 1
    assert lines == [(round(time_ns / SECOND, 6), text) for time_ns, text in elected]
    faults = [(at, kind) for at, _, kind, _ in data["lines"] if kind in ("fault", "heal")]
    assert faults == list(zip((3, 5, 8, 10, 11, 11.5), ("fault", "heal") * 3, strict=True))
    assert any(re.fullmatch(r"crash: n\d crashed \(\S+\); it was the leader", line[3]) for line in data["lines"])


def test_the_lines_name_faults_as_the_metrics_do(tmp_path):
    steps = "[{at: 1s, pause: {nodes: n1}, for: 500ms}, {at: 2s, pause: {nodes: n2}, for: 500ms}]"
    stored = stored_run(tmp_path, f"{CUT[: CUT.index('duration')]}duration: 3s\nwarm_up: 0s\nchaos: {steps}")
    names = [text.partition(":")[0] for _, _, kind, text in data_of(stored)["lines"] if kind == "fault"]
    assert names == ["pause", "pause#2"]
    assert all(f"availability[during={name}]" in stored.summary.metrics for name in names)


def test_clients_without_a_rate_lose_their_throughput_for_as_long_as_they_wait(tmp_path):
    stored = stored_run(tmp_path, CUT.replace("rate: 30/s, ", "").replace("timeout: 1s", "timeout: 3s"))
    data = data_of(stored)
    strip = heights(dict(data["strips"])["eu-west-1"])["throughput"]
    assert set(strip[round(1.2 / data["bin"]) : round(3 / data["bin"])]) == {100}
    assert not strip[: round(0.5 / data["bin"])].any()


def test_late_answers_show_in_a_strip(tmp_path):
    stored = stored_run(tmp_path, STALL)
    data = data_of(stored)
    assert stored.summary.metrics["availability"] == 1
    assert set(
        heights(dict(data["strips"])["all users"])["slow"][round(1 / data["bin"]) : round(2.8 / data["bin"])]
    ) == {100}


@pytest.mark.parametrize(("rate", "has_gaps"), [("2/s", True), ("200/s", False)])
def test_the_legend_explains_gaps_if_there_are_any(rate, has_gaps, tmp_path):
    frame, _ = scene({"": [data_of(stored_run(tmp_path, STALL.replace("50/s", rate)))]})
    assert ("gap: no operations" in str(frame)) == has_gaps


def test_a_long_history_gives_the_same_scene(cut, monkeypatch):
    stored, data = cut
    monkeypatch.setattr(source, "HELD", 10)
    assert data_of(stored) == data


def test_faults_mark_the_links_that_the_simulator_changed(tmp_path, monkeypatch):
    laid, lay = [], Control.lay
    monkeypatch.setattr(Control, "lay", lambda control, added: laid.append(added) or lay(control, added))
    steps = ", ".join(f"{{at: {10 + 10 * index}ms, for: 5ms, {step}}}" for index, step in enumerate(LINK_FAULTS))
    head = CUT[: CUT.index("duration")].replace("us-east-1: 1, eu-west-1: 1", "us-east-1: 2, eu-west-1: 2")
    run = load_recording(stored_run(tmp_path, f"{head}duration: 200ms\nwarm_up: 0s\nchaos: [{steps}]").path)

    def links(pairs):
        return {(a, b) for sources, targets in pairs for a, b in product(sources, targets) if a != b}

    assert [fault_title(fault, run) for fault in run.faults] == list(LINK_FAULTS.values())
    for fault, added in zip(run.faults, laid, strict=True):
        assert links(rules(fault, run.topology)) == links((rule.sources, rule.targets) for rule in added), fault


def texts_of(events) -> list[str]:
    entries = [Entry(*event) for event in events]
    run = msgspec.structs.replace(record(Topology(REGIONS, 3), 1_000 * SECOND, 0, entries), end_ns=1_000 * SECOND)
    return [line.text for line in chronicle(run)]


def test_a_step_down_names_the_latest_term_and_a_stop_without_a_fault_has_a_line():
    roles = [(1, 2, RoleChanged("leader", 1)), (2, 1, RoleChanged("candidate", 4)), (3, 2, RoleChanged("follower", 4))]
    assert texts_of([*roles, (4, 0, NodeStopped())])[1:] == [
        "n3 (ap-southeast-1) stops leading; n2 is in term 4",
        "n1 (us-east-1) stops",
    ]


def test_hundreds_of_elections_take_three_lines():
    assert texts_of((term * SECOND, term % 3, RoleChanged("leader", term)) for term in range(1, 501)) == [
        "n2 (eu-west-1) becomes leader in term 1",
        "498 more changes of leader until 499 s",
        "n3 (ap-southeast-1) becomes leader in term 500",
    ]


def test_the_elections_of_groups_share_a_line():
    events = [(group * SECOND, group % 2, RoleInGroup(group, RoleChanged("leader", 1))) for group in range(5)]
    assert texts_of(events) == ["5 elections in 5 groups until 4 s: n1 (us-east-1) wins 3, n2 (eu-west-1) wins 2"]


def test_faults_after_the_fiftieth_share_a_line(tmp_path):
    faults = [line[3] for line in data_of(made_run(tmp_path, 100, faults=300))["lines"] if line[2] == "fault"]
    assert len(faults) == 51
    assert faults[-1].startswith("250 more faults")


@pytest.mark.slow
@pytest.mark.parametrize("regions", [1, 2, 9, 20])
def test_no_two_boxes_or_servers_of_the_picture_overlap(regions, tmp_path, browser):
    plan = plan_in(dict.fromkeys(list(load_profile("aws-2025").regions)[:regions], -(-30 // regions)))
    (tmp_path / "picture.html").write_text(Page("picture", cluster_picture(plan), [], {}).html())
    page = browser.open(tmp_path / "picture.html", java_script_enabled=False).page
    for selector, count in ((".site > rect", regions), (".server rect", len(plan.cluster.regions))):
        boxes = page.locator(selector).evaluate_all("all => all.map(one => one.getBoundingClientRect().toJSON())")
        assert len(boxes) == count
        for a, b in combinations(boxes, 2):
            assert a["right"] < b["left"] or b["right"] < a["left"] or a["bottom"] < b["top"] or b["bottom"] < a["top"]


def test_no_box_hides_a_part_of_a_round_trip(tmp_path, browser):
    plan = plan_in({"us-east-1": 28, "eu-west-1": 1, "ap-southeast-1": 1})
    (tmp_path / "picture.html").write_text(Page("picture", cluster_picture(plan), [], {}).html())
    page = browser.open(tmp_path / "picture.html", java_script_enabled=False).page
    boxes, trips = (
        page.locator(selector).evaluate_all("all => all.map(one => one.getBoundingClientRect().toJSON())")
        for selector in (".site > rect", ".trip")
    )
    assert len(trips) == 3
    for a, b in product(boxes, trips):
        assert a["right"] < b["left"] or b["right"] < a["left"] or a["bottom"] < b["top"] or b["bottom"] < a["top"]


@pytest.mark.slow
def test_a_line_moves_the_picture_to_its_time(cut, tmp_path, browser):
    seen = browser.open(page_of(tmp_path, {"<b>raft": [cut[1]]}), width=400)
    seen.page.get_by_text("partition: ").click()
    assert seen.text("[data-part=moment]").startswith("<b>raft at 3.0 s: eu-west-1 cut off")
    assert seen.page.locator("[data-effect=cut] .sign").all_text_contents() == ["cut", "cut"]
    seen.page.get_by_text("crash: ").click()
    assert (seen.count("[data-effect=cut]"), seen.count("[data-state=down]")) == (0, 1)
    seen.page.get_by_text("partition#2: ").click()
    assert seen.page.locator("[data-effect=cut] .sign").all_text_contents() == ["cut →", "cut →"]  # n1 is leftmost
    assert seen.page.evaluate("document.documentElement.scrollWidth") == 400
    assert (seen.said, seen.asked) == ([], [])


@pytest.mark.slow
def test_a_second_row_of_leaders_has_only_the_time_in_which_two_led(cut, tmp_path, browser):
    data = cut[1] | {"span": [0, 10], "lanes": [["leader", [[0, 5, "n1"], [4, 10, "n3"]]]]}
    page = browser.open(page_of(tmp_path, {"": [data]})).page
    bar = "bar => [bar.textContent, parseInt(bar.style.left), Math.round(parseFloat(bar.style.width))]"
    rows = [row.locator("span").evaluate_all(f"all => all.map({bar})") for row in page.locator(".leaders > div").all()]
    assert rows == [[["n1", 0, 40], ["n3", 40, 60]], [["n1", 40, 10]]]


@pytest.mark.slow
def test_a_variant_that_lacks_the_chosen_seed_says_which_it_shows(cut, tmp_path, browser):
    seen = browser.open(page_of(tmp_path, {"a": [cut[1], cut[1] | {"seed": 2, "faults": []}], "b": [cut[1]]}))
    seen.page.get_by_label("The seed that is shown").select_option("seed 2")
    assert seen.page.locator(".block button").all_text_contents() == ["a", "b, seed 1"]
    assert seen.count(".bands i") == 3


@pytest.mark.slow
@pytest.mark.parametrize("motion", ["no-preference", "reduce"])
def test_playing_passes_each_fault_and_stops_at_the_end(motion, cut, tmp_path, browser):
    seen = browser.open(page_of(tmp_path, {"": [cut[1]]}), reduced_motion=motion, before=MANUAL_TIMER)
    seen.page.get_by_label("Time", exact=True).press("Home")
    seen.page.get_by_role("button", name="Play").click()
    captions = seen.page.evaluate("tickUntilStopped()")
    assert all(any(word in caption for caption in captions) for word in ("cut off", "down: n", "can't send"))
    assert captions[-1].startswith("At 12.0 s")
    assert (len(captions) <= len(cut[1]["lines"])) == (motion == "reduce")
    assert seen.text("[data-part=tools] button") == "▶ Play"


@pytest.mark.slow
@pytest.mark.parametrize("release", sorted(path.parent.name for path in RELEASED.glob("*/store")))
def test_the_runs_of_each_release_are_drawn(release, tmp_path, browser):
    store = shutil.copytree(RELEASED / release / "store", tmp_path / "store")
    variants = {plan.parent.name: [data_of(open_run(plan.parent))] for plan in store.glob("*/plan.json")}
    seen = browser.open(page_of(tmp_path, variants))
    for button in seen.page.locator(".block button").all():
        button.dispatch_event("click")
    assert (seen.count(".block"), seen.said) == (len(variants), [])

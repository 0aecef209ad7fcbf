"""`scenarios: common` fits any file, and its faults reach every distinct place. Runs are the oracle for the places."""

from collections import Counter
from itertools import combinations, product
from pathlib import Path
from typing import Any

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain
from support.plans.varied_files import VARIED_FILES

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import MessageSent
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.document import read_tree, tree_of
from splitbrain.experiments.define.spec.load import load_spec, spec_of
from splitbrain.experiments.define.spec.points import COMMON
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.scenarios.places import PLACES
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.run.in_memory import InMemoryRun

pytestmark = pytest.mark.costly

ROWS = read_tree(COMMON).plain()["scenarios"]
OF_DEPENDENCIES = {name for name, row in ROWS.items() if row["places"] == "dependencies"}
REGIONS = ("us-east-1", "us-west-2", "eu-west-1")
RAFT = {
    "name": "common",
    "cluster": {"nodes": 3},
    "system": {"raft": {}},
    "workload": {"register": {"rate": "10/s", "timeout": "1s", "mix": {"read": "50%", "write": "50%"}}},
    "duration": "5s",
    "scenarios": "common",
}


def plans_of(**keys: Any) -> list[Plan]:
    document = {key: value for key, value in (RAFT | keys).items() if value is not None}
    return unfold(spec_of(tree_of(document, "common.yaml"), Path("common.yaml"), {}), fabric="sim")


def left_out(**keys: Any) -> dict[str, str]:
    scenario = plans_of(**keys)[0].scenario
    assert scenario
    return {row.name: row.why for row in scenario.left_out}


def recorded(plan: Plan) -> Recording:
    run = InMemoryRun(plan)
    run.run()
    assert run.failure is None
    return run.recording()


def assert_every_row_is_run_or_left_out(path: Path) -> None:
    points = load_spec(path, {"scenarios": "common"}).points
    for variant in {point.variant for point in points}:
        scenarios = [point.scenario for point in points if point.variant == variant and point.scenario]
        explained = {row.name for scenario in scenarios for row in scenario.left_out if row.why}
        assert {scenario.name for scenario in scenarios} | explained >= set(ROWS) - OF_DEPENDENCIES
    assert len({(point.variant, repr(point.matrix)) for point in points}) == len(points)
    assert (
        len({point.file.duration for point in points if point.matrix["scenario"] in ROWS.keys() - {"packet-loss"}}) == 1
    )


@pytest.mark.slow
@pytest.mark.parametrize("path", VARIED_FILES, ids=lambda path: path.stem)
def test_it_fits_a_built_in_experiment(path: Path) -> None:
    assert_every_row_is_run_or_left_out(path)


@pytest.mark.slow
@pytest.mark.parametrize("option", ["--force", "--actor", "--services", "--server", "--program", "--tests"])
def test_it_fits_every_starter(option: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert splitbrain("new", "mine", option).code == 0
    (path,) = tmp_path.rglob("*.yaml")
    assert_every_row_is_run_or_left_out(path)


@pytest.mark.slow
@given(
    counts=st.lists(st.integers(1, 3), min_size=1, max_size=3).filter(lambda counts: sum(counts) > 2),
    settings=st.sampled_from([{}, {"first_leader": "n1"}, {"first_leader": REGIONS[0]}, {"voters": 3}]),
    seed=st.integers(1, 1000),
)
@example(counts=[2, 2, 1], settings={}, seed=1)
@example(counts=[5], settings={"voters": 3}, seed=1)
@example(counts=[3, 2, 1], settings={"first_leader": "n1"}, seed=1)
def test_faults_reach_every_kind_of_server_and_link(counts: list[int], settings: dict[str, Any], seed: int) -> None:
    plans = plans_of(
        cluster={"regions": dict(zip(REGIONS, counts, strict=False))},
        system={"raft": {"election_timeout": "1s..2s", **settings}},
        scenarios={name: ROWS[name] for name in ("kill", "link-cut")},
        seed=seed,
    )
    runs = [recorded(replace(plan, duration_ns=6 * SECOND + 1)) for plan in plans]  # until the fault has begun
    topology = runs[0].topology
    before = (one for one in runs[0].events if one.time_ns < runs[0].faults[0].injected_ns)
    *_, leader = (one.node for one in before if isinstance(one.event, RoleChanged) and one.event.role == "leader")
    kinds = {
        topology.name(server): (topology.regions[server], server == leader, server < settings.get("voters", 9))
        for server in topology.servers
    }
    sides = [[kinds.keys() & side.split(",") for side in run.faults[0].detail.split(" | ")] for run in runs]
    hit = [frozenset(tuple(sorted(kinds[name] for name in ends)) for ends in product(*each)) for each in sides]
    assert set().union(*hit) == {ends for size in (1, 2) for ends in combinations(sorted(kinds.values()), size)}
    assert runs[0].faults[0].nodes == (leader,)
    if settings == {"first_leader": "n1"}:
        assert len(hit) == len(set(hit))


@pytest.mark.slow
@pytest.mark.parametrize(
    "path", [path for path in VARIED_FILES if "\nservices:" in path.read_text()], ids=lambda p: p.stem
)
def test_services_that_exchange_messages_have_a_link(path: Path) -> None:
    spec = load_spec(path)
    for point in {point.variant: point for point in spec.points}.values():
        plan = unfold(replace(spec, points=(point,)), fabric="sim")[0]
        if len(plan.services) > 1:
            run = recorded(replace(plan, duration_ns=SECOND // 2, chaos=(), final=None, record="messages"))
            links = {place.name for place in PLACES["links"].of(point.file)}
            for ends in {
                (sent.node, sent.event.target) for sent in run.messages if isinstance(sent.event, MessageSent)
            }:
                one, other = map(run.topology.service_of, sorted(ends))
                assert max(ends) in run.topology.clients or one == other or f"{one}/{other}" in links


@pytest.mark.slow
@pytest.mark.parametrize(
    "cluster",
    [{"nodes": 3}, pytest.param({"regions": dict.fromkeys(REGIONS, 1), "transport": "tcp"}, marks=pytest.mark.slow)],
    ids=["lan", "regions"],
)
def test_raft_is_steady_before_each_fault_and_recovers(cluster: dict[str, Any]) -> None:
    for plan in plans_of(cluster=cluster):
        run = recorded(plan)
        assert len(run.faults) == sum(step.count or 1 for step in plan.chaos), plan.title
        assert all(fault.healed_ns and fault.healed_ns < plan.duration_ns for fault in run.faults), plan.title
        assert verdicts_of(["linearizable"], run)["linearizable"].valid is True, plan.title
        for from_ns in (plan.warm_up_ns, plan.duration_ns - 2 * SECOND):
            outcomes = {one.outcome for one in run.history if 0 <= one.intended_ns - from_ns < SECOND}
            assert outcomes == {"ok"}, plan.title


def test_the_slowest_design_sizes_the_faults_of_all() -> None:
    variants = {"quick": {}, "slow": {"system.raft.election_timeout": "10s..20s"}}
    quick, _, slow, _ = plans_of(variants=variants, scenarios={"kill": ROWS["kill"]})
    assert (quick.chaos, quick.duration_ns) == (slow.chaos, slow.duration_ns)
    run = recorded(slow)
    (fault,) = run.faults
    assert any(
        one.outcome == "ok" and fault.injected_ns < one.invoke_ns < (fault.healed_ns or 0) for one in run.history
    )


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("sizes", [(1, 1), (1, 2, 1), (2, 3)], ids=str)
def test_each_real_service_is_dead_silent_slow_and_deployed_exactly_once(sizes: tuple[int, ...]) -> None:
    names = ("web", "db", "cache")[: len(sizes)]
    services = {name: {"nodes": size, "etcd": {"clock": "virtual"}} for name, size in zip(names, sizes, strict=True)}
    tried: Counter[tuple[str, str]] = Counter()
    for plan in plans_of(cluster=None, system=None, services=services):
        for step in plan.chaos:
            tried.update((step.fault, word) for word in step.settings.get("nodes", ()) if not step.every_ns)
    for name, size in zip(names, sizes, strict=True):
        for fault in ("kill", "pause", "delay", "rolling_restart"):
            assert tried[fault, f"all of {name}"] + tried[fault, f"{name}1"] * (size == 1) == 1


def test_one_server_of_several_loses_its_dependency() -> None:
    services = {"web": {"nodes": 2, "server": {"run": "sleep 99"}}, "db": {"etcd": {"clock": "virtual"}}}
    plans = plans_of(cluster=None, system=None, workload=None, services=services, scenarios={"cut": ROWS["link-cut"]})
    assert [plan.matrix["place"] for plan in plans] == ["web.web1/web2", "web/db", "web.one/db"]


def test_a_title_says_how_slow() -> None:
    plans = plans_of(scenarios={"slow": ROWS["slow-server"]})
    assert {plan.scenario.title for plan in plans if plan.scenario} == {"server 220ms slow"}


def test_rows_without_a_place_are_left_out() -> None:
    assert set(left_out(cluster={"nodes": 1})) == {"one-way-cut", "link-cut", "region-cut", "region-down"}
    assert left_out(cluster={"regions": {REGIONS[0]: 3}}) == {"region-cut": "there is only one region"}


def test_faults_beyond_a_model_are_left_out_unless_asked_for() -> None:
    assert left_out(system={"bully": {}})["pause"] == "bully does not claim to survive it"
    assert "pause" not in left_out(system={"bully": {}}, chaos={"beyond_fault_model": True})


def test_only_the_places_beyond_a_model_are_left_out() -> None:
    system = {"dynamo": {"n": 3, "r": 2, "w": 2, "storage": "memory"}}
    rows = left_out(system=system, cluster={"regions": {"us-east-1": 2, "eu-west-1": 1}})
    assert set(rows) == {"region-down@us-east-1", "crash-loop", "power-loss"}


@pytest.mark.parametrize(
    ("row", "message"),
    [
        ({"places": ["n1"]}, "is not one of cluster, services"),
        ({"places": "servers", "chaos": [{"at": "$begin", "kill": {"nodes": "$place"}}]}, "begin"),
        ({"places": "servers", "chaos": [{"at": "$start", "kill": {"nodes": "$peer"}}]}, "peer"),
        ({"places": "servers", "chaos": "no-such-mix"}, "no mix"),
        ({"places": "dependencies", "chaos": []}, "none of their `places`"),
    ],
)
def test_a_wrong_row_is_refused(row: dict[str, Any], message: str) -> None:
    with pytest.raises(InvalidFile, match=message):
        plans_of(scenarios={"mine": row})


def test_explain_prints_the_file() -> None:
    printed = splitbrain("explain", "common").out
    assert all(line in printed for line in COMMON.read_text().splitlines())

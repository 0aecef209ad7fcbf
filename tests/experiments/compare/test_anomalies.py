"""A loss, a doubling or a stale read on one side alone, and the bound that a pass needs."""

from xml.etree import ElementTree

import pytest
from msgspec.structs import replace
from support.command import splitbrain, write
from support.stores.compared_runs import PLAN, stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.losses.items import ITEMS
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store.harms import VERSION, Harm, Impact, LateTime
from splitbrain.experiments.results.store.summary import LostClient
from splitbrain.experiments.views.terminal.comparison_junit import junit

CHANGED = replace(PLAN, system=replace(PLAN.system, settings={**PLAN.system.settings, "pre_vote": True}))
NONE = [0] * 5
FRONT_END = """
from splitbrain.nodes import Failed, Service

class Web(Service):
    every = 0

    def start(self):
        self.calls = 0

    async def on_read(self, key):
        self.calls += 1
        if self.every and self.calls % self.every == 0:
            raise Failed("internal error")
        return await self.call("db", "read", key)

    async def on_write(self, key, value):
        await self.call("db", "write", key, value)

class Rare(Web):
    every = 40

class Rarer(Web):
    every = 200
"""
APP = """
name: app
services: {web: {use: app.py:Web}, db: {nodes: 3, raft: {}}}
workload: {register: {rate: 100/s, timeout: 500ms}}
duration: 6s
warm_up: 1s
repeat: 5
"""
QUEUE = """
name: queue
services:
  shop: {sender: {}}
  log: {broker: {partitions: 1, replicas: 1, min_in_sync: 1}, nodes: 1}
  keeper: {keeper: {}, nodes: 1}
  consumer: {worker: {commit_every: 1s, group: {faster: 100}}, nodes: 1}
  inbox: {inbox: {knows_copies: true}}
workload: {messages: {rate: 20/s, settle: 3s}}
duration: 7s
warm_up: 1s
chaos: [{at: 2500ms, for: 300ms, crash: {nodes: random of consumer}}]
variants:
  once: {}
  twice: {services.inbox.inbox.knows_copies: false}
"""
IN_MEMORY = """
name: storage
cluster: {nodes: 3}
system: dynamo
workload: {set: {rate: 30/s, keys: 4}}
duration: 3s
repeat: 3
final: {}
max_affected: all
chaos: [{at: 2900ms, crash: {nodes: all}, for: 50ms}]
variants: {disk: {}, memory: {system.dynamo.storage: memory}}
"""
CARTS = """
name: carts
services: {store: {nodes: 3, carts: {}}}
workload: {carts: {rate: 40/s, keys: 4, removes: 0%, settle: 3s, routing: {choose: spread}}}
duration: 6s
repeat: 3
variants: {waits: {services.store.carts.waits_for: 2}, lagging: {services.store.carts.push_every: 1s}}
"""
LAGGING_DELETES = """
name: deletes
cluster: {nodes: 3}
system: {dynamo: {r: 1, w: 2, quorum: strict, tombstones: keep, read_repair: none, hinted_handoff: false}}
workload: {siblings: {rate: 60/s, keys: 30, mix: {get: 40%, put: 35%, delete: 25%}, timeout: 300ms}}
chaos: [{at: 2s, crash: {nodes: n3}}]
duration: 4s
final: {wait: 10s}
repeat: 3
variants: {prompt: {system.dynamo.anti_entropy_every: 1s}, lagging: {system.dynamo.anti_entropy_every: 2min}}
"""
DROPPED_TOMBSTONES = """
name: tombstones
cluster: {nodes: 3}
system:
  dynamo: {r: 1, w: 2, quorum: strict, timeout: 50ms, tombstone_grace: 500ms, hint_lifetime: 250ms}
workload: {siblings: {rate: 300/s, keys: 150, mix: {get: 40%, put: 35%, delete: 25%}, timeout: 300ms}}
chaos: [{at: 2s, crash: {nodes: n3}, for: 3s}]
duration: 6s
final: {wait: 10s}
variants:
  keep: {system.dynamo.tombstones: keep, system.dynamo.anti_entropy_every: 500ms}
  grace: {system.dynamo.tombstones: grace, system.dynamo.anti_entropy_every: 1h}
"""
LAGGING_REMOVALS = """
name: removals
services: {store: {nodes: 3, carts: {push_every: 20s, ask_every: 60s}}}
workload: {carts: {rate: 40/s, keys: 4, removes: 25%, routing: {choose: spread}}}
duration: 30s
final: {wait: 100ms}
repeat: 3
"""


def losing(count, item="write", **more):
    harm = Harm(kind="lost", users=(), share=None, length_ms=None, spans_ms=(), cause=None, count=count, item=item)
    return Impact(harms=(replace(harm, **more),) * bool(count), version=VERSION)


def runs(name, fields, *, first_seed=1, **more):
    made = []
    for seed, own in enumerate(fields, first_seed):
        metrics = {"availability": 1} | own.get("metrics", {})
        made.append(stored(seed, **own | {"metrics": metrics}, **more))
    return Runs(name, made)


def gate(a, b, *, fabric="sim", first_seed=1, plan=CHANGED, metrics=()):
    sides = [runs("a", a, fabric=fabric), runs("b", b, fabric=fabric, first_seed=first_seed, plan=plan)]
    return gate_of(compare_sides(sides, with_shift=False, metrics=metrics), "worse")


def losses(counts, item="write", **more):
    return [{"impact": losing(count, item, **more)} for count in counts]


@pytest.mark.costly
@pytest.mark.parametrize("item", [*(item.name for item in ITEMS), "record"])
@pytest.mark.parametrize("fabric", ["sim", "ray"])
def test_one_proven_loss_of_any_item_fails(item, fabric):
    found = gate(losses(NONE), losses([0, 0, 1, 0, 0], item), fabric=fabric)
    assert found.outcome == "failed"
    assert found.reason == f"b loses 1 {item} in 1 of 5 runs, not 0"


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("metric", [name for name, metric in METRICS.items() if metric.is_anomaly])
def test_a_declared_metric_counts_by_the_same_rule(metric):
    a, b = ([{"metrics": {metric: count}} for count in counts] for counts in (NONE, [0, 0, 1, 0, 0]))
    assert gate(a, b).outcome == gate(a, b, metrics=[metric]).outcome == "failed"
    assert gate(b, a).outcome == "passed"


@pytest.mark.parametrize(
    ("counts", "plan", "outcome"),
    [
        ([7, 3, 0, 0, 9], CHANGED, "failed"),
        ([7, 3, 0, 0, 0], CHANGED, "undecided"),
        ([7, 3, 0, 0, 9], PLAN, "undecided"),
        ([7, 3, 4, 4, 9], PLAN, "failed"),
    ],
)
def test_with_other_seeds_most_runs_of_another_design_must_have_it(counts, plan, outcome):
    assert gate(losses(NONE), losses(counts), first_seed=101, plan=plan).outcome == outcome


def test_counts_on_both_sides_are_tested():
    usual = [5, 6, 4, 5, 7]
    assert gate(losses(usual, "order"), losses([10 * count for count in usual], "order")).outcome == "failed"
    assert gate(losses(usual, "order"), losses(usual[::-1], "order")).outcome == "undecided"
    assert gate(losses(usual, "order"), losses(usual, "order")).outcome == "passed"


def test_a_copy_that_only_lags_decides_nothing():
    a, b = ([{"impact": losing(0), "metrics": {"writes_missing": count}}] * 5 for count in (0, 9))
    assert gate(a, b).outcome == "passed"


def test_a_loss_that_is_not_proven_leaves_the_gate_undecided():
    found = gate(losses(NONE), losses([3] * 5, is_unknown=True))
    assert str(found) == "gate undecided, so it fails: these runs don't show whether lost writes changed"


@pytest.mark.parametrize("usual", [0, 2])
@pytest.mark.parametrize("runs", [1, 4])
def test_more_unproven_losses_than_the_baseline_has_leave_the_gate_undecided(usual, runs):
    b = [*losses([500] * runs, is_unknown=True), *losses([usual] * (5 - runs))]
    assert gate(losses([usual] * 5), b).outcome == "undecided"


def test_a_run_that_did_not_look_for_losses_is_not_said_to_have_none():
    unchecked = {"impact": replace(losing(0), checks_losses=False)}
    assert "not 0" not in str(gate([unchecked] * 5, [{"impact": losing(2)}] * 5))


def test_a_register_that_shows_no_loss_is_not_better_than_a_set_that_does():
    exact = [{"impact": losing(2), "metrics": {"writes_lost": 2, "writes_lost_is_bound": 0}}] * 5
    bound = [{"impact": losing(0), "metrics": {"writes_lost": 0, "writes_lost_is_bound": 1}}] * 5
    assert gate(exact, bound).outcome == "undecided"


def test_pooling_hides_no_new_loss():
    def side(name, lossy):
        variants = (runs(name, losses([5 * (variant == lossy)] * 5), variant=variant).runs for variant in "xy")
        return Runs(name, [run for of_variant in variants for run in of_variant])

    pooled = compare_sides([side("a", "x"), side("b", "y")], with_shift=False, pooled=True)
    assert gate_of(pooled, "worse").outcome == "failed"


def test_the_row_of_a_metric_that_counts_the_proven_losses_votes():
    a, b = ([{"impact": losing(count), "metrics": {"writes_lost": count}}] * 5 for count in (0, 2))
    comparison = compare_sides([runs("a", a), runs("b", b, plan=CHANGED)], with_shift=False)
    assert [row["name"] for row in comparison.to_json()["metrics"] if row["votes"] and row["b"] == 2] == ["writes_lost"]
    assert [loss.name for loss in verdicts_of(comparison)[0].losses] == ["writes_lost"]


def test_junit_has_one_failure_for_a_loss():
    sides = [runs("a", losses(NONE)), runs("b", losses([2] * 5, "order"), plan=CHANGED)]
    cases = ElementTree.fromstring(junit(compare_sides(sides, with_shift=False))).iter("testcase")
    assert [case.get("name") for case in cases if case.find("failure") is not None] == ["orders_lost"]


def test_no_gate_passes_on_a_run_that_lost_its_clients():
    a = [{}] * 5
    b = [*a[1:], a[0] | {"lost_clients": (LostClient(node="c1", region="lan", time_ns=1),)}]
    assert gate(a, a).outcome == "passed"
    assert str(gate(a, b)) == "gate undecided, so it fails: b lost clients with a worker process; run it again"


@pytest.mark.parametrize(
    ("reads", "age_ms", "lag_ms", "plan", "outcome"),
    [
        ([300], 80, 5, CHANGED, "failed"),
        ([300], 8, 5, CHANGED, "failed"),
        ([300], 80, 60, CHANGED, "undecided"),
        ([300], 80, 5, PLAN, "undecided"),
        ([2, 2, 2, 0, 0], 80, 5, CHANGED, "failed"),
        ([1, 1, 1, 0, 0], 80, 5, CHANGED, "undecided"),
    ],
)
def test_new_stale_reads_on_ray(reads, age_ms, lag_ms, plan, outcome):
    def fields(count, lag_ms):
        stale = {"stale_reads_share": count / 1000, "stale_age_max_ms": age_ms * bool(count)}
        late = (LateTime(span_ms=(1_000, 2_000)),) if lag_ms > 5 else ()
        return {"metrics": {"ok": 1000, "host_lag_p99_ms": lag_ms} | stale, "impact": Impact(machine_late=late)}

    a, b = [fields(0, 5) for _ in reads], [fields(count, lag_ms) for count in reads]
    assert gate(a, b, fabric="ray", plan=plan, metrics=["stale_reads_share"]).outcome == outcome


@pytest.mark.costly
def test_doubles_have_a_phrase_and_fail_the_gate_but_not_the_run(tmp_path):
    ran = splitbrain("run", write(tmp_path, QUEUE), "--jobs", 1, "--json", store=tmp_path)
    once, twice = (run["metrics"]["doubled_messages"] for run in ran.document["runs"])
    assert (ran.code, once, twice > 1) == (0, 0, True)
    compared = splitbrain("compare", "--fail-on", "worse", store=tmp_path)
    assert compared.code == 1
    assert f"{twice:.0f} messages duplicated" in compared.out
    assert f"gate failed: twice duplicates {twice:.0f} messages, not 0" in compared.out


@pytest.mark.slow
@pytest.mark.parametrize(("web", "outcome"), [("Rare", "failed"), ("Rarer", "failed"), ("Web", "passed")])
def test_a_new_error_in_few_requests_does_not_pass(web, outcome, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "app.py").write_text(FRONT_END)
    for options in (("--seed", 101), ("--set", f"services.web.use=app.py:{web}")):
        splitbrain("run", write(tmp_path, APP), "--jobs", 1, *options, store=tmp_path / "runs")
    compared = splitbrain("compare", "app~1", "app", "--fail-on", "worse", "--json", store=tmp_path / "runs")
    assert compared.document["gate"]["outcome"] == outcome


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edit", "outcomes"),
    [
        ('raise Failed("internal error")', ["failed"]),
        ("await self.sleep(200_000_000)", ["failed", "undecided"]),
    ],
    ids=["error", "stall"],
)
def test_an_edit_of_the_code_is_another_design(edit, outcomes, tmp_path):
    edited = FRONT_END.replace("every = 0", "every = 25").replace('raise Failed("internal error")', edit)
    for seed, code in ((101, FRONT_END), (1, edited)):
        (tmp_path / "app.py").write_text(code)
        splitbrain("run", write(tmp_path, APP), "--jobs", 1, "--seed", seed, store=tmp_path / "runs")
    screen = splitbrain("compare", "app~1", "app", "--fail-on", "worse", store=tmp_path / "runs").out
    assert "the runs differ in app.py" in screen
    assert any(f"gate {outcome}" in screen for outcome in outcomes)


@pytest.mark.slow
def test_room_for_a_loss_of_availability_leaves_the_gate_undecided(tmp_path):
    """A crash hits the leader with some seeds only, so the availability varies by points."""
    (tmp_path / "app.py").write_text(FRONT_END)
    file = write(tmp_path, APP + "chaos: [{at: 2s, for: 2s, crash: {nodes: random of db}}]")
    for seed in (1, 101):
        splitbrain("run", file, "--jobs", 1, "--seed", seed, store=tmp_path / "runs")
    compared = splitbrain("compare", "app~1", "app", "--fail-on", "worse", "--json", store=tmp_path / "runs")
    (row,) = (row for row in compared.document["metrics"] if row["name"] == "availability")
    assert row["difference_low"] < -row["least"]
    assert (compared.code, compared.document["outcomes"][0]["outcome"]) == (0, "undecided")
    assert (
        "percentage answered got worse; run each design with the same 10 seeds" in compared.document["gate"]["reason"]
    )


def gate_on(text, tmp_path, *options):
    """The gate on the two variants of a file, and its exit code."""
    splitbrain("run", write(tmp_path, text), "--jobs", 1, store=tmp_path / "runs")
    said = splitbrain("compare", "--fail-on", "worse", "--json", *options, store=tmp_path / "runs")
    return said.document["gate"], said.code


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("metric", "outcome", "code"), [("availability", "undecided", 1), ("writes_lost", "failed", 1)]
)
def test_a_gate_that_is_limited_to_other_metrics_does_not_pass_beside_a_loss(metric, outcome, code, tmp_path):
    gate, exit_code = gate_on(IN_MEMORY, tmp_path, "--metric", metric)
    assert (gate["outcome"], exit_code) == (outcome, code)
    assert "lost writes" in gate["reason"]


@pytest.mark.costly
def test_new_stale_reads_of_carts_fail_the_gate(tmp_path):
    gate, _ = gate_on(CARTS, tmp_path)
    assert (gate["outcome"], "stale carts" in gate["reason"]) == ("failed", True)


@pytest.mark.parametrize("name", [name for name, metric in METRICS.items() if metric.is_stale_share])
@pytest.mark.parametrize(("share", "outcome"), [(0, "passed"), (0.0004, "failed")])
def test_a_declared_share_of_stale_reads_counts_however_small_it_is(name, share, outcome):
    a, b = (
        [stored(seed, {"latency_p50_ms": 1, "ok": 10_000, name: value}) for seed in range(5)] for value in (0, share)
    )
    assert gate_of(compare_sides([Runs("a", a), Runs("b", b)], with_shift=False), "worse").outcome == outcome


@pytest.mark.slow
def test_a_delete_that_only_lags_is_no_resurrection(tmp_path):
    """The same seeds show no deleted value once the replicas have had time to converge."""
    early, _ = gate_on(LAGGING_DELETES, tmp_path)
    runs = find_runs(tmp_path / "runs", "@last-group")
    assert any(run.summary.metrics["resurrected"] for run in runs)
    assert (early["outcome"], "resurrected values" in early["reason"]) == ("undecided", True)
    limited = splitbrain("compare", "--fail-on", "worse", "--metric", "availability", store=tmp_path / "runs")
    assert "gate undecided, so it fails: --metric leaves out the " in limited.out
    late, _ = gate_on(LAGGING_DELETES.replace("wait: 10s", "wait: 300s"), tmp_path)
    assert not any(run.summary.metrics["resurrected"] for run in find_runs(tmp_path / "runs", "@last-group"))
    assert late["outcome"] == "passed"


@pytest.mark.slow
def test_a_deleted_value_that_all_servers_return_counts_although_others_still_lag(tmp_path):
    gate, _ = gate_on(DROPPED_TOMBSTONES, tmp_path)
    (_, grace) = sorted(find_runs(tmp_path / "runs", "@last-group"), key=lambda run: run.plan.place)
    assert 0 < grace.summary.impact.proven_remnants["resurrected"] < grace.summary.metrics["resurrected"]
    assert (gate["outcome"], "resurrected values" in gate["reason"]) == ("failed", True)


@pytest.mark.costly
def test_a_removal_from_a_cart_that_only_lags_is_not_proven(tmp_path):
    splitbrain("run", write(tmp_path, LAGGING_REMOVALS), "--jobs", 1, store=tmp_path / "runs")
    runs = [run.summary for run in find_runs(tmp_path / "runs", "@last-group")]
    returning = [run for run in runs if run.metrics.get("items_returned")]
    assert returning
    assert all(run.impact.proven_remnants == {"items_returned": 0} for run in returning)


@pytest.mark.costly
def test_items_that_a_union_of_carts_brings_back_everywhere_are_proven(tmp_path):
    text = LAGGING_REMOVALS.replace("push_every: 20s", "conflicts: merge, push_every: 7s").replace("repeat: 3", "")
    splitbrain("run", write(tmp_path, text), store=tmp_path / "runs")
    (run,) = find_runs(tmp_path / "runs", "@last")
    assert 0 < run.summary.impact.proven_remnants["items_returned"] <= run.summary.metrics["items_returned"]

"""The common scenarios follow from a design, and not from its defaults. Runs are the oracle."""

from collections import Counter
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain as command

import splitbrain
from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.document import read_tree, tree_of
from splitbrain.experiments.define.spec.load import load_spec, spec_of
from splitbrain.experiments.define.spec.points import COMMON
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.scenarios.times import delay_ns
from splitbrain.experiments.define.spec.scenarios.waits import settings_in_use
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.impact.runs import against_calm
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.run.in_memory import InMemoryRun

ROWS = read_tree(COMMON).plain()["scenarios"]
CLIENTS = {"rate": "10/s", "timeout": "200ms"}
RING = {"name": "sizes", "cluster": {"nodes": 9}, "system": {"dynamo": {}}, "workload": {"register": CLIENTS}}
RAFT = RING | {"cluster": {"nodes": 3}, "system": {"raft": {}}}
WEB = {
    "name": "sizes",
    "services": {
        "web": {"web": {"timeout": "200ms", "routing": {"probe_every": "200ms"}}},
        "cache": {"cache": {}},
        "db": {"database": {}},
    },
    "workload": {"register": CLIENTS},
}
LOG = {
    "name": "sizes",
    "services": {
        "shop": {"sender": {"patience": "1s"}},
        "log": {"nodes": 3, "broker": {"partitions": 3}},
        "keeper": {"keeper": {}},
        "consumer": {"worker": {"group": {"faster": 10}}},
        "inbox": {"inbox": {}},
    },
    "workload": {"messages": CLIENTS | {"settle": "1s"}},
}


def only(*names):
    return {"scenarios": {"extends": "common"} | {name: None for name in ROWS if name not in names}}


def plans_of(file, *names, sets=None):
    return unfold(spec_of(tree_of(file | only(*names), "sizes.yaml"), Path("sizes.yaml"), sets or {}), fabric="sim")


@given(st.integers(MS, 600 * SECOND), st.lists(st.integers(MS, 60 * SECOND), min_size=1, max_size=3))
def test_no_small_multiple_of_the_delay_is_near_a_limit(timeout_ns, margins_ns):
    delay = delay_ns(timeout_ns, margins_ns)
    assert 0 < 4 * delay < 0.95 * timeout_ns
    assert all(abs(count * delay / margin_ns - 1) > 0.05 for count in (1, 2, 3, 4) for margin_ns in margins_ns)


@pytest.mark.parametrize(
    "timeout_ms", [100, 200, 250, 300, 400, 500, 750, 1000, 1500, 2000, 3000, 5000, 10_000, 30_000]
)
def test_a_round_timeout_keeps_its_delay_within_five_percent(timeout_ms):
    (delay,) = {delay_ns(timeout_ms * MS * percent // 100, [SECOND]) for percent in (95, 100, 105)}
    assert delay > timeout_ms * MS / 11


def test_a_ring_is_hit_at_the_server_with_the_most_keys():
    """Of nine servers, n8 holds the most of the eight keys. The slow test below finds such servers by runs."""
    (plan,) = plans_of(RING, "kill")
    assert (plan.scenario.place, plan.chaos[0].settings["nodes"]) == ("busiest", ("n8",))


def test_a_ring_beside_a_store_of_transactions_has_no_known_load():
    services = {"db": {"transactions": {}}, "ring": {"nodes": 5, "dynamo": {}}}
    plans = plans_of({"name": "sizes", "services": services, "workload": {"bank": {}}}, "kill")
    assert "ring" in {plan.scenario.place for plan in plans}


@pytest.mark.parametrize(
    ("cluster", "runs", "title"),
    [
        ({}, [("datagram", 8), ("tcp", 10), ("tcp", 10)], "5% packet loss"),
        ({"transport": "tcp"}, [("tcp", 10), ("tcp", 10)], "5% packet loss"),
        ({"transport": "datagram"}, [("datagram", 8), ("datagram", 8)], "5% packet loss, not resent"),
    ],
)
def test_packet_loss_has_a_calm_run_with_its_transport_and_length(cluster, runs, title):
    plans = plans_of(RING | {"cluster": {"nodes": 3} | cluster}, "no-fault", "packet-loss")
    assert [(plan.cluster.transport, plan.duration_ns // SECOND - 10) for plan in plans] == runs
    assert plans[1].scenario.title == title


def test_resent_is_true_or_false():
    with pytest.raises(InvalidFile, match="true or false"):
        plans_of(RAFT, "packet-loss", sets={"scenarios.packet-loss.resent": "tcp"})


@pytest.mark.slow
def test_the_calm_run_over_tcp_measures_its_row_and_is_no_cell(tmp_path):
    file = RAFT | only("no-fault", "packet-loss") | {"workload": {"register": {"rate": "5/s", "timeout": "200ms"}}}
    file["scenarios"]["packet-loss"] = {"chaos.0.loss.share": "0.0001%"}
    splitbrain.run(file, store=tmp_path, sets={"scenarios.packet-loss.resent": False})
    group = splitbrain.run(file, store=tmp_path)
    assert [cell["scenario"] for cell in group.scenarios()] == ["no-fault", "packet-loss"]
    calm, loss, baseline = (Run(run.stored.plan, run.stored.summary) for run in group.runs)
    loss = Run(loss.plan, open_run(group.runs[1].stored.path).summary)
    assert [against_calm([loss, one])[0][1].impact.is_against_calm for one in (calm, baseline)] == [False, True]
    said = command("compare", "@last-group~1", "@last-group", "--fail-on", "worse", "--store", tmp_path)
    assert "over-tcp" not in said.out + said.err
    assert "no run to compare" not in said.out + said.err


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("file", "path"),
    [
        (WEB, "services.cache.cache.lease"),
        (WEB, "services.cache.cache.timeout"),
        (WEB, "services.db.database.routing.probe_every"),
        (WEB, "services.web.web.retry.after"),
        (LOG, "services.keeper.keeper.transaction"),
    ],
)
def test_a_time_that_changes_no_run_sizes_nothing(file, path, tmp_path):
    """A time in use changes some run when it is as short as 2 ms, or as long as a minute."""
    faults = [{"at": "1s", "for": "500ms", "loss": {"nodes": "all", "share": "20%"}}]
    short = file | {"duration": "3s", "chaos": faults, "matrix": {path: ["2ms", "1min"]}}
    assert len({run.stored.summary.digest for run in splitbrain.run(short, store=tmp_path).runs}) == 1
    assert len({plans_of(file, "no-fault", sets={path: time})[0].duration_ns for time in ("2ms", "1min")}) == 1


@pytest.mark.slow
def test_the_times_that_size_nothing_change_no_built_in_experiment():
    """Each such time of each system is tried once, in the first two seconds of the first experiment that has it."""
    tried = set()
    for spec in map(load_spec, sorted(CATALOG.glob("*.yaml"))):
        for point in {point.variant: point for point in spec.points}.values():
            for index, (system, in_use) in enumerate(settings_in_use(point.file).values()):
                times = (name for name in in_use.__struct_fields__ if name.endswith("_ns"))
                unused = {name for name in times if getattr(in_use, name) != getattr(system.settings, name)}
                if new := {(system.name, name) for name in unused} - tried:
                    tried |= new
                    plan = unfold(replace(spec, points=(point,)), fabric="sim")[0]
                    plan = replace(plan, duration_ns=2 * SECOND, warm_up_ns=0, final=None)
                    assert history_with(plan, index, {}) == history_with(plan, index, dict.fromkeys(unused, MS)), new
    assert len(tried) > 20


def history_with(plan, index, changes):
    systems = [part.system for part in plan.parts]
    systems[index] = replace(systems[index], settings=systems[index].settings | changes)
    services = tuple(replace(part, system=system) for part, system in zip(plan.services, systems, strict=False))
    run = InMemoryRun(replace(plan, system=systems[0], services=services))
    run.run()
    assert run.failure is None
    return run.recording().history


@pytest.mark.costly
@pytest.mark.parametrize(
    ("file", "sets", "wait_ms"),
    [
        (WEB, {}, 200),
        (WEB, {"services.web.web.cure": "lease"}, 10_000),
        (RING, {"system.dynamo.probe_every": "5s"}, 5_000),
        (RING, {"system.dynamo.probe_every": "5s", "system.dynamo.detector": "none"}, 1_000),
        (LOG, {}, 1_000),
        (LOG, {"services.consumer.worker.group.faster": "2"}, 5_000),
    ],
)
def test_a_time_in_use_sizes_the_runs(file, sets, wait_ms):
    assert plans_of(file, "kill", sets=sets)[0].chaos[0].for_ns == 3 * wait_ms * MS + 4 * SECOND


@pytest.mark.slow
@pytest.mark.parametrize(
    "system", [{"dynamo": {"r": "one", "w": "all", "quorum": "strict", "anti_entropy": "none"}}, {"multi-raft": {}}]
)
def test_a_sharded_system_is_hit_where_most_requests_fail(system, tmp_path):
    """A pause that is shorter than an election fails the writes for which the server answers."""
    clients = {
        "rate": "400/s",
        "keys": 6,
        "timeout": "20ms",
        "mix": {"write": "100%"},
        "routing": {"failover": "never"},
    }
    file = RING | {"cluster": {"nodes": 5}, "system": system, "workload": {"register": clients}}
    if "multi-raft" in system:
        file["system"] = {"multi-raft": {"election_timeout": "1s..2s"}}
    (plan,) = (plan for plan in plans_of(file, "kill") if plan.scenario.place == "busiest")
    pauses = {name: [{"at": "3s", "for": "800ms", "pause": {"nodes": name}}] for name in ("n1", "n2", "n3", "n4", "n5")}
    group = splitbrain.run(file | {"duration": "4s", "warm_up": "3s", "scenarios": pauses}, store=tmp_path)
    failed = Counter({run.stored.plan.scenario.name: 1 - run.metrics["availability"] for run in group.runs})
    assert failed[plan.chaos[0].settings["nodes"][0]] >= 0.9 * max(failed.values()) > min(failed.values()), failed

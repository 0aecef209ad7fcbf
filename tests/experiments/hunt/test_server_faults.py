"""The schedules that hunts draw for servers in virtual time."""

import pytest

from splitbrain.actors.real.server import RealSettings
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.counterexample.shrink.paths import leaves
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import fault_of
from splitbrain.experiments.tools.search.hunt.real_time import in_real_time
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping

ETCD = {"etcd": {"clock": "virtual"}}
ONE_SYSTEM = {"cluster": {"nodes": 3}, "system": ETCD, "workload": "register"}
SERVICES = {
    "services": {"db": {"nodes": 3, **ETCD}, "other": {"nodes": 1, **ETCD}},
    "workload": {"register": {}, "service": "db"},
}


def documents(base=ONE_SYSTEM, seeds=30, **keys):
    swarm = swarm_of_mapping({"name": "drawn", "duration": "20s", **base, **keys})
    return [draw_document(swarm, seed) for seed in range(seeds)]


def steps_of(drawn):
    return [step for document in drawn for step in document["chaos"]]


def crash_of(nodes, **keys):
    return [{"at": "1s", "crash": {"nodes": nodes}, "for": "1s", **keys}]


def targets_of(drawn):
    return {value for path, value in leaves(steps_of(drawn)) if "nodes" in path}


@pytest.mark.costly
@pytest.mark.parametrize(
    "keys",
    [{}, {"cluster": {"nodes": 1}}, {"cluster": {"nodes": 2}}, {"duration": "4s"}, {"chaos": "everything"}],
    ids=str,
)
def test_each_run_is_valid_and_has_faults(keys):
    for document in documents(seeds=15, **keys):
        assert plan_of(document).chaos


def test_faults_are_aimed_at_elections_restarts_syncs_and_all_servers():
    values = {(path[-1], value) for path, value in leaves(steps_of(documents()))}
    assert values >= {("when", "leader changes"), ("when", "node recovers"), ("during", "sync"), ("nodes", "all")}


@pytest.mark.costly
def test_a_server_may_stop_in_the_first_sync_after_its_restart():
    reactions = [step["sequence"] for step in steps_of(documents(seeds=100)) if step.get("when") == "node recovers"]
    assert {wait["wait"] for wait, stop in reactions if stop.get("during") == "sync"} == {"1ms"}


@pytest.mark.parametrize(("settings", "drawn"), [({}, {None, "part"}), ({"lose": "all"}, {"all"})])
def test_writes_may_be_torn_unless_the_file_says_what_is_lost(settings, drawn):
    steps = steps_of(documents(chaos=[{"at": "1s", "power_loss": {"nodes": "random", **settings}, "for": "1s"}]))
    assert {step["power_loss"].get("lose") for step in steps if "power_loss" in step} == drawn


def test_some_outages_outlast_a_slow_failure_detector_and_all_end_before_the_last_quarter():
    timed = [(duration_ns(step["at"]), duration_ns(step["for"])) for step in steps_of(documents()) if "at" in step]
    assert max(length_ns for _, length_ns in timed) > 7 * SECOND
    assert max(map(sum, timed)) <= 15 * SECOND


def test_only_the_faults_of_the_file_are_drawn():
    steps = steps_of(documents(chaos=crash_of("random")))
    assert {fault_of(step.get("sequence", [step])[-1]) for step in steps} == {"crash"}


def test_a_named_server_stays_the_only_target():
    assert targets_of(documents(chaos=crash_of("n2"))) == {"n2"}


def test_the_limit_of_a_step_stays():
    steps = steps_of(documents(chaos=crash_of("random", max_affected=1)))
    assert {step.get("sequence", [step])[-1]["max_affected"] for step in steps} == {1}


@pytest.mark.costly
def test_targets_stay_within_their_service():
    drawn = documents(SERVICES, chaos=crash_of("leader of db"))
    assert all(plan_of(document).chaos for document in drawn)
    assert {target.partition(" of ")[2] for target in targets_of(drawn)} == {"db"}


@pytest.mark.parametrize("base", [ONE_SYSTEM, SERVICES], ids=["system", "services"])
def test_a_drawn_run_is_valid_in_real_time(base):
    for document in documents(base, seeds=5):
        assert not kind_of(plan_of(in_real_time(document))).can("simulate")


@pytest.mark.parametrize(("given", "home"), [({}, "/run/node"), ({"variables": ["HOME=/tmp"]}, "/tmp")])
def test_servers_keep_their_home_in_real_time(given, home):
    document = in_real_time({**ONE_SYSTEM, "system": {"etcd": {"clock": "virtual", **given}}})
    assert RealSettings(**document["system"]["etcd"]).environment()["HOME"] == home


@pytest.mark.costly
@pytest.mark.parametrize("keys", [{}, {"chaos": "everything"}], ids=str)
def test_the_runs_of_a_stack_are_valid_and_aim_at_roles_only_where_there_are_some(keys):
    services = SERVICES["services"] | {"worker": {"nodes": 2, "server": {"run": "sleep 99"}}}
    drawn = documents(SERVICES, seeds=15, services=services, **keys)
    assert all(plan_of(document).roles_of == "db" for document in drawn)
    assert {target for target in targets_of(drawn) if target.startswith("leader")} == {"leader of db"}

"""A zone is a part of its region: for latency, for targets and for replicas."""

from itertools import product
from random import Random

import pytest
import yaml
from support import command

import splitbrain
from splitbrain.cluster.models.hosts import region_resources
from splitbrain.cluster.models.latency import load_profile, zones_among
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.spec.latency import latency
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.results.harms.cells.user_names import short_regions
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of

US, EU = ["us-east-1a", "us-east-1b", "us-east-1c"], ["eu-west-1a", "eu-west-1b"]


def recorded(store, regions, system="raft", clients=None, **keys):
    workload = {"register": {"rate": "60/s", "keys": 100, "timeout": "300ms", **(clients or {})}}
    file = {"name": "zones", "cluster": {"regions": regions}, "system": system, "workload": workload, "check": []}
    (run,) = splitbrain.run(file | {"duration": "2s"} | keys, store=store, jobs=1).runs
    return run.recording()


def test_a_zone_has_the_trips_of_its_region_to_other_regions():
    profile = load_profile("aws-2025")
    for source, target in product(US, EU):
        assert profile.trip(source, target) == profile.trip("us-east-1", "eu-west-1")
    assert [profile.round_trip_ms(US[0], zone) for zone in US] == [0.5, 1, 1]


def test_a_name_with_its_own_round_trips_stays_a_region():
    profile = latency({"us-east-1a": {"us-east-1": "3ms"}})
    assert zones_among(US[:2], profile) == {"us-east-1b": "us-east-1"}


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("fault", ["region_cut", "region_outage"])
@pytest.mark.parametrize(("target", "zones"), [(US[1], US[1:2]), ("us-east-1", US), ("leader", EU[1:])])
def test_a_fault_hits_a_zone_or_all_zones_of_a_region(tmp_path, fault, target, zones):
    chaos = [{"at": "1s", "for": "500ms", fault: {"region": target}}]
    run = recorded(tmp_path, US + EU, {"raft": {"first_leader": EU[1]}}, chaos=chaos)
    assert {run.topology.regions[node] for node in run.faults[0].nodes} == set(zones)


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(6))
def test_a_local_quorum_survives_the_loss_of_any_zone_without_leaving_its_region(tmp_path, seed):
    draw = Random(seed)
    dynamo = {"n": {"us-east-1": 3, "eu-west-1": 2}, "r": "local-quorum", "w": "local-quorum", "quorum": "strict"}
    run = recorded(
        tmp_path,
        {zone: draw.randint(1, 3) for zone in US + EU},
        {"dynamo": dynamo | {"conflicts": "lww"}},
        {"client_regions": "us-east-1", "mix": {"write": "100%"}},
        chaos=[{"at": "100ms", "for": "1900ms", "kill": {"nodes": (lost := draw.choice(US))}}],
    )
    writes = [operation for operation in run.history if 0.2e9 < operation.invoke_ns < 1.8e9]
    assert {operation.outcome for operation in writes} == {"ok"}
    assert max(operation.return_ns - operation.invoke_ns for operation in writes) < 60e6  # Europe takes 70 ms
    assert {run.topology.regions[operation.server] for operation in writes} == set(US) - {lost}


@pytest.mark.parametrize(
    ("dynamo", "remedy"), [({"n": {US[0]: 1}}, "give the replicas of us-east-1"), ({"racks": 2}, "each zone is a rack")]
)
def test_dynamo_settings_that_zones_contradict_get_a_remedy(tmp_path, dynamo, remedy):
    with pytest.raises(Exception, match=remedy):
        recorded(tmp_path, US, {"dynamo": dynamo})


def test_one_time_as_the_latency_of_zones_gets_a_remedy(tmp_path):
    with pytest.raises(Exception, match="inside_region: 1ms"):
        recorded(tmp_path, US, cluster={"regions": US, "latency": "1ms"})


@pytest.mark.parametrize(("some", "every", "text"), [(US[:2], US, "1a, 1b"), ([*EU, US[0]], US + EU, "eu, us-east-1a")])
def test_zones_have_short_names(some, every, text):
    assert short_regions(some, set(every)) == text


def document(regions, **keys):
    load = {"workload": {"register": {"rate": "5/s"}}, "duration": "3s"}
    return {"name": "zones", "cluster": {"regions": regions}, "system": "raft"} | load | keys


@pytest.mark.costly
@pytest.mark.parametrize("target", ["eu-west-1", "not us-east-1", "hit by first", "n4..n5", EU])
def test_a_cut_of_a_region_takes_its_clients_along_unless_it_names_zones(tmp_path, target):
    chaos = [{"name": "first", "at": "0s", "for": "1ms", "pause": "eu-west-1"}, {"at": "1s", "region_cut": target}]
    run = recorded(tmp_path, US + EU, clients={"client_regions": "eu-west-1"}, chaos=chaos)
    assert run.faults[1].nodes == ((3, 4) if target == EU else (3, 4, *run.topology.clients))


@pytest.mark.costly
@pytest.mark.parametrize(("zones", "regions"), [(US, []), (US + EU[:1], ["us-east-1"])])
def test_scenarios_try_each_zone_and_each_of_several_regions(tmp_path, zones, regions):
    down = {"places": "regions", "chaos": [{"at": "1s", "for": "1s", "region_outage": "$place"}]}
    runs = splitbrain.run(document(zones, scenarios={"down": down}), store=tmp_path, jobs=1).runs
    hit = {fault.nodes for run in runs for fault in run.recording().faults}
    assert hit == set(map(runs[0].recording().topology.servers_in, zones + regions))


@pytest.mark.parametrize(
    ("keys", "remedy"),
    [
        ({"expect": ["latency_p99_ms[region=us-east-1] < 1s"]}, "measured by zone.*client_regions"),
        ({"system": "dynamo", "chaos": [{"at": "1s", "kill": "random rack"}]}, "zones take the place of racks"),
    ],
)
def test_a_name_that_zones_replace_gets_a_remedy(keys, remedy):
    with pytest.raises(InvalidFile, match=remedy):
        plan_of(document(US, **keys))


def test_a_setting_for_several_regions_gets_a_warning_in_the_zones_of_one(tmp_path):
    file = command.write(tmp_path, yaml.safe_dump(document(US, system={"dynamo": {"relay": True}})))
    said = command.splitbrain("validate", file, store=tmp_path)
    assert "needs servers in several regions" in said.out + said.err


def test_on_ray_a_zone_uses_the_machines_of_its_region_unless_it_has_its_own():
    resources = region_resources(topology_of(plan_of(document(EU))), {"region_eu-west-1", "region_eu-west-1b"})
    assert resources == {"eu-west-1a": "region_eu-west-1", "eu-west-1b": "region_eu-west-1b"}


@pytest.mark.parametrize(("zones", "most"), [(US, 1), (US + EU, 3)])
def test_the_forecast_of_crashes_covers_a_drawn_region(zones, most):
    plan = plan_of(document(zones, chaos=[{"at": "1s", "crash": "random region"}]))
    ((_, count, *_),) = controller_of(plan).crashes(topology_of(plan))
    assert count == most

"""Which machine of a Ray cluster runs each node."""

from collections import Counter

import msgspec
import pytest
import ray
from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.scenario import small_setup
from support.fabrics.witnesses import Beacon

from splitbrain.actors.settings import Settings
from splitbrain.cluster.fabric import ActorSpec, FabricError
from splitbrain.cluster.ray_fabric import fabric
from splitbrain.cluster.ray_fabric.coordination.placement import MOST_HOSTS, options_of, spread, survey
from splitbrain.cluster.ray_fabric.socket import LOOPBACK
from splitbrain.cluster.ray_fabric.startup.reaper import MARK
from splitbrain.experiments.define.plan.parameters import parameters_of
from splitbrain.experiments.run.trial import plan_of

SPEC = ActorSpec(Beacon, Settings())


def setup_of(servers, clients=(), **changes):
    regions = (*(region for region, count in servers.items() for _ in range(count)), *clients)
    setup = small_setup([SPEC] * sum(servers.values()), [SPEC] * len(clients), regions=regions)
    return msgspec.structs.replace(setup, **changes)


def machines_of(count, cores, region=None):
    offers = {f"region_{region}": 1000} if region else {}
    return {f"{region}{number}": {"CPU": cores, **offers} for number in range(count)}


def servers_by_machine(setup, layout):
    servers = setup.topology.servers
    return Counter(host.ray_node for host in layout.places.values() for node in host.nodes if node in servers)


def test_a_region_uses_each_of_its_machines_and_no_other():
    setup = setup_of({"eu": 4, "us": 1}, clients=["eu"])
    layout = spread(setup, machines_of(2, 2, "eu") | machines_of(1, 2, "us") | {"head": {"CPU": 8}}, alone=False)
    assert servers_by_machine(setup, layout) == {"eu0": 2, "eu1": 2, "us0": 1}
    ray_node = ray.NodeID.from_random().hex()
    options = options_of(layout.places["n5"]._replace(ray_node=ray_node))
    assert (options["scheduling_strategy"].node_id, list(options["resources"])) == (ray_node, ["region_us"])
    assert layout.notes == ()


def test_regions_that_no_machine_offers_avoid_a_head_without_cores():
    setup = setup_of({"eu": 2, "us": 2, "ap": 2}, clients=["eu"])
    layout = spread(setup, machines_of(3, 2) | {"head": {}}, alone=False)
    assert servers_by_machine(setup, layout) == {"None0": 2, "None1": 2, "None2": 2}
    assert "head" not in {host.ray_node for host in layout.places.values()}
    assert "region_eu, region_us, region_ap" in layout.notes[0]


def test_the_note_on_regions_is_true_of_a_run_that_has_reserved_one_machine():
    layout = spread(setup_of({"eu": 1, "us": 1}), machines_of(1, 2), alone=False)
    assert layout.notes == (
        "no Ray node offers region_eu, region_us: those regions' nodes were placed regardless of region",
    )


@pytest.mark.parametrize("offered", [None, "eu"])
def test_a_file_without_regions_gets_no_note_on_them(offered):
    setup = setup_of({"lan": 3}, clients=["lan"])
    layout = spread(setup, machines_of(3, 2, offered), alone=False)
    assert (len(servers_by_machine(setup, layout)), layout.notes) == (3, ())


@pytest.mark.parametrize(
    ("servers", "machines", "cores", "hosts"),
    [(1000, 4, 2, 8), (1000, 4, 10, 40), (10_000, 50, 16, 250), (17, 16, 1, 17)],
)
def test_the_default_density_gives_each_core_a_host(servers, machines, cores, hosts):
    setup = setup_of({"eu": servers}, density=-(-servers // 16), fits_density=True)
    layout = spread(setup, machines_of(machines, cores, "eu"), alone=False)
    assert len(layout.places) == hosts <= MOST_HOSTS
    assert len(servers_by_machine(setup, layout)) == machines


def test_the_density_of_a_file_is_kept():
    layout = spread(setup_of({"eu": 100}, density=50), machines_of(4, 8, "eu"), alone=False)
    assert [len(host.nodes) for host in layout.places.values()] == [50, 50]


@given(st.lists(st.tuples(st.integers(1, 120), st.integers(0, 6), st.integers(0, 8)), min_size=1, max_size=3))
def test_each_server_runs_once_and_no_machine_of_its_region_is_idle(regions):
    servers = {f"r{index}": count for index, (count, _, _) in enumerate(regions)}
    machines = {"head": {"CPU": 1}}
    for index, (_, count, cores) in enumerate(regions):
        machines |= machines_of(count, cores, f"r{index}")
    setup = setup_of(servers, fits_density=True)
    hosts = spread(setup, machines, alone=False).places.values()
    assert sorted(node for host in hosts for node in host.nodes) == list(setup.topology.servers)
    for index, (count, offering, _) in enumerate(regions):
        used = {host.ray_node for host in hosts if setup.topology.regions[host.nodes[0]] == f"r{index}"}
        if offering:
            assert all(machine.startswith(f"r{index}") for machine in used)
            assert len(used) == min(count, offering)


def test_a_layout_names_the_nodes_of_each_machine_and_keeps_to_the_given_ones(monkeypatch):
    def node(ray_node, address, region, alive=True):
        resources = {"CPU": 2, f"region_{region}": 1000}
        return {"NodeID": ray_node, "NodeManagerAddress": address, "Alive": alive, "Resources": resources}

    nodes = [node("a", "10.0.0.1", "eu"), node("b", "10.0.0.2", "us"), node("c", "10.0.0.3", "us")]
    monkeypatch.setattr(ray, "nodes", lambda: [*nodes, node("d", "10.0.0.4", "eu", alive=False)])
    setup = setup_of({"eu": 1, "us": 2})
    assert survey(setup, {"a", "c"}).machines == {"10.0.0.1": ("n1",), "10.0.0.3": ("n2", "n3")}
    assert survey(setup_of({"us": 2}), {"c"}).ip is None, "the coordinator may be on another machine"
    with pytest.raises(FabricError, match="has left the cluster"):
        survey(setup, {"d"})


def join_cluster(monkeypatch, resources_by_address):
    nodes = [
        {"NodeID": address, "NodeManagerAddress": address, "Alive": True, "Resources": resources}
        for address, resources in resources_by_address.items()
    ]
    monkeypatch.setattr(ray, "nodes", lambda: nodes)


@pytest.mark.parametrize("servers", [{"eu": 1, "us": 1}, {"us": 2}])
def test_a_cluster_of_one_machine_names_it_and_the_regions_that_it_lacks(servers, monkeypatch):
    join_cluster(monkeypatch, {"10.0.0.1": {"CPU": 2, "region_eu": 1000}})
    layout = survey(setup_of(servers))
    assert (layout.machines, layout.ip, layout.warnings) == ({"10.0.0.1": ("n1", "n2")}, LOOPBACK, ())
    assert layout.notes[0].startswith("no Ray node offers region_us:")


@pytest.mark.parametrize(("workers", "is_warned"), [({}, True), ({"10.0.0.2": {"CPU": 2}}, False)])
def test_a_machine_without_cores_gets_a_warning_only_if_it_hosts_nodes(workers, is_warned, monkeypatch):
    join_cluster(monkeypatch, {"10.0.0.1": {}} | workers)
    warnings = survey(setup_of({"lan": 3})).warnings
    assert ["on 10.0.0.1, where Ray has no cores" in line for line in warnings] == ([True] if is_warned else [])


def test_runs_with_the_same_warning_print_it_once(monkeypatch):
    printed = []
    monkeypatch.setattr(fabric, "warn", printed.append)
    monkeypatch.setattr(fabric, "_warned", set())
    for line in ("first", "second", "first"):
        fabric._warn_once((line,))
    assert printed == ["first", "second"]


def test_a_private_ray_names_no_machine_and_no_region(monkeypatch):
    monkeypatch.setenv(MARK, "1234")
    layout = survey(setup_of({"eu": 1, "us": 1}))
    assert (layout.machines, layout.notes, layout.warnings) == ({}, (), ())


def test_a_default_density_is_no_parameter_in_which_fabrics_differ():
    plan = plan_of(
        {"name": "many", "cluster": {"nodes": 17}, "system": "raft", "workload": "register", "duration": "5s"}
    )
    assert parameters_of(msgspec.structs.replace(plan, fits_density=True)) == parameters_of(plan)

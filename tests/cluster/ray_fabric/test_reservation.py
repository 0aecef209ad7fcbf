"""Which machines a run in real time gets."""

from collections import Counter
from unittest.mock import Mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.ray_fabric import reservation
from splitbrain.cluster.ray_fabric.reservation import SERVERS_PER_CORE, Machine, choose
from splitbrain.cluster.topology import Topology


def machine(cores, *regions):
    return Machine(("id",), {"CPU": cores} | {f"region_{region}": 1000 for region in regions})


def started(topology, machines, *, side_by_side=True):
    """The machines of each run that starts before any ends."""
    free, runs = set(machines), []
    while chosen := choose(topology, machines, free, home="head", side_by_side=side_by_side):
        runs.append(sorted(chosen))
        free -= set(chosen)
    return runs


PLAIN = {"head": machine(4), "a": machine(1), "b": machine(1), "c": machine(1), "d": machine(1)}
REGIONS = {"head": machine(4, "us"), "a": machine(2, "eu"), "b": machine(2, "eu"), "c": machine(2, "ap")}


@pytest.mark.parametrize(
    ("machines", "servers", "clients", "runs"),
    [
        (PLAIN, ["eu"] * 3, ["eu"], [["a"], ["b"], ["c"], ["d"]]),
        (PLAIN, ["eu", "us", "ap"], ["sa"], [["a"], ["b"], ["c"], ["d"]]),
        (PLAIN, ["eu"] * 5, ["eu"], [["a", "b"], ["c", "d"]]),
        (PLAIN, ["eu"] * 7, ["eu"], [["a", "b", "c", "d", "head"]]),  # two would not fit
        ({"head": machine(64)}, ["eu"], ["eu"], [["head"]]),
        (REGIONS, ["eu"] * 3, ["eu"], [["a"], ["b"]]),
        (REGIONS, ["eu"] * 3, ["us"], [["a", "b", "head"]]),  # the coordinators' machine
        (REGIONS, ["eu", "eu", "ap"], ["eu"], [["a", "b", "c"]]),  # one machine offers ap
    ],
)
def test_runs_go_side_by_side_if_two_fit(machines, servers, clients, runs):
    assert started(Topology((*servers, *clients), len(servers)), machines) == runs


def test_a_single_run_gets_all_machines_of_its_regions():
    assert started(Topology(("eu", "eu"), 1), REGIONS, side_by_side=False) == [["a", "b"]]


REGION = st.sampled_from(["eu", "us", "ap"])
MACHINE = st.builds(lambda cores, regions: machine(cores, *regions), st.integers(0, 3), st.sets(REGION))


@given(st.lists(MACHINE, min_size=1, max_size=6), st.lists(REGION, min_size=2, max_size=8))
def test_runs_share_no_machine_and_each_has_its_regions(cluster, regions):
    machines = dict(zip(("head", *"abcde"), cluster, strict=False))
    runs = started(Topology(tuple(regions), len(regions) - 1), machines)
    assert set(Counter(name for run in runs for name in run).values()) == {1}
    offered = {name for one in cluster for name in one.resources} & {f"region_{region}" for region in regions}
    for run in runs:
        assert offered <= {resource for name in run for resource in machines[name].resources}
        if len(runs) > 1:
            assert "head" not in run
            assert sum(max(1, machines[name].resources["CPU"]) for name in run) * SERVERS_PER_CORE >= len(regions) - 1


def test_ray_nodes_with_one_address_are_one_machine(monkeypatch):
    nodes = [
        {"NodeID": name, "NodeManagerAddress": address, "Alive": name != "dead", "Resources": {"CPU": 2}}
        for name, address in [("a", "10.0.0.1"), ("b", "10.0.0.1"), ("dead", "10.0.0.2")]
    ]
    monkeypatch.setattr(reservation.ray, "nodes", lambda: nodes)
    assert reservation._machines() == {"node:10.0.0.1": Machine(("a", "b"), {"CPU": 4})}


def test_machines_are_not_awaited_without_the_drivers_own_node(monkeypatch):
    monkeypatch.setattr(reservation, "_machines", lambda: {"worker": machine(2)})
    monkeypatch.setattr(reservation.ray, "available_resources", dict)
    monkeypatch.setattr(reservation.ray, "get_runtime_context", lambda: Mock(get_node_id=lambda: "lost"))
    with pytest.raises(FabricError, match="node of this command has left"):
        reservation.reserve(Mock(), side_by_side=False)

"""Racks as targets: they are the racks by which the system places replicas."""

from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.command import splitbrain
from support.debugging import written
from support.fabrics.levers import Levers

from splitbrain.actors.protocols.dynamo.membership_gossip import NORMAL
from splitbrain.actors.protocols.dynamo.ring import members_of
from splitbrain.actors.state.ring import Layout, Ring
from splitbrain.chaos.cluster_view import ClusterView
from splitbrain.chaos.target_resolver import TargetResolver
from splitbrain.chaos.targets import fixed_servers, how_many, is_known, may_select
from splitbrain.cluster.topology import Topology, with_racks
from splitbrain.nodes import Dynamo

DYNAMO = {"dynamo": {"racks": 3}}


def racked(services, racks=3, clients=()):
    """The last service has the racks."""
    return with_racks(Topology.of(services, clients), list(services)[-1], Dynamo, racks)


TEN = racked({"web": ["us"], "db": ["us"] * 6 + ["eu"] * 3})


def hit(*words, topology=TEN, seed=1):
    return TargetResolver(Levers(topology), ClusterView(topology), Random(seed))(words)


@pytest.mark.parametrize(
    ("word", "outcomes"),
    [
        ("rack1", {(1, 4, 7)}),
        ("rack2 in us", {(2, 5)}),
        ("rack3 in eu of db", {(9,)}),
        ("not rack1 in eu", {(8, 9)}),
        ("random in rack1", {(1,), (4,), (7,)}),
        ("50% in rack2 in us", {(2,), (5,)}),
        ("random rack in us", {(1, 4), (2, 5), (3, 6)}),
        ("random rack", {(1, 4), (2, 5), (3, 6), (7,), (8,), (9,)}),
    ],
)
def test_a_word_selects_these_servers_as_predicted_before_the_run(word, outcomes):
    assert {hit(word, seed=seed) for seed in range(100)} == outcomes
    assert is_known(word, TEN)
    assert how_many((word,), TEN) == max(map(len, outcomes))
    assert set(may_select(word, TEN)) >= set().union(*outcomes)
    assert not (fixed := fixed_servers((word,), TEN)) or outcomes == {tuple(sorted(fixed))}


@given(st.integers(2, 5), st.integers(0, 30), st.integers(1, 4), st.integers(0, 99))
def test_a_rack_holds_one_replica_of_every_partition(racks, more, first, seed):
    regions = ("us",) * (racks + more)
    topology = racked({"web": ["us"] * first, "db": regions}, racks)
    ring = Ring(members_of(regions, len(regions), racks, (NORMAL,), (), first), Layout(racks, 32, 4))
    rack = set(hit("random rack", topology=topology, seed=seed))
    assert {len(rack.intersection(ring.owners(partition))) for partition in range(32)} == {1}


@pytest.mark.parametrize("other", ["rack1 in us", "random rack in us"])
def test_the_racks_of_one_step_differ(other):
    assert {len(hit("random rack in us", other, seed=seed)) for seed in range(30)} == {4}


@pytest.mark.parametrize(
    ("topology", "nodes"),
    [
        (racked({"n": ["rack1", "rack1", "rack2", "rack2"]}), (0, 1)),
        (racked({"rack": ["us"] * 4}), (0,)),
        (racked({"rack1": ["us"] * 2, "db": ["us"] * 3}), (0, 1)),
        (racked({"n": ["us"] * 4}, clients=[("rack1", "n")]), (4,)),
    ],
)
def test_a_name_in_the_file_comes_before_a_rack(topology, nodes):
    assert hit("rack1", topology=topology) == nodes


def outcome(folder, command, system, fault):
    keys = {"name": "racks", "cluster": {"nodes": 6}, "workload": {"register": {"rate": "20/s"}}, "duration": "1s"}
    file = written(folder, {**keys, "system": system, "chaos": [{"at": "100ms", "for": "200ms", **fault}]})
    said = splitbrain(*command.split(), file, store=folder / "runs")
    return said.code, " ".join((said.out + said.err).split())


@pytest.mark.costly
@pytest.mark.parametrize(
    "fault",
    [
        {"crash": {"nodes": "rack2"}},
        {"partition": {"between": ["rack2", "rest"]}},
        {"delay": {"nodes": "rack2", "peers": "random rack", "time": "5ms"}},
    ],
)
def test_a_run_hits_the_rack(fault, tmp_path):
    code, text = outcome(tmp_path, "run --full", DYNAMO, fault)
    assert code == 0, text
    assert "n2,n5" in text.replace(", ", ",")


@pytest.mark.parametrize(
    ("system", "fault", "error"),
    [
        ("raft", {"crash": {"nodes": "random rack"}}, "the system has no racks"),
        ("dynamo", {"crash": {"nodes": "rack1"}}, "such as racks: 3"),
        (DYNAMO, {"crash": {"nodes": "rack0"}}, "the racks are rack1, rack2, rack3"),
        (DYNAMO, {"crash": {"nodes": "random in rack 2"}}, "the racks are rack1, rack2, rack3"),
        (DYNAMO, {"crash": {"nodes": "random 3 in rack1"}}, "rack1 has 2 of the servers"),
        (DYNAMO, {"crash": {"nodes": "random of rack1"}}, "random in rack1"),
        (DYNAMO, {"crash": {"nodes": "rack1 in mars"}}, "there are servers in"),
        (DYNAMO, {"region_outage": {"region": "rack1"}}, "crash: {nodes: rack1}"),
        (DYNAMO, {"region_cut": {"region": "random rack"}}, "partition: {isolate: random rack}"),
    ],
)
def test_a_wrong_rack_gets_a_remedy(system, fault, error, tmp_path):
    code, text = outcome(tmp_path, "validate", system, fault)
    assert code == 2
    assert error in text

"""Which keys of a Dynamo-style store lack the replicas for their consistency levels."""

from itertools import combinations

import pytest
from msgspec.structs import replace
from support.stores.made_store import PLAIN

from splitbrain.actors.protocols.dynamo.ring import first_members
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.state.ring import ring_of
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import WorkloadPlan
from splitbrain.experiments.results.harms.causes.conditions import Condition
from splitbrain.experiments.results.harms.causes.replicas import Replicas

PARTITIONS = 12


def settings_with(**fields):
    return DynamoSettings(**{"quorum": "strict", "partitions": PARTITIONS, "tokens": 4} | fields)


def store(regions=("us",) * 3, *, workload=None, service="", **fields):
    caller = WorkloadPlan(called="w", name="register", service=service, settings=workload or {})
    return Replicas(replace(PLAIN, workloads=(caller,)), Topology(regions, len(regions)), "n", settings_with(**fields))


def down(*servers):
    return Condition(down=frozenset(servers))


def cut(*pairs):
    return Condition(cuts=frozenset((frozenset(left), frozenset(right)) for left, right in pairs))


def unmet_levels(replicas, condition):
    unserved, _ = replicas.under(condition)
    return {level for _, level in unserved}


def test_a_quorum_of_three_replicas_survives_one_silent_server_but_not_two():
    replicas = store()
    assert replicas.under(down(0)) == (set(), {1, 2})
    unserved, serving = replicas.under(down(0)._replace(stalled=frozenset({1})))
    assert (unserved, serving) == ({(partition, "quorum") for partition in range(PARTITIONS)}, set())
    assert replicas.are_all_keys(unserved)
    assert not replicas.are_all_keys(unserved - {(0, "quorum")} | {(1, "all")})


@pytest.mark.parametrize(
    ("workload", "levels"),
    [
        ({}, {2, 3}),
        ({"mix": {"get": 1, "put": 0}}, {2}),
        ({"mix": {"put": 1, "delete": 1}}, {3}),
        ({"mix": {"cas": 1}}, {2, 3}),
        ({"r": "all"}, {"all", 3}),
        ({"w": "one"}, {2}),
    ],
)
def test_only_the_levels_that_a_workload_uses_count(workload, levels):
    assert unmet_levels(store(workload=workload, r=2, w=3), down(0, 1)) == levels


def test_a_store_that_no_workload_calls_is_asked_at_its_default_levels():
    assert unmet_levels(store(workload={"r": 1, "w": 1}, service="api", r=2, w=3), down(0, 1)) == {2, 3}


def test_the_level_any_needs_no_replica():
    assert unmet_levels(store(n=1, r="one", w="any"), down(0, 1)) == {"one"}


def test_only_the_coordinators_on_the_side_of_a_quorum_serve():
    assert store().under(cut(({0}, {1, 2}))) == (set(), {1, 2})
    assert unmet_levels(store(), cut(({0, 1, 2}, {0, 1, 2}))) == {"quorum"}
    assert store(n=1).under(cut(({0, 1}, {0, 1}))) == (set(), {2})


def test_a_local_level_is_judged_in_the_region_of_each_coordinator():
    replicas = store(("us", "us", "eu", "eu"), n=4, r="local-quorum", w="local-quorum")
    assert replicas.under(down(0)) == (set(), {2, 3})


@pytest.mark.parametrize("pair", list(combinations(range(4), 2)))
def test_a_key_is_unserved_only_if_no_side_has_enough_of_its_owners(pair):
    regions, settings = ("us",) * 4, settings_with(n=2)
    ring = ring_of(first_members(settings, range(4), regions), settings.layout())
    divided = {partition for partition in range(PARTITIONS) if len(set(ring.owners(partition)) & set(pair)) == 1}
    unserved, _ = store(regions, n=2).under(cut((pair, set(range(4)) - set(pair))))
    assert unserved == {(partition, "quorum") for partition in divided}


@pytest.mark.parametrize(
    ("quorum", "servers", "levels"), [("strict", [0], {"all"}), ("sloppy", [0], set()), ("sloppy", [0, 1], {"all"})]
)
def test_a_fallback_node_of_a_sloppy_quorum_counts_for_one_owner(quorum, servers, levels):
    assert unmet_levels(store(("us",) * 4, quorum=quorum, w="all", r="one"), down(*servers)) == levels


@pytest.mark.parametrize(("server", "levels"), [(0, {"all"}), (1, set())])
def test_with_replicas_by_region_a_fallback_node_must_be_in_its_owners_region(server, levels):
    replicas = store(("us", "eu", "eu"), n={"us": 1, "eu": 1}, quorum="sloppy", w="all", r="one")
    assert unmet_levels(replicas, down(server)) == levels

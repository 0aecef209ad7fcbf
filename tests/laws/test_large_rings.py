"""Rings of 10 to 1,000 servers, against arithmetic and against a placement that knows no partitions."""

import random
from bisect import bisect_left
from math import sqrt
from statistics import mean

import pytest
from support.laws.experiment import run

from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.settings import MS, SECOND, settings_from
from splitbrain.actors.state.ring import Layout, Member, Ring, hash_of, partition_of
from splitbrain.experiments.define.plan.parameters import default_parameters_of, parameters_of
from splitbrain.experiments.results.harms.causes.states import states_of
from splitbrain.experiments.run.trial import plan_of


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.slow)


def ring(nodes, layout, racks):
    return Ring(tuple(Member(node, node, "", f"rack{node % racks}") for node in nodes), layout)


def placement(servers, tokens):
    """From a position to its owners, with a replica in each of three racks: in each, the server of the next token."""
    racks = [
        sorted(
            (hash_of(f"token {node}/{number}"), node) for node in range(rack, servers, 3) for number in range(tokens)
        )
        for rack in range(3)
    ]
    return lambda position: {rack[bisect_left(rack, (position,)) % len(rack)][1] for rack in racks}


def file(servers, settings, **keys):
    cluster, system = {"nodes": servers}, {"dynamo": settings}
    return {"name": "ring", "cluster": cluster, "system": system, "workload": "register", "duration": "1s"} | keys


def layout_of(plan):
    return settings_from(plan.system.settings, DynamoSettings).layout()


@pytest.mark.parametrize("seed", range(8))
@pytest.mark.parametrize("partitioner", ["ring", "modulo", "hash"])
def test_every_member_owns_keys_whoever_has_joined_or_left(partitioner, seed):
    rng = random.Random(seed)
    first = rng.randrange(5)
    servers = range(first, first + round(10 ** rng.uniform(1, 3)))
    settings = DynamoSettings(n=rng.randint(1, 3), tokens=rng.randint(1, 3), partitioner=partitioner)
    for members in (servers, sorted(rng.sample(servers, rng.randint(3, len(servers))))):
        placed = ring(members, settings._resolved_for(servers).layout(), rng.randint(1, 4))
        assert all(map(placed.owned_by, members))


@pytest.mark.costly
@pytest.mark.parametrize("racks", [1, 3])
@pytest.mark.parametrize(
    ("servers", "tokens"), [(10, 16), (60, 4), (60, 16), (60, 256), (1000, 4), slow(300, 256), slow(1000, 256)]
)
def test_servers_share_keys_with_as_many_as_the_formula_says(servers, tokens, racks):
    """Lynch and Snyder, "Cassandra Availability with Virtual Nodes": each token draws 2 (N - 1) neighbours."""
    placed = ring(range(servers), DynamoSettings(tokens=tokens)._resolved_for(range(servers)).layout(), racks)
    sharing = ({owner for part in placed.owned_by(node) for owner in placed.owners(part)} for node in range(servers))
    candidates = servers - 1 if racks == 1 else servers - servers / racks
    expected = candidates * (1 - (1 - 1 / candidates) ** (4 * tokens))
    assert mean(len(nodes) - 1 for nodes in sharing) == pytest.approx(expected, rel=0.15)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("servers", [10, 30, slow(100), slow(300), slow(1000)])
def test_the_failed_share_and_the_outage_are_of_the_keys_that_lost_their_quorum(servers):
    rng = random.Random(servers)
    tokens, dead = rng.choice([4, 16, 64]), set(rng.sample(range(servers), servers * 2 // 5))
    owners_at = placement(servers, tokens)
    document = file(
        servers,
        {"quorum": "strict", "racks": 3, "tokens": tokens, "timeout": "50ms", "detector": "none", "conflicts": "lww"},
        workload={"register": {"rate": "1000/s", "keys": 10**6, "mix": {"read": "100%"}, "timeout": "500ms"}},
        chaos=[{"at": "0s", "kill": {"nodes": [f"n{node + 1}" for node in sorted(dead)]}, "max_affected": "all"}],
        duration="2s",
        check=["invariants"],
    )
    plan, recording = plan_of(document), run(document).recording
    reads = [read for read in recording.history if 100 * MS < read.invoke_ns < 1400 * MS]
    failed = [read.outcome != "ok" for read in reads]

    share = mean(len(owners_at(rng.getrandbits(64)) & dead) >= 2 for _ in range(20_000))
    assert share > 0.1
    assert mean(failed) == pytest.approx(share, abs=4 * sqrt(share * (1 - share) / len(reads)))

    (states,) = states_of(plan, recording).values()
    (state,) = (state for state in states if state.span.begin_ns <= SECOND < state.span.end_ns)
    layout, short = layout_of(plan), {partition for partition, _ in state.short_keys}
    lost = [len(owners_at(hash_of(read.key)) & dead) >= 2 for read in reads]
    assert failed == lost == [partition_of(read.key, layout) in short for read in reads]


@pytest.mark.parametrize(
    ("servers", "settings", "layout"),
    [
        (9, {}, Layout(3, 64, 16)),
        (10, {"partitions": 64}, Layout(3, 64, 16)),
        (10, {}, Layout(3, 160, 16, seats=(0, 9))),
        (9, {"like": "cassandra"}, Layout(3, 256, 256)),
        (9, {"like": "cassandra", "tokens": 16}, Layout(3, 256, 16)),
        (9, {"like": "cassandra", "partitions": 64}, Layout(3, 64, 256)),
        (10, {"like": "cassandra"}, Layout(3, 160, 16, seats=(0, 9))),
    ],
)
def test_small_clusters_and_given_partitions_keep_equal_partitions(servers, settings, layout):
    assert layout_of(plan_of(file(servers, settings))) == layout


def test_the_planned_settings_of_a_later_service_describe_its_ring_and_count_as_defaults():
    services = {"small": {"nodes": 3, "dynamo": {}}, "large": {"nodes": 12, "dynamo": {}}}
    plan = plan_of({"name": "ring", "services": services, "workload": "register", "duration": "1s"})
    settings = settings_from(plan.services[1].system.settings, DynamoSettings)
    assert (settings.partitions, settings.layout()) == (192, Layout(3, 192, 16, seats=(3, 14)))
    changed = {path for path, value in default_parameters_of(plan).items() if parameters_of(plan)[path] != value}
    assert not [path for path in changed if path.startswith("services.")]

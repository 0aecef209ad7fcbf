"""How many servers a word selects and which it may, how draws avoid each other, and the limit on servers down."""

from random import Random

import pytest
from support.fabrics.levers import Levers
from support.fabrics.stage import Stage, crash, step

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import InGroup
from splitbrain.chaos.cluster_view import ClusterView
from splitbrain.chaos.fault import NobodyToHit, NotInjected
from splitbrain.chaos.target_resolver import TargetResolver, split_halves
from splitbrain.chaos.targets import (
    clients_named,
    fixed_servers,
    how_many,
    is_known,
    may_select,
    region_mates,
    service_named,
)
from splitbrain.cluster.journal import FaultSkipped
from splitbrain.cluster.topology import Topology

SIX = Topology(("us", "us", "us", "eu", "eu", "asia", "us", "africa"), 6)  # the last two nodes are clients
SERVICES = Topology.of({"db": ["us"] * 3, "web": ["eu"] * 3})
ALL = tuple(range(6))
SEEDS = range(60)


def resolver(seed=0, *, topology=SIX, leader=5, roles_of="", **more):
    view = ClusterView(topology, roles_of)
    view.observe(leader, RoleChanged("leader", 1), 0)
    return TargetResolver(Levers(topology), view, Random(seed), **more)


@pytest.mark.parametrize(
    ("topology", "word", "count", "candidates"),
    [
        (SIX, "all", 6, ALL),
        (SIX, "majority", 4, (0, 1, 2, 3)),
        (SIX, "minority", 2, (0, 1)),
        (SIX, "random majority", 4, ALL),
        (SIX, "1%", 1, ALL),
        (SIX, "25%", 1, ALL),  # a half is rounded down
        (SIX, "26%", 2, ALL),
        (SIX, "100%", 6, ALL),
        (SIX, "n1..n3", 3, (0, 1, 2)),
        (SIX, "n6..n6", 1, (5,)),
        (SIX, "not eu", 4, (0, 1, 2, 5)),
        (SIX, "not random", 5, ALL),
        (SIX, "random majority in us", 2, (0, 1, 2)),
        (SIX, "follower in eu", 1, (3, 4)),
        (SERVICES, "majority", 4, (0, 1, 3, 4)),
        (SERVICES, "random 5", 5, ALL),
        (SERVICES, "random of web", 1, (3, 4, 5)),
        (SERVICES, "not db", 3, (3, 4, 5)),
    ],
)
def test_a_word_selects_what_is_predicted_before_the_run(topology, word, count, candidates):
    draws = [resolver(seed, topology=topology)((word,)) for seed in SEEDS]
    assert ({len(nodes) for nodes in draws}, set().union(*draws)) == ({count}, set(candidates))
    assert (is_known(word, topology), how_many((word,), topology), may_select(word, topology)) == (
        True,
        count,
        candidates,
    )


@pytest.mark.parametrize(
    "word",
    [
        "0%",
        "101%",
        "db3..db1",
        "db1..web1",
        "db1..db4",
        "random 4 in us",
        "all in mars",
        "not mars",
        "db1..db2 of web",
        "mars of group 1",
    ],
)
def test_a_word_beyond_the_cluster_is_unknown(word):
    assert not is_known(word, SERVICES)


@pytest.mark.parametrize("word", ["leader in us", "follower in asia", "teller in us", "hottest", "leader of group 1"])
def test_a_role_that_nobody_has_selects_nobody(word):
    with pytest.raises(NobodyToHit):
        resolver(teller=3)((word,))


@pytest.mark.parametrize(
    ("word", "nodes"), [("leader", (1,)), ("follower", (3,)), ("majority", (1, 3)), ("random 3", (1, 3))]
)
def test_a_word_of_a_group_selects_among_its_members(word, nodes):
    resolve = resolver()
    for node, role in [(1, "leader"), (3, "follower")]:
        resolve.view.observe(node, InGroup(7, RoleChanged(role, 1)), 0)
    assert resolve((f"{word} of group 7",)) == nodes


def test_a_bare_role_skips_the_leader_of_another_service_without_an_error():
    with pytest.raises(NotInjected, match="leader of db") as raised:
        resolver(topology=SERVICES, roles_of="db")(("leader",))
    assert not isinstance(raised.value, NobodyToHit)


@pytest.mark.parametrize("word", ["leader in eu", "leader of web", "web3"])
def test_a_word_can_reach_beyond_the_service_that_has_the_roles(word):
    assert resolver(topology=SERVICES, roles_of="db")((word,)) == (5,)


@pytest.mark.parametrize(
    ("word", "nodes"), [("clients", (6, 7)), ("clients in us", (6,)), ("c2", (7,)), ("africa", (7,)), ("us", ())]
)
def test_clients_are_selected_by_name_or_by_a_region_without_servers(word, nodes):
    assert clients_named(word, SIX) == nodes


@pytest.mark.parametrize(
    ("topology", "words"),
    [
        (SIX, ("random 3", "us")),
        (SIX, ("50%", "us")),
        (SIX, ("random 4", "random 2 in eu")),
        (SIX, ("random", "follower", "n1..n4")),
        (SIX, ("random region",) * 3),
        (SIX, ("random", "all")),
        (SERVICES, ("random 3", "random 3 of db")),
    ],
)
def test_draws_avoid_the_other_words_while_servers_are_left(topology, words):
    assert {resolver(seed, topology=topology)(words) for seed in SEEDS} == {ALL}


def test_a_draw_avoids_nothing_beside_not():
    assert {resolver(seed).apart([("not leader",), ("random",)])[1][0] for seed in SEEDS} == set(ALL)


@pytest.mark.parametrize(("words", "nodes"), [(("n1", "eu"), {0, 3, 4}), (("n1", "leader"), set())])
def test_a_target_is_fixed_only_if_all_its_words_are(words, nodes):
    assert fixed_servers(words, SIX) == nodes


@pytest.mark.parametrize(
    ("word", "service"), [("web1", "web"), ("db1..db2", "db"), ("leader of db", "db"), ("leader", None)]
)
def test_a_word_may_name_its_service(word, service):
    assert service_named(word, SERVICES) == service


@pytest.mark.parametrize(("word", "nodes"), [("leader in asia", (5,)), ("all in asia", (5,)), ("c1", (6,))])
def test_a_regions_only_server_and_a_client_are_targets(word, nodes):
    assert resolver()((word,)) == nodes


def test_only_roles_are_narrowed_to_the_service_that_has_them():
    assert resolver(topology=SERVICES, roles_of="db")(("all",)) == ALL


@pytest.mark.parametrize("word", ["follower", "random region"])
def test_a_single_server_is_drawn_although_it_leads_and_is_taken(word):
    single = Topology(("us",), 1)
    assert (resolver(topology=single, leader=0)(("n1", word)), how_many(("n1", word), single)) == ((0,), 1)


def test_a_draw_fills_the_minorities_of_all_services_first():
    topology = Topology.of({"db": ["us"] * 5, "web": ["eu"] * 5})
    assert {sum(node < 5 for node in resolver(seed, topology=topology)(("random 4",))) for seed in SEEDS} == {2}


def test_a_region_has_the_servers_beside_a_node():
    assert region_mates([3], SIX) == (3, 4)


def test_regions_join_a_half_until_it_is_full():
    assert {split_halves(SIX, "regions", Random(seed))[0] for seed in SEEDS} == {(0, 1, 2), (3, 4, 5)}


@pytest.mark.parametrize(
    ("down", "target", "max_affected", "errors"),
    [
        ("n1", "n2", "minority", []),
        ("n1..n2", "n3", "minority", [False]),
        ("n1..n2", "n3", 3, []),
        ("n1..n2", "n3", None, []),
        ("n1..n2", "random 3", None, [False]),
        ("n1", "n2", 1, [False]),
        ("n1", "n2", 0, [False]),
        ("n1", "n1..n3", "minority", []),
        ("n1", "n2..n4", "minority", [False]),
        ("n1..n4", "n1", "minority", []),
    ],
)
def test_a_step_is_skipped_without_an_error_if_it_takes_a_further_server_beyond_the_limit(
    down, target, max_affected, errors
):
    stage = Stage(step(crash(down), at=1), step(crash(target), at=2, max_affected=max_affected), servers=6).until(3)
    assert [event.error for _, event in stage.told(FaultSkipped)] == errors


def test_max_affected_counts_all_services_together():
    assert not resolver(topology=SERVICES, max_affected=1).may_fall((0, 3))

"""Several services in one cluster: what targets and conditions mean by `of`."""

from random import Random

import pytest
from support.fabrics.levers import Levers

from splitbrain.actors.election import RoleChanged
from splitbrain.chaos.cluster_view import ClusterView
from splitbrain.chaos.conditions import parse
from splitbrain.chaos.fault import TooManyDown
from splitbrain.chaos.target_resolver import TargetResolver, resolve
from splitbrain.chaos.targets import is_known
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.topology import Topology

SHOP = Topology.of({"web": ("us", "us", "eu"), "db": ("us", "eu", "us"), "cache": ("us",)}, clients=[("us", "web")])


def view_of(*events):
    view = ClusterView(SHOP)
    for node, event in events:
        view.observe(node, event, 1)
    return view


def hit(word, **options):
    view = view_of((4, RoleChanged("leader", 7)), (1, RoleChanged("leader", 3)))
    return resolve((word,), TargetResolver(Levers(SHOP), view, Random(1), **options))


@pytest.mark.parametrize(
    ("word", "nodes"),
    [
        ("db", (3, 4, 5)),
        ("cache", (6,)),
        ("db2", (4,)),
        ("leader of db", (4,)),
        ("leader of web", (1,)),
        ("not leader of db", (3, 5)),
        ("not db", (0, 1, 2, 6)),
        ("eu of web", (2,)),
        ("eu", (2, 4)),
        ("majority of db", (3, 4)),
        ("minority of db", (3,)),
        ("random 3 of web", (0, 1, 2)),
        ("all", (0, 1, 2, 3, 4, 5, 6)),
    ],
)
def test_a_word_means_servers_of_a_service(word, nodes):
    assert is_known(word, SHOP)
    assert hit(word) == nodes


@pytest.mark.parametrize(
    ("word", "of_each"),
    [("minority", (1, 1, 0)), ("random minority", (1, 1, 0)), ("majority", (2, 2, 1)), ("random majority", (2, 2, 1))],
)
def test_a_minority_without_a_service_is_one_of_each(word, of_each):
    """Else the minority of all servers could be all of the database."""
    nodes = hit(word, takes_down=True)
    assert tuple(len(set(servers).intersection(nodes)) for servers in SHOP.services.values()) == of_each


@pytest.mark.parametrize("seed", range(20))
def test_servers_drawn_from_all_are_no_majority_of_one_service(seed):
    nodes = resolve(("random 3",), TargetResolver(Levers(SHOP), view_of(), Random(seed), takes_down=True))
    assert [len(set(servers).intersection(nodes)) for servers in SHOP.services.values()] == [1, 1, 1]
    assert len(resolve(("random 6",), TargetResolver(Levers(SHOP), view_of(), Random(seed)))) == 6


@pytest.mark.parametrize(
    "word", ["queue", "leader of queue", "asia of db", "db4", "random 4 of db", "minority of cache"]
)
def test_a_word_that_can_mean_nobody_is_known_before(word):
    assert not is_known(word, SHOP)


def test_a_minority_of_each_service_may_be_down():
    assert hit("random of db", takes_down=True)
    down = Levers(SHOP)
    down.crash((3,))
    with pytest.raises(TooManyDown, match="2 of 3 servers"):
        resolve(("db2",), TargetResolver(down, view_of(), Random(1), takes_down=True))
    assert resolve(("web1",), TargetResolver(down, view_of(), Random(1), takes_down=True)) == (0,)


@pytest.mark.parametrize(
    ("text", "comes_true"),
    [
        ("leader elected of db", True),
        ("leader elected of web", False),
        ("crashes of db > 0", False),
        ("crashes of web > 0", True),
        ("term of db >= 7", True),
        ("term of web >= 7", False),
        ("each RoleChanged of db", True),
    ],
)
def test_a_condition_looks_at_one_service(text, comes_true):
    view = ClusterView(SHOP)
    test = parse(text)(view, True)
    seen = []
    for node, event in ((4, RoleChanged("leader", 7)), (0, NodeStopped("crash"))):
        view.observe(node, event, 1)
        seen.append(test(view))
    assert any(seen) == comes_true

"""The links that the faults of earlier releases cut, which recorded only the nodes or the sides."""

import pytest
from msgspec.structs import replace
from support.histories.timelines import fault, recording
from support.stores.made_store import PLAIN

from splitbrain.actors.settings import MS
from splitbrain.experiments.results.harms.causes.links import cuts_of

PARTITION = replace(fault("partition", 2_000, 3_000), links=None)


def cuts(old_fault):
    found = list(cuts_of(PLAIN, recording(faults=[old_fault])))
    assert all(span == (2_000 * MS, 3_000 * MS) for span, _ in found)
    return [cut for _, cut in found]


@pytest.mark.parametrize(("nodes", "expected"), [((0, 2), [({0, 2}, {1, 3, 4})]), ((0, 1, 2), [])])
def test_a_partition_cuts_its_nodes_from_all_others_unless_it_names_every_server(nodes, expected):
    assert cuts(replace(PARTITION, nodes=nodes)) == expected


def test_a_partition_with_sides_cuts_each_pair_of_them():
    assert cuts(replace(PARTITION, detail="n1 | n2 | n3")) == [({0}, {1}), ({0}, {2}), ({1}, {2})]


def test_recorded_links_overrule_the_nodes():
    assert cuts(replace(PARTITION, links=(((1,), (2,)),))) == [({1}, {2})]

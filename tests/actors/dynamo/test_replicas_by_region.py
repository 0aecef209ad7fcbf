"""`n` by region: where the replicas are, and what each level survives."""

from collections import Counter

import pytest
from hypothesis import given
from hypothesis import strategies as st

import splitbrain
from splitbrain.actors.events.replicas import Hinted
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.state.ring import Member, Ring
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.run.trial import plan_of

REGION = st.sampled_from("abc")


def file_of(*chaos, **settings):
    """n1 to n4 are in us, with the clients; n5 to n7 are in eu."""
    quick = {"probe_every": "50ms", "probe_timeout": "20ms", "ring_delay": "200ms", "timeout": "100ms", "partitions": 8}
    return {
        "name": "regions",
        "cluster": {"regions": {"us": 4, "eu": 3}, "latency": {"us": {"eu": "10ms"}}},
        "system": {"dynamo": {"n": {"us": 3, "eu": 2}, **quick, **settings}},
        "workload": {"siblings": {"rate": "50/s", "client_regions": "us"}},
        "duration": "2s",
        "chaos": [{"at": "100ms", **step} for step in chaos],
    }


@given(st.lists(REGION, min_size=1, max_size=9), st.dictionaries(REGION, st.integers(1, 3), min_size=1))
def test_each_region_has_its_replicas_and_others_make_up_for_a_small_one(regions, n):
    members = tuple(Member(node, node, region) for node, region in enumerate(regions))
    ring = Ring(members, DynamoSettings(n=n, partitions=8).layout())
    for partition in range(8):
        owners = ring.owners(partition)
        assert len(set(owners)) == len(owners) == min(sum(n.values()), len(regions))
        assert Counter(regions[node] for node in owners) >= Counter(n) & Counter(regions)
        assert set(owners).isdisjoint(ring.stand_ins(partition))


@pytest.mark.costly
@pytest.mark.parametrize(("w", "works"), [("local-quorum", True), ("quorum", True), ("each-quorum", False), (4, False)])
def test_no_fallback_node_counts_for_another_region(tmp_path, w, works):
    (run,) = splitbrain.run(file_of({"crash": {"nodes": "eu"}}, w=w), store=tmp_path).runs
    puts = [one for one in run.recording().history if one.function == "put" and 1e9 < one.invoke_ns < 1.8e9]
    assert {one.outcome == "ok" for one in puts} == {works}


def test_a_fallback_node_of_the_same_region_counts(tmp_path):
    recording = splitbrain.run(file_of({"crash": {"nodes": "n5"}}, w="all"), store=tmp_path).runs[0].recording()
    assert {one.outcome for one in recording.history if one.invoke_ns > 1e9} == {"ok"}
    hints = [one for one in recording.events if isinstance(one.event, Hinted) and 1e9 < one.time_ns < 2e9]
    assert {recording.topology.regions[one.node] for one in hints} == {"eu"}


def test_replicas_in_memory_survive_fewer_crashes_than_the_smallest_local_quorum():
    assert Dynamo.most_down(DynamoSettings(n={"us": 3, "eu": 2}, w="local-quorum", storage="memory")) == 1


@pytest.mark.parametrize(
    ("n", "message"),
    [
        ({"us": 3, "asia": 1}, "no server in 'asia'"),
        ({"eu": 4}, "eu has 3"),
        ({"us": 3, "eu": -1}, "below 0"),
        ({"us": 0}, "at least 1"),
        ({}, "at least 1"),
    ],
)
def test_replicas_that_cannot_be_placed_are_refused(n, message):
    with pytest.raises(InvalidFile, match=message):
        plan_of(file_of(n=n))

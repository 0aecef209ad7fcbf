"""A write that crosses each border once. Nodes 0 to 2 are near each other, 3 to 5 are far away; 6 is a client."""

from typing import Any

import pytest
from support.fabrics.fake_node import FakeNode, tell

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.protocols.dynamo.dynamo import Dynamo
from splitbrain.actors.protocols.dynamo.messages import PassOn, Put, ReplicaWrote, WriteReplica
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings

CLIENT = 6
REGIONS = ("near",) * 3 + ("far",) * 3 + ("near",)
PUT = Put(0, 1, "k1", 7, delete=False, context=b"")


def replica(node_id: NodeId, **settings: Any) -> tuple[Any, Any]:
    """One of six servers that all keep the key."""
    node = FakeNode(node_id, servers=6, clients=1)
    node.regions = REGIONS
    actor = Dynamo(node, DynamoSettings(n=6, quorum="strict", relay=True, **settings))
    actor.start()
    node.forget()
    return actor, node


def deliver(sender: NodeId, messages: list[tuple[NodeId, Message]]) -> list[tuple[NodeId, NodeId, Message]]:
    """What their receivers send in their turn, as (from, to, message)."""
    answers = []
    for to, message in messages:
        actor, node = replica(to)
        tell(actor, sender, message)
        answers += [(to, *sent) for sent in node.sent()]
    return answers


def test_a_write_goes_to_each_other_region_once() -> None:
    actor, node = replica(0)
    tell(actor, CLIENT, PUT)
    assert {to for to, _ in node.sent(WriteReplica)} == {1, 2}
    ((first, message),) = node.sent(PassOn)
    assert {first, *(to for to, _ in message.others)} == {3, 4, 5}


def test_all_replicas_of_the_region_get_it_and_answer_the_coordinator() -> None:
    actor, node = replica(0, w="all")
    tell(actor, CLIENT, PUT)
    first = deliver(0, node.sent(PassOn))
    passed = [one for one in first if not isinstance(one[2], ReplicaWrote)]
    acks = [one for one in first if isinstance(one[2], ReplicaWrote)]
    acks += [answer for sender, to, message in passed for answer in deliver(sender, [(to, message)])]
    assert sorted((sender, to) for sender, to, _ in acks) == [(3, 0), (4, 0), (5, 0)]


@pytest.mark.parametrize("relay", [False, True])
def test_without_another_region_there_is_nothing_to_pass_on(relay: bool) -> None:
    node = FakeNode(0, servers=6, clients=1)
    actor = Dynamo(node, DynamoSettings(n=6, quorum="strict", relay=relay))
    actor.start()
    tell(actor, CLIENT, PUT)
    assert len(node.sent(WriteReplica)) == 5
    assert node.sent(PassOn) == []

"""No request waits for one silent replica, although no failure detector suspects it. The client is node 5."""

from statistics import median

import pytest
from support.dynamo.alone import KEY, answer_polls, preference, server
from support.fabrics.fake_node import tell
from support.laws.experiment import run

from splitbrain.actors.protocols.dynamo.messages import (
    Answer,
    Forwarded,
    Get,
    Poll,
    Put,
    ReadReplica,
    ReplicaRead,
    WriteReplica,
)
from splitbrain.actors.settings import MS, SECOND

CLIENT = 5
OWNERS = preference()[:3]
CASSANDRA = {"conflicts": "lww", "ask": "needed", "digest_reads": True, "read_repair": "blocking"}


def put(serial=1):
    return Put(0, serial, KEY, 7, False, b"")


def receivers(node, kind):
    return [to for to, _ in node.sent(kind)]


def server_after_polls(*, silent):
    """A server that does not own the key, some time after a round of background polls."""
    actor, node = server(3)
    node.fire(actor, "poll_round")
    answer_polls(actor, silent=silent)
    node.forget()
    node.clock_ns += 400 * MS
    return actor, node


@pytest.mark.parametrize("silent", range(3))
def test_a_put_goes_at_once_to_an_owner_that_is_not_silent(silent):
    actor, node = server_after_polls(silent=OWNERS[:silent])
    tell(actor, CLIENT, put())
    assert receivers(node, Forwarded) == [OWNERS[silent]]


def test_if_all_owners_are_silent_a_put_goes_to_one_that_answers_its_poll():
    actor, node = server_after_polls(silent=OWNERS)
    tell(actor, CLIENT, put())
    answer_polls(actor, silent=OWNERS[:2])
    assert receivers(node, Forwarded) == [OWNERS[2]]


@pytest.mark.parametrize(("servers", "rounds"), [(9, 1), (13, 3), (80, 79)])
def test_background_polls_take_turns_in_a_large_cluster(servers, rounds):
    actor, node = server(3, servers=servers)
    for _ in range(rounds):
        assert set(receivers(node, Poll)) < set(actor.others)
        node.fire(actor, "poll_round")
    assert set(receivers(node, Poll)) == set(actor.others)


@pytest.mark.parametrize("settings", [{"n": 5}, {"conflicts": "lww"}, {"avoid_silent": False}])
def test_only_a_server_that_forwards_by_rank_polls_in_the_background(settings):
    _, node = server(3, **settings)
    assert "poll_round" not in node.timers


def test_copies_of_a_put_get_one_coordinator_even_if_that_falls_silent():
    actor, node = server(3)
    tell(actor, CLIENT, put())
    tell(actor, CLIENT, put())
    answer_polls(actor)
    node.clock_ns += 500 * MS
    tell(actor, CLIENT, put())
    answer_polls(actor, silent=OWNERS[:1])
    assert set(receivers(node, Forwarded)) == {OWNERS[0]}


def test_a_put_for_which_no_owner_replies_is_refused_for_good():
    actor, node = server_after_polls(silent=OWNERS)
    tell(actor, CLIENT, put())
    node.fire(actor, "deadline")
    answer_polls(actor)
    tell(actor, CLIENT, put())
    assert [answer.error for _, answer in node.sent(Answer)] == ["unavailable"] * 2
    assert not node.sent(Forwarded) + node.sent(WriteReplica)


@pytest.mark.parametrize(("w", "keeps_hint"), [("quorum", False), ("any", True)])
def test_with_lww_any_server_coordinates(w, keeps_hint):
    actor, node = server(3, conflicts="lww", w=w)
    tell(actor, CLIENT, put())
    assert (receivers(node, WriteReplica), bool(actor.hints)) == (list(OWNERS), keeps_hint)


def test_reads_alone_move_away_from_a_silent_replica_and_back():
    actor, node = server(3, ask="needed", r=1)
    tell(actor, CLIENT, Get(0, 1, KEY))
    node.fire(actor, "speculate")
    node.clock_ns += 5 * MS
    tell(actor, OWNERS[1], ReplicaRead(actor.ops, 0, None))
    node.clock_ns += SECOND
    tell(actor, CLIENT, Get(0, 2, KEY))
    answer_polls(actor, silent=OWNERS[1:])
    tell(actor, CLIENT, Get(0, 3, KEY))
    assert receivers(node, ReadReplica) == [OWNERS[0], OWNERS[1], OWNERS[1], OWNERS[0]]


@pytest.mark.costly
@pytest.mark.parametrize(
    ("cluster", "settings", "killed"),
    [
        ({"nodes": 6}, {}, ["n1"]),
        ({"nodes": 6}, CASSANDRA, ["n1"]),
        ({"nodes": 5}, CASSANDRA | {"n": 5, "speculative_retry": "5ms"}, ["n1", "n2"]),
        ({"regions": {"us-east-1": 3, "us-east-2": 3}}, {"n": 6, "relay": True}, ["n1"]),
    ],
)
def test_a_live_quorum_answers(cluster, settings, killed):
    document = {
        "name": "silent",
        "cluster": cluster,
        "system": {"dynamo": {"quorum": "strict", "detector": "phi", "timeout": "300ms", **settings}},
        "workload": {"register": {"rate": "60/s", "keys": 300}},
        "duration": "4s",
        "chaos": [{"at": "500ms", "for": "3500ms", "kill": {"nodes": killed}}],
    }
    outcomes = {op.outcome for op in run(document).recording.history if 600 * MS < op.invoke_ns < 3500 * MS}
    assert outcomes == {"ok"}


def test_a_large_cluster_forwards_no_write_to_a_long_dead_owner():
    document = {
        "name": "large",
        "cluster": {"nodes": 45},
        "system": {"dynamo": {"quorum": "strict", "detector": "none", "racks": 3}},
        "workload": {"register": {"rate": "60/s", "keys": 1000, "clients": 100}},
        "duration": "4s",
        "chaos": [{"at": "500ms", "kill": {"nodes": "rack2"}}],
    }
    outcomes = {op.outcome for op in run(document).recording.history if 1500 * MS < op.invoke_ns < 3500 * MS}
    assert outcomes == {"ok"}


@pytest.mark.parametrize("rate", [1, 3, 30])
def test_a_forwarded_write_takes_one_round_trip_like_a_read(rate):
    document = {
        "name": "forwarded",
        "cluster": {"regions": {"us-east-1": 1, "eu-west-1": 1}},
        "system": {"dynamo": {"n": {"us-east-1": 1, "eu-west-1": 0}}},
        "workload": {"register": {"rate": f"{rate}/s", "client_regions": "eu-west-1"}},
        "duration": f"{60 // rate}s",
    }
    done = [op for op in run(document).recording.history if op.outcome == "ok"]
    read_ns, write_ns = (
        median(op.return_ns - op.invoke_ns for op in done if op.function == function) for function in ("read", "write")
    )
    assert read_ns < write_ns < read_ns + 5 * MS

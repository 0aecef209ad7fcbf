"""Clients that carry contexts."""

import pytest
from support.dynamo.alone import last_sent, receivers
from support.fabrics.fake_node import FakeNode, tell

import splitbrain
from splitbrain.actors.client import ClientSettings
from splitbrain.actors.protocols.dynamo.client import ContextClient, ContextWorkload
from splitbrain.actors.protocols.dynamo.messages import Answer, Put, StampedPut
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Call, Retry
from splitbrain.experiments.run.trial import try_document


@pytest.mark.costly
def test_a_client_that_comes_once_reads_a_key_writes_it_and_is_gone(tmp_path):
    """So a vector that counts clients has an entry for each write."""
    spec = {
        "name": "once",
        "cluster": {"nodes": 3},
        "system": {"dynamo": {"conflicts": "vv-client"}},
        "workload": {"siblings": {"clients": 3, "rate": "40/s", "keys": 2, "mix": {"put": "100%"}, "once": True}},
        "duration": "3s",
    }
    (run,) = splitbrain.run(spec, store=tmp_path).runs
    asked = {}
    for one in run.recording().history:
        asked.setdefault(one.process, []).append((one.function, one.key))
    whole = [calls for calls in asked.values() if len(calls) > 1]
    assert len(whole) > 40
    assert all(calls == [("get", calls[0][1]), ("put", calls[0][1])] for calls in whole)
    assert run.metrics["vector_entries_mean"] > 20


@pytest.mark.costly
@pytest.mark.parametrize("blind", [False, True])
@pytest.mark.parametrize(("conflicts", "left"), [("vv-merged", 21), ("dvv", 2), ("dvvset", 2)])
def test_writes_in_turns_all_stay_as_siblings_unless_they_have_dots(tmp_path, conflicts, left, blind):
    spec = {
        "name": "turns",
        "cluster": {"nodes": 3},
        "system": {"dynamo": {"conflicts": conflicts}},
        "workload": {"turns": {"clients": 2, "writes": 21, "blind": blind}},
        "duration": "150ms",
    }
    history = splitbrain.run(spec, store=tmp_path).runs[0].recording().history
    written = [one.value[0] for one in history if one.function == "put"]
    assert len(written) == 21
    assert sorted(history[-1].result) == written[-left:]


@pytest.mark.costly
@pytest.mark.parametrize("conflicts", ["dvv", "dvvset", "vv-merged", "lww", "vv-server"])
def test_a_set_loses_no_add_if_siblings_are_kept(conflicts):
    """A duplicate of the get's answer must not acknowledge an add whose put is lost."""
    faults = {"duplicate": {"nodes": "clients", "share": "80%"}}, {"loss": {"nodes": "clients", "share": "10%"}}
    spec = {
        "name": "sets",
        "cluster": {"nodes": 3},
        "system": {"dynamo": {"conflicts": conflicts, "quorum": "strict"}},
        "workload": {"set": {"clients": 6, "timeout": "20ms"}},
        "duration": "120ms",
        "chaos": [{"at": "0s", **fault} for fault in faults],
        "final": {},
        "check": ["final-reads"],
    }
    trial = try_document(spec)
    assert "final-reads" in trial.decided
    assert trial.violated == ({"final-reads"} if conflicts in ("lww", "vv-server") else set())


class OnlyWrites(ContextWorkload, frozen=True):
    def call(self, *_):
        return Call("write", "k1", 1)


def writer(**system):
    """A client of five servers that has sent its first put."""
    node = FakeNode(5, servers=5, clients=1)
    workload = OnlyWrites(clients=1, w=3, retry=Retry(attempts=2, after_ns=10 * MS))
    settings = ClientSettings(
        "writes", workload, (0,), 1, 0, 1, SECOND, by_distance=(tuple(node.peers),), system=system
    )
    client = ContextClient(node, settings)
    client.start()
    return client, node


def answer(client, error=None):
    coordinator, put = client.node.sent(Put)[-1]
    tell(client, coordinator, Answer(put.process, put.serial, error, (), b"seen"))


@pytest.mark.parametrize(
    ("timestamps", "conflicts", "kind"), [("client", "lww", StampedPut), ("client", "dvv", Put), ("server", "lww", Put)]
)
def test_a_client_stamps_only_lww_writes(timestamps, conflicts, kind):
    assert type(last_sent(writer(timestamps=timestamps, conflicts=conflicts)[1], Put)) is kind


def test_a_retry_keeps_its_stamp_and_the_next_put_gets_a_new_one_and_the_context():
    client, node = writer(timestamps="client", conflicts="lww")
    node.fire(client, "retry")
    answer(client)
    sent = [(put.stamp_ns, put.context, put.level) for _, put in node.sent(Put)]
    assert sent == [(0, b"", 3), (0, b"", 3), (node.clock_ns, b"seen", 3)]


@pytest.mark.parametrize(("clients", "coordinators"), [("rerouting", 3), ("pinned", 1)])
def test_how_many_coordinators_may_refuse_a_put(clients, coordinators):
    client, node = writer(clients=clients)
    first = last_sent(node, Put)
    for _ in range(4):
        answer(client, "unavailable")
    tried = [to for to, put in node.sent(Put) if put == first]
    assert len(tried) == len(set(tried)) == coordinators


@pytest.mark.parametrize(
    ("error", "stays"), [("unavailable", True), ("copy-refused", True), ("too-few-replicas", False)]
)
def test_a_pinned_client_leaves_only_a_coordinator_that_times_out(error, stays):
    client, node = writer(clients="pinned")
    answer(client, error)
    first, second = receivers(node, Put)
    assert (first == second) == stays


@pytest.mark.parametrize(("retries", "expected"), [(0, (0, -1, b"seen")), (1, (1, 0, b""))])
def test_a_refusal_after_a_retry_is_indefinite_and_so_ends_the_session(retries, expected):
    client, node = writer()
    answer(client)
    for _ in range(retries):
        node.fire(client, "retry")
    answer(client, "too-many-siblings")
    put = last_sent(node, Put)
    assert (put.process, put.replaces, put.context) == expected

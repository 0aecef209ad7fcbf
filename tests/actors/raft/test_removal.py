"""A removed server learns of its removal, and refuses requests until it has rejoined."""

import pytest
from support.fabrics.fake_node import tell
from support.laws.experiment import run
from support.raft.alone import disk, entries, raft

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.protocols.raft.messages import ForceQuorum, RemovalNotice
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.state.log import LogId

ETCD = {"pre_vote": True, "check_quorum": "shortest", "forward": True, "parallel_write": True, "reads": "follower"}
REMOVAL = {"at": "500ms", "remove_node": {"nodes": "n4"}}


def recorded(settings, *chaos):
    trial = run(
        {
            "name": "removal",
            "cluster": {"nodes": 4},
            "system": {"raft": {"first_leader": "n1", **settings}},
            "workload": {"register": {"rate": "60/s", "timeout": "1s", "routing": {"choose": "spread"}}},
            "duration": "3s",
            "chaos": list(chaos),
            "check": ["invariants", "raft-safety" if settings.get("reads") == "stale" else "linearizable"],
        }
    )
    assert not trial.violated
    return trial.recording


def answering(recording, since_ns=100 * MS):
    """The servers that have answered the operations since then, and None if one failed."""
    return {None if one.error else one.server for one in recording.history if one.invoke_ns > since_ns}


@pytest.mark.costly
@pytest.mark.parametrize(
    "settings",
    [
        *(ETCD | {"reads": reads} for reads in ("log", "read-index", "lease", "follower", "stale")),
        ETCD | {"voters": 3, "learners": 1},
        ETCD | {"pre_vote": False},
        {"reads": "stale"},
    ],
)
def test_the_clients_of_a_removed_server_lose_no_operation(settings):
    recording = recorded(settings, REMOVAL)
    assert None not in answering(recording)
    assert answering(recording, 600 * MS) == {0, 1, 2}


@pytest.mark.costly
@pytest.mark.parametrize(
    "fault",
    [
        {"at": "400ms", "for": "500ms", "partition": {"isolate": "n4"}},
        {"at": "800ms", "restart": {"nodes": "n4", "down": "50ms"}},
        {"at": "300ms", "transfer": {"to": "n4"}},
    ],
)
def test_it_also_learns_after_a_partition_after_a_restart_and_as_the_leader(fault):
    assert answering(recorded(ETCD, REMOVAL, fault), 1500 * MS) == {0, 1, 2}


@pytest.mark.costly
def test_a_server_that_has_rejoined_answers_again():
    assert answering(recorded(ETCD, REMOVAL | {"for": "1s"}), 2 * SECOND) == {0, 1, 2, 3}


def test_without_notices_the_clients_of_a_removed_server_lose_operations():
    assert None in answering(recorded(ETCD | {"removal_notices": False, "announce_members": False}, REMOVAL))


@pytest.mark.costly
@pytest.mark.parametrize(("notices", "disrupts"), [(False, True), ("auto", False), (True, False)])
def test_notices_keep_a_removed_server_from_deposing_leaders_of_plain_raft(notices, disrupts):
    events = recorded({"like": "paper", "removal_notices": notices}, REMOVAL).events
    assert any(isinstance(one.event, RoleChanged) and one.event.term > 1 for one in events) == disrupts


@pytest.mark.parametrize(("committed", "role"), [(LogId(1, 2), "candidate"), (LogId(1, 3), "follower")])
def test_a_notice_counts_only_if_it_is_newer_than_the_log(committed, role):
    server, node = raft(disk(1, entries(1, 1)))
    tell(server, 1, RemovalNotice(committed))
    node.fire(server, "election")
    assert server.role == role


def test_a_forced_quorum_overrides_a_notice():
    server, node = raft(disk(1, entries(1, 1)))
    tell(server, 1, RemovalNotice(LogId(1, 3)))
    tell(server, 0, ForceQuorum((0,)))
    node.fire(server, "election")
    assert server.role == "leader"

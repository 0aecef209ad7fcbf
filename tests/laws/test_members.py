"""Callers use the members and no other server, so switching another off fails no request."""

from random import Random

import pytest
from support.laws.experiment import run

from splitbrain.actors.member_news import KnownMembers, MemberNews, MemberRecord
from splitbrain.actors.settings import SECOND

DYNAMO = {"spares": 2, "ring_delay": "300ms", "probe_every": "200ms", "probe_timeout": "50ms", "partitions": 8}
ETCD = {"pre_vote": True, "check_quorum": "shortest", "forward": True, "parallel_write": True, "reads": "follower"}
SYSTEMS = {
    "dynamo": {"dynamo": DYNAMO},
    "pinned": {"dynamo": DYNAMO | {"clients": "pinned"}},
    "raft": {"raft": {"voters": 4, "pre_vote": True}},
    "stale": {"raft": {"voters": 4, "reads": "stale"}},
    "etcd": {"raft": ETCD | {"voters": 4}},
    "replicated": {"transactions": {"raft": {"voters": 4}}},
}
PROXY = """\
from splitbrain.nodes import Service

class Proxy(Service):
    async def on_read(self, key):
        return await self.call("db", "read", key)

    async def on_write(self, key, value):
        return await self.call("db", "write", key, value)
"""
LOAD = {"rate": "40/s", "mix": {"read": "50%", "write": "50%"}}


def history(system, *chaos, load=None, **keys):
    design = {"cluster": {"nodes": 6}, "system": system} if system else {}
    document = {"name": "members", "workload": {"register": LOAD | (load or {})}, "duration": "7s", **design}
    return run(document | {"chaos": list(chaos), **keys}).recording.history


def answering(operations, since_s, until_s=100):
    """The servers that answered the operations of that time, and None if one failed."""
    due = (operation for operation in operations if since_s <= operation.invoke_ns / SECOND < until_s)
    return {None if operation.error else operation.server for operation in due}


@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("choose", ["auto", "leader", "nearest", "spread", "session"])
@pytest.mark.parametrize("system", SYSTEMS)
def test_switching_off_a_server_that_is_no_member_fails_no_request(system, choose):
    draws = Random(system + choose)
    leaver, stop = draws.randrange(4), draws.choice(["crash", "kill", "pause"])
    change = draws.choice(
        [{"remove_node": f"n{leaver + 1}"}, {"replace_node": {"nodes": f"n{leaver + 1}", "by": "n5"}}]
    )
    operations = history(
        SYSTEMS[system],
        {"at": "1s", **change},
        {"at": "5s", stop: [f"n{leaver + 1}", "n6"]},
        load={"routing": {"choose": choose, "failover": draws.choice(["anywhere", "region", "never"])}},
    )
    members = set(range(5 if "replace_node" in change else 4)) - {leaver}
    assert not answering(operations, 0, 1) & {4, 5}
    assert set() < answering(operations, 4) <= members


@pytest.mark.costly
@pytest.mark.parametrize("system", ["dynamo", "pinned", "etcd"])
def test_clients_use_a_spare_that_was_added_and_a_server_that_came_back(system):
    chaos = {"at": "500ms", "for": "2s", "remove_node": "n2"}, {"at": "3s", "add_node": "n5"}
    assert answering(history(SYSTEMS[system], *chaos), 5) == {0, 1, 2, 3, 4}


def test_clients_do_not_use_a_new_member_that_never_ran():
    chaos = {"at": "0s", "crash": "n5"}, {"at": "1s", "add_node": "n5"}
    assert answering(history(SYSTEMS["etcd"], *chaos), 1) == {0, 1, 2, 3}


def test_clients_reach_a_server_that_has_left_until_the_news_reaches_them():
    delay = {"at": "0s", "delay": {"nodes": "c1", "direction": "in", "time": "3s"}}
    load = {"timeout": "5s", "clients": 200}
    operations = history(SYSTEMS["dynamo"], delay, {"at": "100ms", "remove_node": "n1"}, load=load)
    assert 0 in answering(operations, 2.5, 3)
    assert 0 not in answering(operations, 5)


def test_clients_that_missed_the_news_get_it_later():
    cut = {"at": "0s", "for": "3s", "loss": {"nodes": "c1", "share": "100%"}}
    assert answering(history(SYSTEMS["dynamo"], cut, {"at": "100ms", "remove_node": "n1"}), 5) == {1, 2, 3}


@pytest.mark.parametrize(("region", "servers"), [("eu-west-1", {4, 5}), ("us-east-2", {1, 2, 3})])
def test_clients_stay_with_a_region_of_spares_but_not_with_one_that_has_left(region, servers):
    cluster = {"regions": {"us-east-2": 1, "us-east-1": 3, "eu-west-1": 2}}
    system, removal = {"dynamo": {"spares": 2, "conflicts": "lww"}}, {"at": "100ms", "remove_node": "n1"}
    assert answering(history(system, removal, load={"client_regions": region}, cluster=cluster), 6) == servers


@pytest.mark.costly
@pytest.mark.parametrize("system", ["dynamo", "etcd"])
def test_services_use_only_members_too(system, tmp_path):
    (tmp_path / "proxy.py").write_text(PROXY)
    services = {
        "app": {"use": f"{tmp_path}/proxy.py:Proxy"},
        "db": SYSTEMS[system] | {"nodes": 6},
        "idle": {"raft": {}},
    }
    chaos = {"at": "1s", "remove_node": "db1"}, {"at": "5s", "crash": ["db1", "db6"]}
    assert answering(history(None, *chaos, services=services), 4) == {0}


def test_without_announcements_clients_use_all_servers():
    assert answering(history({"dynamo": DYNAMO | {"announce_members": False}}), 0) == set(range(6))


def test_late_news_changes_nothing():
    known = KnownMembers()
    for version, is_member in ((1, True), (2, False), (1, True)):
        known.hear(MemberNews((3,), (MemberRecord(3, (version,), is_member),)))
    assert known.avoided(local={3}) == {3}

"""Many Raft groups over the same servers: their ranges, their sleep, and what holds of them under faults."""

from collections import Counter

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.raft.groups import run_groups

import splitbrain
from splitbrain.actors.events.groups import InGroup, RoleInGroup
from splitbrain.actors.events.logs import MembersChanged
from splitbrain.actors.protocols.multi_raft.multi_raft import MultiRaft
from splitbrain.actors.protocols.multi_raft.ranges import HASH_SPACE, first_ranges
from splitbrain.experiments.measure.checkers.internal.raft_safety import raft_safety
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.recording.in_groups import by_group
from splitbrain.experiments.measure.workloads.append import Append
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.run.trial import try_document

pytestmark = pytest.mark.costly

FILE = {
    "name": "groups",
    "cluster": {"nodes": 5, "latency": "lan"},
    "system": {"multi-raft": {"groups": 4, "snapshot_every": 20, "trailing": 3, "chunk": 4}},
    "workload": {"append": {"clients": 6, "rate": "80/s", "keys": 12, "timeout": "500ms"}},
    "duration": "4s",
    "check": ["linearizable", "raft-safety", "election-safety", "invariants"],
}


@given(groups=st.integers(1, 40), replicas=st.integers(1, 5), servers=st.integers(5, 12), regions=st.integers(1, 4))
def test_ranges_cover_every_place_once_and_give_each_server_its_share(groups, replicas, servers, regions):
    places = [f"region {server * regions // servers}" for server in range(servers)]
    ranges = first_ranges(groups, replicas, range(servers), places, spread="nodes")
    assert [one.first for one in ranges] == [0, *(one.end for one in ranges[:-1])]
    assert ranges[-1].end == HASH_SPACE
    assert all(len(set(one.members)) == replicas for one in ranges)
    led = Counter(one.members[0] for one in ranges)
    held = Counter(member for one in ranges for member in one.members)
    assert max(led.values()) - min(led[server] for server in range(servers)) <= 1
    assert max(held.values()) - min(held[server] for server in range(servers)) <= replicas


@pytest.mark.parametrize("seed", [0, pytest.param(1, marks=pytest.mark.slow), 2, 3])
@pytest.mark.sampled(every=3)
def test_each_group_is_a_raft_whatever_fails(seed):
    """Restarts sooner than anybody notices, doubled and overtaken messages, cuts: with snapshots all the time."""
    chaos = [
        {"at": "0s", "duplicate": {"nodes": "all", "share": "20%"}},
        {"at": "0s", "reorder": {"nodes": "all", "share": "20%", "time": "20ms"}},
        {"every": "700ms", "crash": {"nodes": "random"}, "for": "20ms"},
        {"every": "1100ms", "crash": {"nodes": "leader"}, "for": "300ms"},
        {"every": "1300ms", "partition": {"isolate": "random"}, "for": "400ms"},
    ]
    done = try_document(FILE | {"chaos": chaos}, seed)
    assert done.error is None
    assert done.reasons == {}
    assert done.operations > 100


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.sampled(every=3)
def test_ranges_split_merge_and_move_whatever_fails(seed):
    """By size and by load, while servers come and go so often that their replicas are given to others all the time."""
    chaos = [
        {"at": "0s", "duplicate": {"nodes": "all", "share": "20%"}},
        {"every": "700ms", "crash": {"nodes": "random"}, "for": "20ms"},
        {"every": "1700ms", "crash": {"nodes": "random"}, "for": "900ms"},
        {"every": "1300ms", "partition": {"isolate": "random"}, "for": "400ms"},
    ]
    moving = {
        "groups": 3,
        "split_keys": 10,
        "merge_keys": 5,
        "split_rate": "25/s",
        "replace_after": "600ms",
        "snapshot_every": 25,
        "trailing": 2,
    }
    workload = {"append": {"clients": 8, "rate": "120/s", "keys": 40, "timeout": "400ms"}}
    done = try_document(FILE | {"system": {"multi-raft": moving}, "workload": workload, "chaos": chaos}, seed)
    assert done.error is None
    assert done.reasons == {}


def test_no_handler_changes_a_replica_that_is_not_looked_at(monkeypatch):
    """Invariants are checked of those alone that a server names after a handler."""
    known, named, missed = {}, MultiRaft.changed_parts, []

    def changed_parts(server):
        changed = named(server)
        for group, replica in server.replicas.items():
            now = (replica.role, replica.log.last_index, replica.configuration, replica.grows())
            if f"group {group}" not in changed and now != known[replica]:
                missed.append((group, known[replica], now))
            known[replica] = now
        return changed

    monkeypatch.setattr(MultiRaft, "changed_parts", changed_parts)
    moving = {"groups": 3, "split_keys": 6, "merge_keys": 3, "replace_after": "500ms", "snapshot_every": 10}
    chaos = [{"every": "500ms", "crash": {"nodes": "random"}, "for": "200ms"}]
    assert try_document(FILE | {"system": {"multi-raft": moving}, "chaos": chaos}).operations > 100
    assert known
    assert missed == []


def test_the_replicas_of_a_lost_server_move_to_others(tmp_path):
    chaos = [{"at": "1s", "crash": {"nodes": "n2"}}]
    moving = {"groups": 6, "replace_after": "600ms"}
    recording = run(tmp_path, system={"multi-raft": moving}, chaos=chaos, duration="6s").recording()
    held = [one.group for one in first_ranges(6, 3, range(5), ["lan"] * 5) if 1 in one.members]
    assert held
    for group in held:
        changes = [seen.event for seen in by_group(recording)[group].events if isinstance(seen.event, MembersChanged)]
        voters = changes[-1].configuration.voters
        assert 1 not in voters
        assert len(voters) == 3


def run(tmp_path, **changes):
    return splitbrain.run(FILE | {"check": []} | changes, store=tmp_path).runs[0]


def test_idle_groups_cost_nothing_but_one_life_sign_between_two_servers(tmp_path):
    quiet = {"append": {"clients": 1, "rate": "1/s", "keys": 1}}
    sent = {
        (groups, sleep): run(
            tmp_path,
            system={"multi-raft": {"groups": groups, "sleep": sleep}},
            workload=quiet,
            warm_up="2s",
            duration="6s",
            record="messages",
        ).metrics["bytes_sent"]
        for groups, sleep in ((4, True), (60, True), (60, False))
    }
    assert sent[60, True] < 0.2 * sent[60, False]


@pytest.mark.slow
def test_renewals_of_stale_reads_keep_no_group_awake(tmp_path):
    quiet = {"append": {"clients": 1, "rate": "1/s", "keys": 1}}
    sent = {
        sleep: run(
            tmp_path,
            system={"multi-raft": {"groups": 12, "sleep": sleep, "reads": "stale", "staleness": "1s"}},
            workload=quiet,
            warm_up="2s",
            duration="4s",
            record="messages",
            check=["raft-safety"],
        ).metrics["bytes_sent"]
        for sleep in (True, False)
    }
    assert sent[True] < 0.5 * sent[False]


@pytest.mark.parametrize("down", ["20ms", "1s"])
def test_a_group_that_sleeps_misses_its_leader(tmp_path, down):
    """Also one that is back before anybody could notice its silence: it leads nothing any more."""
    nobody = {"append": {"clients": 1, "rate": "1/s", "keys": 1}}
    chaos = [{"at": "3s", "crash": {"nodes": "n2"}, "for": down}]
    recording = run(tmp_path, workload=nobody, chaos=chaos, duration="5s").recording()
    elected = [
        (seen.time_ns, seen.node, seen.event.group)
        for seen in recording.events
        if isinstance(seen.event, RoleInGroup) and seen.event.event.role == "leader"
    ]
    led = {group for time_ns, node, group in elected if node == 1 and time_ns < 3e9}
    assert led
    assert led <= {group for time_ns, _, group in elected if 3e9 < time_ns < 4e9}


def test_one_group_is_named_by_schedules_metrics_and_checkers(tmp_path):
    chaos = [{"at": "2s", "crash": {"nodes": "leader of group 3"}, "for": "500ms"}]
    done = run(tmp_path, chaos=chaos, check=["raft-safety"])
    metrics = done.metrics
    assert done.ok
    assert metrics["elections[group=3]"] >= 2
    assert metrics["elections"] == sum(metrics[f"elections[group={group}]"] for group in range(1, 5))
    assert metrics["compactions"] == sum(metrics[f"compactions[group={group}]"] for group in range(1, 5)) > 0


def test_nobody_is_accused_of_a_group_without_a_majority_or_of_sharing_the_lead(tmp_path):
    """Three of five servers are healthy, but two of the three that hold the only group are not."""
    gone = [{"at": "1s", "crash": {"nodes": ["n1", "n2"]}}]
    bounded = [{"liveness": {"within": "1s"}}]
    lost = run(tmp_path, system={"multi-raft": {"groups": 1}}, chaos=gone, check=bounded)
    back = [{"at": "1s", "crash": {"nodes": ["n1"]}, "for": "500ms"}]
    bounded = [{"stable-leader": {"within": "1s"}}]
    shared = run(tmp_path, system={"multi-raft": {"groups": 8}}, chaos=back, check=bounded, duration="6s")
    assert [one.verdicts[name].valid for one, name in ((lost, "liveness"), (shared, "stable-leader"))] == [
        "unknown"
    ] * 2


def test_groups_stand_beside_raft_in_a_service(tmp_path):
    services = {"db": {"nodes": 5, "groups": 4, "raft": {"replicas": 3}}}
    file = {key: value for key, value in FILE.items() if key not in ("system", "cluster")} | {"services": services}
    done = splitbrain.run(file | {"check": ["raft-safety of db"]}, store=tmp_path).runs[0]
    assert done.ok
    assert done.metrics["elections[group=4,service=db]"] == 1


def test_nobody_waits_while_replicas_and_leaders_find_their_places(tmp_path):
    """Eight groups of three on five servers: one server holds too many, and gives one away."""
    recording = run(tmp_path, system={"multi-raft": {"groups": 8}}, duration="6s").recording()
    moved = [
        seen for view in by_group(recording).values() for seen in view.events if isinstance(seen.event, MembersChanged)
    ]
    assert moved
    waits_ms = [(one.return_ns - one.invoke_ns) / 1e6 for one in recording.history if one.invoke_ns > 1e9]
    assert max(waits_ms) < 50


def test_a_group_that_a_split_began_just_before_the_end_leaves_the_verdict_to_the_others():
    run = run_groups(MultiRaft, servers=3, groups=1, split_keys=4, seconds=3, workload=Append(rate=80, keys=12))
    whole = run.recording
    born_ns = next(one.time_ns for one in of_kinds(whole.events, InGroup) if one.event.group != 1)
    cut = msgspec.structs.replace(whole, events=[one for one in whole.events if one.time_ns <= born_ns])
    cut = msgspec.structs.replace(cut, system_events=MultiRaft.events)
    assert raft_safety(by_group(cut)[max(by_group(cut))].events, cut.topology).valid == "unknown"
    assert [one.valid for one in verdicts_of(["raft-safety", "election-safety"], cut).values()] == [True, True]

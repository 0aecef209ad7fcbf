"""Metrics of leaders and logs against the roles and the logs that the nodes have."""

from collections import Counter
from itertools import pairwise

import pytest
from support.stores.spied import MS, Spied

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.state.configuration import Configuration

COVERS = (
    *("elections", "candidacies", "leader_overlap_ms", "leaders_per_term_max", "first_leader_ms"),
    *("reelection_p50_ms", "reelection_max_ms"),
    *("step_down_p50_ms", "step_down_max_ms", "rejoin_p50_ms", "rejoin_max_ms"),
    *("compactions", "snapshots_installed", "logs_rotten", "configurations_committed"),
)
QUICK = {"election_timeout": "60ms..120ms", "heartbeat": "20ms"}


def rafts(chaos, *, nodes=3, duration="1200ms", **settings):
    return {
        "cluster": {"nodes": nodes},
        "system": {"raft": QUICK | settings},
        "workload": {"register": {"rate": "50/s", "timeout": "100ms"}},
        "duration": duration,
        "chaos": [step | {"max_affected": "all"} for step in chaos],
    }


def with_elections():
    """Spies, and (time, Raft, term) of each election that they will see."""
    spied, elected = Spied(), []
    spied.before(Raft, "become_leader", lambda raft: elected.append((spied.now_ns, raft, raft.term)))
    return spied, elected


@pytest.mark.costly
def test_leaders_and_logs_of_a_plain_service_and_of_one_with_groups():
    (spied, elected), counts, overlaps = with_elections(), Counter(), []
    for method in ("become_candidate", "install", "regret"):
        spied.before(Raft, method, lambda *_, method=method, **__: counts.update([method]))

    def on_snapshot(raft):
        start = raft.log.start
        return lambda _: counts.update(compact=raft.log.start > start)

    def look():
        overlaps.append(sum(one.role == "leader" for one in spied.actors("a").values()) > 1)

    spied.before(Raft, "take_snapshot", on_snapshot)
    small = QUICK | {"snapshot_every": 8, "trailing": 2}
    services = {"a": {"nodes": 3, "raft": small | {"check_quorum": False}}}
    services["b"] = {"nodes": 3, "multi-raft": small | {"groups": 2}}
    workloads = [{"name": name, "service": name, "register": {"rate": "100/s", "timeout": "50ms"}} for name in "ab"]
    chaos = [
        {"at": "300ms", "partition": {"isolate": "leader of a"}, "for": "400ms"},
        {"at": "800ms", "restart": {"nodes": "b1"}},
        {"at": "900ms", "bit_rot": {"nodes": "a1"}, "for": "20ms"},
    ]
    document = {"services": services, "workload": workloads, "duration": "1200ms", "chaos": chaos}
    metrics = spied.run(document, each_ms=look)
    assert metrics["elections"] == len(elected)
    assert metrics["elections[service=a]"] == sum(spied.service_of(raft) == "a" for _, raft, _ in elected)
    assert metrics["elections"] == metrics["elections[service=a]"] + sum(
        metrics[f"elections[group={group},service=b]"] for group in (1, 2)
    )
    assert metrics["candidacies"] == counts["become_candidate"]
    assert metrics["leaders_per_term_max"] == 1
    assert metrics["first_leader_ms"] == pytest.approx(elected[0][0] / MS, abs=2)
    assert metrics["leader_overlap_ms[service=a]"] == pytest.approx(sum(overlaps), abs=3)
    assert metrics["snapshots_installed"] == counts["install"] > 0
    assert metrics["compactions"] == counts["compact"] + counts["install"]
    assert metrics["logs_rotten"] == counts["regret"]


UNRELATED = {
    "none": [],
    "clock": [{"at": "200ms", "clock_jump": {"nodes": "all", "by": "1ms"}}],
    "clock during the election": [{"at": "510ms", "clock_jump": {"nodes": "all", "by": "1ms"}}],
    "disk": [{"at": "200ms", "slow_fsync": {"nodes": "all", "time": "2ms"}}],
    "delay during the election": [{"at": "510ms", "delay": {"nodes": "all", "time": "1ms"}}],
    "short pause": [{"at": "300ms", "pause": {"nodes": "leader"}, "for": "5ms"}],
}
DEPOSING = {
    "crash": {"crash": {"nodes": "leader"}},
    "isolated": {"partition": {"isolate": "leader"}},
    "on the second side": {"partition": {"between": [["n1", "n2"], "leader"]}},
}


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("unrelated", UNRELATED)
@pytest.mark.parametrize("deposing", DEPOSING)
def test_a_reelection_counts_from_the_fault_that_deposed_the_leader(deposing, unrelated):
    spied, elected = with_elections()
    chaos = [{"at": "500ms", "for": "300ms"} | DEPOSING[deposing], *UNRELATED[unrelated]]
    metrics = spied.run(rafts(chaos, duration="800ms"))
    assert elected[0][1].node.id == 2, "n3 leads at first"
    truth_ms = next(at_ns for at_ns, _, _ in elected if at_ns > 500 * MS) / MS - 500
    assert [metrics["reelection_p50_ms"], metrics["reelection_max_ms"]] == pytest.approx(
        [truth_ms] * 2, abs=4
    )  # one sync


@pytest.mark.costly
@pytest.mark.parametrize(
    ("check_quorum", "within_ms"), [("shortest", (60, 120)), (True, (120, 240)), (False, (400, 900))]
)
def test_a_leader_that_is_cut_off_steps_down_and_rejoins(check_quorum, within_ms):
    spied, seen = Spied(), []

    def look():
        old = spied.actors("n")[2]
        seen.append((spied.now_ns / MS, old.role, old.term))

    chaos = [{"at": "500ms", "for": "400ms", "partition": {"isolate": "leader"}}]
    document = rafts(chaos, duration="1500ms", pre_vote=True, check_quorum=check_quorum)
    metrics = spied.run(document | {"cluster": {"nodes": 3, "transport": "tcp"}}, each_ms=look)
    later = [row for row in seen if row[0] >= 500]
    assert later[0][1] == "leader"
    step_down_ms = next(at_ms for at_ms, role, _ in later if role != "leader") - 500
    rejoin_ms = next(at_ms for at_ms, _, term in later if term > later[0][2]) - 900
    assert within_ms[0] <= step_down_ms <= within_ms[1]
    assert [metrics["step_down_p50_ms"], metrics["step_down_max_ms"]] == pytest.approx([step_down_ms] * 2, abs=3)
    assert [metrics["rejoin_p50_ms"], metrics["rejoin_max_ms"]] == pytest.approx([rejoin_ms] * 2, abs=3)


def test_a_leader_that_crashes_neither_steps_down_nor_rejoins():
    cut = {"at": "500ms", "for": "400ms", "partition": {"isolate": "leader"}}
    for chaos in ([{"at": "500ms", "crash": {"nodes": "n3"}}], [cut, {"at": "800ms", "restart": {"nodes": "n3"}}]):
        metrics = Spied().run(rafts(chaos, check_quorum=False))
        assert metrics["reelection_p50_ms"] > 0
        assert metrics.get("step_down_p50_ms") is metrics.get("rejoin_p50_ms") is None


def test_a_rolling_restart_counts_from_the_stop_of_each_leader():
    (spied, elected), led_until_ms = with_elections(), {}

    def look():
        led_until_ms.update({one.term: spied.now_ns / MS for one in spied.actors("n").values() if one.role == "leader"})

    chaos = [{"at": "300ms", "rolling_restart": {"nodes": "all", "down": "200ms", "pause": "100ms", "stop": "crash"}}]
    metrics = spied.run(rafts(chaos, duration="1400ms"), each_ms=look)
    gaps_ms = [after[0] / MS - led_until_ms[before[2]] for before, after in pairwise(elected)]
    assert metrics["reelection_max_ms"] == pytest.approx(max(gaps_ms), abs=3)


@pytest.mark.parametrize(
    "fault",
    [
        {"rolling_restart": {"nodes": ["follower", "leader"], "down": "100ms", "pause": "100ms"}},
        {"kill": {"nodes": "leader", "grace": "200ms"}},
    ],
)
def test_a_planned_handover_counts_from_the_start_of_the_leaders_drain(fault):
    (spied, elected), drains_ns = with_elections(), []
    spied.before(Raft, "drain_before_stop", lambda raft: raft.role == "leader" and drains_ns.append(spied.now_ns))
    metrics = spied.run(rafts([{"at": "300ms", **fault}]))
    assert metrics["reelection_max_ms"] == pytest.approx((elected[-1][0] - drains_ns[0]) / MS, abs=1.5)


@pytest.mark.parametrize("is_cut_off", [False, True])
def test_a_configuration_that_a_later_leader_overwrote_was_not_committed(is_cut_off):
    spied, appended = Spied(), []
    spied.before(Raft, "reach", lambda _, configuration, index: appended.append(index))
    chaos = [{"at": "301ms", "remove_node": {"nodes": "leader"}}]
    chaos += [{"at": "300ms", "partition": {"isolate": "leader"}, "for": "400ms"}] * is_cut_off
    metrics = spied.run(rafts(chaos))
    raft = max(spied.actors("n").values(), key=lambda one: one.commit)
    truth = sum(type(entry.command) is Configuration for entry in raft.log.entries[: raft.commit])
    assert metrics["configurations_committed"] == truth
    assert (len(set(appended)) > truth) == is_cut_off


def test_without_recorded_commits_no_configuration_is_known_to_be_committed():
    spied = Spied()
    document = rafts([{"at": "300ms", "remove_node": {"nodes": "leader"}}], duration="500ms") | {"record": "history"}
    assert spied.run(document)["configurations_committed"] is None
    assert "record: events" in spied.reasons["configurations_committed"]


def test_a_leader_and_its_successor_in_two_smaller_groups_are_apart():
    def times_ms(partition):
        chaos = [{"at": "500ms", "for": "500ms", "partition": partition}]
        metrics = Spied().run(rafts(chaos, nodes=6, voters=3, duration="1500ms", check_quorum=True))
        return metrics["step_down_max_ms"], metrics["rejoin_max_ms"]

    assert times_ms({"between": ["leader", "n1..n3", "rest"]}) == pytest.approx(times_ms({"isolate": "leader"}))

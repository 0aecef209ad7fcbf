"""Servers come, go and are replaced, and versions stand side by side: by the same faults in Raft and in Dynamo."""

from pathlib import Path
from textwrap import dedent
from typing import Any

import msgspec
import pytest
from support.dynamo.storms import STRICT_PROMISES, complaints, fast, run_dynamo
from support.fabrics.levers import Levers
from support.fabrics.oracles import lost_appends
from support.fabrics.scenario import RAFT, Run, raft_setup, simulate
from support.fabrics.stage import Stage, crash, step

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.operator import ChangeMembers
from splitbrain.actors.protocols.dynamo.membership_gossip import LEFT, NORMAL
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.faults.remove_node import RemoveNode
from splitbrain.chaos.faults.surge import Surge
from splitbrain.cluster.journal import CommandGiven, FaultHealed, FaultInjected, FaultSkipped, MessageRefused
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan.timeline import waiting
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.load import load_spec
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.measure.workloads.append import Append

Line = tuple[int, str, dict[str, Any], int | None]


def steps_of(lines: tuple[Line, ...]) -> tuple[Step, ...]:
    """Steps from (at ms, fault, settings, for ms)."""
    return tuple(
        Step(name, msgspec.convert(what, FAULTS[name]), at * MS, None, for_ms and for_ms * MS)
        for at, name, what, for_ms in lines
    )


def run_raft(*lines: Line, voters: int = 3, servers: int = 4, **settings: Any) -> Run:
    """A Raft through these steps; its invariants are asserted all along."""
    changed = msgspec.structs.replace(RAFT, voters=voters, **settings)
    workload = Append(clients=4, keys=2, timeout_ns=SECOND, rate=60.0)
    setup = raft_setup(Raft, changed, servers=servers, duration_ns=8 * SECOND, workload=workload)
    return simulate(setup, Controller(steps_of(lines), seed=1, duration_ns=setup.duration_ns))


def voters_of(run: Run, node: int = 0) -> tuple[int, ...]:
    configuration = run.actor(node).configuration
    assert not configuration.is_joint
    assert not configuration.learners
    return tuple(configuration.voters)


# Raft


def test_a_server_joins_and_stays_where_the_step_names_no_end():
    run = run_raft((1000, "add_node", {"nodes": ["n4"]}, None))
    assert [voters_of(run, node) for node in range(4)] == [(0, 1, 2, 3)] * 4
    assert lost_appends(run.recording.history) == []


def test_a_server_that_joined_leaves_at_the_steps_end():
    run = run_raft((1000, "add_node", {"nodes": ["n4"]}, 3000))
    assert voters_of(run) == (0, 1, 2)


@pytest.mark.parametrize(("for_ms", "voters"), [(None, (0, 1)), (3000, (0, 1, 2))])
def test_a_server_leaves_and_comes_back_at_the_steps_end(for_ms, voters):
    run = run_raft((1000, "remove_node", {"nodes": ["n3"]}, for_ms), servers=3)
    assert voters_of(run) == voters


def test_the_leader_too_may_leave():
    run = run_raft((2000, "remove_node", {"nodes": ["leader"]}, None), servers=3)
    assert len(voters_of(run, max(run.actor(0).configuration.voters))) == 2
    late = [one for one in run.recording.history if one.invoke_ns > 4 * SECOND]
    assert sum(one.outcome == "ok" for one in late) > 0.9 * len(late)


@pytest.mark.parametrize(("for_ms", "voters"), [(None, (1, 2, 3)), (3000, (0, 1, 2))])
def test_a_server_is_replaced_by_one_that_stood_by(for_ms, voters):
    run = run_raft((1000, "replace_node", {"nodes": ["n1"], "by": ["n4"]}, for_ms))
    assert voters_of(run, voters[1]) == voters
    assert lost_appends(run.recording.history) == []


def test_an_operator_asks_again_until_there_is_a_leader():
    """At 1 s three of four are down for a second: nobody can obey before they are back."""
    down = (900, "crash", {"nodes": ["n1", "n2", "n3"]}, 1500)
    run = run_raft(down, (1000, "add_node", {"nodes": ["n4"]}, None))
    assert voters_of(run) == (0, 1, 2, 3)


def test_two_versions_serve_side_by_side_and_each_node_upgrades_by_a_restart():
    """They start in version 1; from 2 s on one after another is restarted in version 2."""
    run = run_raft(
        (2000, "upgrade", {"nodes": ["all"], "to": 2, "pause_ns": SECOND}, None),
        servers=3,
        upgrade=True,
        reads="read-index",
    )
    assert [run.actor(node).version for node in range(3)] == [2, 2, 2]
    assert lost_appends(run.recording.history) == []
    assert any(one.outcome == "ok" for one in run.recording.history if 2 * SECOND < one.invoke_ns < 4 * SECOND)


def test_a_downgraded_minority_comes_back_to_the_latest_version():
    run = run_raft((2000, "upgrade", {"nodes": ["n2"], "to": 1}, 2000), servers=3, reads="read-index")
    assert [run.actor(node).version for node in range(3)] == [2, 2, 2]
    mixed = run_raft((2000, "upgrade", {"nodes": ["n2"], "to": 1}, None), servers=3, reads="read-index")
    assert [mixed.actor(node).version for node in range(3)] == [2, 1, 2]
    elected = [seen for seen in mixed.recording.events if isinstance(seen.event, RoleChanged)]
    assert elected
    assert lost_appends(mixed.recording.history) == []


# Dynamo

STORE = fast(spares=1, quorum="strict", ring_delay_ns=500 * MS)


def run_store(*lines: Line) -> Run:
    return run_dynamo(STORE, steps_of(lines), duration_ns=16 * SECOND)


def members_of(run: Run) -> dict[int, int]:
    """Seat -> node, as the first server sees the ring."""
    return {member.seat: member.node for member in run.actor(0).ring.members}


HOME = {0: 0, 1: 1, 2: 2, 3: 3}


@pytest.mark.costly
@pytest.mark.parametrize(
    ("line", "members"),
    [
        ((2000, "add_node", {"nodes": ["n5"]}, None), HOME | {4: 4}),
        ((2000, "add_node", {"nodes": ["n5"]}, 5000), HOME),
        ((2000, "remove_node", {"nodes": ["n4"]}, None), {0: 0, 1: 1, 2: 2}),
        ((2000, "remove_node", {"nodes": ["n4"]}, 5000), HOME),
        ((2000, "replace_node", {"nodes": ["n4"], "by": ["n5"]}, None), HOME | {3: 4}),
        ((2000, "replace_node", {"nodes": ["n4"], "by": ["n5"]}, 5000), HOME),
    ],
)
@pytest.mark.sampled(every=2)
def test_a_store_serves_while_nodes_come_and_go(line, members):
    run = run_store(line)
    assert members_of(run) == members
    assert complaints(run, STRICT_PROMISES) == []


@pytest.mark.costly
def test_a_node_that_left_may_take_anothers_seat():
    """n4 goes for good; later it comes back in the place of n2, though it is a founder."""
    run = run_store(
        (1000, "remove_node", {"nodes": ["n4"]}, None),
        (7000, "replace_node", {"nodes": ["n2"], "by": ["n4"]}, None),
    )
    assert members_of(run) == {0: 0, 1: 3, 2: 2}
    assert run.actor(0).record_of(3).place == NORMAL
    assert complaints(run, STRICT_PROMISES) == []


@pytest.mark.costly
def test_a_node_that_left_says_so():
    run = run_store((1000, "remove_node", {"nodes": ["n4"]}, None))
    assert run.actor(0).record_of(3).place == LEFT


# the controller


def test_a_request_is_repeated_and_so_is_the_one_that_takes_it_back():
    stage = Stage(step(RemoveNode(nodes=("n2",)), at=10, for_=2)).until(40)
    asked = [(time, what) for time, lever, what in stage.pulled() if lever == "deliver"]
    there, back = ChangeMembers((), (1,), command=0), ChangeMembers((1,), (), command=1)
    assert [time for time, what in asked if what == there] == [10, 10.5, 11, 11.5]
    assert [time for time, what in asked if what == back] == [12 + number / 2 for number in range(21)]


def test_each_command_is_recorded_with_its_number_and_so_is_the_one_that_takes_it_back():
    """What is taken back by the run's end can't be done any more, so that nobody is to be held to it."""
    brief, long = step(RemoveNode(nodes=("n2",)), at=10, for_=2), step(RemoveNode(nodes=("n3",)), at=20, for_=90)
    stage = Stage(brief, long).until(60).finish()
    assert stage.told(CommandGiven) == [
        (10, CommandGiven(0, "removenode", "n2 leaves")),
        (12, CommandGiven(1, "removenode", "n2 leaves", takes_back=0)),
        (20, CommandGiven(2, "removenode", "n3 leaves")),
    ]


def test_at_the_runs_end_nothing_is_taken_back_that_was_to_stay():
    stage = Stage(step(RemoveNode(nodes=("n2",)), at=10)).until(60).finish()
    asked = {what for _, lever, what in stage.pulled() if lever == "deliver"}
    assert asked == {ChangeMembers((), (1,), command=0)}
    assert len(stage.told(FaultHealed)) == 1


def test_a_node_that_left_counts_as_one_that_is_down():
    """Of three servers one has left: the blast radius allows no crash besides."""
    limited = step(crash("n3"), at=20, for_=1, max_affected="minority")
    stage = Stage(step(RemoveNode(nodes=("n2",)), at=10), limited, servers=3).until(30)
    assert len(stage.told(FaultInjected)) == 1
    ((_, skipped),) = stage.told(FaultSkipped)
    assert "2 of 3 servers would be down" in skipped.reason


def test_loads_at_once_add_up_and_end_one_by_one():
    levers = Levers(Topology(("us",) * 2, 1))
    twice, thrice = levers.load(Surge(factor=2.0).load()), levers.load(Surge(factor=3.0).load())
    assert levers.loads().rate_factor == 6
    twice()
    assert levers.loads().rate_factor == 3
    thrice()
    assert levers.loads().rate_factor == 1


# corruption


def test_a_spoiled_message_arrives_is_refused_and_counted():
    run = run_raft((2000, "corrupt", {"nodes": ["all"], "share": 0.2}, 3000), servers=3)
    refused = [seen for seen in run.recording.events if isinstance(seen.event, MessageRefused)]
    (fault,) = run.recording.faults
    assert len(refused) > 50
    assert 0.9 * fault.messages <= len(refused) <= fault.messages  # a few were still under way to somebody
    assert {seen.event.kind for seen in refused} >= {"AppendEntries", "Appended"}
    assert lost_appends(run.recording.history) == []


# files

HEAD = """
name: x
cluster: {nodes: 3, latency: lan}
system: SYSTEM
workload: WORKLOAD
duration: 8s
"""


def plan_of(folder: Path, chaos: str, system: str = "raft", workload: str = "register") -> Any:
    path = folder / "x.yaml"
    path.write_text(HEAD.replace("SYSTEM", system).replace("WORKLOAD", workload) + dedent(chaos))
    return unfold(load_spec(path), fabric="sim")[0]


@pytest.mark.parametrize(
    ("system", "chaos", "said"),
    [
        ("bully", "remove_node: {nodes: n2}", "bully does not handle this fault's messages; .*dynamo, .*raft, .* can"),
        ("bully", "upgrade: {nodes: n2, to: 2}", "bully has a single version; .*raft.* can"),
        ("raft", "upgrade: {nodes: n2, to: 3}", "raft has versions 1 to 2"),
        ("raft", "upgrade: {nodes: n2, to: 0}", "versions count from 1"),
        ("gossip", "pause: {nodes: leader}", "gossip has no leader, so 'leader' means no server"),
    ],
)
def test_a_system_that_cannot_says_so_when_the_file_is_read(tmp_path, system, chaos, said):
    with pytest.raises(InvalidFile, match=said):
        plan_of(tmp_path, f"chaos: [{{at: 1s, {chaos}}}]", system)


def test_a_role_that_nobody_has_may_be_allowed(tmp_path):
    plan = plan_of(tmp_path, "chaos: [{at: 1s, pause: {nodes: leader}, allow_empty: true}]", "gossip")
    assert plan.chaos[0].allow_empty


def test_a_mix_spares_a_system_what_it_cannot_do(tmp_path):
    plan = plan_of(tmp_path, "chaos: everything", "bully")
    assert {"remove_node", "partition", "wipe"} <= set(plan.left_out)
    assert "upgrade" not in plan.left_out, "to version 1, which is the only one: a restart"


def test_a_mix_is_clipped_to_the_bounds_of_a_systems_fault_model(tmp_path):
    """Lease reads hold while clocks drift by at most `clock_drift`; the mix has 20,000 ppm either way."""
    lease = "{raft: {election_timeout: 1s..2s, reads: lease, clock_drift: 0.5%}}"
    plan = plan_of(tmp_path, "chaos: clock-storm", lease)
    assert {one.settings["ppm"] for one in plan.chaos if one.fault == "clock_drift"} == {5000, -5000}
    assert any("clock_drift ppm from 20000 to 5000" in line for line in waiting(plan))
    free = plan_of(tmp_path, "chaos: {mixes: [clock-storm], beyond_fault_model: true}", lease)
    assert {one.settings["ppm"] for one in free.chaos if one.fault == "clock_drift"} == {20000, -20000}
    assert free.clipped == ()


def test_no_more_servers_go_down_than_a_system_claims_to_survive(tmp_path):
    """A Dynamo in memory that waits for two of three loses what it acknowledged with the second crash."""
    plan = plan_of(tmp_path, "chaos: everything", "{dynamo: {storage: memory}}", "siblings")
    crashes = [one for one in plan.chaos if one.fault == "crash"]
    assert {one.max_affected for one in crashes} == {1}
    assert not any("all" in one.settings["nodes"] for one in crashes)
    assert any("1 down at once" in line for line in waiting(plan))

"""An operator's commands to real etcd, judged by etcd's own log and by what the cluster then survives."""

import re

import pytest
from support.real_servers import needs

import splitbrain
from splitbrain.actors.election import RoleChanged
from splitbrain.experiments.measure.recording import of_kinds

pytestmark = [pytest.mark.ray, pytest.mark.slow, needs("etcd")]

FILE = """\
name: members
cluster: {{nodes: 4}}
system: {{etcd: {{voters: 3, election_timeout: 500ms, heartbeat: 50ms}}}}
workload: {{set: {{clients: 12, rate: 20/s, timeout: 500ms{mix}}}}}
duration: {duration}s
final: {{wait: 1s}}
chaos: [{steps}]
check: [set-full, election-safety]
"""


def run_with(tmp_path, *steps, duration, only_reads=False):
    mix = ", mix: {read: 100%}" if only_reads else ""
    (tmp_path / "members.yaml").write_text(FILE.format(steps=", ".join(steps), duration=duration, mix=mix))
    (run,) = splitbrain.run(tmp_path / "members.yaml", store=tmp_path / "runs").runs
    return run


def leader_at(run, time_s):
    recording = run.recording()
    roles = (role for role in of_kinds(recording.events, RoleChanged) if role.time_ns < time_s * 1e9)
    return recording.topology.name([role.node for role in roles if role.event.role == "leader"][-1])


def adds_between(run, start_s, end_s):
    adds = (add for add in run.recording().history if add.function == "add" and add.outcome == "ok")
    return sum(start_s * 1e9 < add.invoke_ns and add.return_ns < end_s * 1e9 for add in adds)


def changes_logged(tmp_path, server):
    """Each change of members in a server's log, as (added or removed, the member's id)."""
    (log,) = tmp_path.glob(f"runs/*/logs/{server}.log")
    return re.findall(r"(?<!from )(added|removed) member.*?\b([0-9a-f]{12,16})\b", log.read_text())


def test_a_transfer_makes_its_target_the_leader(tmp_path):
    steps = [f"{{at: {3 * number - 2}s, transfer: {{to: n{number}}}}}" for number in (1, 2, 3)]
    run = run_with(tmp_path, *steps, duration=10)
    assert run.ok
    assert [leader_at(run, time_s) for time_s in (3.9, 6.9, 9.9)] == ["n1", "n2", "n3"]


def test_a_transfer_to_a_server_that_is_no_member_is_reported(tmp_path):
    run = run_with(tmp_path, "{at: 1s, transfer: {to: n4}}", duration=3)
    assert not run.ok
    assert "that server is not a member" in next(tmp_path.glob("runs/*/summary.json")).read_text()


def test_an_added_server_can_lead_and_stays_out_once_removed(tmp_path):
    """Copies of the first command still arrive after the last one."""
    steps = "{at: 5s, add_node: {nodes: n4}}", "{at: 9s, transfer: {to: n4}}", "{at: 12s, remove_node: {nodes: n4}}"
    run = run_with(tmp_path, *steps, duration=20)
    assert run.ok
    assert leader_at(run, 11.9) == "n4" != leader_at(run, 20)
    (first, added), (second, removed) = changes_logged(tmp_path, "n1")[3:]
    assert (first, second, added) == ("added", "removed", removed)


def test_a_removed_member_does_not_vote_until_it_has_rejoined(tmp_path):
    removal = "{at: 5s, remove_node: {nodes: n3}, for: 8s}"
    pauses = (
        f"{{at: {at}s, pause: {{nodes: n2}}, for: {length}s, max_affected: 2}}" for at, length in ((8, 3), (24, 5))
    )
    run = run_with(tmp_path, removal, *pauses, duration=30)
    assert run.ok
    assert adds_between(run, 8.5, 11) == 0
    assert adds_between(run, 24.5, 29) > 0


def test_a_replacement_joins_after_the_old_member_has_left(tmp_path):
    run = run_with(
        tmp_path, "{at: 5s, replace_node: {nodes: n3, by: n4}}", "{at: 13s, transfer: {to: n4}}", duration=16
    )
    assert run.ok
    assert leader_at(run, 16) == "n4"
    assert [change for change, _ in changes_logged(tmp_path, "n1")[3:]] == ["removed", "added"]


def test_a_wiped_member_that_had_joined_later_fails_the_run(tmp_path):
    """etcd panics when a heartbeat commits entries that it has lost.

    Nobody writes, since a member whose first message is an append catches up instead.
    """
    steps = "{at: 5s, add_node: {nodes: n4}}", "{at: 10s, wipe: {nodes: n4}, for: 1s}"
    verdict = run_with(tmp_path, *steps, duration=17, only_reads=True).verdicts["servers-up"]
    assert verdict.valid is False
    assert verdict.reason.startswith("n4 ended")

"""The time machine: a run made again up to a moment shows what was there then."""

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from click.testing import CliRunner
from msgspec.structs import replace
from support.command import splitbrain, write
from support.plans.random_plans import digest_of, plan_of

from splitbrain.actors.settings import MS
from splitbrain.cluster.sim.replay import Around, Numbered, ReplayLoop, Watched, snapshot_of
from splitbrain.cluster.sim.replay import replay as run_again
from splitbrain.cluster.sim.trace import TraceLine
from splitbrain.experiments.cli.tools.replay import replay_command
from splitbrain.experiments.define import plan as plans
from splitbrain.experiments.define.plan import Plan, Step
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import plan_of as plan_of_document
from splitbrain.experiments.tools.search.counterexample.omissions import name_of, without
from splitbrain.experiments.tools.search.counterexample.why import why

NUMBER = 7  # a random experiment


def replayed(plan: Plan, until_ns: int | None, **options: Any) -> ReplayLoop:
    director = runner.controller_of(plan)
    loop = ReplayLoop(runner.setup_of(plan, name="replay"), director, **options)
    run_again(loop, director, until_ns=until_ns)
    return loop


def test_a_glimpse_of_a_node_that_is_down_shows_what_its_disk_has_kept() -> None:
    plan = next(plan for plan in map(plan_of, range(99)) if plan.system.name == "raft")
    at_ns = plan.duration_ns // 2
    crash = Step(fault="crash", settings={"nodes": ["n1"]}, at_ns=at_ns, max_affected=9)
    plan = replace(plan, chaos=(crash,), steady_state=None, stop_when=())
    before, after = (snapshot_of(replayed(plan, until_ns), 0) for until_ns in (at_ns - 1, at_ns + 1))
    assert (before.up, after.up) == (True, False)
    assert after.disk["facts"] == before.disk["facts"] != {}
    assert after.last[-1].endswith("n1 crash")


def test_what_a_crash_and_a_start_change_is_their_doing() -> None:
    loop = replayed(crash_plan(), None, watched=Watched(0, "term"))
    by = {change.new: change.by.line.what for change in loop.watch.changes if change.by is not None}
    assert by[None] == "crash"
    assert loop.watch.changes[0].by == Numbered(0, TraceLine(0, 0, "start", ()))


def test_why_ends_at_an_interrupt_and_not_with_the_run_that_it_met(monkeypatch: pytest.MonkeyPatch) -> None:
    """A run that was interrupted ends as others do, and says so."""
    ended = SimpleNamespace(summary=SimpleNamespace(interrupted=True))
    monkeypatch.setattr("splitbrain.experiments.tools.search.counterexample.why.execute", lambda *_, **__: ended)
    told: list[str] = []
    with pytest.raises(KeyboardInterrupt):
        why(plan_of(NUMBER), told.append)
    assert told == ["with all faults"]


@pytest.mark.costly
@pytest.mark.parametrize("number", [2, 7, 19])
def test_a_replay_to_the_end_is_the_same_run(number: int) -> None:
    assert replayed(plan_of(number), None).hexdigest() == digest_of(plan_of(number))


def test_a_glimpse_is_the_same_whether_the_run_stops_there_or_was_there_before() -> None:
    """What a node's state is at a moment depends on nothing that comes later."""
    plan = plan_of(NUMBER)
    early, again = replayed(plan, 150 * MS), replayed(plan, 150 * MS)
    assert [snapshot_of(early, node) for node in early.nodes] == [snapshot_of(again, node) for node in again.nodes]
    assert early.now_ns == 150 * MS + 1


def test_a_glimpse_shows_state_timers_disk_and_what_is_on_its_way() -> None:
    loop = replayed(plan_of(NUMBER), 200 * MS)
    (seen,) = [snapshot_of(loop, node) for node in (0,)]
    assert seen.up
    assert seen.state is not None
    assert set(seen.state) == set(loop.nodes[0].actor.volatile)
    assert seen.disk["unsynced_records"] >= 0
    assert seen.timers
    assert all(line.startswith("#") for line in seen.last)


def test_a_window_lies_about_its_moment() -> None:
    loop = replayed(plan_of(NUMBER), None, around=Around(number=300))
    assert loop.reel.moment == 300
    assert [one.number for one in loop.reel.window] == list(range(288, 313))
    by_time = replayed(plan_of(NUMBER), None, around=Around(time_ns=100 * MS))
    moment = next(one for one in by_time.reel.window if one.number == by_time.reel.moment)
    assert moment.line.time_ns >= 100 * MS
    assert all(one.line.time_ns < 100 * MS for one in by_time.reel.window if one.number < moment.number)


def test_watching_tells_each_change_with_the_step_that_made_it() -> None:
    """A Raft's term starts unknown, then only grows; the last value is the one that the node ends with."""
    plan = next(plan for plan in map(plan_of, range(50)) if plan.system.name == "raft" and not plan.chaos)
    loop = replayed(plan, None, watched=Watched(0, "term"))
    values = [change.new for change in loop.watch.changes]
    assert values == sorted(set(values))
    assert values[-1] == loop.nodes[0].actor.term
    assert all(change.by is not None and not change.by.line.line for change in loop.watch.changes[1:])


def invoke(plan: Plan, folder: Path, *options: str) -> Any:
    path = folder / "plan.json"
    path.write_bytes(plans.encode(plan))
    return CliRunner().invoke(replay_command, [str(path), "--store", str(folder), *options])


def test_the_command_gives_one_document(tmp_path: Path) -> None:
    done = invoke(plan_of(NUMBER), tmp_path, "--until", "100ms", "--node", "n1", "--json")
    assert done.exit_code == 0
    document = json.loads(done.stdout)
    assert document["nodes"]["n1"]["up"] is True


@pytest.mark.costly
def test_a_store_that_keeps_things_by_client_and_process_fits_into_a_document(tmp_path: Path) -> None:
    """Whose keys are texts."""
    store = {"name": "t", "cluster": {"nodes": 3}, "system": "dynamo", "workload": "siblings", "duration": "1s"}
    done = invoke(plan_of_document(store), tmp_path, "--until", "500ms", "--json")
    assert done.exit_code == 0
    assert json.loads(done.stdout)["nodes"]["n1"]["state"]["taken"] != {}


@pytest.mark.parametrize(
    ("options", "told"),
    [
        (("--node", "n99"), "no node 'n99'"),
        (("--until", "soon"), "--until soon"),
        (("--watch", "n1"), "NODE.NAME"),
        (("--watch", "n1.trm"), "nothing is called trm"),
        (("--around", "99999999"), "ends before"),
        (("--around", "5", "--node", "n1"), "leave out --node"),
    ],
)
def test_bad_options_are_named(options: tuple[str, ...], told: str, tmp_path: Path) -> None:
    plan = next(plan for plan in map(plan_of, range(50)) if plan.system.name == "raft")
    done = invoke(replace(plan, duration_ns=100 * MS), tmp_path, *options)
    assert done.exit_code == 2
    assert told in done.output


@pytest.mark.parametrize(("options", "code"), [((), 1), (("--until", "2s"), 0), (("--watch", "n1.term"), 0)])
def test_a_replay_ends_where_a_nodes_code_failed(options: tuple[str, ...], code: int, tmp_path: Path) -> None:
    (tmp_path / "wrong.py").write_text(
        "from splitbrain.actors.protocols.raft.raft import Raft\n"
        "class Wrong(Raft):\n"
        "    def propose(self, client, command):\n"
        "        raise ValueError('no')\n"
    )
    system = {"raft": {"mutant": f"{tmp_path}/wrong.py:Wrong"}}
    document = {"name": "wrong", "cluster": {"nodes": 3}, "system": system, "duration": "2s"}
    done = invoke(plan_of_document(document | {"workload": {"register": {}}}), tmp_path, *options)
    assert done.exit_code == code
    assert "the run ends where a node's code failed: ValueError: no" in done.output


def crash_plan() -> Plan:
    """A Raft of three that loses two nodes for 300 ms, and has a slow disk for a moment that hurts nobody."""
    plan = next(
        plan for plan in map(plan_of, range(200)) if plan.system.name == "raft" and len(plan.cluster.regions) == 3
    )
    steps = (
        Step(fault="slow_fsync", settings={"nodes": ("n1",), "time_ns": 1000}, at_ns=400 * MS, for_ns=10 * MS),
        Step(fault="crash", settings={"nodes": ("n1", "n2")}, at_ns=200 * MS, label="two down"),
    )
    return replace(plan, chaos=steps, expect=("availability >= 99%",), duration_ns=600 * MS)


@pytest.mark.costly
def test_why_tells_the_fault_that_caused_a_failure_from_one_that_did_not() -> None:
    found = why(crash_plan(), lambda _: None)
    assert found.failed == ["availability >= 99%"]
    harmless, two_down = found.faults
    assert two_down.step == "two down"
    assert {"availability", "downtime_ms", "longest_outage_ms"} <= two_down.metrics.keys()
    named = [name for name in ("total outage: ", "downtime_ms", "longest_outage_ms") if name in str(two_down.caused)]
    assert named == ["total outage: "]
    assert harmless.violations == []
    assert harmless.metrics.keys() <= {"latency_p99_ms", "elections"}


@pytest.mark.costly
def test_why_looks_into_blocks_and_tells_the_member_that_did_it() -> None:
    """The harmless one's time is waited when it is left out, so the crash comes when it came."""
    plan = crash_plan()
    harmless, two_down = (replace(step, at_ns=None) for step in plan.chaos)
    block = Step(sequence=(harmless, replace(two_down, for_ns=300 * MS)), at_ns=200 * MS, key="block")
    found = why(replace(plan, chaos=(block,)), lambda _: None)
    assert [one.step for one in found.faults] == ["sequence (step 1)", "slow_fsync (step 1.1)", "two down"]
    assert [one.violations for one in found.faults] == [["availability >= 99%"], [], ["availability >= 99%"]]


def test_a_member_of_a_sequence_is_replaced_by_its_time_and_one_of_a_block_at_once_is_not() -> None:
    one, two = Step(fault="crash", for_ns=5 * MS, key="one"), Step(fault="pause", key="two")
    (after,) = without((Step(sequence=(one, two)),), (0, 0))
    assert after.sequence == (Step(wait_ns=5 * MS, key="one"), two)
    (at_once,) = without((Step(together=(one, two)),), (0, 0))
    assert at_once.together == (two,)
    assert without((one, two), (1,)) == (one,)


def test_a_step_without_a_label_is_called_by_its_fault_and_place() -> None:
    assert name_of(crash_plan().chaos[0], 0) == "slow_fsync (step 1)"


def test_a_run_whose_disks_fail_is_replayed_like_any_other() -> None:
    """A node that stops since its disk failed it is a step of the trace, too."""
    failing = Step(fault="failed_fsync", settings={"nodes": ("all",)}, at_ns=MS)
    writes = next(plan for plan in map(plan_of, range(50)) if plan.system.name == "raft")
    plan = replace(writes, chaos=(failing,))
    again = replayed(plan, None)
    assert again.hexdigest() == digest_of(plan)
    assert any(one.line.what == "fail" for lines in again.reel.last.values() for one in lines)


@pytest.mark.costly
@pytest.mark.parametrize("more", ["", "warm_up: 500ms", "warm_up: 900ms\nchaos: {stop_when: [commit > 3]}"])
def test_a_run_with_modelled_cpus_is_replayed_with_its_digest(tmp_path: Path, more: str) -> None:
    text = "name: cpus\ncluster: {nodes: 3, cpu: {message: 1ms}}\nsystem: raft\nworkload: {register: {rate: 50/s}}\n"
    splitbrain("run", write(tmp_path, f"{text}duration: 1s\n{more}"), store=tmp_path)
    assert splitbrain("replay", "@last", "--json", store=tmp_path).document["same"] is True

"""A run passes only for the time in which it had users."""

import msgspec
import pytest
from msgspec.structs import replace
from support.plans.small import plans_of

from splitbrain.actors.history import Operation
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.journal import NodeStarted, NodeStopped, Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import Observed, Recording
from splitbrain.experiments.measure.recording.recording import FinalRecord
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.judge import judge_run
from splitbrain.experiments.results.judge.claims import judge_claims
from splitbrain.experiments.results.judge.judge import judge_group
from splitbrain.experiments.results.judge.lost_clients import lost_clients
from splitbrain.experiments.results.overview.results import verdict_of
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.summary import LostClient
from splitbrain.experiments.run.execute import execute

SERVER, C1, C2 = 0, 3, 4
KILLED = NodeStopped(killed_process=True)
LOST = (LostClient(node="c1", region="lan", time_ns=200 * MS),)
FILE = "name: x\ncluster: {nodes: 3}\nsystem: raft\nworkload: {register: {rate: 20/s}}\nduration: 1s\n"


def recording(*events, final=None):
    """A run of 1 s with one successful read, and these events, each as (time in ms, node, event)."""
    read = Operation(
        process=0, node=C1, workload="register", function="read", key="k", value=None, intended_ns=0, invoke_ns=0,
        return_ns=1, outcome="ok",
    )  # fmt: skip
    return Recording(
        topology=Topology(("lan",) * 5, 3), duration_ns=SECOND, warm_up_ns=0, end_ns=2 * SECOND, history=[read],
        events=[Observed(time_ms * MS, node, event) for time_ms, node, event in events], faults=[], skipped=[],
        traffic=Traffic(0, 0, 0, 0), models={"register": "kv"}, final=final,
    )  # fmt: skip


def summary(variant=None, **fields):
    return Summary(
        run="r", dir="", experiment="x", variant=variant, fabric="ray", seed=1, params={}, digest=None, **fields
    )


@pytest.mark.parametrize(
    ("events", "final", "names"),
    [
        ([(200, C1, KILLED)], None, ["c1"]),
        ([(200, C2, KILLED), (300, C1, KILLED)], None, ["c2", "c1"]),
        ([(200, SERVER, KILLED)], None, []),
        ([(200, C1, KILLED), (300, C1, NodeStarted(1, "clients"))], None, []),
        ([(1_500, C1, KILLED)], None, []),  # it had sent all its requests
        ([(1_500, C1, KILLED)], FinalRecord(SECOND), ["c1"]),  # but not its final reads
    ],
)
def test_clients_are_lost_if_their_process_ends_for_good_before_their_work(events, final, names):
    assert [client.node for client in lost_clients(recording(*events, final=final))] == names


@pytest.mark.parametrize(
    ("line", "holds"),
    [
        ("availability > 99%", "unknown"),
        ("linearizable is valid", "unknown"),
        ("availability < 99%", False),
        ("linearizable is invalid", False),
    ],
)
def test_a_pass_becomes_unknown_and_a_failure_stands(tmp_path, line, holds):
    (plan,) = plans_of(tmp_path, f"{FILE}expect: [{line}]")
    judged = judge_run(replace(plan, check=()), recording((200, C1, KILLED)))
    assert (judged.expect[0].holds, judged.ok, judged.lost_clients) == (holds, False, LOST)


def test_a_run_without_expectations_is_not_ok_either(tmp_path):
    plan = replace(plans_of(tmp_path, FILE)[0], check=())
    judged = judge_run(plan, recording((200, C1, KILLED)))
    assert judge_run(plan, recording()).ok
    assert not judged.ok
    assert judged.verdicts["clients"].reason == "a lost worker process took 1 of 2 client nodes with it at 0.2 s"


@pytest.mark.parametrize(
    "text",
    [
        FILE + "chaos: [{at: 500ms, pause: {nodes: clients}}]\n",
        FILE.replace("rate: 20/s", "phases: [{rate: 20/s, for: 500ms}, {rate: 0.001/s, for: 500ms}]"),
    ],
)
def test_a_written_pause_or_a_phase_without_requests_is_no_loss(tmp_path, text):
    (plan,) = plans_of(tmp_path, text + "expect: [operations > 0]")
    done = execute(plan, tmp_path, group="g", watch=lambda _: None).summary
    assert done.ok
    assert "lost_clients" not in done.contract()


@pytest.mark.parametrize(
    ("line", "holds"),
    [("a.ok >= b.ok", "unknown"), ("a.ok > b.ok", False), ("b.ok >= c.ok", True), ("ok > 0 in 50% of runs", "unknown"),
     ("b.ok > 0 in some run", True)],
)  # fmt: skip
def test_a_line_about_several_runs_gets_no_pass_from_one_that_lost_clients(tmp_path, line, holds):
    plans = plans_of(tmp_path, f"{FILE}variants: {{a: {{}}, b: {{}}, c: {{}}}}\nexpect: [{line}]")
    runs = [(plan, summary(metrics={"ok": 5}, lost_clients=LOST if plan.variant == "a" else ())) for plan in plans]
    (result,) = judge_group(runs)
    assert result.holds == holds
    assert "clients lost at 0.2 s" in result.reason if holds == "unknown" else result.reason is msgspec.UNSET


@pytest.mark.parametrize(("figure", "verdict"), [(5, "unjudged"), (50, "disagrees")])
def test_a_claim_does_not_hold_by_such_a_run(tmp_path, figure, verdict):
    (plan,) = plans_of(tmp_path, f"{FILE}claim: [{{id: C1, says: so, metric: ok, figure: {figure}, verdict: holds}}]")
    assert judge_claims([(plan, summary(metrics={"ok": 5}, lost_clients=LOST))])[0].verdict == verdict


def test_the_headline_says_why(tmp_path):
    (plan,) = plans_of(tmp_path, f"{FILE}expect: [availability > 99%]")
    judged = judge_run(replace(plan, check=()), recording((200, C1, KILLED)))
    lost = summary(verdicts=judged.verdicts, expect=judged.expect, lost_clients=judged.lost_clients)
    assert verdict_of([lost], 1, is_group_ok=True) == "NOT OK (clients lost at 0.2 s)"
    assert verdict_of([lost, summary(ok=True)], 2, is_group_ok=True) == "1 of 2 runs ok, 1 unknown (clients lost in 1)"
    assert list(lost.contract()["lost_clients"]) == [{"node": "c1", "region": "lan", "time_ns": 200 * MS}]


def test_no_cell_says_no_harm(tmp_path):
    chaos = "warm_up: 1s\nchaos: [{at: 2s, for: 500ms, crash: {nodes: follower}}]"
    (plan,) = plans_of(tmp_path, FILE.replace("duration: 1s", "duration: 3s") + chaos)
    whole = execute(plan, tmp_path, group="g", watch=lambda _: None).summary
    table = shown_periods({"whole": [Run(plan, whole)], "lost": [Run(plan, replace(whole, lost_clients=LOST))]})
    assert [cell.text for cell in table.rows[1].cells] == ["no impact", "clients lost"]

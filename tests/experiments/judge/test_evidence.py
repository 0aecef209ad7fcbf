"""A check or an expectation about losses or recoveries passes only if the run could have failed it."""

import pytest
from msgspec.structs import replace
from support.plans.small import plans_of

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.run.execute import execute

STORE = "name: store\ncluster: {nodes: 3}\nduration: 1s\n"
DYNAMO = STORE + "system: {dynamo: {n: 3, r: 2, w: 2}}\n"
SET = "workload: {set: {rate: 20/s, keys: 2, timeout: 200ms}}\n"
ASKS = "check: [set]\nexpect: [writes_lost == 0]\n"
WIPE = "chaos: [{at: 900ms, wipe: all}]\n"
MESSAGES = """\
name: messages
services:
  shop: {sender: {}}
  log: {broker: {partitions: 1, replicas: 1, min_in_sync: 1}}
  keeper: {keeper: {}}
  consumer: {worker: {group: {session: 15s}}}
  inbox: {inbox: {}}
workload: {messages: {rate: 10/s, timeout: 500ms, settle: 0s}}
duration: 2s
chaos: [{at: 1s, crash: consumer}]
check: [delivered]
expect: [lost_messages == 0]
"""
WITHOUT_FINAL_CALLS = """\
from splitbrain.experiments.measure.workloads import WORKLOADS


class Unread(WORKLOADS["set"], frozen=True):
    def final_calls(self):
        return ()
"""


def summary_of(tmp_path, text):
    (plan,) = plans_of(tmp_path, text)
    return execute(plan, tmp_path, group="g", watch=lambda _: None).summary


def results(summary, check):
    return summary.verdicts[check].valid, summary.expect[0].holds


def proven_losses(summary):
    return [harm for harm in summary.impact.harms if harm.kind == "lost" and not harm.is_unknown]


@pytest.mark.parametrize(
    "question",
    [
        "check: [set]",
        "check: [final-reads]",
        "expect: [set-full is valid]",
        "expect: [writes_missing / ok < 1% in 50% of runs]",
        "claim: [{id: C1, says: nothing is lost, metric: writes_lost, at_most: '0'}]",
        "variants: {a: {}, b: {system.dynamo.r: 1}}\nexpect: ['a: writes_lost == 0']",
        "scenarios: {one: [{at: 500ms, for: 100ms, kill: n1}]}\nexpect: [writes_lost == 0]",
    ],
)
def test_a_question_about_losses_gets_final_reads(tmp_path, question):
    assert {plan.final.wait_ns for plan in plans_of(tmp_path, DYNAMO + SET + question)} == {10 * SECOND}


def test_other_questions_get_none(tmp_path):
    (plan,) = plans_of(tmp_path, DYNAMO + SET + "check: [linearizable]\nexpect: [availability > 90%]")
    assert plan.final is None


def test_each_count_of_losses_needs_final_reads_and_includes_the_final_phase():
    of_losses = {name for name, metric in METRICS.items() if metric.harm and "lost" in metric.harm}
    needing = {name for name, metric in METRICS.items() if metric.needs_final_reads}
    assert of_losses <= needing <= {name for name, metric in METRICS.items() if metric.of_final_state}


@pytest.mark.parametrize(
    ("text", "wait_s"),
    [
        (STORE + SET + ASKS + "system: raft", 10),
        (STORE + SET + ASKS + "system: {dynamo: {like: cassandra}}", 40),
        (STORE + SET + ASKS + "system: {dynamo: {like: cassandra}}\nfinal: {timeout: 5s}", 40),
        (STORE + SET + ASKS + "system: {dynamo: {like: cassandra}}\nfinal: {wait: 2s}", 2),
        (STORE + SET + ASKS + "system: {dynamo: {hinted_handoff: false, anti_entropy_every: 1h}}", 120),
        (MESSAGES, 15 + 3 * 3),
    ],
)
def test_the_default_wait_is_what_the_system_needs(tmp_path, text, wait_s):
    (plan,) = plans_of(tmp_path, text)
    assert plan.final.wait_ns == wait_s * SECOND


def test_a_loss_after_the_last_ordinary_read_fails(tmp_path):
    summary = summary_of(tmp_path, DYNAMO + SET + ASKS + WIPE)
    assert results(summary, "set") == (False, False)
    assert proven_losses(summary)


def test_what_is_missing_after_too_short_a_wait_is_unknown(tmp_path):
    summary = summary_of(tmp_path, DYNAMO + SET + ASKS + WIPE + "final: {wait: 100ms}")
    assert results(summary, "set") == ("unknown", "unknown")
    assert "final.wait" in summary.verdicts["set"].reason
    assert "final.wait" in summary.expect[0].reason
    assert not proven_losses(summary)


def test_a_short_wait_can_prove_that_nothing_is_missing(tmp_path):
    assert summary_of(tmp_path, DYNAMO + SET + ASKS + "final: {wait: 100ms}").ok


@pytest.mark.parametrize(("final", "result"), [("", True), ("final: {wait: 2s}", "unknown")])
def test_messages_that_wait_for_the_end_of_a_session_are_not_lost(tmp_path, final, result):
    summary = summary_of(tmp_path, MESSAGES + final)
    assert results(summary, "delivered") == (result, result)
    assert not proven_losses(summary)


def test_a_workload_without_final_calls_proves_nothing(tmp_path):
    (tmp_path / "unread.py").write_text(WITHOUT_FINAL_CALLS)
    summary = summary_of(
        tmp_path, DYNAMO + ASKS + "workload: {use: 'unread.py:Unread', rate: 50/s, keys: 1, mix: {add: 50%, read: 50%}}"
    )
    assert results(summary, "set") == ("unknown", "unknown")
    assert "final_calls" in summary.verdicts["set"].reason


def test_a_plan_without_a_final_phase_proves_nothing(tmp_path):
    (plan,) = plans_of(tmp_path, DYNAMO + SET + ASKS)
    summary = execute(replace(plan, final=None), tmp_path, group="g", watch=lambda _: None).summary
    assert results(summary, "set") == ("unknown", "unknown")


@pytest.mark.parametrize(
    ("metric", "flag"),
    [
        ("recovery_max_ms", "unrecovered"),
        ("recovery_p50_ms[fault=crash]", "unrecovered[fault=crash]"),
        ("downtime_ms", "downtime_is_bound"),
        ("writes_lost", "writes_lost_is_bound"),
        ("writes_missing", "writes_lost_is_bound"),
    ],
)
@pytest.mark.parametrize(
    ("limit", "of_bound", "of_exact"),
    [("< 5", "unknown", True), ("== 3", "unknown", True), ("< 2", False, False), (">= 2", True, True)],
)
def test_a_lower_bound_meets_no_upper_limit(metric, flag, limit, of_bound, of_exact):
    line = expect.parse(f"{metric} {limit}{'ms' if '_ms' in metric else ''}")
    assert expect.judge(line, {metric: 3, flag: 1}, {})[0] == of_bound
    assert expect.judge(line, {metric: 3, flag: 0}, {})[0] == of_exact

"""Echoes, ids, sets and counters: right programs pass, and the verdict on a wrong one names the wrong answer."""

import re
from collections import Counter

import pytest
from support.toolchains import needs_stepper
from support.workload_runs import CHECKS, run

import splitbrain
from splitbrain.experiments.measure.recording.programs import server_names

pytestmark = [pytest.mark.costly, needs_stepper]
TIME = r"at \d+\.\d{3} s"


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("workload", ["echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter"])
def test_a_right_program_passes(workload, tmp_path):
    done = run(workload, "none", tmp_path)
    assert {verdict.valid for verdict in done.verdicts.values()} == {True}
    history = done.recording().history
    assert len(history) > 30
    assert {operation.outcome for operation in history} == {"ok"}
    adds = sum(operation.function in ("add", "broadcast") for operation in history)
    assert done.metrics["messages_per_op"] == 2 * adds / len(history)
    assert done.metrics.get("stable_latency_max_ms") == (0 if workload in ("broadcast", "g-set") else None)


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("workload", "mistake", "reason"),
    [
        ("echo", "shouts", r"n\d answered .*Please echo.* with .*PLEASE ECHO.*: its field 'echo' must be"),
        ("echo", "signs", r"n\d answered .*: it must not have the field 'node'"),
        ("g-counter", "empty", r"n\d answered .*: it lacks the field 'value'"),
        ("g-set", "texts", r"n\d answered .*: its field 'value' is wrong \(expected int, got str at value\[0\]\)"),
        ("unique-ids", "local", rf"duplicated: n\d {TIME} and n\d {TIME} both returned 1 "),
        ("g-set", "twice", rf"duplicated: n\d {TIME} reads 0 2 times"),
        ("g-set", "invents", rf"unexpected: n\d {TIME} reads -7, which no client had sent"),
        ("broadcast", "error-11", r"which n\d refused with a definite error"),
        ("g-counter", "skips-n0", rf"wrong sum: n0 {TIME} reads \d+, but the acknowledged additions add up to \d+$"),
        ("g-counter", "error-11", r"wrong sum: .* got a definite error"),
    ],
)
def test_a_verdict_names_the_wrong_answer(workload, mistake, reason, tmp_path):
    verdicts = run(workload, mistake, tmp_path).verdicts.values()
    [invalid] = [verdict for verdict in verdicts if verdict.valid is False]
    assert re.search(reason, invalid.reason), invalid.reason
    assert invalid.violations[0].nodes
    unknown = (verdict.reason for verdict in verdicts if verdict.valid == "unknown")
    assert all(re.search("see servers-up|none of .* succeeded", reason) for reason in unknown)


@pytest.mark.parametrize(("workload", "code"), [("broadcast", 13), ("pn-counter", 1000)])
def test_an_add_may_take_effect_after_an_indefinite_error(workload, code, tmp_path):
    done = run(workload, f"error-{code}", tmp_path)
    assert {verdict.valid for verdict in done.verdicts.values()} == {True}
    assert f"failed: error {code}" in {operation.error for operation in done.recording().history}


@pytest.mark.parametrize("workload", ["g-set", "g-counter"])
def test_an_unanswered_final_read_is_unknown(workload, tmp_path):
    verdict = run(workload, "mute", tmp_path).verdicts[CHECKS.get(workload, workload)]
    assert verdict.valid == "unknown"
    assert "read at n1 (" in verdict.reason


def test_a_service_answers_the_client_whose_request_was_forwarded(tmp_path):
    cluster = {"regions": {"us-east-1": 1, "eu-west-1": 1}}
    done = run("lin-kv", "forwards", tmp_path, cluster=cluster, check=["linearizable"])
    assert {verdict.valid for verdict in done.verdicts.values()} == {True}
    assert "timed-out" not in {operation.error for operation in done.recording().history}


@pytest.mark.parametrize(
    ("more", "words"),
    [
        ({"workload": [{"g-set": {}}, {"broadcast": {}}]}, "two workloads call read"),
        ({"chaos": [{"at": "0s", "partition": {"isolate": "n0", "clients": True}}]}, "leave `clients: true` out"),
        ({"chaos": [{"at": "0s", "hot_key": {"share": "50%"}}]}, "does not support hot_key"),
    ],
)
def test_a_file_that_would_mislead_is_refused(more, words, tmp_path):
    with pytest.raises(splitbrain.InvalidFile, match=words):
        run("g-set", "none", tmp_path, **more)


def test_the_wait_begins_when_the_open_operations_have_ended(tmp_path):
    final = run("g-set", "none", tmp_path).recording().final
    assert 11 <= final.reads_from_ns / 1e9 < 11.01


def test_each_server_of_uneven_regions_has_a_client_that_faults_spare(tmp_path):
    chaos = [
        {"at": "0s", "region_cut": {"region": "eu-west-1"}},
        {"at": "0s", "loss": {"nodes": "all", "share": "90%"}},
    ]
    cluster = {"regions": {"us-east-1": 1, "eu-west-1": 3}}
    recording = run("echo", "none", tmp_path, clients=4, cluster=cluster, chaos=chaos).recording()
    assert len(recording.faults) == 2
    assert {operation.outcome for operation in recording.history} == {"ok"}
    assert Counter(server_names(recording).values()) == {"n0": 1, "n1": 1, "n2": 1, "n3": 1}


def test_a_dead_server_gets_its_share_of_an_open_loop(tmp_path):
    more = {"workload": {"echo": {"rate": "100/s"}}, "chaos": [{"at": "10ms", "crash": {"nodes": "n1"}}]}
    assert run("echo", "none", tmp_path, **more).metrics["availability"] == pytest.approx(2 / 3, abs=0.15)

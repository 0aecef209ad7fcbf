"""A run's story holds what the reason speaks of, in order of time, and no more lines than somebody reads."""

import re
from collections.abc import Sequence
from typing import get_args

import msgspec
import pytest
from support.command import SMALL

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.members import Place
from splitbrain.actors.history import Retried
from splitbrain.actors.service_caller import FIRST_PROCESS
from splitbrain.compat.event_words import MEMBERSHIP_STATES, NAMED
from splitbrain.compat.message_capture import CapturedMessage, answer_to, capture_messages, voters
from splitbrain.compat.story import MOST, Line, everything, legend, shortened
from splitbrain.experiments.define.spec.document import parse
from splitbrain.experiments.measure.checkers.anomalies import named
from splitbrain.experiments.measure.recording import Observed, Recording
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import plan_of, run_in_memory


@pytest.fixture(scope="module")
def recording() -> Recording:
    plan = plan_of(parse(SMALL, "small.yaml").plain())
    return run_in_memory(plan, runner.controller_of(plan), with_digest=False).recording


@pytest.fixture(scope="module")
def heard() -> list[CapturedMessage]:
    return capture_messages(plan_of(parse(SMALL, "small.yaml").plain()))


def story(recording: Recording, reason: str, heard: Sequence[CapturedMessage] = ()) -> list[Line]:
    return shortened(everything(recording, reason, heard))


def test_it_is_in_order_and_short_whatever_is_asked(recording):
    for reason in ("", "leader completeness: at index 3 n1 lost it", "k1: operation 5 (read by c1/0, 5.0-6.0 ms)"):
        lines = story(recording, reason)
        assert [line.time_ns for line in lines] == sorted(line.time_ns for line in lines)
        assert 3 <= len(lines) <= MOST


def test_faults_and_their_ends_are_always_told_and_each_once(recording):
    told = [line.text for line in story(recording, "")]
    (fault,) = recording.faults
    name = recording.topology.name(fault.nodes[0])
    assert {f"{name} crashes", f"{name} restarts"} <= set(told)
    assert not {f"{name} is down", f"the crash ends ({name})"} & set(told)
    assert sum("becomes leader" in text for text in told) >= 1


def test_an_index_that_the_reason_names_brings_in_who_committed_what_there_first(recording):
    with_index = [line.text for line in story(recording, "at index 7 n1 committed something else")]
    without = [line.text for line in story(recording, "")]
    assert re.match(r"n\d, in term \d+, commits command \d+/\d+ of term \d+ at index 7$", with_index[-1])
    assert not any("commits" in text for text in without)


def test_the_operation_that_the_reason_names_is_told_among_hundreds(recording):
    many = msgspec.structs.replace(recording, history=recording.history * 4)
    one = recording.history[len(recording.history) // 2]
    began, ended = (f"{time_ns / 1e9:.6f}" for time_ns in (one.invoke_ns, one.ended_ns))
    told = story(many, f"{one.key}: c1's {one.function} (process {one.process}, {began}-{ended} s) is wrong")
    assert all(line.text.startswith(f"c1/{one.process}: ") for line in told if line.weight == NAMED)
    assert told[-1].weight == NAMED  # what comes behind it explains nothing
    assert len(told) <= MOST


def test_each_answer_came_from_a_server_between_question_and_return(recording, heard):
    answered = [one for one in recording.history if one.return_ns is not None]
    for one in answered:
        answer = answer_to(one, heard)
        assert answer is not None
        assert answer.sender in recording.topology.servers
        assert one.invoke_ns < answer.left_ns < one.return_ns
    assert len(answered) > 20


def test_each_leader_had_the_votes_of_a_majority(recording, heard):
    for one in recording.events:
        if isinstance(one.event, RoleChanged) and one.event.role == "leader":
            assert 2 * (1 + len(voters(one.node, one.event.term, one.time_ns, heard))) > recording.topology.server_count


def test_an_answer_is_told_with_what_its_server_knew_just_then(recording, heard):
    one = next(one for one in recording.history if one.function == "write" and one.outcome == "ok")
    began, ended = (f"{time_ns / 1e9:.6f}" for time_ns in (one.invoke_ns, one.ended_ns))
    told = story(recording, f"{one.key}: c1's write (process {one.process}, {began}-{ended} s) is wrong", heard=heard)
    (line,) = [line for line in told if line.weight == NAMED]
    said = re.search(r"answered by n\d \(leader of term (\d+), commit index (\d+), last index (\d+)\)", line.text)
    assert said is not None
    assert 1 <= int(said[2]) <= int(said[3])


STORE = """
name: store
cluster: {nodes: 3, latency: lan}
system: {dynamo: {quorum: strict, hint_lifetime: 50ms, tombstone_grace: 60ms}}
workload: {siblings: {clients: 1, rate: 40/s, keys: 1, mix: {get: 40%, put: 30%, delete: 30%}}}
duration: 1s
seed: 1
"""


def test_a_key_that_a_store_is_accused_of_brings_in_what_its_replicas_held():
    plan = plan_of(parse(STORE, "store.yaml").plain())
    recording = run_in_memory(plan, runner.controller_of(plan), with_digest=False).recording
    told = {line.text for line in story(recording, "5 of k1 is back: c1/0 deleted it, c1/1 sees it")}
    for node in ("n1", "n2", "n3"):
        held = {line.split(": ")[1] for line in told if line.startswith(f"{node} stores version")}
        assert {"one value", "a tombstone"} <= held
    assert not any("stores" in line.text for line in story(recording, "5 of k2 is back: c1/0 deleted it"))


def recording_of(text: str) -> Recording:
    plan = plan_of(parse(text, "story.yaml").plain())
    return run_in_memory(plan, runner.controller_of(plan), with_digest=False).recording


def test_an_operation_that_the_reason_names_by_its_number_is_marked(recording):
    one = recording.history[20]
    lines = story(recording, f"{named(one, 20)} is wrong")
    (line,) = [line for line in lines if line.is_named]
    assert "(operation 20" in line.text
    lost = story(recording, f"5, enqueued in {named(one, 20)}, never left the queue")
    assert lost[-1].kind == "end"


def test_transactions_that_the_reason_names_are_shown_step_by_step():
    text = "{name: t, cluster: {nodes: 1}, system: transactions, workload: {list-append: {clients: 2}}, duration: 1s}"
    marked = [line.text for line in story(recording_of(text), "txn 1 and txn 2 both read it") if line.is_named]
    assert len(marked) == 2
    assert all(re.match(r"c1/\d: txn\((read|append) \S+ = .*\(txn [12], sent at", text) for text in marked)


def test_a_pause_is_one_line_and_its_end_another():
    lines = everything(recording_of(SMALL.replace("crash: {nodes: random}", "pause: {nodes: n2}")), "", ())
    assert [line.text for line in lines if re.search("pause|resume", line.text)] == ["n2 is paused", "n2 resumes"]


def test_each_place_in_the_ring_has_words():
    assert set(MEMBERSHIP_STATES) == set(get_args(Place))


def test_a_retry_by_a_service_names_the_server_without_a_process_number(recording):
    def retry(process):
        event = Observed(1, 0, Retried(process=process, attempt=2))
        lines = everything(msgspec.structs.replace(recording, events=[event]), "", ())
        return [line.text for line in lines if "retries" in line.text]

    assert retry(FIRST_PROCESS + 5) == ["n1 retries its request (attempt 2)"]


def test_the_legend_explains_only_the_notation_that_is_used():
    assert legend(["  1.0 ms  n1 crashes"]) == []
    marks, process = legend(["> 2.0 ms  c1/0 retries its request (attempt 2)"])
    assert ("marked with >" in marks, "process" in process) == (True, True)


def test_a_long_answer_is_broken_before_its_server():
    line = Line(0, NAMED, "c1/0: read(k1) returns 5, answered by n1 (commit index 3, last index 3)")
    assert line.wrapped(100) == [line.written()]
    assert line.wrapped(70)[1].strip() == "answered by n1 (commit index 3, last index 3)"


def test_a_node_resumes_only_when_the_last_of_its_pauses_ends():
    pauses = ", ".join(f"{{at: {at}, pause: {{nodes: n1}}, for: 200ms, max_affected: all}}" for at in ("1ms", "99ms"))
    text = f"{{name: t, cluster: {{nodes: 1}}, system: raft, workload: manual, duration: 1s, chaos: [{pauses}]}}"
    ends = [line.text for line in everything(recording_of(text), "", ()) if re.search("pause of|resume", line.text)]
    assert ends == ["a pause of n1 ends; another holds n1", "n1 resumes"]

"""A story follows the message, the transfers or the election that the checker's reason is about."""

import re

import pytest

from splitbrain.compat.story import story_of
from splitbrain.experiments.define.spec.document import parse
from splitbrain.experiments.measure.checkers.anomalies import named
from splitbrain.experiments.measure.checkers.old_verdicts import mentions
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import plan_of, run_in_memory, try_document

LOG = """
name: log
cluster: {latency: lan, inside_region: 10ms}
services:
  producer: {sender: {timeout: 300ms, patience: 1s}}
  log: {nodes: 3, broker: {partitions: 1, lag: 200ms, fetch_every: 50ms, timeout: 300ms, mutant: MUTANT}}
  keeper: {keeper: {session: 200ms, beat_every: 50ms}}
  consumer: {worker: {timeout: 300ms}}
  inbox: {inbox: {}}
workload: {messages: {clients: 3, rate: 30/s, timeout: 1500ms, settle: 1s}}
duration: 4s
chaos:
  - {at: 1s, partition: {between: [log1, [log2, log3, consumer1]]}, for: 600ms}
  - {at: 1100ms, crash: {nodes: log1}, for: 1s}
check: [delivered]
"""
SAGA = """
name: saga
services:
  bank: {saga: {timeout: 100ms, retry_pause: 20ms, tries: 1, mutant: unanswered-kept}}
  east: {accounts: {}}
  west: {accounts: {}}
workload: {transfers: {clients: 2, rate: 40/s, customers: 2, timeout: 400ms, settle: 2s}}
duration: 4s
chaos: [{at: 500ms, half_open: {nodes: east1}, for: 900ms}]
check: [transfers-kept]
"""
RAFT = "{name: raft, cluster: {nodes: 3}, system: raft, workload: {register: {clients: 1, rate: 5/s}}, duration: 1s}"


def document_of(text: str):
    return parse(text, "story.yaml").plain()


def story(text: str, reason: str | None = None) -> str:
    document = document_of(text)
    violations = ()
    if reason is None:
        (violations,) = try_document(document, with_digest=False).violations.values()
    return "\n".join(line.written() for line in story_of(plan_of(document), reason or "", violations=violations))


def test_a_message_is_followed_from_its_client_to_its_effect():
    shown = story(LOG.replace(", mutant: MUTANT", ""), "message 9 took effect twice")
    for line in (
        r"c1/\d: send\(k\d+, 9\) succeeds",
        r"producer1: log.append\(partition 0, message 9\) succeeds at offset \d+ .* answered by log\d",
        r"consumer1: log.read\(partition 0\) returns message 9 at offset \d+",
        r"consumer1: inbox.take\(message 9\) succeeds",
        r"message 9 takes effect at inbox1",
        r"read\(\) returns \d+ messages, with message 9 once",
    ):
        assert re.search(f"(?m)^>.*{line}", shown), shown


def test_a_lost_message_is_shown_with_the_leader_that_reused_its_offset():
    shown = story(LOG.replace("MUTANT", "answers-alone"))
    order = r"succeeds at offset (\d+).*log[23] becomes leader of partition 0.*at offset \1, the offset of.*without"
    assert re.search(order, shown, re.DOTALL), shown


def test_a_wrong_total_is_shown_with_the_saga_that_stopped_half_way():
    shown = story(SAGA)
    found = re.search(r"bank1: east.do\(east/k\d -\d+, for operation (\d+)\) is sent, outcome unknown", shown)
    assert found, shown
    assert re.search(rf"transfer\(east/k\d -\d+, west/k\d \+\d+\) fails .*operation {found[1]},", shown), shown


@pytest.mark.parametrize(
    ("reason", "has_votes"),
    [
        ("n1 and n2 were both elected in term 1", True),
        ("n1 violated an invariant after handling Vote(term=1, granted=True) from n2", True),
        ("n1 and n2 were both elected in term 7", False),
        ("at index 2 n1 committed something else", False),
    ],
)
def test_votes_are_shown_for_the_election_in_question(reason: str, has_votes: bool):
    assert bool(re.search(r"n\d votes for n\d in term 1", story(RAFT, reason))) == has_votes


def test_each_way_of_naming_an_operation_is_understood():
    plan = plan_of(document_of(RAFT))
    recording = run_in_memory(plan, runner.controller_of(plan), with_digest=False).recording
    one = recording.history[2]
    for words in (named(one, 2), named(one, 2, recording.topology.name, what="cas from 1 to 2", when="1.0-2.0 ms")):
        assert mentions(f"{words} is wrong").places == {(2, one.process)}

"""A story follows the message or the transfers that the checker's reason is about."""

import re

import pytest

from splitbrain.experiments.define.spec.document import parse
from splitbrain.experiments.run.trial import plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.causal_story import causal_story

LOG = """
name: log
cluster: {latency: lan, inside_region: 10ms}
services:
  producer: {sender: {timeout: 300ms, patience: 1s}}
  log: {nodes: 3, broker: {partitions: 1, lag: 200ms, fetch_every: 50ms, timeout: 300ms, mutant: answers-alone}}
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


def story(text: str) -> str:
    document = document_of(text)
    (violations,) = try_document(document, with_digest=False).violations.values()
    return "\n".join(causal_story(plan_of(document), violations))


@pytest.mark.slow
def test_a_lost_message_is_shown_from_its_client_to_the_next_leader():
    shown = story(LOG)
    order = r"c1 -> producer1: send\(.*producer1 -> log1: append\(.*log1 crashes.*-> log[23]: .*role=leader"
    assert re.search(order, shown, re.DOTALL), shown


def test_a_wrong_total_is_shown_with_the_saga_that_stopped_half_way():
    shown = story(SAGA)
    order = r"c1 -> bank1: transfer\(.*bank1 -> east1: do\(.*ok\s+\(lost\).*refused:\s+timed-out"
    assert re.search(order, shown, re.DOTALL), shown

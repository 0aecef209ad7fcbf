"""Services that call one another, on every fabric."""

from collections import defaultdict

import pytest
from support.fabrics.runs import Ended, RunOn
from support.fabrics.scenario import Script
from support.fabrics.shop import shop

from splitbrain.actors.history import CallBegan, CallEnded, Invoke, Return
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.workloads.register import Register

SETUP = shop(
    Register(clients=6, rate=50, keys=3, mix={"read": 0.8, "write": 0.2}, timeout_ns=SECOND),
    raft=RaftSettings(election_timeout_ns=(SECOND, 2 * SECOND)),  # a busy machine changes no leader
    duration_ns=10 * SECOND,
)


@pytest.fixture(scope="module")
def ended(run_on: RunOn) -> Ended:
    return run_on(SETUP, Script())


def test_what_is_asked_of_the_first_service_is_answered_by_those_behind_it(ended: Ended) -> None:
    answered = [entry.item for entry in ended.of(Return) if entry.item.outcome == "ok"]
    assert len(answered) > (5 if ended.result.digest is None else 300), "a busy machine answers few"
    assert any(one.value is not None for one in answered)


def test_each_process_has_one_call_open_and_says_whose_request_it_is_made_for(ended: Ended) -> None:
    invoked = {entry.item.process for entry in ended.of(Invoke)}
    began = [entry.item for entry in ended.of(CallBegan)]
    assert {one.service for one in began} == {"cache", "db"}
    assert {one.cause for one in began} <= invoked
    turns: dict[int, list[type]] = defaultdict(list)
    for entry in ended.entries:
        if isinstance(entry.item, CallBegan | CallEnded):
            turns[entry.item.process].append(type(entry.item))
    for calls in turns.values():  # the run's end may come before the last one's
        assert calls == [CallBegan, CallEnded] * (len(calls) // 2) + [CallBegan] * (len(calls) % 2)

"""A server that can't hear a group's leader sends clients on to it, and loses nothing by that if the leader is dead."""

from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from splitbrain.actors.caller import Caller
from splitbrain.actors.protocols.multi_raft.router import Router
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.trial import plan_of

BRIDGE = {"partition": {"between": ["n1..n2", "n3..n4"]}}  # n5 reaches all


def run(fault, *, choose="auto", seed=1, settings=None, **keys):
    """A fault from 1 s on. The measured time begins once every group has had time for an election."""
    file = {
        "name": "referrals",
        "cluster": {"nodes": 5},
        "system": {"multi-raft": {"groups": 5, **(settings or {})}},
        "workload": {"register": {"rate": "60/s", "keys": 50, "timeout": "400ms", "routing": {"choose": choose}}},
        "duration": "3s",
        "warm_up": "2s",
        "max_affected": "all",
        "chaos": [{"at": "1s", **fault}],
        "check": ["linearizable", "raft-safety"],
    }
    with TemporaryDirectory() as folder:
        summary = execute(plan_of(file | keys, seed), Path(folder), group="referrals", watch=lambda _: None).summary
    assert [verdict.valid for verdict in summary.verdicts.values()] == [True, True]
    return summary


def with_and_without_referrals(fault, **keys):
    """The metrics of a run, and of the same run with servers that refer no client."""
    referring = run(fault, **keys).metrics
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Router, "refer", lambda *_: None)
        return referring, run(fault, **keys).metrics


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("choose", ["auto", "leader", "session"])
@pytest.mark.parametrize("fault", [BRIDGE, {"partition": {"isolate": "n1"}}, {"partition": {"isolate": ["n1", "n2"]}}])
def test_clients_that_reach_every_server_are_served_through_any_cut(fault, choose):
    assert run(fault, choose=choose).metrics["availability"] == 1


def test_forwarding_keeps_the_command_at_the_server():
    assert run(BRIDGE, settings={"forward": True}).metrics["availability"] < 0.9


@pytest.mark.costly
@pytest.mark.parametrize("fault", ["crash", "kill", "pause"])
@pytest.mark.parametrize("servers", [["n1"], ["n1", "n2"]])
def test_dead_servers_cost_no_more_answers_than_without_referrals(fault, servers):
    step = {fault: servers, "for": "1s"}
    referring, waiting = with_and_without_referrals(step, warm_up="1s")
    assert referring["availability"] >= waiting["availability"] - 0.01


def test_a_paused_leader_that_wakes_up_deposed_fails_no_more_commands_for_its_copies():
    workload = {"register": {"rate": "100/s", "keys": 100, "timeout": "2s"}}
    keys = {"workload": workload, "warm_up": "1s", "duration": "3500ms"}
    step = {"pause": ["n1", "n2"], "for": "1500ms"}
    referring, waiting = with_and_without_referrals(step, **keys)
    assert referring["availability"] >= waiting["availability"]


@pytest.mark.parametrize("fault", ["crash", "kill"])
def test_a_request_gets_one_referral_to_each_dead_server(monkeypatch, fault):
    referrals = Counter()
    follow = Caller._follow_referral

    def counted(caller, slot, server, other):
        if slot is not None:
            referrals[slot.process, slot.serial, server, other] += 1
        follow(caller, slot, server, other)

    monkeypatch.setattr(Caller, "_follow_referral", counted)
    run({fault: ["n1", "n2"]})
    assert set(referrals.values()) == {1}
    assert {other for *_, other in referrals} == {0, 1}

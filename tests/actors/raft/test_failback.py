"""`leader_priority`: the lead goes to the best healthy server, and to no other."""

import pytest
from support.raft.placed import document_of, lost, recorded, terms_of

from splitbrain.experiments.run.trial import try_document

SYSTEM = "system: {raft: {leader_priority: [a, b], pre_vote: true, check_quorum: true}}\n"
OUTAGE = "chaos: [{at: 500ms, for: 2s, region_outage: {region: a}}]\nduration: 5s\n"
AWAY = "system: {raft: {first_leader: b, leader_priority: [c, b]}}\nduration: 4s\n"


def leader_at(terms, at_s, group=None):
    return [term for term in terms if term.at_s <= at_s and term.group == group][-1]


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(4))
def test_the_lead_goes_to_the_next_region_and_returns_without_a_loss(seed):
    run = recorded(SYSTEM + OUTAGE + "workload: {register: {rate: 100/s, timeout: 500ms}}", seed)
    terms = terms_of(run)
    assert [leader_at(terms, at_s).region for at_s in (0.4, 2.5, 4)] == ["a", "b", "a"]
    assert len([term for term in terms if term.at_s > 2.5]) == 1
    assert lost(run, since_s=2.6) == []


def test_the_failover_is_that_of_a_cluster_without_priorities():
    plain = SYSTEM.replace("leader_priority: [a, b]", "first_leader: a")
    with_priority, without = (terms_of(recorded(system + OUTAGE))[1] for system in (SYSTEM, plain))
    assert with_priority == without


@pytest.mark.parametrize(
    "fault",
    [
        "partition: {between: [c, a]}",
        "partition: {between: [c, n1]}",
        "partition: {isolate: c, direction: out}",
        "pause: {nodes: c}",
        "slow_fsync: {nodes: c, time: 60ms}",
        "loss: {nodes: c, peers: a, share: 100%, direction: in}",
        "delay: {nodes: c, time: 70ms}",
    ],
)
def test_an_ailing_server_gets_the_lead_only_after_the_heal(fault):
    run = recorded(AWAY + f"chaos: [{{at: 50ms, for: 2s, {fault}}}]")
    first, second = terms_of(run)
    assert (first.region, second.region) == ("b", "c")
    assert second.at_s > 2


def test_the_wait_grows_until_a_server_that_keeps_crashing_gets_no_lead():
    loop = "chaos: [{at: 0s, restart_loop: {nodes: c, up: 1500ms, down: 500ms}}]\n"
    terms = terms_of(recorded(AWAY + loop + "duration: 12s\nworkload: {register: {rate: 2/s}}"))
    assert 1 <= len([term for term in terms if term.region == "c"]) <= 2
    assert terms[-1].at_s < 6


def test_a_transfer_is_done_and_then_undone():
    terms = terms_of(recorded(SYSTEM + "chaos: [{at: 1s, transfer: {to: c}}]"))
    assert [term.region for term in terms] == ["a", "c", "a"]


def test_a_learner_gets_the_lead_once_it_votes():
    text = "system: {raft: {leader_priority: [c, b], voters: 4, learners: 1}}\n"
    first, second = terms_of(recorded(text + "chaos: [{at: 1s, members: {voters: all}}]"))
    assert (first.region, second.region) == ("b", "c")
    assert second.at_s > 1


def test_open_transactions_end_before_the_hand_over():
    system = "system: {transactions: {raft: {first_leader: b, leader_priority: [a], election_timeout: 500ms..1s}}}\n"
    run = recorded(system + "workload: {list-append: {rate: 40/s, keys: 200, timeout: 2s}}")
    assert [term.region for term in terms_of(run)] == ["b", "a"]
    assert {one.error for one in lost(run)} <= {"refused: not serializable", "refused: conflict", "refused: deadlock"}


def test_all_groups_of_multi_raft_return_and_stay():
    system = "system: {multi-raft: {leader_priority: [a, b], groups: 4, replicas: 5}}\n"
    run = recorded(system + OUTAGE + "duration: 6s")
    terms = terms_of(run)
    for at_s, region in ((0.4, "a"), (2.5, "b"), (4, "a"), (6, "a")):
        assert {leader_at(terms, at_s, group).region for group in range(1, 5)} == {region}
    assert lost(run, since_s=2.6) == []


def test_a_failback_is_no_unstable_leader():
    checks = "check: [{stable-leader: {within: 200ms}}, invariants]"
    trial = try_document(document_of(SYSTEM + OUTAGE + checks))
    assert "stable-leader" in trial.decided
    assert not trial.violated


@pytest.mark.parametrize(("down", "region"), [("n4", "c"), ("n5", "b")])
def test_a_draining_leader_hands_over_to_the_best_server_that_is_up(down, region):
    steps = f"{{at: 500ms, kill: {{nodes: {down}}}}}, {{at: 1s, rolling_restart: {{nodes: n1, down: 200ms}}}}"
    text = f"system: {{raft: {{leader_priority: [n1, c, b]}}}}\nchaos: [{steps}]\nduration: 4s"
    run = recorded(text)
    assert [term.region for term in terms_of(run)] == ["a", region, "a"]
    assert lost(run, since_s=1) == []

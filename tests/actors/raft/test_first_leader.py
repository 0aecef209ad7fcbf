"""`first_leader` decides the first term, and nothing else."""

import pytest
from support.raft.placed import lost, recorded, terms_of

FAR = "{regions: {a: 1, b: 1, c: 1}, latency: {a: {b: 280ms, c: 400ms}, b: {c: 330ms}}}"


@pytest.mark.costly
@pytest.mark.parametrize(
    ("text", "server"),
    [
        ("system: {raft: {first_leader: b}}", "n3"),
        ("system: {raft: {first_leader: n4, pre_vote: true, check_quorum: true, reads: lease}}", "n4"),
        ("system: {raft: {first_leader: c, preferred: a}}", "n5"),
        ("system: {raft: {leader_priority: [c, a]}}", "n5"),
        ("system: {raft: {first_leader: c}}\nworkload: {register: {rate: 5/s, timeout: 2s}}\ncluster: " + FAR, "n3"),
        ("system: {raft: {first_leader: n2}}\ncluster: {nodes: 3, fsync: 100ms}", "n2"),
        ("system: {raft: {first_leader: n1}}\ncluster: {nodes: 1}", "n1"),
        (
            "system: {raft: {first_leader: n2, parallel_write: true}}\n"
            "chaos: [{at: 0s, slow_fsync: {nodes: n2, time: 400ms}}]",
            "n2",
        ),
    ],
)
def test_it_leads_in_every_seed(text, server):
    for seed in range(3):
        assert [term.server for term in terms_of(recorded(text + "\nduration: 1500ms", seed))] == [server]


def test_a_replicated_service_has_it():
    run = recorded("system: {transactions: {raft: {first_leader: c}}}\nworkload: {append: {rate: 10/s}}")
    assert [term.region for term in terms_of(run)] == ["c"]
    assert lost(run) == []


def test_the_groups_of_multi_raft_share_the_servers_of_the_region():
    terms = terms_of(recorded("system: {multi-raft: {first_leader: b, groups: 5}}\nduration: 1s"))
    assert sorted(term.group for term in terms) == [1, 2, 3, 4, 5]
    assert {term.server for term in terms} == {"n3", "n4"}


@pytest.mark.costly
@pytest.mark.parametrize("at_s", [0, 1])
@pytest.mark.parametrize("fault", ["crash: {nodes: n3}", "partition: {isolate: n3}"])
def test_a_failover_takes_one_time_out(fault, at_s):
    """Split votes take another, so the best of some seeds shows it."""
    text = f"system: {{raft: {{first_leader: n3}}}}\nduration: 2s\nchaos: [{{at: {at_s}s, {fault}}}]"
    successors = [next(term for term in terms_of(recorded(text, seed)) if term.server != "n3") for seed in range(3)]
    assert min(term.at_s for term in successors) < at_s + 0.3


@pytest.mark.parametrize("fault", ["crash", "wipe"])
def test_it_comes_back_as_a_follower(fault):
    run = recorded(f"system: {{raft: {{first_leader: n3}}}}\nchaos: [{{at: 500ms, for: 1s, {fault}: {{nodes: n3}}}}]")
    first, second = terms_of(run)
    assert first.server == "n3" != second.server


def test_it_is_the_first_primary_of_log_shipping_and_no_later_one():
    run = recorded("""
        cluster: {latency: {a: {b: 20ms}}}
        services:
          db: {regions: {a: 1, b: 2}, log-shipping: {first_leader: b}}
          monitor: {regions: {a: 1}, monitor: {}}
        workload: {register: {rate: 5/s, mix: {read: 100%}}}
        chaos: [{at: 500ms, crash: {nodes: db2}}]
    """)
    assert [term.server for term in terms_of(run)] == ["db2", "db1"]

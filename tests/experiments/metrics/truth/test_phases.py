"""The phases of each fault, the time without a leader, and the wait for a client."""

import pytest
from msgspec.structs import replace
from support.histories.long import lengthened
from support.histories.made import FAR, MS, NEAR, fault, operation, recording
from support.stores.spied import Spied

from splitbrain.experiments.measure.metrics import columns, measure
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out
from splitbrain.experiments.measure.metrics.phases import MEASURED, PHASES, faults_among, phase_of
from splitbrain.experiments.measure.recording import Unsent

COVERS = ("leaderless_ms", "client_wait_mean_ms", "client_wait_max_ms")


def healed(at_ms, until_ms, **more):
    return replace(fault(at_ms, **more), healed_ns=until_ms * MS)


def lost(at_ms, **more):
    return operation(at_ms, 2_000, outcome="info", error="timed-out", **more)


def twenty_seconds(history, *faults, **more):
    return recording(history, faults=list(faults), duration_ns=20_000 * MS, end_ns=22_000 * MS, **more)


def phases_of(metrics, label):
    return {name: value for name, value in metrics.items() if (parts := phase_of(name)) and parts.fault == label}


@pytest.mark.costly
def test_each_phase_has_its_own_operations_in_memory_and_on_disk(monkeypatch):
    near = [operation(ms, 1 + (ms >= 6_000) + (ms >= 8_000)) for ms in range(0, 20_000, 500)]
    far = [operation(5_000, 7, node=4), lost(5_990, node=4), operation(7_000, 9, node=4), lost(7_990, node=4)]
    run = twenty_seconds([*near, *far], healed(6_000, 8_000), abandoned=[Unsent(4, 7_500 * MS)])
    found = phases_of(measure(run), "crash")
    assert [found[f"latency_p99_ms[region={NEAR},{phase}=crash]"] for phase in PHASES] == [1, 2, 3]
    assert [found[f"availability[region={FAR},{phase}=crash]"] for phase in PHASES] == [1 / 2, 1 / 3, None]
    assert found["availability[during=crash]"] == found["availability[op=read,during=crash]"] == 5 / 7
    assert found[f"throughput_ops_s[region={NEAR},op=read,during=crash]"] == 2
    assert found[f"failed[region={FAR},during=crash]"] == 2
    monkeypatch.setattr(columns, "MOST", 0)
    with lengthened(run) as long:
        assert phases_of(measure(long), "crash") == found


@pytest.mark.parametrize("next_ms", [5_500, 7_000, 9_000])
def test_a_phase_has_all_operations_that_were_due_whenever_the_next_fault_comes(next_ms):
    history = [each for ms in range(5_000, 15_000, 100) for each in (operation(ms, 1), lost(ms + 50))]
    run = twenty_seconds(history, healed(5_000, 7_000), fault(next_ms, number=1))
    assert measure(run)["availability[during=crash]"] == 0.5


def test_the_steady_state_ends_a_second_before_the_first_fault():
    history = [operation(ms, 1 + (ms >= 9_000)) for ms in range(0, 20_000, 500)]
    assert measure(twenty_seconds(history, healed(10_000, 11_000)))["latency_p99_ms[op=read,phase=steady]"] == 1
    assert measure(twenty_seconds(history))["latency_p99_ms[op=read,phase=steady]"] == 2


def test_hundreds_of_faults_give_few_metrics():
    faults = [*(fault(ms, number=ms) for ms in range(200, 500)), replace(fault(600), step="last")]
    labels = faults_among(measure(recording(faults=faults)))
    assert labels == ["crash", *(f"crash#{number}" for number in range(1, MEASURED + 1)), "last"]


@pytest.mark.parametrize(
    "step",
    [
        {"crash": {"nodes": "leader"}},
        {"crash": {"nodes": ["n1", "n2"]}},
        {"pause": {"nodes": "leader"}},
        {"partition": {"isolate": "leader"}},
        {"half_open": {"nodes": "leader"}},
    ],
)
def test_the_time_without_a_leader_is_that_in_which_no_majority_follows_one(step):
    spied, states = Spied(), []

    def look():
        (service,) = spied.topology.services
        states.append((spied.now_ns, {node: (raft.role, raft.term) for node, raft in spied.actors(service).items()}))

    document = {
        "cluster": {"nodes": 3},
        "system": {"raft": {"election_timeout": "60ms..120ms", "heartbeat": "20ms", "check_quorum": False}},
        "workload": {"register": {"rate": "20/s", "timeout": "100ms"}},
        "chaos": [{"at": "400ms", "for": "400ms", "max_affected": "all"} | step],
    }
    metrics = spied.run(document | {"duration": "1s", "warm_up": "300ms"}, each_ms=look)
    (injected,), leaderless_ms = spied.recording.faults, 0
    for now_ns, state in states[300:1_000]:
        away = injected.nodes if injected.injected_ns <= now_ns < injected.healed_ns else ()
        present = [role for node, role in state.items() if node not in away]
        followers = [sum(other <= term for _, other in present) for role, term in present if role == "leader"]
        leaderless_ms += max(followers, default=0) < 2
    assert leaderless_ms > 30
    assert metrics["leaderless_ms"] == pytest.approx(leaderless_ms, abs=4)


@pytest.mark.parametrize("record", ["events", "history"])
@pytest.mark.parametrize("clients", [1, 200])
def test_the_wait_for_a_client_is_measured_beside_the_latency(clients, record):
    document = {"cluster": {"nodes": 3, "fsync": "10ms"}, "system": "raft", "duration": "1s", "record": record}
    spied = Spied()
    metrics = spied.run(document | {"workload": {"register": {"rate": "100/s", "clients": clients}}, "warm_up": "0s"})
    waits_ms = [(each.invoke_ns - each.intended_ns) / MS for each in spied.recording.history]
    assert metrics["client_wait_max_ms"] == max(waits_ms)
    assert metrics["client_wait_mean_ms"] == pytest.approx(sum(waits_ms) / len(waits_ms))
    assert bool(clients_ran_out(metrics)) == (clients == 1)

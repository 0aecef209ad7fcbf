"""Each mistake in Kafka-style replication is real: a scenario shows it, and the right code survives that scenario."""

from pathlib import Path

import pytest
import yaml

import splitbrain

HERE = Path(__file__).parent
CONTROLLER, A, B, C = "n1", "n2", "n3", "n4"


def write(sim, broker, value):
    sim.request(broker, "write", "x", value)
    sim.run_for("35ms")


def restart(sim, broker):
    sim.crash(broker, for_="5ms")
    sim.run_for("15ms")


def lose(sim, sender, receiver):
    return sim.loss(nodes=sender, peers=receiver, direction="out", share="100%")


def run_to(sim, name, sender):
    next(step for step in iter(sim.step, None) if step.name == name and step.sender == sender)


def shrink_without(sim, follower):
    cut = sim.cut(A, follower)
    sim.run_for("300ms")
    return cut


def commit_unknown_to_b(sim):
    sim.request(A, "write", "x", 1)
    sim.run_until(lambda: sim.inspect(B).log)
    lose(sim, A, B)
    sim.run_for("35ms")


def follower_restarts_and_is_elected(sim):
    commit_unknown_to_b(sim)
    restart(sim, B)
    restart(sim, A)


def two_leaders_write_alone(sim):
    sim.cut(A, [B, C])
    sim.cut(B, C)
    write(sim, A, 1)
    restart(sim, A)
    write(sim, B, 2)
    restart(sim, B)
    sim.heal()


def follower_misses_two_elections(sim):
    cut = sim.cut(A, B)
    write(sim, A, 1)
    sim.cut(CONTROLLER, C)
    sim.crash(A, for_="5ms")
    cut.heal()
    sim.run_for("35ms")
    restart(sim, B)
    write(sim, A, 2)


def entries_arrive_after_an_election(sim):
    sim.cut(A, B)
    sim.delay(nodes=A, peers=C, direction="out", time="60ms")
    write(sim, A, 1)
    restart(sim, A)
    sim.run_for("60ms")
    sim.heal()
    write(sim, B, 2)


def follower_joins_a_new_leader(sim):
    shrink_without(sim, C)
    commit_unknown_to_b(sim)
    sim.crash(A, for_="5ms")
    run_to(sim, "EpochEnd", B)
    lose(sim, B, C)
    sim.cut(CONTROLLER, A)
    sim.run_for("175ms")
    restart(sim, B)


def leader_misses_that_the_isr_grew(sim):
    shrink_without(sim, B).heal()
    lose(sim, CONTROLLER, A)
    run_to(sim, "AlterIsr", A)
    sim.cut(A, B)
    write(sim, A, 1)
    sim.run_for("125ms")
    restart(sim, A)


def leader_truncates_and_leads_again(sim):
    cut = sim.cut(A, [CONTROLLER, B])
    write(sim, A, 1)
    sim.cut(A, C)
    sim.run_until(lambda: sim.leader == B)
    cut.heal()
    sim.run_for("50ms")
    restart(sim, B)
    sim.cut(CONTROLLER, B)
    write(sim, A, 2)
    sim.crash(A)
    sim.run_for("150ms")


SCENARIOS = {
    "TruncatesToHighWatermark": follower_restarts_and_is_elected,
    "IgnoresFoundEpoch": two_leaders_write_alone,
    "ServesOldFetch": follower_misses_two_elections,
    "AppendsOldFetched": entries_arrive_after_an_election,
    "JoinsAtHighWatermark": follower_joins_a_new_leader,
    "IgnoresJoiningFollower": leader_misses_that_the_isr_grew,
    "GivesUpProposal": leader_misses_that_the_isr_grew,
    "KeepsFollowerOffsets": leader_truncates_and_leads_again,
}


def play(use, scenario, store):
    """The verdicts of the file's checks after a scenario and a last read."""
    file = yaml.safe_load((HERE / "kafka.yaml").read_text())
    file |= {"system": {"use": str(HERE / use)}, "workload": "manual", "chaos": [], "duration": "900ms"}
    with splitbrain.simulate(file, store=store) as sim:
        sim.run_until("10ms")
        scenario(sim)
        sim.run_for("60ms")
        sim.heal()
        sim.request("leader", "read", "x")
        return sim.finish().verdicts


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("mistake", SCENARIOS)
def test_a_scenario_breaks_the_mistake_and_not_the_right_code(mistake, tmp_path):
    wrong = play(f"kafka_mistakes.py:{mistake}", SCENARIOS[mistake], tmp_path)
    right = play("kafka.py:Kafka", SCENARIOS[mistake], tmp_path)
    assert wrong["invariants"].valid is False
    assert right["invariants"].valid is True
    assert right["linearizable"].valid is True

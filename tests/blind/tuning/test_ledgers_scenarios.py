"""Each mistake in the ledgers is real: a scenario shows it, and the right code survives that scenario."""

from pathlib import Path

import pytest
import yaml

import splitbrain

HERE = Path(__file__).parent
STORE, OLD, NEW, A, B, C, SPARE = "n1", "n2", "n3", "n4", "n5", "n6", "n7"


def write(sim, value=1):
    sim.request(OLD, "write", "x", value)
    sim.run_for("5ms")


def lose(sim, sender, receiver):
    return sim.loss(nodes=sender, peers=receiver, direction="out", share="100%")


def run_to(sim, phase):
    sim.run_until(lambda: sim.inspect(NEW).phase == phase)


def recover_without(sim, bookie):
    sim.crash(OLD)
    sim.cut(NEW, bookie)
    sim.run_for("300ms")


def bookie_misses_the_fence(sim):
    sim.cut(OLD, [STORE, A])
    add_to_b, fence_to_b, fence_to_c = sim.cut(OLD, B), sim.cut(NEW, B), sim.cut(NEW, C)
    run_to(sim, "fencing")
    write(sim)
    fence_to_c.heal()
    run_to(sim, "reading")
    lose(sim, C, NEW)
    fence_to_b.heal()
    run_to(sim, "writing")
    add_to_b.heal()


def fenced_bookie_restarts(sim):
    sim.cut(OLD, STORE)
    sim.cut(NEW, C)
    run_to(sim, "writing")
    sim.crash(A, for_="5ms")
    sim.run_for("15ms")
    write(sim)


def ack_arrives_after_the_change(sim):
    sim.cut(OLD, [B, C])
    sim.delay(nodes=A, direction="out", time="150ms")
    write(sim)
    sim.run_for("170ms")
    recover_without(sim, SPARE)


def ack_arrives_during_the_change(sim):
    sim.cut(OLD, C)
    lose(sim, STORE, OLD)
    sim.delay(nodes=A, direction="out", time="150ms")
    write(sim)
    sim.run_for("170ms")
    recover_without(sim, B)


def change_never_reaches_the_store(sim):
    sim.cut(OLD, [STORE, B, C])
    write(sim)
    sim.run_for("150ms")
    recover_without(sim, A)


def recovery_ends_after_replacing_a_bookie(sim):
    sim.cut(OLD, C)
    write(sim)
    sim.crash(OLD)
    cut = sim.cut(NEW, [C, SPARE])
    run_to(sim, "rewriting")
    lose(sim, A, NEW)
    sim.run_for("150ms")
    sim.crash(NEW, for_="5ms")
    cut.heal()
    sim.cut(NEW, B)


def only_an_empty_bookie_answers_the_read(sim):
    sim.cut(OLD, C)
    write(sim)
    sim.crash(OLD)
    sim.cut(NEW, A)
    run_to(sim, "reading")
    lose(sim, B, NEW)
    sim.run_for("150ms")


def last_fragment_is_empty(sim):
    sim.cut(OLD, C)
    write(sim)
    sim.run_for("150ms")
    sim.heal()
    sim.cut(OLD, [A, C, SPARE])
    write(sim, 2)
    sim.run_for("150ms")
    recover_without(sim, B)


SCENARIOS = {
    "ReadsDoNotFence": bookie_misses_the_fence,
    "FenceInMemory": fenced_bookie_restarts,
    "CountsReplacedBookie": ack_arrives_after_the_change,
    "ConfirmsDuringChange": ack_arrives_during_the_change,
    "UsesEnsembleBeforeStored": change_never_reaches_the_store,
    "RecoveryStoresEnsemble": recovery_ends_after_replacing_a_bookie,
    "TimeoutMeansNoEntry": only_an_empty_bookie_answers_the_read,
    "TailBeforeLastFragment": last_fragment_is_empty,
}


def play(use, scenario, store):
    """The verdicts of the file's checks after a scenario and a last read."""
    file = yaml.safe_load((HERE / "ledgers.yaml").read_text())
    file |= {"system": {"use": str(HERE / use)}, "workload": "manual", "chaos": [], "duration": "900ms"}
    with splitbrain.simulate(file, store=store) as sim:
        sim.run_until("10ms")
        scenario(sim)
        sim.run_for("60ms")
        sim.heal()
        sim.request("leader", "read", "x")
        return sim.finish().verdicts


@pytest.mark.costly
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("mistake", SCENARIOS)
def test_a_scenario_breaks_the_mistake_and_not_the_right_code(mistake, tmp_path):
    wrong = play(f"ledgers_mistakes.py:{mistake}", SCENARIOS[mistake], tmp_path)
    right = play("ledgers.py:Ledgers", SCENARIOS[mistake], tmp_path)
    assert wrong["invariants"].valid is False
    assert right["invariants"].valid is True
    assert right["linearizable"].valid is True

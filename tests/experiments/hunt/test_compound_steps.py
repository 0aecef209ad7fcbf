"""A hunt draws the faults of blocks and triggered steps, and tries such steps as a whole."""

import pytest

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.schedule import every_step
from splitbrain.experiments.run.trial import plan_of, try_plan
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping

FILE = {
    "name": "blocks",
    "cluster": {"nodes": 3, "latency": "lan"},
    "system": "raft",
    "workload": {"register": {"clients": 1, "rate": "5/s"}},
    "duration": "2s",
    "check": ["raft-safety"],
    "hunt": {"calm": "1s"},
}
CRASH = {"crash": {"nodes": "teller"}, "for": "123ms"}
PAUSE = {"pause": {"nodes": "n1"}, "for": "100ms..321ms"}
CUT = {"partition": {"between": ["teller", "not teller"]}, "for": "200ms"}
SCHEDULES = {
    "when": ([{"when": "leader elected", **CRASH}], {"crash"}),
    "block after when": (
        [{"when": "leader changes", "count": 3, "sequence": [CUT, {"wait": "50ms"}, CRASH]}],
        {"crash", "partition"},
    ),
    "nested": (
        [{"every": "1s", "jitter": "1ms", "together": [PAUSE, {"one_of": [{"restart": {"nodes": "n2"}}, PAUSE]}]}],
        {"pause", "restart"},
    ),
    "after": (
        [{"name": "first", "at": "0s", "crash": {"nodes": "n2"}, "for": "1ms"}, {"after": "first", **PAUSE}],
        {"crash", "pause"},
    ),
}


def swarm_with(chaos):
    return swarm_of_mapping(FILE | {"chaos": chaos})


@pytest.mark.costly
@pytest.mark.parametrize(("chaos", "faults"), SCHEDULES.values(), ids=SCHEDULES)
def test_their_faults_are_drawn_in_valid_documents(chaos, faults):
    swarm = swarm_with(chaos)
    plans = [plan_of(draw_document(swarm, seed)) for seed in range(8)]
    assert {kind.fault for kind in swarm.spaces[0].kinds} == faults
    assert faults <= {step.fault for plan in plans for step in every_step(plan.chaos)}
    assert swarm.notes == ()


def whole_steps(swarm):
    documents = (draw_document(swarm, seed) for seed in range(20))
    return [step for document in documents for step in document["chaos"] if "123ms" in str(step)]


def test_a_trigger_is_kept_in_some_runs_and_expires_before_the_recovery_phase():
    kept = [step for step in whole_steps(swarm_with(SCHEDULES["when"][0])) if "crash" in step and "when" in step]
    assert 0 < len(kept) < 20
    assert kept[0] == {"when": "leader elected", **CRASH, "allow_empty": True, "timeout": "877ms"}
    assert try_plan(plan_of(FILE | {"hunt": {}, "chaos": kept[:1]})).faults == 1


def test_a_block_gets_new_times_at_which_it_ends_before_the_recovery_phase():
    swarm = swarm_with([{"at": "1500ms", "repeat": 2, "sequence": [{"wait": "123ms"}, PAUSE]}])
    blocks = [step for step in whole_steps(swarm) if "repeat" in step]
    times_ns = {step.at_ns for step in plan_of(FILE | {"chaos": blocks}).chaos}
    assert len(times_ns) > 1
    assert max(times_ns) + 2 * (123 + 321) * SECOND // 1000 <= SECOND


def test_a_block_that_is_longer_than_the_time_for_faults_is_named():
    (note,) = swarm_with([{"at": "0s", "sequence": [{"wait": "1s"}, PAUSE]}]).notes
    assert note.startswith("step 1 of chaos is not tried as a whole, since it may last 1321ms")


def test_conditions_on_the_whole_schedule_are_named():
    (note,) = swarm_with({"steps": [{"at": "0s", **PAUSE}], "steady_state": "leader elected"}).notes
    assert note.endswith("steady_state of chaos")


def test_the_fault_of_a_mix_that_is_never_drawn_is_named():
    swarm = swarm_with("cloud-weather")
    assert "jitter" not in {kind.fault for kind in swarm.spaces[0].kinds}
    assert swarm.notes == ("the jitter of a mix is left out, since a hunt can't draw it",)

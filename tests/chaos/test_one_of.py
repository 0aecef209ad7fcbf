"""`one_of` draws at each repetition, and all readers of a schedule agree on the draws."""

import msgspec
import pytest

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.timeline import bars
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory
from splitbrain.experiments.tools.search.counterexample.omissions import without
from splitbrain.experiments.tools.search.counterexample.resolve import explicit_document

LENGTHS = {"crash": "20ms", "pause": "30ms", "kill": "40ms"}
CHOICE = {"one_of": [{fault: {"nodes": "random"}, "for": length} for fault, length in LENGTHS.items()]}
NEMESIS = {"every": "100ms", **CHOICE}


def document(*steps):
    return {
        "name": "nemesis",
        "cluster": {"nodes": 3},
        "system": "raft",
        "duration": "4s",
        "workload": {"register": {"rate": "2/s"}},
        "chaos": list(steps),
    }


def faults(plan):
    records = run_in_memory(plan, controller_of(plan), with_digest=False).recording.faults
    return [(record.fault, record.injected_ns, record.healed_ns) for record in records]


@pytest.mark.parametrize(
    "step",
    [
        NEMESIS,
        {"at": "1s", "repeat": 39, **CHOICE},
        {"every": "100ms", "together": [CHOICE]},
    ],
)
def test_each_repetition_draws_one_step_by_the_seed(step):
    first, again, other = (faults(plan_of(document(step), seed)) for seed in (1, 1, 2))
    assert first == again != other
    assert (len(first), {fault for fault, *_ in first}) == (39, set(LENGTHS))


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(3))
def test_all_readers_agree_with_the_run(seed):
    file = document(NEMESIS) | {"seed": seed}
    plan = plan_of(file)
    run = faults(plan)
    assert [(bar.start_ns, bar.end_ns) for bar in bars(plan)] == [record[1:] for record in run]
    assert faults(msgspec.json.decode(msgspec.json.encode(plan), type=Plan)) == run
    assert faults(plan_of(explicit_document(file))) == run
    no_crash = msgspec.structs.replace(plan, chaos=without(plan.chaos, (0, 0)))
    assert faults(no_crash) == [record for record in run if record[0] != "crash"]


def test_a_step_after_another_is_drawn_each_time():
    file = document({"name": "first", "every": "100ms", "wait": "1ms"}, {"after": "first", **CHOICE})
    assert {fault for fault, *_ in faults(plan_of(file))} == set(LENGTHS)

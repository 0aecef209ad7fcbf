"""`one_of` with `redraw` draws at each repetition, and all readers of a schedule agree on the draws."""

import msgspec
import pytest

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.timeline import bars
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.idle_steps import idle_steps
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory
from splitbrain.experiments.tools.search.counterexample.omissions import without
from splitbrain.experiments.tools.search.counterexample.resolve import explicit_document

LENGTHS = {"crash": "20ms", "pause": "30ms", "kill": "40ms"}
CHOICE = {"one_of": [{fault: {"nodes": "random"}, "for": length} for fault, length in LENGTHS.items()]}
NEMESIS = {"every": "100ms", "redraw": True, **CHOICE}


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
        {"at": "1s", "repeat": 39, "redraw": True, **CHOICE},
        {"every": "100ms", "together": [{"redraw": True, **CHOICE}]},
    ],
)
def test_each_repetition_draws_one_step_by_the_seed(step):
    first, again, other = (faults(plan_of(document(step), seed)) for seed in (1, 1, 2))
    assert first == again != other
    assert (len(first), {fault for fault, *_ in first}) == (39, set(LENGTHS))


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


@pytest.mark.parametrize(
    "steps",
    [
        [{"at": "1s", **CHOICE}],
        [{"at": "1s", "repeat": 2, **CHOICE}],
        [{"at": "1s", "repeat": 2, "sequence": [CHOICE]}],
        [{"every": "1s", **CHOICE}],
        [{"every": "2s", **CHOICE}],
        [{"every": "1s", "count": 1, **CHOICE}],
        [{"random": {"between": "200ms"}, **CHOICE}],
        [{"when": "leader elected", **CHOICE}],
        [{"name": "first", "every": "1s", "wait": "1ms"}, {"after": "first", **CHOICE}],
        [{"name": "first", "at": "1s", "repeat": 2, "wait": "1ms"}, {"after": "first", **CHOICE}],
    ],
)
def test_a_choice_for_the_whole_run_is_warned_of_if_it_repeats(steps):
    file = document(*steps)
    kinds = [fault for fault, *_ in faults(plan_of(file))]
    warns = any("redraw: true" in text for _, text, _ in idle_steps(file_model().model_validate(file)))
    assert (len(set(kinds)), warns) == (1, len(kinds) > 1)


@pytest.mark.parametrize("redraw", [True, False])
def test_either_value_ends_the_warning(redraw):
    assert not list(idle_steps(file_model().model_validate(document(NEMESIS | {"redraw": redraw}))))


def test_redraw_needs_one_of():
    with pytest.raises(InvalidFile, match="redraw goes with one_of"):
        plan_of(document({"every": "1s", "redraw": True, "sequence": [CHOICE]}))

"""A step is tested only if one of its turns ran in full and met a measured request."""

from random import Random

import pytest
from msgspec.structs import replace

import splitbrain
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.results.judge import judge_run
from splitbrain.experiments.results.judge.step_records import step_records
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory, try_document
from splitbrain.experiments.tools.maelstrom.nemesis import NEMESES, nemesis_steps

MS = 1_000_000
FILE = {
    "name": "measured",
    "cluster": {"nodes": 3},
    "system": "dynamo",
    "workload": {"register": {"rate": "20/s", "timeout": "200ms"}},
    "duration": "3s",
    "warm_up": "1s",
    "check": [],
}
PAUSE = {"pause": "n2", "for": "600ms"}
SILENT_SECOND = [{"rate": "20/s", "for": "1500ms"}, {"rate": "0/s", "for": "1s"}, {"rate": "20/s", "for": "1s"}]
WITH_GAP = {"workload": {"register": {"phases": SILENT_SECOND, "timeout": "200ms"}}}
ENDS_SILENT = {"workload": {"register": {"phases": SILENT_SECOND[:2], "timeout": "200ms"}}}

TESTED = {
    "it ends with the run": ({"at": "2400ms", **PAUSE}, {}),
    "it begins in the warm-up": ({"at": "900ms", **PAUSE}, {}),
    "it has no end": ({"at": "0s", "crash": "n2"}, {}),
    "its condition ends it in time": ({"at": "2s", "crash": "all", "until": "failed > 1", "for": "3s"}, {}),
    "one turn of three": ({"start": "100ms", "every": "1300ms", **PAUSE}, {}),
    "the other branch was measured": ({"start": "1500ms", "every": "1300ms", "one_of": [PAUSE] * 20}, {}),
    "an instant in the warm-up": ({"at": "500ms", "reconnect": {}}, {}),
    "a restart between requests": ({"at": "1800ms", "restart": "n2"}, WITH_GAP),
    "it is allowed": ({"at": "2800ms", "allow_empty": True, **PAUSE}, {}),
    "there is no workload": ({"at": "100ms", **PAUSE}, {"workload": "manual"}),
}
UNMEASURED = {
    "it is cut short": ({"at": "2800ms", **PAUSE}, {}, "--set duration=10s"),
    "its until is too late": ({"at": "2s", "pause": "n2", "until": "4s"}, {}, "--set duration=10s"),
    "it is cut short without a workload": ({"at": "2800ms", **PAUSE}, {"workload": "manual"}, "duration"),
    "the end of a sequence": ({"at": "2s", "sequence": [PAUSE, PAUSE]}, {}, "duration"),
    "the end of a drawn sequence": ({"at": "2s", "one_of": [{"sequence": [PAUSE, PAUSE]}]}, {}, "duration"),
    "it lies in the warm-up": ({"at": "400ms", **PAUSE}, {}, "warm_up"),
    "a long restart in the warm-up": ({"at": "100ms", "restart": {"nodes": "all", "down": "500ms"}}, {}, "warm_up"),
    "no request meets it": ({"at": "1800ms", **PAUSE}, WITH_GAP, "rate"),
    "no turn is whole and measured": ({"start": "100ms", "every": "2700ms", **PAUSE}, {}, "warm_up"),
    "no request follows an instant": ({"at": "2s", "restart": "n2"}, ENDS_SILENT, "no measured request"),
}


def simulated(document, seed=1):
    plan = plan_of(FILE | document, seed)
    return plan, run_in_memory(plan, controller_of(plan), with_digest=False).recording


@pytest.mark.parametrize(("step", "changes"), TESTED.values(), ids=TESTED)
def test_a_step_that_was_measured_or_need_not_be_is_ok(step, changes):
    judged = judge_run(*simulated({"chaos": [step]} | changes), with_metrics=False)
    assert judged.ok, judged.verdicts


@pytest.mark.parametrize(("step", "changes", "advice"), UNMEASURED.values(), ids=UNMEASURED)
def test_any_other_step_makes_the_schedule_unknown(step, changes, advice):
    plan, recording = simulated({"chaos": [step]} | changes)
    judged = judge_run(plan, recording, with_metrics=False)
    assert (judged.ok, judged.verdicts["schedule"].valid) == (False, "unknown")
    assert advice in judged.verdicts["schedule"].reason
    assert [step.outcome for step in step_records(plan, recording, []) if step.is_untested] == ["not measured"]


def drawn_turns(rng, count):
    """Steps with one or several turns, each with the begin and the end of its turns in ms."""
    for _ in range(count):
        start_ms, length_ms = rng.randrange(0, 3000, 50), rng.choice((1, 20, 100, 400, 1000))
        step = {"delay": {"nodes": "n2", "time": "30ms"}, "for": f"{length_ms}ms"}
        if rng.random() < 0.5:
            yield step | {"at": f"{start_ms}ms"}, [(start_ms, start_ms + length_ms)]
        else:
            turns = [(at_ms, at_ms + length_ms) for at_ms in range(start_ms, 3000, 1100)]
            yield step | {"start": f"{start_ms}ms", "every": "1100ms"}, turns


def is_measured(begin_ms, end_ms, history):
    requests = [request for request in history if request.intended_ns >= 1000 * MS]
    is_met = any(request.intended_ns < end_ms * MS and request.ended_ns >= begin_ms * MS for request in requests)
    return is_met and end_ms <= 3000


@pytest.mark.parametrize("seed", range(8))
def test_a_step_is_tested_exactly_if_a_whole_turn_met_a_measured_request(seed):
    rng = Random(seed)
    steps, turns_by_step = zip(*drawn_turns(rng, 12), strict=True)
    workload = {"register": {"rate": rng.choice(("2/s", "5/s", "20/s")), "timeout": "200ms"}}
    plan, recording = simulated({"chaos": list(steps), "workload": workload}, seed)
    expected = [any(is_measured(*turn, recording.history) for turn in turns) for turns in turns_by_step]
    assert [not step.is_untested for step in step_records(plan, recording, [])] == expected


@pytest.mark.costly
def test_a_history_on_disk_gives_the_same_records(tmp_path):
    steps = [step for step, _ in drawn_turns(Random(1), 40)]
    (run,) = splitbrain.run(FILE | {"chaos": steps}, store=tmp_path, jobs=1).runs
    plan, recording = run.stored.plan, run.recording()
    on_disk = LongHistory(run.stored.path / "history.parquet", len(recording.history))
    records = step_records(plan, recording, [])
    assert {step.outcome for step in records} == {"injected", "not measured"}
    assert step_records(plan, replace(recording, history=on_disk), []) == records


def test_a_mix_needs_one_measured_fault():
    plan, recording = simulated({"chaos": "clock-storm", "duration": "20s"})
    late = replace(recording, warm_up_ns=recording.duration_ns)
    assert ["schedule" in judge_run(plan, run, with_metrics=False).verdicts for run in (recording, late)] == [
        False,
        True,
    ]


def test_a_search_finds_nothing_in_an_untested_step():
    assert not try_document(FILE | {"chaos": [{"at": "2800ms", **PAUSE}]}).violated


def test_the_drawn_steps_of_a_nemesis_need_not_be_tested():
    steps = nemesis_steps(NEMESES, seed=1, servers=3, duration_ns=10_000 * MS, interval_ns=1_000 * MS)
    assert all(step["allow_empty"] for step in steps)

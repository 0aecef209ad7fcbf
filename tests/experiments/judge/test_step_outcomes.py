"""What the record says of each shape of step."""

import pytest
from msgspec.structs import replace

import splitbrain
from splitbrain.experiments.define.spec.file_model import fields_of
from splitbrain.experiments.define.spec.schedule import SteadyFile
from splitbrain.experiments.pipeline.run_pages import page_of_run
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.results.upgrade.summary import upgraded_summary

FILE = {
    "name": "steps",
    "cluster": {"nodes": 3},
    "system": {"raft": {"first_leader": "n1"}},
    "workload": {"register": {"rate": "10/s", "timeout": "300ms"}},
    "duration": "4s",
    "check": [],
}
DOWN = {"at": "1s", "crash": "n3"}
PAUSE = {"pause": "n2", "for": "600ms"}
LIMITED = PAUSE | {"max_affected": 1}
LATE = {"at": "9s"}
SURGE = {"at": "1s", "surge": {"factor": 3}, "for": "1s"}
QUICK = {"nodes": "all", "down": "100ms", "pause": "300ms"}
TESTED = {
    "in force at the end": [DOWN],
    "an unused link": [{"at": "1s", "loss": {"nodes": "n2", "peers": "n3", "share": "100%"}, "for": "1s"}],
    "the last round is cut off": [{"every": "1800ms", "sequence": [PAUSE, PAUSE]}],
    "the last rollout is cut off": [{"every": "1900ms", "rolling_restart": QUICK}],
    "a rollout that kills": [{"at": "1s", "rolling_restart": QUICK | {"stop": "kill"}}],
    "a count that is excused": [{"when": "leader elected", "count": 3, "allow_empty": True, **PAUSE}],
    "kills in a row": [{"every": "1s", "count": 3, "kill": "n2", "for": "1s"}],
    "random skips": [DOWN | {"for": "1s"}, {"random": {"between": "200ms"}, "start": "1s", **PAUSE}],
    "after a draw": [{"name": "rare", "at": "1s", "probability": "0.01%", **PAUSE}, {"after": "rare", **PAUSE}],
    "one of": [{"at": "1s", "one_of": [PAUSE, {"crash": "n2"}]}],
    "redrawn": [{"every": "1s", "count": 2, "one_of": [PAUSE, PAUSE, PAUSE]}],
    "allowed": [DOWN, {"at": "2s", "allow_empty": True, **LIMITED}],
    "a block that is allowed": [DOWN, {"when": "term > 99", "allow_empty": True, "sequence": [PAUSE, PAUSE]}],
    "a majority down": [DOWN, {"at": "2s", **PAUSE}],
    "a branch that is a wait": [DOWN, {"at": "2s", "one_of": [{"wait": "1ms"}] * 20 + [PAUSE]}],
    "a random step that starts late": [{"random": {"between": "1s"}, "start": "3s", **PAUSE}],
    "a command": [{"at": "1s", "transfer": {"to": "n2"}}],
    "during a sync": [{"at": "1s", "crash": "n2", "during": "sync"}],
    "a surge on slow servers": [SURGE, {"at": "1s", "slow_cpu": {"nodes": "all", "time": "1ms"}}],
}
UNTESTED = [
    ([DOWN, {"at": "2s", **LIMITED}], "skipped", "write max_affected: all"),
    ([{"at": "1s", "crash": "all"}, {"at": "2s", "pause": "leader"}], "hit nobody", "allow_empty"),
    ([{"every": "1500ms", "count": 5, **PAUSE}], "never reached", "2 of 5 times"),
    ([{"when": "term > 99", "sequence": [PAUSE]}], "never reached", "never seen: term > 99"),
    ([{"name": "late", "at": "3400ms", **PAUSE}, {"after": "late", **PAUSE}], "never reached", "longer duration"),
    ({"steady_state": {"condition": "term > 99"}, "steps": [DOWN]}, "never reached", "term > 99"),
    ([{"at": "1s", "rolling_restart": {"nodes": "all"}}], "never reached", "2 of 3 servers"),
    ([DOWN, {"at": "2s", "transfer": {"to": "n3"}}], "skipped", "the command"),
    ([DOWN, {"at": "2s", "one_of": [LIMITED, LIMITED]}], "skipped", "max_affected"),
    ([DOWN, {"random": {"between": "200ms"}, "start": "1s", **PAUSE}], "skipped", "max_affected"),
    ([DOWN | {"for": "1s"}, {"when": "node recovers", "count": 3, **PAUSE}], "never reached", "lower count"),
    ([{"every": "1s", "count": 3, "kill": "n2"}], "hit nobody", "1 of 3 times): already down: n2"),
    ([DOWN, {"at": "2s", "rolling_restart": QUICK}], "skipped", "waited for n3"),
    ([SURGE], "unable to hurt", "cluster.cpu"),
    ([{"at": "1s", "loss": {"nodes": "n1", "share": "0%"}}], "unable to hurt", "changes nothing"),
    ([LATE | PAUSE], "never reached", "longer duration"),
    ([DOWN, LATE | {"one_of": [PAUSE]}], "never reached", "longer duration"),
    ([DOWN, LATE | {"one_of": [{"wait": "1s"}, PAUSE]}], "never reached", "longer duration"),
    ([DOWN, LATE | {"probability": "50%", **PAUSE}], "never reached", "longer duration"),
    ([DOWN, {"when": "term > 99", "one_of": [PAUSE]}], "never reached", "never seen"),
    ([{"at": "3400ms", "one_of": [{"sequence": [PAUSE, PAUSE]}]}], "never reached", "longer duration"),
    ([DOWN, {"at": "2s", "probability": "0%", **PAUSE}], "skipped", "allow_empty"),
    ([DOWN, {"random": {"between": "1h"}, **PAUSE}], "never reached", "shorter between"),
]


def stored(folder, chaos, **changes):
    (run,) = splitbrain.run(FILE | {"chaos": chaos} | changes, store=folder, jobs=1).runs
    return run.stored


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("chaos", TESTED.values(), ids=TESTED)
def test_a_schedule_that_ran_as_written_has_no_untested_step(tmp_path, chaos):
    summary = stored(tmp_path, chaos).summary
    assert len(summary.effects.steps) >= len(chaos)
    assert summary.untested_steps == ()
    assert summary.ok


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize(("chaos", "outcome", "words"), UNTESTED)
def test_an_untested_step_says_why(tmp_path, chaos, outcome, words):
    summary = stored(tmp_path, chaos).summary
    (step,), (printed,) = summary.untested_steps, summary.contract()["not_tested"]
    assert (printed["place"], printed["why"], printed["remedy"]) == (step.place, step.why, step.remedy)
    assert step.outcome == outcome
    assert words in step.text
    assert (summary.ok, summary.verdicts["schedule"].valid) == (False, "unknown")


@pytest.mark.parametrize("step", [LATE | {"allow_empty": True}, {"at": "1s", "probability": "0.01%"}])
def test_a_run_without_any_fault_is_ok_if_its_step_need_not_happen(tmp_path, step):
    assert stored(tmp_path, [step | PAUSE]).summary.ok


def test_a_built_in_scenario_that_cannot_hurt_a_design_is_ok(tmp_path):
    file = FILE | {"scenarios": "thorough"}
    runs = splitbrain.run(file, scenario="surge", store=tmp_path, jobs=1)
    assert runs.ok
    assert any(run.stored.summary.untested_steps for run in runs.runs)


def test_a_surge_is_tested_on_servers_with_a_capacity(tmp_path):
    (step,) = stored(tmp_path, [SURGE], cluster={"nodes": 3, "cpu": {"message": "100us"}}).summary.effects.steps
    assert step.outcome == "injected"


@pytest.mark.costly
@pytest.mark.parametrize("fault", ["disk_full", "read_only"])
@pytest.mark.parametrize("settings", [{}, {"sync_every": "100ms"}])
def test_a_disk_that_takes_no_writes_either_harms_or_is_untested(tmp_path, fault, settings):
    summary = stored(tmp_path, [{"at": "1s", fault: "all", "for": "2s"}], system={"dynamo": settings}).summary
    harms = [harm for harm in summary.impact.harms if harm.check != "schedule"]
    assert bool(summary.untested_steps) == (not harms) == (fault == "disk_full" and not settings)


def test_the_steady_state_that_the_reference_suggests_is_reached(tmp_path):
    condition = fields_of(SteadyFile)["condition"].key.description.removeprefix("such as: ")
    assert stored(tmp_path, {"steady_state": {"condition": condition}, "steps": [DOWN]}).summary.untested_steps == ()


def test_a_summary_without_the_record_gets_its_skips_from_the_events(tmp_path):
    run = stored(tmp_path, [DOWN, {"at": "2s", **LIMITED}])
    old = replace(run, summary=replace(run.summary, effects=replace(run.summary.effects, steps=None)))
    assert [step.text for step in upgraded_summary(old).untested_steps] == [run.summary.untested_steps[0].text]


def test_a_surge_on_a_users_class_needs_a_capacity(tmp_path):
    (tmp_path / "mine.py").write_text(
        "from splitbrain.actors.systems import SYSTEMS\n\nclass Mine(SYSTEMS['raft']): ...\n"
    )
    (step,) = stored(tmp_path / "runs", [SURGE], system={"use": f"{tmp_path}/mine.py:Mine"}).summary.untested_steps
    assert "no capacity is set" in step.why


@pytest.mark.parametrize(
    "advised",
    [
        [{"at": "1s", "crash": "n1"}, {"when": "leader changes", **PAUSE}],
        [{"at": "1s", "sequence": [{"crash": "n1", "until": "leader elected"}, PAUSE]}],
    ],
)
def test_the_advice_for_a_later_condition_works(tmp_path, advised):
    with pytest.raises(Exception, match=r"leader changes.*sequence.*until"):
        stored(tmp_path, [{"at": "1s", "when": "leader elected", **PAUSE}])
    crash, pause = stored(tmp_path, advised).summary.effects.faults
    assert crash.injected_ns < pause.injected_ns


PAUSES = [{"every": "1500ms", "count": 3, **PAUSE}]


@pytest.mark.costly
@pytest.mark.parametrize("scenario", [PAUSES, {"chaos": PAUSES, "duration": "4s"}])
def test_the_remedy_names_a_duration_that_the_scenario_obeys(tmp_path, scenario):
    def untested(changes):
        runs = splitbrain.run(FILE | {"scenarios": {"pauses": scenario}}, sets=changes, store=tmp_path, jobs=1).runs
        return [step for run in runs for step in run.stored.summary.untested_steps]

    (step,) = untested({})
    assert untested({step.remedy.split()[-1]: "6s"}) == []


@pytest.mark.costly
@pytest.mark.parametrize("has_records", [True, False])
def test_the_page_does_not_call_a_disk_fault_that_hit_untested(tmp_path, has_records):
    run = stored(tmp_path, [{"at": "1s", "slow_fsync": {"nodes": "all", "time": "50ms"}, "for": "1s"}])
    assert run.summary.untested_steps == ()
    if not has_records:
        run = replace(run, summary=replace(run.summary, effects=None))
        run = replace(run, summary=upgraded_summary(run))
    with opened(run) as source:
        page = page_of_run(source).html()
    assert "slow_fsync" in page
    assert "made no sync call" not in page

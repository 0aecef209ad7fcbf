"""What `splitbrain why` advises, checked by running what it prints."""

import json
import re
import shlex
import shutil
from typing import get_args

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st
from support.command import splitbrain

from splitbrain.actors.alternatives import HALF, Concern
from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.define.spec.parts import own_settings, settings_within
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.pipeline.design_cells import DesignCells
from splitbrain.experiments.results.harms.cells.design_cell import whole
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.impact.runs import against_calm
from splitbrain.experiments.results.opening import find_group, find_run
from splitbrain.experiments.results.store.harms import CauseKind, Harm, Impact, Kind
from splitbrain.experiments.run.request import Changes, load_changed
from splitbrain.experiments.tools.debug.advice.changes import SettingChange, all_changes, declared
from splitbrain.experiments.tools.debug.advice.design import design_in
from splitbrain.experiments.tools.debug.advice.safety import objections

TABLE = """\
name: timers
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 20/s, timeout: 500ms}}
variants:
  fast: {}
  slow: {system.raft.election_timeout: 800ms..1s}
scenarios:
  calm: {places: cluster, chaos: []}
  down: {places: cluster, chaos: [{at: $start, for: $length, power_loss: {nodes: leader}}]}
"""
PLAIN = """\
name: plain
cluster: {nodes: 3}
system: {dynamo: {w: all, quorum: strict}}
workload: {register: {rate: 30/s, timeout: 200ms}}
duration: 3s
chaos: [{at: 1s, for: 1500ms, power_loss: {nodes: n1}}]
"""
LAST_WRITE_WINS = """\
name: price
cluster: {nodes: 3}
system: {dynamo: {n: 3, r: 2, w: 2, conflicts: lww}}
workload: {set: {rate: 30/s, keys: 4}}
duration: 6s
chaos: [{at: 2s, for: 3s, partition: {isolate: n1}}]
final: {wait: 3s}
"""


def written(folder, text):
    (path := folder / "file.yaml").write_text(text)
    return path


def runs_of(path, store, *options):
    splitbrain("run", path, "--jobs", 1, *options, store=store)
    runs = against_calm(Run(run.plan, run.summary) for run in find_group(store, "@last-group"))
    return {(plan.variant, plan.scenario.name, plan.seed): Run(plan, summary) for plan, summary in runs}


@pytest.mark.slow
def test_the_pasted_line_gives_the_same_fault_and_the_promised_harm_and_leaves_other_designs_alone(tmp_path):
    path, store = written(tmp_path, TABLE), tmp_path / "runs"
    before = runs_of(path, store)
    stored = set(store.iterdir())
    shown = splitbrain("show", "@last-group", store=store).out
    (suggested,) = (line for line in shown.splitlines() if line.startswith("why:"))
    lines = splitbrain(*shlex.split(suggested)[2:], "--jobs", 1, store=store).out.splitlines()
    assert {one for one in store.iterdir() if one.is_dir()} <= stored
    paste = next(line for line in lines if line.startswith("  --set") and "election_timeout=400ms..500ms" in line)

    after = runs_of(path, store, *shlex.split(paste), "--repeat", 3)
    assert after["slow", "down", 1][0].chaos == before["slow", "down", 1][0].chaos
    assert after["fast", "down", 1][1].digest == before["fast", "down", 1][1].digest
    result = DesignCells(list(after.values())).under_faults([after["slow", "down", seed] for seed in (1, 2, 3)])
    assert result.text.startswith("outage for")
    assert result.text in re.sub(r" \[\d+\]", "", " ".join(" ".join(lines).split()))
    assert result.design_cell.gravity < whole([before["slow", "down", 1]]).gravity


@pytest.mark.slow
def test_a_change_that_answers_more_but_loses_more_writes_gets_no_line_to_paste(tmp_path, monkeypatch):
    lower_quorums = SettingChange({"system.dynamo.r": "1", "system.dynamo.w": "1"})
    monkeypatch.setattr("splitbrain.experiments.tools.debug.advice.trials.changes_for", lambda *_: [lower_quorums])
    answer = splitbrain("why", written(tmp_path, LAST_WRITE_WINS), "--json", "--jobs", 1, store=tmp_path).document
    (weaker,) = answer["changes"]
    assert "failed" in weaker["better_in"]
    assert any(text.startswith("writes lost") for text in weaker["price"])
    assert weaker["paste"] is None
    assert answer["paste"] is None


def impact_with(lost, failed_checks, is_usual):
    bare = {"users": (), "share": None, "length_ms": None, "spans_ms": (), "cause": None}
    harms = (Harm(kind="lost", count=lost, **bare), *(Harm(kind="check", check=name, **bare) for name in failed_checks))
    return Impact(usual_harms=harms) if is_usual else Impact(harms=harms)


THREE_RUNS = st.tuples(*[st.tuples(st.integers(0, 3), st.sets(st.sampled_from("ab")), st.booleans())] * 3)


@given(THREE_RUNS, THREE_RUNS)
def test_one_more_lost_write_or_failed_check_bars_a_change_and_nothing_else_does(before, after):
    def totals(runs):
        return sum(run[0] for run in runs), *(sum(name in run[1] for run in runs) for name in "ab")

    found = objections(*([impact_with(*run) for run in runs] for runs in (before, after)))
    assert len(found) == sum(new > old for old, new in zip(totals(before), totals(after), strict=True))


@pytest.mark.costly
def test_the_diagnosis_is_printed_before_any_change_is_tried_and_a_flag_stops_there(tmp_path, monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr("splitbrain.experiments.cli.tools.why_advice.advice_for", interrupt)
    path = written(tmp_path, PLAIN)
    interrupted, skipped = (splitbrain("why", path, *flags, store=tmp_path) for flags in ([], ["--no-changes"]))
    assert (interrupted.code, skipped.code) == (130, 0)
    assert "without step 1" in interrupted.out
    assert "too few" in interrupted.out
    assert skipped.out == interrupted.out + "No change was tried: --no-changes was given.\n"


@pytest.mark.costly
def test_a_cell_without_harm_gets_no_rerun(tmp_path):
    said = splitbrain("why", written(tmp_path, TABLE), "--variant", "fast", "--scenario", "calm", store=tmp_path)
    assert "no impact to reduce" in said.out
    assert "unchanged" not in said.err


def test_a_file_with_several_designs_needs_a_variant(tmp_path):
    said = splitbrain("why", written(tmp_path, TABLE), "--scenario", "down", store=tmp_path)
    assert said.code == 2
    assert "fast, slow; choose one with --variant" in " ".join(said.err.split())


@pytest.mark.slow
def test_a_stored_run_is_repeated_with_its_sets_and_keeps_the_released_keys(tmp_path):
    store = tmp_path / "runs"
    options = ("--set", "check=[linearizable]", "--set", "system.dynamo.r=1", "--set", "chaos.0.at=1200ms")
    splitbrain("run", written(tmp_path, PLAIN), *options, store=store)
    answer = json.loads(splitbrain("why", "@last", "--json", "--jobs", 1, store=store).out)
    assert {"at_ms": 1200, "text": "power loss: n1"} in answer["events"]
    assert answer["faults"][0]["caused"]
    best = answer["changes"][0]
    assert best["better_in"] == ["failed"]
    assert best["sets"]["system.dynamo.w"] != "all"


@pytest.mark.costly
def test_a_bare_plan_has_harms_and_events_but_no_changes(tmp_path):
    splitbrain("run", written(tmp_path, PLAIN), store=tmp_path / "runs")
    plan = shutil.copy(find_run(tmp_path / "runs", "@last").path / "plan.json", tmp_path / "bare.json")
    answer = json.loads(splitbrain("why", plan, "--json", store=tmp_path).out)
    assert "fail" in answer["harms"][0]
    assert answer["events"]
    assert (answer["changes"], answer["paste"]) == ([], None)
    assert "needs the experiment file" in answer["not_tried"]


def with_system(system):
    return f"name: any\ncluster: {{nodes: 5}}\nsystem: {system}\nworkload: {{register: {{}}}}\nduration: 1s\n"


def design_of(path):
    return design_in(path, load_changed(path, Changes())[1][0], {})


@pytest.mark.costly
def test_each_time_of_a_users_class_is_halved(tmp_path):
    (tmp_path / "own.py").write_text(
        "from splitbrain.actors.protocols.raft.raft import Raft\n"
        "from splitbrain.actors.protocols.raft.settings import RaftSettings\n"
        "from splitbrain.actors.settings import DurationNs, DurationRangeNs\n"
        "class OwnSettings(RaftSettings, frozen=True):\n"
        "    lease_ns: DurationNs = 3_000_000_000\n"
        "    pause_ns: DurationRangeNs = (2_000_000, 4_000_000)\n"
        "    copies: int = 2\n"
        "class Own(Raft):\n"
        "    settings_type = OwnSettings\n"
    )
    design = design_of(written(tmp_path, with_system("{use: own.py:Own}")))
    halved = [one.values for one in all_changes(design.file) if one.is_own_time]
    assert halved == [{"system.with.lease": "1500ms"}, {"system.with.pause": "1ms..2ms"}]
    assert all(map(design.changed, halved))


def test_a_variant_with_a_dot_in_its_name_can_be_changed(tmp_path):
    design = design_of(written(tmp_path, PLAIN + "variants: {v1.2: {}}\n"))
    assert design.changed({"system.dynamo.w": "1"}).faulty.system.settings["w"] == 1


@pytest.mark.parametrize(
    "values", [{"system.dynamo.w": "all"}, {"system.dynamo.w": "7"}, {"chaos.0.for": "1s", "system.dynamo.w": "1"}]
)
def test_a_change_is_skipped_if_it_does_nothing_is_invalid_or_changes_the_fault(tmp_path, values):
    assert design_of(written(tmp_path, PLAIN)).changed(values) is None


def test_concerns_are_the_kinds_of_harms_and_causes():
    assert set(get_args(Concern)) == {*get_args(Kind), *get_args(CauseKind)}


@pytest.mark.costly
def test_each_declared_alternative_is_valid():
    kinds = (SYSTEMS[name].settings_type for name in SYSTEMS)
    every = {
        type(one): one
        for kind in kinds
        if declared(kind) or "group" in kind.__struct_fields__
        for _, one in settings_within((), kind())
    }
    assert sum(map(bool, map(declared, every))) > 10
    for kind, default in every.items():
        for values, _ in declared(kind):
            plain = {field.removesuffix("_ns"): text for field, text in values.items() if text != HALF}
            for field in (field for field, text in values.items() if text == HALF and getattr(default, field)):
                time_ns = getattr(default, field)
                times_ns = time_ns if isinstance(time_ns, tuple) else [time_ns]
                plain[field.removesuffix("_ns")] = "..".join(duration_text(one // 2) for one in times_ns)
            plain |= {"workers": "4"} if "queue" in plain else {}  # a bound needs them
            settings = own_settings(kind, {key: yaml.safe_load(text) for key, text in plain.items()})
            assert not settings.problems(), (kind, values)


@pytest.mark.parametrize("system", ["raft", "multi-raft", "{dynamo: {r: 1, w: all, ask: needed, conflicts: lww}}"])
def test_each_change_of_a_store_gives_a_valid_file_with_another_plan(tmp_path, system):
    design = design_of(written(tmp_path, with_system(system)))
    changes = all_changes(design.file)
    assert len(changes) > 4
    assert [one for one in changes if not design.changed(one.values)] == []

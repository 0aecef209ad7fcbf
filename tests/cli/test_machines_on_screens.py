"""Each screen of runs on a Ray cluster names their machines, and the regions that had none of their own."""

import io

import pytest
from msgspec.structs import replace
from support.command import splitbrain
from support.stores.listing import runs

from splitbrain.experiments.pipeline.ending import ending_of
from splitbrain.experiments.pipeline.group_answer import judged_together
from splitbrain.experiments.pipeline.screens import print_runs
from splitbrain.experiments.results.survival import fault_variants
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.views.terminal.output import console

FILE = """\
name: placed
cluster: {nodes: 1}
system: {dynamo: {n: 1, r: 1, w: 1}}
workload: {register: {rate: 10/s}}
duration: 1s
variants: {a: {}, b: {}}
scenarios: {healthy: [], down: [{at: 300ms, for: 200ms, crash: {nodes: n1}}]}
"""
NOTE = "no Ray node offers region_eu"


@pytest.fixture(scope="module")
def on_one_machine(tmp_path_factory):
    folder = tmp_path_factory.mktemp("placed")
    (folder / "placed.yaml").write_text(FILE)
    splitbrain("run", str(folder / "placed.yaml"), "--jobs", "1", store=folder / "runs")
    placed = {"machines": {"10.0.0.1": ("n1", "c1")}, "notes": (NOTE,)}
    return [
        Finished(path=run.path, plan=run.plan, summary=replace(run.summary, **placed), recording=None)
        for run in runs(folder / "runs")
    ]


@pytest.mark.costly
@pytest.mark.parametrize("designs", [["a"], ["a", "b"]])
@pytest.mark.parametrize("has_scenarios", [False, True])
@pytest.mark.parametrize("is_full", [False, True])
def test_a_screen_has_the_machine_and_the_note_once(on_one_machine, monkeypatch, is_full, has_scenarios, designs):
    out, done = io.StringIO(), [run for run in on_one_machine if run.plan.variant in designs]
    if not has_scenarios:
        monkeypatch.setattr(fault_variants, "shown_survival", lambda _: None)
    together = judged_together(done, whole=True)
    print_runs(console(out), done, "g1", together, total=len(done), ending=ending_of(done), is_full=is_full)
    assert (out.getvalue().count("on 1 machine: 10.0.0.1 (n1, c1)"), out.getvalue().count(NOTE)) == (1, 1)

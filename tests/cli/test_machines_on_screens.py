"""Each screen of runs on a Ray cluster names their machines, and the regions that had none of their own."""

import io

import pytest
from msgspec.structs import replace
from support.command import splitbrain
from support.stores.listing import runs

from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.views.terminal.ending import ending_of
from splitbrain.experiments.views.terminal.group_answer import judged_together
from splitbrain.experiments.views.terminal.group_view import print_group
from splitbrain.experiments.views.terminal.output import console
from splitbrain.experiments.views.terminal.screen import print_screen
from splitbrain.experiments.views.terminal.survival_screen import print_survival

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


@pytest.mark.parametrize("designs", [["a"], ["a", "b"]])
@pytest.mark.parametrize(
    ("view", "options"),
    [(print_screen, {}), (print_group, {}), (print_survival, {"is_full": False}), (print_survival, {"is_full": True})],
)
def test_a_screen_has_the_machine_and_the_note_once(on_one_machine, view, options, designs):
    out, done = io.StringIO(), [run for run in on_one_machine if run.plan.variant in designs]
    view(
        console(out), done, "g1", judged_together(done, whole=True), total=len(done), ending=ending_of(done), **options
    )
    assert (out.getvalue().count("on 1 machine: 10.0.0.1 (n1, c1)"), out.getvalue().count(NOTE)) == (1, 1)

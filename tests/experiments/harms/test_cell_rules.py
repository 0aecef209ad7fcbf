"""The rules by which cells and rows choose among several harms, runs or steps, each at its limit."""

from types import SimpleNamespace

import pytest
from support.stores.made_harms import run

from splitbrain.experiments.results.harms.cells.matching import matched_rows
from splitbrain.experiments.results.harms.runs import Run, calm_runs
from splitbrain.experiments.results.store.harms import InjectedStep, LateTime, StepRow
from splitbrain.experiments.results.survival.strips import _common_length_ns, _Times
from splitbrain.experiments.views.strips.marks import _height_mark
from splitbrain.experiments.views.tables.lag_words import _when


def steps(**begins_ms):
    return tuple(StepRow(steps=(InjectedStep(name, name),), begin_ms=at_ms) for name, at_ms in begins_ms.items())


def test_the_machine_was_late_from_the_first_to_the_last_time_of_any_run():
    spans_ms = (4_000, 5_000), (2_000, 9_500), (6_000, 7_000)
    assert _when([run(machine_late=(LateTime(span_ms=span),)).summary for span in spans_ms]) == " between 2 and 9.5 s"


def test_a_step_that_only_a_later_run_has_stands_at_its_time():
    matches = matched_rows([run(rows=steps(a=1_000, c=9_000)), run(rows=steps(a=1_000, b=5_000, c=9_000))])
    assert [(list(match), match[1].names) for match in matches] == [([0, 1], ("a",)), ([1], ("b",)), ([0, 1], ("c",))]


def test_a_mark_is_the_lowest_bar_as_high_as_its_share():
    assert "".join(map(_height_mark, (0, 0.125, 0.13, 0.5, 0.51, 1, 2))) == "▁▁▂▄▅██"


@pytest.mark.parametrize(("long_harms_ns", "common_ns"), [(8, 8), (9, 4)])
def test_the_shared_scale_of_strips_doubles_at_most_for_a_long_fault(long_harms_ns, common_ns):
    cells = [_Times(0, faults_ns, harms_ns, 99) for faults_ns, harms_ns in ((2, 3), (7, long_harms_ns), (1, 4))]
    assert _common_length_ns(cells) == common_ns


def test_the_first_complete_run_without_faults_is_the_calm_one():
    def made(name, chaos=(), state="complete"):
        settings = dict.fromkeys(("scenario", "variant", "order", "cluster", "parts", "workloads"))
        plan = SimpleNamespace(experiment="made", fabric="sim", seed=1, params={}, chaos=chaos, **settings)
        return Run(plan, SimpleNamespace(run=name, state=state))

    runs = [made("a", chaos=("kill",)), made("b", state="interrupted"), made("c"), made("d")]
    assert [calm and calm.summary.run for calm in calm_runs(runs)] == ["c", None, None, None]

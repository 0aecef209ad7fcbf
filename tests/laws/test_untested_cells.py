"""A step that did not happen was not survived: every view says so, and no design wins by it."""

import json
from xml.etree import ElementTree

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain

from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.sides.pairing import by_design
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.results.harms.cells.statements import untested_count
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store.summary import StepRecord
from splitbrain.experiments.views.tables.worst_cell import worst_cell

pytestmark = pytest.mark.costly

BASE = {
    "name": "overlap",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"rate": "30/s", "timeout": "300ms"}},
    "duration": "5s",
    "warm_up": "1s",
    "max_affected": "minority",
}
CRASHES = [{"at": "1500ms", "crash": "follower", "for": "3s"}, {"at": "2s", "crash": "leader", "for": "2s"}]
FAULTS = ("crash", "pause", "surge")
REMEDY = "max_affected: all"


def screen(folder, *words):
    said = splitbrain(*map(str, words), store=folder / "runs")
    assert said.code == (1 if words[0] == "run" else 0), said.err
    return " ".join(said.out.split())


def run(folder, *options, **keys):
    (folder / "file.yaml").write_text(yaml.safe_dump(BASE | keys, sort_keys=False))
    return screen(folder, "run", folder / "file.yaml", "--jobs", 1, *options)


@pytest.fixture(scope="module")
def sides(tmp_path_factory):
    """Three servers, whose second crash is skipped, and five."""
    folder = tmp_path_factory.mktemp("sizes")
    run(folder, chaos=CRASHES, repeat=3, variants={"three": {}, "five": {"cluster.nodes": 5}})
    return by_design(find_runs(folder / "runs", "@last-group"))


def test_every_view_of_a_scenario_has_the_remedy(tmp_path):
    junit = tmp_path / "junit.xml"
    views = [run(tmp_path, "--junit", junit, scenarios={"calm": [], "two": CRASHES})]
    views += (screen(tmp_path, "show", "@last-group", *options) for options in ([], ["--markdown"]))
    assert all("1 case not tested" in view for view in views)
    views.append(screen(tmp_path, "why", "@last-group", "--scenario", "two"))
    views += (failure.text for failure in ElementTree.parse(junit).iter("failure"))
    assert ["not tested" in view and REMEDY in view and "no impact" not in view.lower() for view in views] == [True] * 5
    cells = json.loads(screen(tmp_path, "show", "@last-group", "--json"))["scenarios"]["cells"]
    assert [[step["outcome"] for step in cell["not_tested"]] for cell in cells] == [[], ["skipped"]]
    assert [cell["downtime_ms"] for cell in cells] == [0, 0]


def test_a_named_step_that_never_happened_has_its_own_row(tmp_path):
    out = run(tmp_path, chaos=[CRASHES[0], CRASHES[1] | {"name": "second"}])
    assert "second: crash leader not tested [1]" in out
    assert out.count(REMEDY) == 1


@pytest.mark.parametrize(("order", "gate"), [(1, "failed"), (-1, "undecided")])
def test_the_spared_side_wins_nothing_and_no_gate_passes(sides, order, gate):
    comparison = compare_sides(sides[::order], with_shift=False)
    (verdict,) = verdicts_of(comparison)
    assert (verdict.outcome, gate_of(comparison, "worse").outcome) == ("undecided", gate)
    assert verdict.not_compared[0].startswith("three was not tested")


def with_skipped(stored, faults):
    steps = tuple(StepRecord(place="", fault=fault, outcome="skipped", injected=0) for fault in faults)
    return replace(stored, summary=replace(stored.summary, effects=replace(stored.summary.effects, steps=steps)))


def test_the_spared_side_can_lose(sides):
    swapped = [
        side._replace(runs=[with_skipped(stored, faults) for stored in side.runs])
        for side, faults in zip(sides, ([], ["pause"]), strict=True)
    ]
    assert verdicts_of(compare_sides(swapped, with_shift=False))[0].outcome == "worse"


@given(st.lists(st.lists(st.sampled_from(FAULTS), max_size=2), min_size=6, max_size=6))
def test_a_cell_is_untested_exactly_if_one_of_its_seeds_is(sides, skipped):
    columns = skipped[:3], skipped[3:]
    designs = {
        side.name: [Run(stored.plan, stored.summary) for stored in map(with_skipped, side.runs, seeds)]
        for side, seeds in zip(sides, columns, strict=True)
    }
    table, headline = shown_periods(designs), untested_count(designs.values())
    assert headline == ["", ", 1 case not tested", ", 2 cases not tested"][sum(map(any, columns))]
    for column, seeds in enumerate(columns):
        marked = [row for row in table.rows if "not tested" in row.cells[column].text]
        assert {fault for fault in FAULTS for row in marked if fault in row.title} == set().union(*seeds)
        assert not any("no impact" in row.cells[column].text for row in marked)
        assert ("not tested" in worst_cell(table, column).text) == any(seeds)

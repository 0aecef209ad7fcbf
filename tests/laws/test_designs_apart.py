"""No number of a comparison is a mean over different designs, unless they are pooled.

Each made-up design has latencies of its own order of magnitude, so a number tells which runs it came from.
"""

from itertools import count, product
from random import Random
from statistics import median

import pytest
from msgspec.structs import replace
from support.command import splitbrain, write
from support.stores.compared_runs import PLAN, stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.pipeline.documents import document_of
from splitbrain.experiments.pipeline.side_pages import sides_of_group
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.sheets import design_columns
from splitbrain.experiments.views.notebook.design_frame import design_frame
from splitbrain.experiments.views.report.comparison_page import columns_of

P50 = "latency_p50_ms"
SEEDS = (1, 2, 3)
CHOICES = {
    "experiment": ("shop", "bank"),
    "variant": ("x", "y", "z"),
    "fabric": ("sim", "ray"),
    "matrix": ({"cluster.nodes": 3}, {"cluster.nodes": 5}),
    "system": tuple(replace(PLAN.system, settings=PLAN.system.settings | {"batch": size}) for size in (1, 9)),
}


def design(level_ms, **more):
    return [stored(seed, {P50: level_ms * (1 + seed / 100)}, **more) for seed in SEEDS]


def drawn_sides(seed):
    """Two or three sides, and the runs of each design. Each design is the only one of its group."""
    luck, numbers = Random(seed), count()
    varied = luck.sample(list(CHOICES), 2)
    points = [dict(zip(varied, values, strict=True)) for values in product(*map(CHOICES.get, varied))]
    sides, designs = [], []
    for name in ("old", "new", "newer")[: luck.choice((2, 2, 3))]:
        runs = []
        for point in luck.sample(points, luck.choice((1, 2, 3))):
            number = next(numbers)
            designs.append(design(7**number, group=f"g{number}", **point))
            runs += designs[-1]
        sides.append(Runs(name, runs))
    return sides, designs


def numbers_of(comparison):
    document, table = document_of(comparison), design_table(comparison)
    numbers = [row["values"][P50] for row in document["table"]["rows"]]
    for part in (document, *document["points"]):
        numbers += [row[letter] for row in part.get("metrics", ()) for letter in "ab"]
    (exported,) = (column for column in design_columns(table, for_sheet=True) if column.name == P50)
    return [*numbers, *design_frame(table)[P50], *exported.values]


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("seed", range(60))
def test_each_number_is_the_median_of_one_design(seed):
    sides, designs = drawn_sides(seed)
    comparison = compare_sides(sides, metrics=[P50], with_shift=False)
    medians = {median(run.summary.metrics[P50] for run in runs) for runs in designs}
    assert set(numbers_of(comparison)) <= medians

    design_of_run = {run.origin.run: index for index, runs in enumerate(designs) for run in runs}
    counted_together = [side.runs for part in comparison.parts for side in part.sides]
    counted_together += [[run.origin.run for run in row.runs] for row in design_table(comparison).rows]
    counted_together += [[run.origin.run for run in column.runs] for column in columns_of(sides, comparison)]
    assert all(len({design_of_run[run] for run in runs}) == 1 for runs in counted_together)


@pytest.mark.parametrize("seed", range(20))
def test_the_page_of_a_tag_has_a_side_for_each_design(seed):
    (side, *_), designs = drawn_sides(seed)
    design_ids = [{run.origin.run for run in runs} for runs in designs]
    assert all({run.origin.run for run in runs} in design_ids for _, runs in sides_of_group(side.runs, ()))


def test_show_keeps_a_tag_s_runs_from_before_and_after_a_change_apart(tmp_path):
    text = "{name: disk, system: raft, workload: {register: {rate: 20/s}}, duration: 3s, cluster: {nodes: 3}}"
    for fsync in ("1ms", "30ms"):
        splitbrain("run", write(tmp_path, text), "--set", f"cluster.fsync={fsync}", store=tmp_path / "runs")
        splitbrain("tag", "@last-group", "main", store=tmp_path / "runs")
    rows = splitbrain("show", "main", "--json", store=tmp_path / "runs").document["verdict"]["table"]["rows"]
    assert [row["title"] for row in rows] == ["fsync=1ms", "fsync=30ms"]


def unshared():
    return [Runs("old", design(1, variant="x") + design(100, variant="y")), Runs("new", design(10, variant="z"))]


def test_designs_without_a_shared_variant_are_a_side_each_unless_they_are_pooled():
    assert [side.title for side in compare_sides(unshared(), with_shift=False).sides] == ["x", "y", "new"]
    (row,) = compare_sides(unshared(), with_shift=False, pooled=True).shown
    assert row.ratio == pytest.approx(1)


def test_a_gate_needs_a_baseline_of_one_design():
    with pytest.raises(BadRequest, match=r"the baseline old has several designs.*--pool"):
        gate_of(compare_sides(unshared(), with_shift=False), "worse")
    assert gate_of(compare_sides(unshared()[::-1], with_shift=False), "worse").outcome == "failed"


def test_a_variant_without_a_partner_is_left_out_of_the_row_and_of_what_differs():
    old = design(1, variant="x") + design(100, variant="y", duration_ns=PLAN.duration_ns * 2)
    comparison = compare_sides([Runs("old", old), Runs("new", design(1, variant="x"))], with_shift=False)
    assert set(numbers_of(comparison)) == {1.02}
    assert (comparison.differs, comparison.names.settings) == ((), ())
    assert comparison.unpartnered == ("y of old",)
    assert not gate_of(comparison, "worse").ok

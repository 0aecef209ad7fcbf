"""A tag names its design in a table of several experiments too."""

from msgspec.structs import replace
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.designs.screen import table_document
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.compare.sides.split import split_runs
from splitbrain.experiments.results.store.marks import tag


def test_a_tag_follows_the_experiment_except_in_the_json(tmp_path):
    runs = [stored(metrics={"availability": 1}, experiment=name, group=f"g{name}") for name in ("x", "y", "z")]
    runs[1] = replace(runs[1], path=tmp_path)
    tag(tmp_path, add=["ship"])
    comparison = compare_sides(split_runs(runs), with_shift=False)
    assert [row.title for row in design_table(comparison).rows] == ["x", "y (ship)", "z"]
    assert [row["title"] for row in table_document(comparison)["rows"]] == ["x", "y", "z"]

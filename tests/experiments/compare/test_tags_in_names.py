"""A side has one name in all data. Only a screen appends its tag."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.compare.sides.split import split_runs
from splitbrain.experiments.pipeline.designs import design_screen
from splitbrain.experiments.pipeline.documents import table_document
from splitbrain.experiments.results.store.marks import tag
from splitbrain.experiments.views.exporters.sheets import design_columns
from splitbrain.experiments.views.notebook.design_frame import design_frame

NAMES = ["x", "y", "z"]


@pytest.fixture
def comparison(tmp_path):
    runs = [stored(metrics={"latency_p99_ms": ord(name)}, experiment=name, group=f"g{name}") for name in NAMES]
    runs[1] = replace(runs[1], path=tmp_path)
    tag(tmp_path, add=["ship"])
    return compare_sides(split_runs(runs), with_shift=False)


def test_a_screen_appends_the_tag(comparison):
    assert [side.title for side in comparison.sides] == ["x", "y (ship)", "z"]
    assert any(line.plain.startswith("y (ship) ") for line in design_screen(design_table(comparison)).table_lines(80))


def test_the_json_and_an_export_have_the_name_alone(comparison):
    assert [row["title"] for row in table_document(comparison)["rows"]] == NAMES
    assert design_columns(design_table(comparison), for_sheet=True)[0].values == NAMES


@pytest.mark.costly
def test_a_data_frame_has_the_name_alone(comparison):
    pytest.importorskip("pandas")
    assert list(design_frame(design_table(comparison))["design"]) == NAMES

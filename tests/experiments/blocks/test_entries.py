"""The entries of a block for losses that a design lacks."""

from support.stores.made_harms import grave, result, run

from splitbrain.experiments.results.harms.cells.design_cell import whole
from splitbrain.experiments.views.blocks.cluster import BlockCell, loss_groups


def test_a_design_without_a_loss_shows_0_only_if_its_runs_would_show_one():
    lost = result(grave("lost", count=7, item="record"))
    without_log = run()
    without_log.plan.record = "history"
    others = [whole([run()]), whole([run(checks_losses=False)]), whole([without_log]), None]
    cells = [BlockCell(lost), *map(BlockCell, others), BlockCell(result(), usual=lost)]
    (group,) = loss_groups(cells)
    texts = [entry.text for entry in group.columns[0].entries]
    assert texts == ["7", "0", "not checked", "not checked", "-", "as without faults"]

"""The blocks of many designs follow the rows of their table."""

from msgspec.structs import replace
from support.stores.compared_runs import PLAN, stored
from support.stores.made_harms import EVERYONE

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.pipeline.designs import harms_by_period
from splitbrain.experiments.results.store.harms import VERSION, Impact


def design(fsync_ms):
    cluster = replace(PLAN.cluster, fsync_ns=fsync_ms * 1_000_000)
    impact = Impact(users=EVERYONE, version=VERSION)
    return Runs(str(fsync_ms), [stored(metrics={"availability": 1}, cluster=cluster, impact=impact)])


def test_rows_in_another_order_get_the_cells_of_their_own_runs():
    table = design_table(compare_sides([design(1), design(5), design(20)], with_shift=False))
    (harms,) = harms_by_period(table.with_rows([2, 0, 1]))
    plans = [runs[0].plan for runs in harms.table.runs]
    assert [plan.cluster.fsync_ns // 1_000_000 for plan in plans] == [20, 1, 5]

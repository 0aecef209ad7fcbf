"""The charts by design have whole names, true places, and no line between designs."""

import re

from msgspec.structs import replace
from support.stores.compared_runs import PLAN, stored
from support.stores.made_harms import EVERYONE

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.results.store.harms import VERSION, Impact
from splitbrain.experiments.views.report.design_charts import design_charts

P99 = "latency_p99_ms"
LONG_NAME = "a name that is longer than any label of an axis, and than any value of a setting"


def design(name, p99_ms, *, fsync_ms, nodes):
    cluster = replace(PLAN.cluster, fsync_ns=fsync_ms * 1_000_000, regions=("lan",) * nodes)
    impact = Impact(users=EVERYONE, harms=(), version=VERSION)
    return Runs(name, [stored(metrics={"availability": 1, P99: p99_ms}, cluster=cluster, impact=impact)])


def test_named_designs_lie_on_the_lines_of_their_settings_and_get_a_row_each():
    sides = [
        design("main", 200, fsync_ms=1, nodes=3),
        design(LONG_NAME, 400, fsync_ms=5, nodes=3),
        design("ship", 100, fsync_ms=1, nodes=5),
    ]
    page = design_charts(design_table(compare_sides(sides, metrics=[P99], with_shift=False)), {})
    assert sorted(re.findall(r">By (\w+)<", page)) == ["design", "fsync", "nodes"]
    chart = page.partition('aria-label="p99 against design"')[2]
    assert re.findall('"row-name">(.*?)<', chart) == ["main", LONG_NAME, "ship"]
    assert re.findall('"row-value">(.*?)<', chart) == ["200 ms", "400 ms", "100 ms"]
    assert re.findall('cx="(.*?)%"', chart) == ["50.00", "100.00", "25.00"]
    assert "trend" not in chart

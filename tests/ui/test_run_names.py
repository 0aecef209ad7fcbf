"""A row of Runs says the settings that tell it from the others, also those that have no column."""

import re

from msgspec.structs import replace
from support.command import splitbrain
from support.stores.made_store import PLAIN, make_run

from splitbrain.experiments.define.plan import PartPlan


def test_settings_without_a_column_stand_below_the_name(tmp_path, client_of):
    for number, (r, w) in enumerate([(1, 1), (1, 3), (3, 3)]):
        make_run(tmp_path, number, system=PartPlan(name="dynamo", settings={"n": 3, "r": r, "w": w}))
    client = client_of(tmp_path)

    def remarks(query):
        return re.findall('class="remark" title="(.=.*?)"', client.get(f"/?by=run{query}").text)

    assert remarks("&setting=system.dynamo.r") == ["r=3 w=3", "r=1 w=3", "r=1 w=1"]
    assert remarks("") == []


def test_a_variant_says_where_it_departs_from_the_usual_settings(tmp_path, client_of):
    designs = [("a", 1, 1, 1), ("a", 2, 1, 1), ("a", 1, 2, 1), ("a", 1, 1, 2), ("b", 3, 1, 1)]
    for number, (variant, r, w, fsync_ms) in enumerate(designs):
        system = PartPlan(name="dynamo", settings={"n": 3, "r": r, "w": w})
        cluster = replace(PLAIN.cluster, fsync_ns=fsync_ms * 1_000_000)
        make_run(tmp_path, number, variant=variant, system=system, cluster=cluster)
    page = client_of(tmp_path).get("/?by=run&setting=").text
    assert re.findall('class="remark" title="(.*?)"', page) == ["r=3", "fsync=2ms", "w=2", "r=2", "usual settings"]
    assert "unless a row says otherwise: fsync=1ms r=1 w=1" in page
    assert "made-up b r=3" in splitbrain("list", store=tmp_path).out

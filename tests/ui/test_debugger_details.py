"""The debugger's numbers, and a double click on a move."""

import re

import pytest
import yaml
from support.debugging import RAFT, written

pytestmark = pytest.mark.slow

UNMET = """
name: unmet
cluster: {nodes: 1}
system: raft
workload: {register: {rate: 37/s, timeout: 100ms}}
duration: 2s
warm_up: 500ms
chaos: [{at: 1s, for: 300ms, crash: {nodes: n1}}]
expect: [availability > 99%]
"""
IDLE = "#debugger[aria-busy=false]"


def test_an_unmet_expectation_has_its_value_in_the_unit_of_its_metric(visit, tmp_path):
    written(tmp_path / "found", yaml.safe_load(UNMET))
    page = visit(tmp_path, "/debug?file=found/target.yaml")
    page.wait_for_selector(IDLE)
    assert re.search(r"it was \d\d(\.\d\d?)?%", page.text_content(".step-checks"))


def test_a_double_click_drops_one_message(visit, tmp_path):
    written(tmp_path / "found", RAFT)
    page = visit(tmp_path, "/debug?file=found/target.yaml")
    for name in ("Play from the start", "Fire election on n1"):
        page.get_by_role("button", name=name).click()
        page.wait_for_selector(IDLE)
    drops = page.get_by_role("button", name="Drop")
    under_way = drops.count()
    drops.first.dblclick()
    page.wait_for_selector(IDLE)
    assert (drops.count(), page.text_content(".step-alert")) == (under_way - 1, "")

"""The page of a group with a decision, in the UI."""

import re

import pytest
from support.command import splitbrain, write

FILE = """\
name: quorums
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {dynamo: {n: 3, w: 1}}
matrix: {system.dynamo.r: [1, 2, 3]}
workload: {register: {rate: 40/s, keys: 1}}
duration: 2s
expect: [latency_mean_ms < 20ms, stale_reads_share < 90%]
"""


@pytest.mark.slow
def test_the_page_of_a_group_begins_with_the_decision_and_prints_it_on_one_sheet(visit, tmp_path):
    store = tmp_path / "runs"
    group = splitbrain("run", write(tmp_path, FILE), "--json", store=store).document["group"]
    page = visit(store, f"/group?id={group}")
    assert page.locator("main h2").first.inner_text() == "1 of 3 designs meets the expectations: r=1."
    assert page.locator("main > section").first.get_attribute("id") == "budgets"
    page.get_by_role("combobox", name="Horizontal").select_option(label="stale reads")
    assert page.locator(".shown-pair > svg").get_attribute("aria-label") == "mean latency against stale reads"
    page.evaluate("document.querySelectorAll('main > section, .toast').forEach(element => element.remove())")
    assert len(re.findall(rb"/Type /Page\b", page.pdf(format="Letter"))) == 1

"""A page marks the grave cells, lists a run's periods, and opens every place."""

import re

import pytest
from support.command import splitbrain, write
from support.stores.made_harms import grave
from support.stores.made_periods import Fault, cut, failed, made, scenarios_of, stale, taking

from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.scenarios import with_chart_series
from splitbrain.experiments.results.opening import find_group
from splitbrain.experiments.views.report import harms_view
from splitbrain.experiments.views.report.harms_view import harm_list

PLACES = """
name: places
cluster: {regions: {us-east-1: 1, us-east-2: 1, us-west-2: 1}}
system: {dynamo: {n: 3, r: 1, w: 1}}
workload: {register: {rate: 30/s, timeout: 500ms}}
duration: 4s
warm_up: 1s
scenarios: {calm: [], crash: {places: regions, chaos: [{at: 2s, crash: {nodes: $place}, for: 1s}]}}
"""


def test_a_loss_or_a_failed_check_makes_a_cell_red():
    check = grave("check", check="linearizable")
    failures = {
        "crash": [cut(failed(5, 15)), cut(failed(5, 6))],
        "power": [cut().having(grave("lost", count=3)), cut()],
        "jump": [cut(), cut()],
    }
    table = scenarios_of(failures, calm=[made(), made().having(usual_harms=(check,))])
    rows = re.findall(r'<tr><th scope="row">(.*?)</th>(.*?)</tr>', harms_view.drawn(table))
    assert {title: re.findall(r'<td(?: class="(\w+)")?', cells) for title, cells in rows} == {
        "without a fault": ["", "grave"],
        "crash": ["", ""],
        "power": ["grave", "unharmed"],
        "jump": ["unharmed", "unharmed"],
    }
    assert harms_view.drawn(table).count("linearizable") == 1


def test_under_a_chart_stand_the_two_worst_facts_and_the_rest_is_in_the_tooltip():
    run = cut(failed(5, 7), stale(7, 10, wait_ms=90), taking(90, 7, 10, who="write")).having(grave("lost", count=3))
    table = with_chart_series(scenarios_of({"crash": [run]}))
    _, (tooltip, caption) = re.findall(r'<div class="phrases" title="(.*?)">(.*?)</div>', harms_view.drawn(table))
    assert re.findall(r">([^<]+)</span>", caption) == ["3 writes lost", "outage for 2.1 s"]
    assert tooltip == ("3 writes lost; outage for 2.1 s (200 failed); latency 90 ms; all reads stale for 3 s (150)")


def test_the_list_of_a_run_has_every_period_in_order_of_time():
    design = made([Fault("kill", 12, 14), Fault("cut", 4.5, 6.5)], [failed(12, 14), failed(4.5, 5.5)])
    listed = harm_list(shown_periods({"": [design.having(grave("lost", count=3)).run]}))
    rows = dict(re.findall('<th scope="row">(.*?)</th>(.*?)</tr>', listed))
    assert [title.partition(":")[0] for title in rows] == ["0-4.5 s", "4.5-6.5 s", "12-14 s", "14-20 s", "at the end"]
    assert "outage for 1 s (100 failed)" in rows["4.5-6.5 s: cut"]
    assert "outage for all 2 s (200 failed)" in rows["12-14 s: kill"]
    assert "3 writes lost" in rows["at the end"]


@pytest.mark.slow
def test_each_run_of_a_table_is_opened_by_some_cell(tmp_path):
    ran = splitbrain("run", write(tmp_path, PLACES), store=tmp_path / "runs")
    assert splitbrain("report", "@last-group", "-o", tmp_path / "page.html", store=tmp_path / "runs").code == 0, ran
    html = (tmp_path / "page.html").read_text()
    panels = dict(re.findall(r'id="(cell-\w+)" class="cell" data-runs="(\w+)"', html))
    opened = {panels[anchor] for anchor in re.findall(r'<button type="button" value="(cell-\w+)"', html)}
    assert opened == {run.origin.run for run in find_group(tmp_path / "runs", "@last-group")}
    assert len(opened) > 2

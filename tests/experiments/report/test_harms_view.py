"""A page marks the grave cells, lists a run's harms with their times, and opens every place."""

import re

from support.command import splitbrain, write
from support.stores import made_harms as made

from splitbrain.experiments.results.store import find_group
from splitbrain.experiments.views.report import harms_view
from splitbrain.experiments.views.report.harm_list import harm_list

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
    check = made.grave("check", check="linearizable")
    failures = {
        "crash": [made.result(made.harm(seconds=10)), made.result(made.harm(seconds=1))],
        "power": [made.result(made.grave("lost", count=3)), made.result()],
        "jump": [made.result(), made.result()],
    }
    table = made.table(failures, usual=[made.run(), made.run(usual_harms=(check,))])
    rows = re.findall(r'<tr><th scope="row">(.*?)</th>(.*?)</tr>', harms_view.drawn(table))
    assert {title: re.findall(r'<td(?: class="(\w+)")?', cells) for title, cells in rows} == {
        "without a fault": ["", "grave"],
        "crash": ["", ""],
        "power": ["grave", "unharmed"],
        "jump": ["unharmed", "unharmed"],
    }
    assert harms_view.drawn(table).count("linearizable") == 1


def test_the_list_of_a_run_has_every_harm_in_order_of_time():
    harms = [made.harm(spans_ms=((begin_ms, begin_ms + 2_000),)) for begin_ms in (20_000, 4_500, 12_000)]
    listed = harm_list(made.run(made.grave("lost", count=3), *harms, made.failover(1.25)))
    times = ["4.5 to 6.5 s", "7 to 8.25 s", "12 to 14 s", "20 to 22 s", "at the end"]
    assert re.findall('<th scope="row">(.*?)</th>', listed) == times
    assert harm_list(made.run()) is None


def test_each_run_of_a_table_is_opened_by_some_cell(tmp_path):
    ran = splitbrain("run", write(tmp_path, PLACES), store=tmp_path / "runs")
    assert splitbrain("report", "@last-group", "-o", tmp_path / "page.html", store=tmp_path / "runs").code == 0, ran
    html = (tmp_path / "page.html").read_text()
    panels = dict(re.findall(r'id="(cell-\w+)" class="cell" data-runs="(\w+)"', html))
    opened = {panels[anchor] for anchor in re.findall(r'<button type="button" value="(cell-\w+)"', html)}
    assert opened == {run.origin.run for run in find_group(tmp_path / "runs", "@last-group")}
    assert len(opened) > 2

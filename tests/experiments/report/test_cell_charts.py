"""The areas that a page paints are the shares that SQL counts in the history."""

import json
import re

import numpy as np
import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from support.command import splitbrain, write
from support.laws.history_sql import History
from support.stores.chart_areas import cell_charts, heights

from splitbrain.experiments.pipeline.run_pages import scene_of, strips_in
from splitbrain.experiments.pipeline.scenarios import harm_table, with_chart_series
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.results.survival.builder import table_of
from splitbrain.experiments.views.report import harms_view
from splitbrain.experiments.views.report.harm_areas import LEAST_HEIGHT

BEGIN_MS, END_MS = 2_000, 8_000
BASE = {
    "name": "drawn",
    "cluster": {"regions": {"us-east-1": 1, "us-east-2": 1, "us-west-2": 1}},
    "system": "raft",
    "workload": {
        "register": {"rate": "80/s", "clients": 150, "timeout": "400ms", "mix": {"read": "50%", "write": "50%"}}
    },
    "warm_up": f"{BEGIN_MS}ms",
    "duration": f"{END_MS}ms",
}
DYNAMO = {"dynamo": {"n": 3, "r": 1, "w": 1}}
CUT, PAUSE = {"partition": {"isolate": "us-west-2", "clients": True}}, {"pause": {"nodes": "all"}}
PICKY = """
from splitbrain.nodes import Refused, Service

class Picky(Service):
    def start(self):
        self.count = 0

    async def on_job(self, key, value):
        self.count += 1
        if self.count % 5 < 2:
            raise Refused("sold out")
"""
SHARES = """
    SELECT floor((due_ms - $begin_ms) / $step_ms)::INT AS step,
           avg((NOT answered)::INT), avg(is_refused::INT), avg(is_stale::INT)
    FROM requests WHERE due_ms >= $begin_ms AND ($users = [] OR list_contains($users, users)) GROUP BY step"""


def page_of(folder, experiment):
    ran = splitbrain("run", write(folder, json.dumps(experiment)), "--jobs", "1", store=folder)
    assert splitbrain("report", "@last-group", "-o", folder / "page.html", store=folder).code == 0, ran
    return (folder / "page.html").read_text()


def column_of(folder, experiment):
    """The table of a design whose schedule is its only scenario."""
    settings = {key: value for key, value in experiment.items() if key != "chaos"}
    scenarios = {"steps": experiment.get("chaos", [])}
    splitbrain("run", write(folder, json.dumps(settings | {"scenarios": scenarios})), store=folder)
    run = find_run(folder, "@last")
    return harms_view.drawn(with_chart_series(harm_table(table_of({"": [Run(run.plan, run.summary)]}))))


def history_of(folder):
    return History(find_run(folder, "@last").path, BEGIN_MS, END_MS, sets=[])


def check_chart(chart, history, users=()):
    """Returns: for each step with requests, whether the chart draws it."""
    step_ms, is_drawn = (END_MS - BEGIN_MS) / len(chart["fine"]), {}
    for step, *shares in history.rows(SHARES, begin_ms=BEGIN_MS, step_ms=step_ms, users=list(users)):
        drawn = {layer: values[step] for layer, values in chart.items() if values[step]}
        is_drawn[step] = bool(drawn)
        raised = LEAST_HEIGHT * list(drawn.values()).count(LEAST_HEIGHT)
        for layer, share in zip(("failed", "refused", "stale"), shares, strict=True) if drawn else ():
            assert (layer in drawn) == (share > 0)
            assert drawn.get(layer, 0) == pytest.approx(100 * share, abs=1.5 + raised)
    return is_drawn


def check_charts(folder, column):
    """Each request is drawn in some row of the table, and in its users' strip."""
    history = history_of(folder)
    rows = [check_chart(chart, history) for charts in cell_charts(column).values() for chart in charts]
    assert all(any(row[step] for row in rows) for step in rows[0])
    with opened(find_run(folder, "@last")) as source:
        strips, areas = strips_in(source), dict(scene_of(source)["strips"])
    everyone = [" ".join(group) for group in strips.evidence.facts.users]
    assert sorted(index for indexes in strips.users.values() for index in indexes) == list(range(len(everyone)))
    for title, indexes in strips.users.items():
        assert all(check_chart(heights(areas[title]), history, [everyone[index] for index in indexes]).values())


@pytest.mark.costly
@settings(max_examples=max(3, settings().max_examples // 10))
@given(
    system=st.sampled_from(["raft", DYNAMO]),
    faults=st.lists(st.sampled_from([CUT, PAUSE, {"crash": {"nodes": "n1"}}]), max_size=2),
    seed=st.integers(1, 1_000),
)
@example(system=DYNAMO, faults=[CUT, PAUSE], seed=1)
def test_cells_and_strips_agree_with_sql(tmp_path_factory, system, faults, seed):
    folder = tmp_path_factory.mktemp("charts")
    chaos = [{"at": f"{4 + 2 * index}s", "for": "1s", **fault} for index, fault in enumerate(faults)]
    check_charts(folder, column_of(folder, BASE | {"system": system, "chaos": chaos, "seed": seed}))


def test_refusals_are_drawn(tmp_path):
    (tmp_path / "picky.py").write_text(PICKY)
    experiment = {key: BASE[key] for key in ("name", "warm_up", "duration")} | {
        "services": {"web": {"nodes": 1, "use": "picky.py:Picky"}},
        "workload": {"calls": {"rate": "100/s", "mix": {"job": "100%"}}},
    }
    column = column_of(tmp_path, experiment)
    check_charts(tmp_path, column)
    assert cell_charts(column)["without a fault"][0]["refused"].mean() == pytest.approx(40, abs=2)


@pytest.mark.slow
def test_a_closed_loop_draws_the_answers_that_it_lacks(tmp_path):
    closed = {"workload": {"register": {"clients": 6, "timeout": "5s"}}, "chaos": [{"at": "4s", "for": "2s", **PAUSE}]}
    (usual,), (paused,) = filter(
        None,
        cell_charts(column_of(tmp_path, BASE | closed | {"system": DYNAMO})).values(),
    )
    ((before, after),) = history_of(tmp_path).rows(
        """SELECT count(*) FILTER (ended_ms < 4000), count(*) FILTER (ended_ms >= 4000)
           FROM requests WHERE answered AND ended_ms BETWEEN 2000 AND 8000"""
    )
    assert "throughput" not in usual
    assert paused["throughput"].mean() == pytest.approx(100 * (2 * before - after) / (3 * before), abs=2)


@pytest.mark.costly
def test_the_row_of_a_scenario_has_neither_the_harm_nor_the_mark_of_another(tmp_path):
    scenarios = {
        "delay": [{"at": "3s", "for": "1s", "delay": {"nodes": "n1", "time": "1ms"}}],
        "pause": [{"at": "6s", "for": "1s", **PAUSE}],
    }
    page = page_of(tmp_path, BASE | {"scenarios": scenarios})
    have_failures = [["failed" in chart for chart in charts] for charts in cell_charts(page).values() if charts]
    assert have_failures == [[False], [False], [True]]
    table = re.search('(?s)<table class="harms".*?</table>', page)[0]
    marks = np.array(re.findall('<i style="left:(.*?)%;width:(.*?)%', table), float)
    assert BEGIN_MS + marks[:, 0] / 100 * (END_MS - BEGIN_MS) == pytest.approx([3_000, 6_000], abs=10)


@pytest.mark.slow
def test_the_page_of_the_standard_failures_counts_all_runs_and_labels_longer_ones(tmp_path):
    small = {"cluster": {"nodes": 3}, "workload": {"register": {"rate": "10/s"}}, "scenarios": "common"}
    page = page_of(tmp_path, BASE | small)
    runs = len(list(tmp_path.rglob("history.parquet")))
    assert f"{runs} of {runs} runs ok" in page
    assert "own scale" in page

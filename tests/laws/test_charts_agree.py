"""The pages' charts of latency and throughput agree with SQL over the history, and with the cells of the table."""

import json
import re
from itertools import pairwise
from math import isfinite

import duckdb
import numpy as np
import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from support.command import splitbrain, write

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import Group, Requests
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import tables
from splitbrain.experiments.views.report.waits import waits_of

FAULTS = [{"pause": {"nodes": ["n1", "n2"]}}, {"crash": {"nodes": "n1"}}, {"partition": {"isolate": "n2"}}]
LOOPS = [{"rate": "60/s", "clients": 150}, {"clients": 3}]  # enough clients, so the history has every request
BASE = {
    "name": "drawn",
    "cluster": {"regions": {"us-east-1": 2, "eu-west-1": 1}},
    "duration": "4s",
    "warm_up": "1s",
    "repeat": 2,
}
WAITS = """
    CREATE OR REPLACE TABLE waits AS
    SELECT region, function, intended_ns, answered, outcome,
           if(answered, (return_ns - intended_ns) / 1e6, 'inf'::DOUBLE) AS ms
    FROM read_parquet(?) WHERE intended_ns < 4e9
"""
LINES = """
    SELECT intended_ns // $1, count_if(answered) * 1e9 / $1, count_if(NOT answered) * 1e9 / $1,
           quantile_disc(ms, 0.5), quantile_disc(ms, 0.99)
    FROM waits WHERE $2 IN ('', region) AND $3 IN ('', function) GROUP BY 1
"""
OUTCOMES = """
    SELECT intended_ns // $1, count(*) * 1e9 / $1 FROM waits
    WHERE if(outcome = 'ok' AND NOT answered, 'info', outcome) = $2 GROUP BY 1
"""
MEASURED = "SELECT list(ms ORDER BY ms) FROM waits WHERE intended_ns >= 1e9 AND ? IN ('all', function)"


def data_of(html, name):
    return json.loads(re.search(f'id="data-{name}"[^>]*>(.*?)</script>', html)[1])


def assert_drawn(drawn, expected):
    assert [value and float(value) for value in drawn] == [value and pytest.approx(value, 1e-3) for value in expected]


def assert_lines(sql, width_ns, lines, region="", function=""):
    expected = {step: values for step, *values in sql.execute(LINES, [width_ns, region, function]).fetchall()}
    for step, drawn in enumerate(zip(*(lines[name] for name in ("answered", "errors", "p50", "p99")), strict=True)):
        assert_drawn(drawn, expected.pop(step, [0, 0, None, None]))
    assert not expected


def assert_run_page(sql, drawn):
    for level in drawn["levels"]:
        assert_lines(sql, level["width"], level)
        for outcome in ("ok", "fail", "info"):
            rates = dict(sql.execute(OUTCOMES, [level["width"], outcome]).fetchall())
            assert_drawn(level[outcome], [rates.get(step, 0) for step in range(level["count"])])
    assert_drawn(drawn["dots"]["waits"], sql.execute("SELECT list(ms ORDER BY ms) FROM waits").fetchone()[0])
    assert drawn["curves"]
    for curve in drawn["curves"]:
        (waits_ms,) = sql.execute(MEASURED, [curve["name"]]).fetchone()
        assert_curve(curve, waits_ms)


def assert_curve(curve, waits_ms):
    """Each point is a request, and one is the slowest that was answered."""
    values, shares = zip(*curve["points"], strict=True)
    assert curve["count"] == len(waits_ms)
    assert_drawn(values, (waits_ms[-round(share * len(waits_ms))] for share in shares))
    slowest_drawn = max(filter(isfinite, map(float, values)), default=None)
    assert_drawn([slowest_drawn], [max(filter(isfinite, waits_ms), default=None)])


@pytest.mark.costly
@settings(max_examples=max(2, settings().max_examples // 20))  # each one runs an experiment
@given(st.sampled_from(["raft", "dynamo"]), st.sampled_from(LOOPS), st.sampled_from(FAULTS), st.integers(1, 1000))
@example("dynamo", LOOPS[1], FAULTS[0], 1)
def test_the_charts_of_a_group_and_of_its_runs_agree_with_sql(tmp_path_factory, system, loop, fault, seed):
    folder = tmp_path_factory.mktemp("charts")
    workload, chaos = {"register": loop | {"timeout": "500ms"}}, [{"at": "2s", "for": "1s", **fault}]
    experiment = BASE | {"system": system, "workload": workload, "chaos": chaos, "seed": seed}
    splitbrain("run", write(folder, json.dumps(experiment)), store=folder)
    splitbrain("report", "@last-group", "--out", folder / "page.html", store=folder)
    html, runs, measured = (folder / "page.html").read_text(), find_runs(folder, "@last-group"), []
    overlay, (curve,) = data_of(html, "overlay"), data_of(html, "curves")
    with duckdb.connect() as sql:
        for run, timeline in zip(runs, overlay["sets"][0]["variants"][0]["runs"], strict=True):
            sql.execute(WAITS, [str(run.path / tables.HISTORY)])
            assert_run_page(sql, data_of(html.partition(f'data-page="run-{run.origin.run}"')[2], "run"))
            for part in ({"lines": timeline["lines"]}, *timeline["parts"]):
                assert_lines(sql, overlay["width"], **part)
            measured += sql.execute(MEASURED, ["all"]).fetchone()
    assert_curve(curve, sorted(wait_ms for waits_ms in measured for wait_ms in waits_ms))


@pytest.mark.costly
@pytest.mark.parametrize("repeat", [1, 2])
def test_the_page_says_whose_reads_were_stale_as_the_terminal_does(tmp_path, repeat):
    chaos = [{"at": "3s", "partition": {"isolate": "n3"}}]
    more = {"system": {"dynamo": {"r": 1, "w": 1}}, "workload": {"register": LOOPS[0] | {"keys": 3}}, "chaos": chaos}
    ran = splitbrain("run", write(tmp_path, json.dumps(BASE | more | {"repeat": repeat})), store=tmp_path)
    splitbrain("report", "@last-group", "--out", tmp_path / "page.html", store=tmp_path)
    periods = re.search('(?s)<table class="harms periods".*?</table>', (tmp_path / "page.html").read_text())[0]
    phrases = re.findall(r"[\d.]+% of reads stale[^(]*\(\d+\)|stale reads[^(\n]*%[^(]*\(\d+\)", ran.out)
    assert phrases, ran.out
    assert all(" ".join(phrase.split()) in periods for phrase in phrases), ran.out


def table_of(groups, step_ns=1):
    """A closed loop of 100 ns. A group is a list of (due_ns, wait_ns, size, whether answered)."""
    requests = {}
    for region, rows in enumerate(groups):
        due_ns, waits_ns, sizes, answered = map(np.array, zip(*sorted(rows), strict=True))
        requests[Group(str(region), "w", "f")] = Requests(
            due_ns, due_ns + waits_ns, sizes, answered, answered, 0 * sizes, 1 - answered, np.full(len(sizes), "")
        )
    return Table(Span(0, 100), [], requests, ["w"], step_ns)


ROWS = st.lists(st.tuples(st.integers(0, 99), st.integers(1, 50), st.integers(1, 90), st.booleans()), min_size=1)


@given(st.lists(ROWS, min_size=1, max_size=3), st.sets(st.integers(0, 100), min_size=1).map(sorted))
def test_each_step_has_the_values_of_its_cell(groups, edges_ns):
    table = table_of(groups)
    waits = waits_of(table, table.groups(), edges_ns)
    cells = [table.cell(table.groups(), [Span(*step)]) for step in pairwise(edges_ns)]
    assert waits.percentile_ms(500) == [cell.wait_p50_ms for cell in cells]
    assert waits.percentile_ms(990) == [cell.wait_p99_ms for cell in cells]
    assert waits.per_second(waits.answered).tolist() == [cell.throughput_ops_s for cell in cells]


def test_a_steady_load_stays_steady_where_due_times_are_rounded():
    table = table_of([[(due_ns, 1, 4, True) for due_ns in range(0, 100, 4)]], step_ns=4)
    waits = waits_of(table, table.groups(), range(0, 101, 10))
    assert set(waits.per_second(waits.answered)) == {1e9}

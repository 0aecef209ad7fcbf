"""The terminal, the page and the dashboard show the same results, and they agree with SQL over the history."""

import json
import math
import re
from html import unescape

import duckdb
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.command import has_words, splitbrain, write
from support.outside.grafana_view import results_of

from splitbrain.experiments.cli.prometheus import series
from splitbrain.experiments.compare.sides.pairing import by_point
from splitbrain.experiments.measure.metric_titles import short_value
from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.pipeline.scenarios import harm_table
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.meters.families import SERVED_FAMILY
from splitbrain.experiments.results.opening import find_group, find_runs
from splitbrain.experiments.results.store import tables
from splitbrain.experiments.results.store.users import load_table
from splitbrain.experiments.results.survival.fault_variants import shown_survival
from splitbrain.experiments.views.overview.served import pool_title

pytestmark = pytest.mark.costly

EXAMPLES = max(3, settings().max_examples // 10)  # each one runs an experiment
FAULTS = [{"crash": {"nodes": "n1"}}, {"pause": {"nodes": ["n1", "n2"]}}, {"partition": {"isolate": "n2"}}]
OPEN_LOOP = {"rate": "30/s", "clients": 150}  # enough clients to send every request, so the history has them all
CLOSED_LOOP = {"clients": 3}
BASE = {
    "name": "drawn",
    "description": "Is <b>$run</b> [[served]]?",
    "cluster": {"regions": {"us-east-1": 1, "eu-west-1": 1, "us-west-2": 1}},
    "system": "raft",
    "workload": {"register": OPEN_LOOP},
    "duration": "6s",
    "warm_up": "1s",
}
SERVED = """
    SELECT region, function, intended_ns, answered AND coalesce(ended_ns - intended_ns <= 1e9 + median(
        ended_ns - intended_ns) FILTER (answered AND ended_ns <= 2e9) OVER (PARTITION BY region, function), true)
    FROM read_parquet(?)
"""
LATENCIES = """
    SELECT function, quantile_disc((return_ns - intended_ns) / 1e6, $share), count(*) FROM read_parquet($history)
    WHERE answered AND intended_ns >= 1e9 AND intended_ns < 6e9 GROUP BY function
"""
NUMBERS = re.compile('<th scope="row">availability')  # their rows follow the periods of two designs


@st.composite
def schedules(draw):
    return [{"at": "2s", **draw(st.sampled_from(FAULTS)), **draw(st.sampled_from([{"for": "2s"}, {}]))}]


@st.composite
def experiments(draw, loops):
    return BASE | {
        "system": draw(st.sampled_from(["raft", "dynamo"])),
        "workload": {"register": draw(st.sampled_from(loops)) | {"timeout": draw(st.sampled_from(["500ms", "3s"]))}},
        "chaos": draw(schedules()),
        "seed": draw(st.integers(1, 1000)),
    }


EXTRAS = st.fixed_dictionaries(
    {},
    optional={
        "repeat": st.just(2),
        "variants": schedules().map(lambda chaos: {"a": {}, "b": {"chaos": chaos}}),
        "check": st.just(["linearizable"]),
        "expect": st.sampled_from([["availability > 99%"], ["operations > 0"]]),
    },
)


def views_of(folder, experiment):
    """The answer of `run`, the page in HTML, and the dashboard's results."""
    ran = splitbrain("run", write(folder, json.dumps(experiment)), store=folder)
    assert ran.code in (0, 1), ran.err
    splitbrain("report", "@last-group", "--out", folder / "page.html", store=folder)
    splitbrain("grafana", "push", "@last-group", "--out", folder / "grafana", store=folder)
    (dashboard,) = folder.glob("grafana/dashboards/*.json")
    page = re.search("(?s)<main.*?</main>", (folder / "page.html").read_text())[0]
    return ran, page, results_of(json.loads(dashboard.read_text()))


def words_of(html):
    return unescape(re.sub("<[^>]*>|[✓✕]", " ", html)).split()


@settings(max_examples=EXAMPLES)
@given(experiment=experiments([OPEN_LOOP, CLOSED_LOOP]), extras=EXTRAS)
def test_all_views_have_the_same_statements(tmp_path_factory, experiment, extras):
    folder = tmp_path_factory.mktemp("views")
    ran, page, dashboard = views_of(folder, experiment | extras)
    designs = {
        name: [Run(run.plan, run.summary) for run in runs] for name, runs in by_point(find_group(folder, "@last-group"))
    }
    survival = shown_survival([run for runs in designs.values() for run in runs])
    table = harm_table(survival) if survival else shown_periods(designs)
    rows = table.all_rows
    cells = NUMBERS.split(re.search('(?s)<table class="harms[ "].*?</table>', page)[0])[0]
    shown = re.findall("<span[^>]*>(.*?)</span>", cells)
    assert [re.sub(r" \[\d+]$", "", unescape(text)) for text in shown] == [
        one.text for row in rows for cell in row.cells for one in cell.statements
    ]
    assert experiment["description"] in " ".join(words_of(page))
    for statement in (one for row in table.all_rows for cell in row.cells for one in cell.statements):
        assert statement.note in " ".join(words_of(page))
        assert has_words(dashboard, statement.text)
        assert has_words(ran.out, statement.text)


@settings(max_examples=EXAMPLES)
@given(experiment=experiments([OPEN_LOOP]))
def test_the_charts_of_the_dashboard_agree_with_sql(tmp_path_factory, experiment):
    folder = tmp_path_factory.mktemp("charts")
    splitbrain("run", write(folder, json.dumps(experiment)), store=folder)
    (run,) = find_runs(folder, "@last")
    with duckdb.connect() as connection:
        rows = connection.execute(SERVED, [str(run.path / tables.HISTORY)]).fetchall()
    table, step_ns = load_table(run), 200_000_000
    exported = series(run, step_ns).changes
    for pool in table.pools:
        title, members = pool_title(table, pool), {(group.region, group.function) for group in pool.groups}
        graph = dict(exported[SERVED_FAMILY, (("run", run.origin.run), ("users", title))])
        for step in range(table.span.begin_ns // step_ns, table.span.end_ns // step_ns):
            served = [row[3] for row in rows if row[:2] in members and row[2] // step_ns == step]
            share = sum(served) / len(served) if served else math.nan
            assert graph[step + 1][0] == pytest.approx(share, nan_ok=True)


@settings(max_examples=EXAMPLES)
@given(experiment=experiments([OPEN_LOOP, CLOSED_LOOP]))
def test_the_latencies_of_the_page_agree_with_sql(tmp_path_factory, experiment):
    folder = tmp_path_factory.mktemp("waits")
    _, page, _ = views_of(folder, experiment)
    (run,) = find_runs(folder, "@last")
    for percent in (50, 99):
        with duckdb.connect() as connection:
            values = {"share": percent / 100, "history": str(run.path / tables.HISTORY)}
            rows = connection.execute(LATENCIES, values).fetchall()
        assert rows
        for function, latency_ms, count in rows:
            if percent == 50 or count >= 100:
                text = f"latency p{percent}, {function} {short_value('latency_p50_ms', latency_ms)}"
                assert text in " ".join(words_of(page))


def test_an_expectation_between_variants_fails_in_every_view(tmp_path):
    more = {"variants": {"a": {}, "b": {"cluster.fsync": "50ms"}}, "expect": ["b.latency_p50_ms < a.latency_p50_ms"]}
    ran, *others = views_of(tmp_path, BASE | more)
    assert all("NOT OK as a group" in view for view in (ran.out, *others))


def test_a_false_claim_about_one_run_is_named_and_fails_in_every_view(tmp_path):
    claim = {"id": "fast", "says": "Regions cost no time.", "metric": "latency_p50_ms", "at_most": "1ms"}
    ran, *others = views_of(tmp_path, BASE | {"claim": [claim]})
    assert all(claim["says"] in view and "NOT OK" in view.upper() for view in (ran.out, *others))

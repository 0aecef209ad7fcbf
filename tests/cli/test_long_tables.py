"""A table that is too long for words has a line for each failure, and loses none."""

import re

import pytest
from click.testing import CliRunner
from support.command import has_words, splitbrain, write
from support.stores.made_harms import grave
from support.stores.made_periods import cut, failed, scenarios_of

from splitbrain.experiments.cli import cli
from splitbrain.experiments.pipeline.scenarios import harm_table, with_strip_series
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.survival.builder import survival_of
from splitbrain.experiments.results.survival.strips import strip_series
from splitbrain.experiments.views.scenarios.alike_places import joined_places
from splitbrain.experiments.views.scenarios.lines import fitted_lines
from splitbrain.experiments.views.scenarios.row_strips import row_strips
from splitbrain.experiments.views.scenarios.strip_layout import STEPS

pytestmark = pytest.mark.costly

LENGTHS_MS = {f"stop{number}": 400 + 100 * (number * 5 % 12) for number in range(12)}
FILE = """
name: long
system: {dynamo: {n: 1, r: 1, w: 1}}
cluster: {nodes: 1}
workload: {register: {rate: 50/s, timeout: 100ms}}
variants: {first: {}, second: {workload.register.rate: 70/s}, third: {workload.register.rate: 90/s}}
duration: 3s
scenarios:
  calm: []
""" + "".join(f"  {name}: [{{at: 1s, kill: {{nodes: n1}}, for: {ms}ms}}]\n" for name, ms in LENGTHS_MS.items())


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("long")
    splitbrain("run", write(folder, FILE), "--jobs", 1, store=folder / "runs")
    return folder / "runs"


@pytest.fixture(scope="module")
def table(store):
    runs = (Run(run.plan, run.summary) for run in find_runs(store, "@last-group"))
    return with_strip_series(harm_table(survival_of(runs)))


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("width", "blocks"), [(50, 3), (80, 2)])
def test_each_block_of_designs_has_every_failure_in_the_files_order(table, width, blocks):
    lines = [line.plain for line in fitted_lines(table, width)]
    assert max(map(len, lines)) <= width
    assert re.findall(r"stop\d+", "\n".join(lines)) == list(LENGTHS_MS) * blocks


def test_each_outage_has_its_length_on_the_axis_above_it(table):
    drawn = set()
    for line in fitted_lines(table, 80):
        if axis := re.search(r"0-+([\d.]+) s", line.plain):
            step_ms = 1000 * float(axis[1]) / STEPS
        elif row := re.match(r"(stop\d+) +([▁-█]+)", line.plain.replace("|", "")):
            assert len(row[2]) * step_ms == pytest.approx(LENGTHS_MS[row[1]], abs=1.5 * step_ms)
            drawn.add(row[1])
    assert drawn == set(LENGTHS_MS)


def test_a_loss_stands_below_its_strip(table):
    row, *rows = table.rows
    cells = tuple(
        cell._replace(statements=(Statement("3 writes lost", "lost"), *cell.statements)) for cell in row.cells
    )
    text = "\n".join(
        map(str, fitted_lines(with_strip_series(table._replace(rows=(row._replace(cells=cells), *rows))), 80))
    )
    assert re.search(r"stop0 +[▁-█].*\n( .*\n)? +3 writes lost +3 writes lost\n", text), text


@pytest.mark.parametrize(
    ("length_s", "losses", "places"),
    [
        (2.1, 0, ["at ap", "at eu; us alike"]),
        (3, 0, ["at ap", "at eu", "at us"]),
        (2.1, 1, ["at ap", "at eu", "at us"]),
    ],
)
def test_places_share_a_line_if_their_own_users_are_harmed_alike(length_s, losses, places):
    by_place = {
        "ap": cut(failed(5, 9)),
        "eu": cut(failed(5, 7, who="eu")),
        "us": cut(failed(5, 5 + length_s, who="us")).having(*[grave("lost", count=1)] * losses),
    }
    assert [row.where for row in joined_places(scenarios_of({"cut": [by_place]}).rows)] == places


@pytest.mark.slow
def test_compare_draws_the_strips_in_ascii_too(store):
    """Two designs keep their cells, whose words are too long at this width."""
    two_designs = ["--where", "workload.register.rate < 80/s", "--store", str(store)]
    out = CliRunner(charset="ascii").invoke(cli, ["compare", *two_designs], env={"COLUMNS": "60"}).stdout
    assert set(re.findall(r"^(stop\d+) +[_+#]", out, re.MULTILINE)) == set(LENGTHS_MS), out


@pytest.mark.slow
def test_show_has_the_words(store, table):
    out = splitbrain("show", "@last-group", store=store).out
    assert all(has_words(out, cell.statements[0].text) for row in table.rows for cell in row.cells)


def test_requests_in_flight_are_drawn_with_the_fault_that_failed_them(tmp_path):
    text = (
        "name: two\nsystem: {dynamo: {n: 1, r: 1, w: 1}}\ncluster: {nodes: 1, fsync: 100ms}\nduration: 6s\n"
        "workload: {register: {rate: 50/s, mix: {write: 100%}}}\n"
        "scenarios: {short: [{at: 1s, kill: {nodes: n1}, for: 1s}], long: [{at: 3s, kill: {nodes: n1}, for: 2s}]}\n"
    )
    splitbrain("run", write(tmp_path, text), store=tmp_path / "runs")
    runs = [Run(run.plan, run.summary) for run in find_runs(tmp_path / "runs", "@last-group")]
    cells = [[cell.design_cell for cell in row.cells] for row in harm_table(survival_of(runs)).rows]
    strips = row_strips(strip_series(cells, 5))
    assert strips.lengths_ns[0] == pytest.approx(2.2e9, rel=0.01)  # until the longer outage has ended
    assert re.fullmatch(r"██\|.··", strips.marks[0][0])

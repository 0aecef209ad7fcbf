"""Each number of a whole run is the metric of its name in every place, and is what a query on the history gives."""

import csv
import json
import random
from functools import partial
from statistics import median
from typing import NamedTuple

import pytest
from support.command import splitbrain, write
from support.laws.history_sql import History
from support.laws.whole_run_files import DESIGNS, draw_file
from support.laws.whole_run_sql import Users, WholeRun
from support.laws.whole_run_views import is_printed_as, rows_on_screen, table_on_page, table_on_screen
from support.search import sized
from support.stores.listing import runs

from splitbrain import load_runs

pytestmark = pytest.mark.costly

FILES = sized(6, search=20)  # six have each kind of system and of loop, and twenty have each pair of them
QUICK_SEED = 5  # it has an open loop beside a closed one
SEEDS = [seed if seed == QUICK_SEED else pytest.param(seed, marks=pytest.mark.slow) for seed in range(FILES)]
LABELLED = 3  # so many combinations of labels are drawn for each file
NEAR = 1e-5  # ten nanoseconds, in milliseconds; each outage begins a nanosecond after the last answer
UNITS = {"ms": "ms", "s": "/s"}  # by the end of a metric's name
LOSSES = ("writes_lost", "writes_lagging")
HARMS = ("failed", "refused_share", "no_answers_ms", "stale_reads_share", *LOSSES)
ROW_TITLES = {  # on the screen of one or two designs
    "availability": "availability",
    "availability, with refusals": "availability",
    "throughput": "throughput_ops_s",
    "latency p50": "latency_p50_ms",
    "latency p99": "latency_p99_ms",
    "failed": "failed",
    "failed requests": "failed",
    "total outage": "no_answers_ms",
    "max latency": "latency_max_ms",
    "longest outage": "longest_outage_ms",
    "stale reads": "stale_reads_share",
}


class Drawn(NamedTuple):
    """A file that has run, and what SQL allows for some metrics of each run."""

    file: dict
    folder: object
    screen: str
    runs: list
    ranges: dict  # by a run's id, and a metric's name with its labels

    def command(self, *args):
        said = splitbrain(*args, store=self.folder / "runs")
        assert said.code in (0, 1), said.err
        return said

    def measured(self, run):
        """The values of the metrics that SQL has queried."""
        return {name: run.summary.metrics[name] for name in self.ranges[run.origin.run]}

    def over_seeds(self, design, name):
        """The median. That of a loss is of the runs that have any, which the table counts beside it."""
        metrics = [run.summary.metrics for run in self.runs if run.plan.variant == design]
        values = [of_run[name] for of_run in metrics if name in of_run]
        if name in LOSSES and any(values):
            values = list(filter(None, values))
        return median(values) if values else None


def ranges_of(run, file):
    """Of all users in the measured time, and of some users and phases that are the same for each run of a file."""
    sets = [workload["name"] for workload in file["workload"] if "set" in workload]
    history = History(run.path, run.plan.warm_up_ns / 1e6, run.plan.duration_ns / 1e6, sets=sets)
    whole_run, rng = WholeRun(history, file), random.Random(file["seed"])
    ranges = whole_run.ranges(Users(), "")
    for users, phase in zip(rng.sample(whole_run.selections(), LABELLED), whole_run.phases(), strict=False):
        ranges |= whole_run.ranges(users, phase)
    return ranges


@pytest.fixture(scope="module", params=SEEDS)
def drawn(request, tmp_path_factory):
    file, folder = draw_file(request.param), tmp_path_factory.mktemp("whole")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COLUMNS", "2000")  # so that no table is folded
        ran = splitbrain("run", write(folder, json.dumps(file)), "--jobs", 1, store=folder / "runs")
        stored = runs(folder / "runs")
        yield Drawn(file, folder, ran.out, stored, {run.origin.run: ranges_of(run, file) for run in stored})


def test_each_metric_is_what_its_definition_gives(drawn):
    for run in drawn.runs:
        for name, (low, high) in drawn.ranges[run.origin.run].items():
            assert low - NEAR <= run.summary.metrics[name] <= high + NEAR, (name, run.plan.variant, run.plan.seed)


def test_sql_the_json_and_python_have_each_runs_metrics(drawn):
    in_sql = drawn.command("sql", "--json", "SELECT run, map(list(metric), list(value)) AS m FROM metrics GROUP BY run")
    in_metrics = {row["run"]: row["m"] for row in in_sql.document["rows"]}
    in_runs = {row["run"]: row for row in drawn.command("sql", "--json", "FROM runs").document["rows"]}
    in_json = {run["run"]: run["metrics"] for run in drawn.command("show", "@last-group", "--json").document["runs"]}
    in_python = {row["run"]: row for row in load_runs("@last-group", store=drawn.folder / "runs").metrics()}
    for run in drawn.runs:
        measured = drawn.measured(run)
        for place in (in_metrics, in_json, in_python):
            assert {name: place[run.origin.run][name] for name in measured} == measured
        assert all(in_runs[run.origin.run][name] == value for name, value in measured.items() if "[" not in name)


def assert_rows(screen, value_by_design):
    """Compare the screen of one or two designs with their values. Each design's is a function of a metric's name."""
    rows = rows_on_screen(screen, ROW_TITLES)
    assert len(rows) >= 4, screen
    for title, texts in rows.items():
        assert len(texts) == len(value_by_design), screen
        for value_of, text in zip(value_by_design, texts, strict=True):
            value = value_of(ROW_TITLES[title])
            assert text == "-" if value is None else is_printed_as(value, text), (title, value, text)


def limits_around(measured):
    """Lines that hold, since their limits are just below the values; and lines that would need other values."""
    true_lines, false_lines = [], []
    for name, value in measured.items():
        unit = UNITS.get(name.partition("[")[0].rpartition("_")[2], "")
        below, above = f"{value - NEAR:.7f}{unit}", f"{value + NEAR:.7f}{unit}"
        true_lines.append(f"{name} > {below}" if value else f"{name} >= 0{unit}")
        false_lines += [f"{name} < {below}"] if value else []
        false_lines += [] if value == 1 else [f"{name} > {above}"]  # no share may be compared with more than 1
    return true_lines, false_lines


def test_expectations_conditions_and_the_screen_of_one_run_have_the_same_values(drawn, tmp_path):
    run = random.Random(drawn.file["seed"]).choice(drawn.runs)
    true_lines, false_lines = limits_around(drawn.measured(run))

    again = drawn.file | {"seed": run.plan.seed, "repeat": 1, "expect": true_lines + false_lines}
    said = splitbrain("run", write(tmp_path, json.dumps(again)), "--variant", run.plan.variant, store=tmp_path)
    assert said.code == 1, said.err
    (judged,) = runs(tmp_path)
    assert_rows(said.out, [run.summary.metrics.get])
    assert [line.text for line in judged.summary.expect if line.holds is True] == true_lines

    def is_selected(condition):
        return run.origin.run in drawn.command("list", "--json", "--where", condition).out

    assert is_selected(" AND ".join(true_lines))
    assert not is_selected(" OR ".join(false_lines))


def assert_one_table(drawn, names):
    """Compare the tables that have some metrics, or by default the usual ones. Returns the names of the columns."""
    chosen = [word for name in names for word in ("--metric", name)]
    page, sheet = drawn.folder / "page.html", drawn.folder / "designs.csv"
    table = drawn.command("compare", "--json", *chosen).document["table"]
    drawn.command("report", "@last-group", "--out", page, *chosen)
    drawn.command("export", "@last-group", "--to", "csv", "--table", "designs", "--out", sheet, *chosen)
    frame = load_runs("@last-group", store=drawn.folder / "runs").to_frame(metrics=names).set_index("design")
    exported = {row["design"]: row for row in csv.DictReader(sheet.read_text().splitlines())}
    screens = [drawn.command("compare", *chosen).out, *([] if names else [drawn.screen])]
    printed = [table_on_page(page.read_text()), *(table_on_screen(screen, DESIGNS) for screen in screens)]

    assert [row["title"] for row in table["rows"]] == list(DESIGNS)
    columns = {column["name"]: column["title"] for column in table["columns"] if column["name"] != "not tested"}
    for row in table["rows"]:
        design = row["title"]
        for name, title in columns.items():
            if (value := drawn.over_seeds(design, name)) is None:
                assert row["values"].get(name) is None
                continue
            numbers = [row["values"][name], float(exported[design][name]), frame.loc[design, name]]
            assert numbers == pytest.approx([value] * len(numbers)), (design, name)
            for text in (texts[design][title] for texts in printed):
                assert is_printed_as(value, text), (design, name, value, text)
    return columns.keys()


@pytest.mark.slow
def test_the_table_of_whole_runs_has_every_harm_and_the_medians_of_the_seeds(drawn):
    columns = assert_one_table(drawn, [])
    assert {"availability", "latency_p50_ms", "latency_p99_ms"} <= columns
    assert {name for name in HARMS if any(run.summary.metrics.get(name) for run in drawn.runs)} <= columns


@pytest.mark.slow
def test_so_has_a_table_of_any_metrics_with_labels(drawn):
    names = list(drawn.measured(drawn.runs[0]))
    assert set(names) <= assert_one_table(drawn, names)


def test_so_has_the_screen_of_two_designs(drawn):
    screen = drawn.command("compare", "--variant", DESIGNS[0], "--variant", DESIGNS[1]).out
    assert_rows(screen, [partial(drawn.over_seeds, design) for design in DESIGNS[:2]])

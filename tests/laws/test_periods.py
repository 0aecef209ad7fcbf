"""Each number of a period, a block or a scenario is that of SQL, and any schedule can be shown."""

import re
import shutil
from collections import Counter

import pytest
from support.laws.period_designs import true_blocks, true_scenarios
from support.laws.period_files import DESIGNS, draw_crowded_file, draw_file, draw_refusing_file
from support.laws.periods import command, robust, run_file, sums, true, unmoved
from support.releases import RELEASED
from support.search import sized
from support.stores.listing import runs

from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.measure.metrics import columns
from splitbrain.experiments.results.store import tables

RELEASED_STORES = sorted(RELEASED.glob("*/store"))
BATCH = 5 * len(DESIGNS)


def judged(law, seeds, store, **options):
    return sum((law(seed, store, **options) for seed in seeds), Counter())


@pytest.mark.smoke
def test_the_numbers_are_those_of_sql_on_a_few_files(tmp_path):
    assert judged(true, (5, 6, 13), tmp_path).keys() >= {"gap", "share", "slow", "rate", "overlapping", "repeated"}


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, sized(1, search=4) * BATCH, BATCH))
def test_the_numbers_are_those_of_sql_on_more_files(first, tmp_path):
    found = judged(true, range(first, first + BATCH), tmp_path)
    assert found.keys() >= {"gap", "gap that goes on", "failed", "stale", "slow", "medians", "rate", "repeated"}


@pytest.mark.slow
@pytest.mark.parametrize("first", sized([0], search=[0, 40]))
@pytest.mark.parametrize(("draw", "case"), [(draw_refusing_file, "refused"), (draw_crowded_file, "joined")])
def test_the_numbers_are_those_of_sql_with_refusals_and_joined_periods(draw, case, first, tmp_path):
    assert judged(true, range(first, first + 20), tmp_path, draw=draw)[case]


@pytest.mark.smoke
def test_the_entries_of_blocks_are_those_of_sql_on_a_few_files(tmp_path):
    found = judged(true_blocks, (0, 6), tmp_path)
    assert found.keys() >= {"failed", "total outage", "p50", "mean rate", "by users", "overlapping", "json blocks"}


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, sized(10, search=120), 10))
def test_the_entries_of_blocks_are_those_of_sql_on_more_files(first, tmp_path):
    found = judged(true_blocks, range(first, first + 10), tmp_path)
    assert found.keys() >= {"failed", "total outage", "p50", "max latency", "by users", "medians", "json blocks"}


@pytest.mark.smoke
def test_the_numbers_of_scenarios_are_those_of_sql_on_a_few_files(tmp_path):
    found = judged(true_scenarios, (1, 3, 4, 62), tmp_path)
    assert found.keys() >= {"gap", "captions", "entries", "slowest periods", "after the heal"}


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, sized(10, search=120), 10))
def test_the_numbers_of_scenarios_are_those_of_sql_on_more_files(first, tmp_path):
    seeds = range(first, first + sized(6, search=10))
    assert judged(true_scenarios, seeds, tmp_path).keys() >= {"gap", "captions", "entries"}


@pytest.mark.costly
def test_a_step_that_changes_no_operation_changes_no_sum(tmp_path):
    assert unmoved(12, tmp_path).keys() == {"same", "gaps"}


@pytest.mark.slow
@pytest.mark.parametrize("first", sized([0], search=[0, BATCH]))
def test_a_step_that_changes_no_operation_changes_no_sum_on_more_files(first, tmp_path):
    seeds = range(first, first + sized(len(DESIGNS), search=BATCH))
    assert judged(unmoved, seeds, tmp_path)["same"] >= len(seeds) / 2


@pytest.mark.slow
def test_a_step_that_changes_no_operation_hides_no_time_without_answers_amid_slow_answers(tmp_path):
    unmoved(121, tmp_path)


@pytest.mark.costly
def test_a_run_whose_waits_are_bucketed_is_marked_as_approximate_and_has_the_same_sums(tmp_path, monkeypatch):
    def shown(name):
        screen = run_file(draw_file(1), tmp_path / name).out
        return screen, command("show", "@last", "--json", store=tmp_path / name / "runs").document["periods"]

    exact_screen, exact = shown("exact")
    monkeypatch.setattr(tables, "HELD", 0)
    monkeypatch.setattr(columns, "MOST_EXACT", 0)
    screen, bucketed = shown("bucketed")
    assert {record["is_approximate"] for record in exact} == {False}
    assert {record["is_approximate"] for record in bucketed} == {True}
    assert sums(bucketed) == sums(exact)
    unmarked = re.compile(r"(?:take|up to|\b(?:eu|us|ap)) [\d.]+ m?s")
    assert unmarked.search(exact_screen)
    assert not unmarked.search(screen)


@pytest.mark.costly
@pytest.mark.sampled(every=7)
@pytest.mark.parametrize("released", RELEASED_STORES, ids=lambda store: store.parent.name)
def test_the_runs_of_a_release_get_periods_when_they_are_read(released, tmp_path):
    store = shutil.copytree(released, tmp_path / "runs")
    for run in runs(store):
        records = command("show", run.path, "--json", store=store).document["periods"]
        edges_ms = sorted(at_ms for record in records for span in record["spans_ms"] for at_ms in span)
        assert edges_ms[0] == run.plan.warm_up_ns / 1e6, run.path.name
        assert edges_ms[1:-1:2] == edges_ms[2::2], run.path.name
        if sums(records)["due"] and not scenario_of(run.plan):  # the screens of scenarios have harms
            assert re.search(r"^[\d.]+-[\d.].* s.*: ", command("show", run.path, store=store).out, re.M), run.path.name


@pytest.mark.costly
def test_two_designs_with_different_schedules_are_shown_at_any_width(tmp_path):
    assert robust(14, tmp_path)["with periods"]


@pytest.mark.slow
@pytest.mark.parametrize("first", sized([0], search=[0, 10]))
def test_two_designs_with_different_schedules_are_shown_on_more_files(first, tmp_path):
    assert judged(robust, range(first, first + sized(4, search=10)), tmp_path)["with periods"]


@pytest.mark.slow
@pytest.mark.parametrize("interrupted_s", [0.5, 3.05, 6.5])
def test_an_interrupted_run_is_shown(interrupted_s, tmp_path):
    for seed in (2, 8, 10):
        assert robust(seed, tmp_path, interrupted_s=interrupted_s)["screens"]

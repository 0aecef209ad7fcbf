"""The harms of generated experiments are counted, proven, true, complete and steady, and a harmless fault has none."""

import pytest
from support.laws.harm_files import DESIGNS, draw_file, draw_further_file, draw_incident_file
from support.laws.harms import (
    agreed,
    complete,
    counted,
    counterfactual,
    false_alarms,
    proven,
    steady_in_length,
    steady_in_rate,
    step_by_step,
    true,
)
from support.search import sized
from support.systems import SIMULATED

ALL = len(DESIGNS)
LATER = 30 * ALL  # the seeds from here were first tried after the search was written
LATER_BATCHES = [pytest.param(first, marks=pytest.mark.search) for first in range(LATER, LATER + 2 * ALL, 11)]


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    return tmp_path_factory.mktemp("drawn")


def judged(law, seeds, store, **options):
    return {kind for seed in seeds for kind in law(seed, store, **options)}


@pytest.mark.costly
def test_the_designs_have_every_simulated_system():
    files = [draw_file(seed) for seed in range(ALL)]
    parts = [part for file in files for part in (*file.get("services", {}).values(), file.get("system", {}))]
    assert {name for part in parts for name in part} >= set(SIMULATED)


@pytest.mark.smoke
@pytest.mark.parametrize("law", [true, complete])
def test_a_law_holds_on_a_few_files(law, store):
    assert judged(law, range(2), store) >= {"slow"}


@pytest.mark.slow
def test_harms_of_every_kind_are_true_and_complete(store):
    assert judged(true, range(2, 8), store) >= {"stale", "no_leader", "outage"}
    assert judged(complete, range(2, 8), store) >= {"failed", "stale", "slow", "throughput"}


@pytest.mark.slow
@pytest.mark.parametrize("first", [*range(0, ALL, 11), *LATER_BATCHES])
def test_harms_are_true_and_complete_on_more_files(first, store):
    """The faults of eleven files may fail too few requests to judge, so further files follow until some do."""
    for law in (true, complete):
        missing = {"failed", "slow"} - judged(law, range(first, first + 11), store)
        for seed in range(first + 11, first + 22):
            if missing:
                missing -= law(seed, store)
        assert not missing


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "case"), [(3306, "some keys"), (3309, "stale")])
def test_what_holds_for_some_is_not_said_of_all(seed, case, store):
    assert case in true(seed, store, draw=draw_further_file)


@pytest.mark.costly
def test_a_closed_loop_that_is_mostly_refused_can_be_slow(store):
    assert complete(1044, store) >= {"slow", "throughput"}


def test_harms_and_strips_have_what_the_cells_state(store):
    assert judged(agreed, range(8), store) >= {"failed", "stale", "slow", "total", "rate"}
    assert judged(agreed, range(9), store, draw=draw_further_file) >= {"refused"}


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, sized(11, search=ALL), 11))
def test_harms_and_strips_have_what_the_cells_state_on_more_files(first, store):
    assert judged(agreed, range(first, first + 11), store)
    assert judged(agreed, range(first, first + 11), store, draw=draw_incident_file)


@pytest.mark.slow
def test_each_harmed_request_is_in_one_cell(store):
    assert judged(counted, range(8), store) >= {"failed", "stale", "lost"}
    assert judged(counted, range(9), store, draw=draw_further_file) >= {"refused", "total", "start", "as usual"}


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, sized(11, search=ALL), 11))
def test_each_harmed_request_is_in_one_cell_on_more_files(first, store):
    assert judged(counted, range(first, first + 11), store) >= {"failed"}
    assert judged(counted, range(first, first + 11), store, draw=draw_further_file) >= {"refused", "as usual"}


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, sized(14, search=105), 7))
def test_an_incident_reads_step_by_step(first, store):
    assert judged(step_by_step, range(first, first + 7), store) >= {"still:"}


@pytest.mark.slow
def test_a_step_that_makes_a_harm_worse_has_that_in_its_row(store):
    assert judged(counterfactual, (0, 4, 6), store) == {"slow", "failed", "throughput"}


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, sized(7, search=70), 7))
def test_a_step_that_makes_a_harm_worse_has_that_in_its_row_on_more_files(first, store):
    assert judged(counterfactual, range(first, first + 7), store)


@pytest.mark.slow
@pytest.mark.parametrize("seeds", sized([range(8)], search=[range(4), range(4, 40)]))
def test_the_lost_writes_are_those_that_are_proven_gone(seeds, store):
    assert judged(proven, seeds, store) >= {"none", "by final reads"}


@pytest.mark.slow
@pytest.mark.parametrize("first", sized([0], search=[0, LATER]))
@pytest.mark.parametrize("law", [steady_in_length, steady_in_rate])
def test_harms_are_steady(law, first, store):
    assert judged(law, range(first, first + sized(4, search=16)), store)


@pytest.mark.slow
def test_six_harmless_faults_have_no_harm(store):
    """The seeds are fixed, so the bound is one in twenty, rounded down."""
    against_before, against_calm = zip(*(false_alarms(seed, store) for seed in range(6)), strict=True)
    assert not any(against_before), against_before
    assert not any(against_calm), against_calm


@pytest.fixture(scope="module")
def alarms(store):
    """Only a search has time for enough seeds to show a rate of one in twenty."""
    return {seed: false_alarms(seed, store) for first in (0, LATER) for seed in range(first, first + ALL)}


@pytest.mark.search
def test_against_a_calm_run_nineteen_of_twenty_harmless_faults_have_no_harm(alarms):
    harmed = {seed: against_calm for seed, (_, against_calm) in alarms.items() if against_calm}
    assert len(harmed) <= len(alarms) / 20, harmed


@pytest.mark.search
def test_nineteen_of_twenty_harmless_faults_have_no_harm(alarms):
    measured = [texts for own in alarms.values() for texts in own]
    assert sum(map(bool, measured)) <= len(measured) / 20, {seed: own for seed, own in alarms.items() if any(own)}

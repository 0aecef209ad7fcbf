"""Which users are tested and shown together, and which tables they are read from."""

from types import SimpleNamespace

import pytest
from support.stores.compared_runs import stored
from support.stores.steady_users import CRASH, READERS, S, steady

from splitbrain.experiments.compare.metrics.estimate import Values
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users import certainty
from splitbrain.experiments.compare.users.cell_values import Cell, UserGroup, has_long_recovered
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.crowds import alike_crowds
from splitbrain.experiments.compare.users.machine_lag import Means, is_due_to_lag
from splitbrain.experiments.compare.users.measures import ANSWERED, DOWNTIME, FAILOVER, MEAN, MEDIAN, SERVED
from splitbrain.experiments.compare.users.noise import Noise
from splitbrain.experiments.compare.users.periods import Period
from splitbrain.experiments.compare.users.samples import Sample, _crowds, _periods
from splitbrain.experiments.compare.users.sections import _surest_change
from splitbrain.experiments.compare.users.side_tests import _changes_of_groups
from splitbrain.experiments.compare.users.stored_tables import tables_of
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty, UserRow
from splitbrain.experiments.compare.users.user_tests import _batches
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.store import StoreError

EU_READS, EU_WRITES, US_READS = (
    UserGroup("eu", None, "read"),
    UserGroup("eu", None, "write"),
    UserGroup("us", None, "read"),
)
WHOLE = Period("", (), [], is_joined=True)
WINDOWS = [Period(f"during crash {number}", ("during",), []) for number in range(5)]


def crowds_of(measure, value_by_group):
    def row_of(crowd):
        return UserRow("", 0, (over_seeds([value_by_group[users] for users in crowd]),), (None,))

    return alike_crowds(list(value_by_group), measure, row_of)


@pytest.mark.parametrize(
    ("measure", "of_reads", "of_writes", "rows"),
    [(MEDIAN, 100, 122, 1), (MEDIAN, 100, 123, 2), (SERVED, 1, 0.81, 1), (SERVED, 1, 0.79, 2)],
)
def test_functions_share_a_row_within_half_a_level_of_latency_or_two_of_a_share(measure, of_reads, of_writes, rows):
    assert len(crowds_of(measure, {EU_READS: of_reads, EU_WRITES: of_writes})) == rows


@pytest.mark.parametrize(("regions", "sizes"), [(6, [1, 1, 1, 1, 1, 1]), (7, [2, 2, 2, 1])])
def test_more_than_six_rows_are_joined_with_twice_the_tolerance(regions, sizes):
    waits_ms = {UserGroup(f"r{number}", None, "read"): 1.6**number for number in range(regions)}
    assert [len(crowd) for crowd in crowds_of(MEDIAN, waits_ms)] == sizes


def test_only_some_measures_are_tested_for_reads_and_writes_together():
    cells = SimpleNamespace(smallest_groups=lambda _: (EU_READS, EU_WRITES, US_READS))
    by_function = {(EU_READS,), (EU_WRITES,), (US_READS,), (EU_READS, US_READS)}
    assert set(_crowds(cells, MEDIAN)) == by_function
    assert set(_crowds(cells, SERVED)) == by_function | {(EU_READS, EU_WRITES), (EU_READS, EU_WRITES, US_READS)}


def test_each_measure_has_its_periods():
    calm, window = Period("without a fault", ("before", "after"), [], is_joined=True), WINDOWS[0]
    cells = SimpleNamespace(periods=[WHOLE, calm, window], calm_period=calm)
    assert {measure: _periods(cells, measure) for measure in (FAILOVER, MEAN, DOWNTIME, ANSWERED, MEDIAN)} == {
        FAILOVER: [WHOLE],
        MEAN: [calm],
        DOWNTIME: [WHOLE, window],
        ANSWERED: [WHOLE, calm],
        MEDIAN: [WHOLE, calm, window],
    }


def followers(measure, of_all, of_group, in_windows=()):
    """For each period in which the reads from eu follow a change of all reads, whether that holds throughout."""

    def sample(crowd, period, levels):
        return Sample(Cell(measure, crowd, period), None, None, levels)

    samples = [sample((EU_READS,), WHOLE, of_group)]
    samples += [sample((EU_READS,), window, levels) for window, levels in zip(WINDOWS, in_windows, strict=False)]
    tested = certainty.TestedChange(sample((EU_READS, US_READS), WHOLE, of_all), Certainty.SURE, 0.001)
    cells = SimpleNamespace(periods=[WHOLE, *WINDOWS])
    changes = _changes_of_groups(tested, {sample.cell: sample for sample in samples}, cells)
    return {cell.period: change.holds_throughout for cell, change in changes}


@pytest.mark.parametrize(
    ("of_all", "of_group", "follows"),
    [(0.6, 0.3, True), (0.6, 0.29, False), (4, 0.5, True), (4, 0.49, False), (4, -4, False), (-0.6, -0.3, True)],
)
def test_a_group_follows_a_joined_change_by_half_of_it_or_by_half_a_level(of_all, of_group, follows):
    assert bool(followers(SERVED, of_all, of_group)) is follows


@pytest.mark.parametrize(
    ("measure", "in_windows", "expected"),
    [
        (SERVED, [1, 1, 1, 1, 0], dict.fromkeys([WHOLE, *WINDOWS[:4]], True)),
        (SERVED, [0, 1, 1, 1, 0], {WHOLE: False}),
        (SERVED, [0, 0], {WHOLE: False}),
        (MEDIAN, [0, 0], {}),
        (MEDIAN, [1, 0], {WHOLE: False}),
        (MEDIAN, [0, 1], {WHOLE: False, WINDOWS[1]: True}),
    ],
)
def test_windows_get_a_joined_change_if_four_of_five_follow_or_a_median_moved_later(measure, in_windows, expected):
    assert followers(measure, 1, 1, in_windows) == expected


def test_a_row_has_the_largest_of_the_surest_changes_of_its_groups():
    changes = {
        Cell(SERVED, (EU_READS,), WHOLE): CellChange(1, Certainty.SURE, 0, True),
        Cell(SERVED, (EU_WRITES,), WHOLE): CellChange(-2, Certainty.SURE, 0, True),
        Cell(SERVED, (US_READS,), WHOLE): CellChange(9, Certainty.PROBABLE, 0, True),
    }
    assert _surest_change(Cell(SERVED, (EU_READS, EU_WRITES, US_READS), WHOLE), changes).levels == -2


def test_a_cell_that_divides_six_runs_in_half_makes_its_gap_once_in_32_times():
    noise = Noise([Values([0, 0, 4], [0, 4, 4], False)], is_controlled=False, least=0.5)
    assert (noise.chance(4), noise.chance(4.1)) == (1 / 32, 0)


@pytest.mark.parametrize(
    ("best_ms", "has_equal_lag", "expected"),
    [
        ((61, 20), False, False),
        ((60, 20), False, True),
        ((50, 10), False, True),
        ((50, 10), True, False),
        ((50, 25), True, True),
    ],
)
def test_lag_explains_a_change_if_it_makes_half_of_it_and_the_ratio_goes_too(best_ms, has_equal_lag, expected):
    assert is_due_to_lag(Means(100, 20), Means(*best_ms), has_equal_lag=has_equal_lag) is expected


@pytest.mark.parametrize(("best_rates", "expected"), [((20, 32), False), ((20, 31), True), ((20, 0), True)])
def test_a_rate_keeps_its_ratio_as_its_inverse_does(best_rates, expected):
    assert is_due_to_lag(Means(10, 25), Means(*best_rates), has_equal_lag=True) is expected


@pytest.mark.parametrize(("down_s", "expected"), [((10, 18.1), True), ((10, 18.3), False)])
def test_users_have_long_recovered_if_they_were_served_for_nine_tenths_of_the_last_two_seconds(down_s, expected):
    assert has_long_recovered(steady(down_s=down_s), [READERS], Span(0, 20 * S)) is expected


@pytest.mark.parametrize(
    ("metrics_a", "metrics_b", "are_compared"),
    [({}, {}, True), ({"leaderless_ms": 1}, {"leaderless_ms": 2}, True), ({"leaderless_ms": 1}, {}, False)],
)
def test_outages_of_the_cluster_are_not_compared_if_only_one_side_shows_leaders(metrics_a, metrics_b, are_compared):
    a, b = stored(1, metrics_a), stored(1, metrics_b)
    cells = Cells({"a": [a], "b": [b]}, {run.origin.run: steady(faults=(CRASH,)) for run in (a, b)})
    assert bool(cells.smallest_groups(FAILOVER)) is are_compared


def test_sides_are_tested_together_if_they_measure_the_same_time():
    lengths_s = {"b": 10, "c": 5, "d": 10}
    pairs = {letter: Matched([stored()], [stored(duration_ns=s * S)], True, 0) for letter, s in lengths_s.items()}
    assert [list(batch) for batch in _batches(pairs)] == [["b", "d"], ["c"]]


def test_unreadable_runs_are_counted_and_those_without_a_result_or_a_folder_are_skipped(tmp_path):
    def run(name, *, has_result=True, path=tmp_path):
        return SimpleNamespace(summary=has_result, path=path, origin=SimpleNamespace(run=name))

    def read(run):
        if run.origin.run != "good":
            raise StoreError(f"{run.origin.run} is broken")
        return "table"

    runs = [run("cut off", has_result=False), run("gone", path=tmp_path / "gone"), run("x"), run("good"), run("y")]
    assert tables_of(runs, read) == ({"good": "table"}, ["the users of 2 runs are not compared: x is broken"])

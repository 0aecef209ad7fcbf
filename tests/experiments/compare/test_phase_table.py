"""The table of users by phase: which users share a row, its title, its marks, and which metrics are shown."""

import pytest
from support.stores.compared_runs import stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.by_phase.user_rows import user_rows
from splitbrain.experiments.compare.by_phase.user_table import user_table
from splitbrain.experiments.compare.by_phase.users import PhaseUsers, judged_group_metrics, judged_phases, users_text
from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.define.plan import WorkloadPlan
from splitbrain.experiments.measure.metrics.phases import STEADY
from splitbrain.experiments.measure.over_seeds import over_seeds

P50, P99 = "latency_p50_ms", "latency_p99_ms"
CRASH = ("during", "crash")
OPEN_LOOP = (WorkloadPlan(called="register", name="register", settings={"rate": 100.0}),)


def users(region=None, function=None, phase=None):
    return PhaseUsers(region, function, phase)


def rows_of(values, tests=(), metric=P50):
    """`values` has for each group the values of side a and of side b: a number, or one for each seed."""
    spreads = {}
    for group, of_sides in values.items():
        seeds = [value if isinstance(value, list) else [value] for value in of_sides]
        spreads[group] = dict(zip("ab", map(over_seeds, seeds), strict=False))
    return user_rows(metric, spreads, "ab", {(test.name, "b"): test for test in tests})


def titles(rows):
    return [row.title for row in rows]


def marks(rows):
    return {row.title: row.cells[1].mark for row in rows}


def change(group, a, b, word, looks=None):
    return MetricRow(
        name=group.metric(P50), of="b", unit="ms", better="lower", shown=False, a=a, b=b, ratio=b / a, low=None,
        high=None, word=word, looks=looks, pairs=5,
    )  # fmt: skip


@pytest.mark.parametrize(
    ("metric", "eu", "us", "are_alike"),
    [
        (P50, 100, 140, True),
        (P50, 100, 145, False),
        ("longest_outage_ms", 5, 100, True),
        ("availability", 1.0, 0.98, True),
        ("availability", 1.0, 0.97, False),
        ("availability", [0.9, 1.0, 1.0], [0.9, 0.95, 1.0], True),  # ranges that overlap are noisy
        ("availability", [0.99, 1.0, 1.0], [0.94, 0.95, 0.96], False),
        (P50, [90, 100, 160], [95, 150, 170], False),  # but that holds only for shares
    ],
)
def test_regions_share_a_row_within_half_a_level(metric, eu, us, are_alike):
    rows = rows_of({users("eu"): (1, eu), users("us"): (1, us)}, metric=metric)
    assert titles(rows) == (["all users"] if are_alike else ["users in eu", "users in us"])


def test_a_region_without_a_value_on_one_side_has_its_own_row():
    rows = rows_of({users("eu"): (10, 10), users("us"): (10,)})
    assert [(row.title, bool(row.cells[1].spread)) for row in rows] == [("users in eu", True), ("users in us", False)]


def test_every_two_regions_of_a_row_are_alike_and_the_largest_row_comes_last():
    rows = rows_of({users("eu"): (10, 13), users("us"): (10, 10), users("ap"): (10, 17)})
    assert titles(rows) == ["users in ap", "users in other regions"]


def test_a_row_names_only_what_sets_its_users_apart():
    values = {users(region, function): (10, 10) for region in ("eu", "us") for function in ("write", "read")}
    slow_writes = {users(region, "write"): (10, 90) for region in ("eu", "us")}
    assert titles(rows_of(values | slow_writes)) == ["reads", "writes"]
    one_slow = values | {users("us", "write"): (10, 90)}
    assert titles(rows_of(one_slow)) == ["users in eu", "reads from us", "writes from us"]


def test_a_row_of_several_regions_has_the_median_of_their_medians_and_their_whole_range():
    regions = {"eu": [100, 104, 130], "us": [80, 120, 121], "ap": [99, 101, 150]}
    values = {users(region): (10, seeds) for region, seeds in regions.items()}
    (row,) = rows_of(values)
    assert row.cells[1].spread[:3] == (104, 80, 150)
    (row,) = rows_of(values | {users(): (10, 111)})
    assert row.cells[1].spread.median == 111


@pytest.mark.parametrize(("value", "mark"), [(41, "worse"), (39, ""), (2, "")])
def test_a_region_gets_the_mark_of_all_users_if_it_moved_half_as_far(value, mark):
    rows = rows_of({users("eu"): (10, value), users("us"): (10, 900)}, [change(users(), 10, 160, "worse")])
    assert marks(rows) == {"users in eu": mark, "users in us": "worse"}


def test_a_latency_that_merely_changed_takes_no_mark_from_all_users():
    tests = [change(users(), 100, 10, "better"), change(users("eu"), 100, 2, "changed")]
    rows = rows_of({users("eu"): (100, 2), users("us"): (100, 10)}, tests)
    assert marks(rows) == {"users in eu": "", "users in us": "better"}


def test_a_confirmed_mark_goes_before_a_probable_one():
    values = {users("eu"): (10, 80), users("us"): (10, 80)}
    probable = change(users("eu"), 10, 80, "too few runs to say", looks="worse")
    for tests, is_probable in ([probable], True), ([probable, change(users("us"), 10, 80, "worse")], False):
        (row,) = rows_of(values, tests)
        assert (row.cells[1].mark, row.cells[1].is_probable) == ("worse", is_probable)


@pytest.mark.parametrize("regions", [("eu", "us"), ("us", "eu")])
def test_close_values_stay_apart_if_the_mark_of_one_does_not_suit_the_other(regions):
    values = {"eu": (100, 130), "us": (100, 100)}
    rows = rows_of({users(region): values[region] for region in regions}, [change(users("eu"), 100, 130, "worse")])
    assert marks(rows) == {"users in eu": "worse", "users in us": ""}


def sections_of(metrics):
    """The sections of two sides of five seeds. `metrics` has the values of both for each metric and phase."""
    sides = []
    for index, name in enumerate(("old", "new")):
        values = {users(phase=phase).metric(metric): pair[index] for (metric, phase), pair in metrics.items()}
        sides.append(Runs(name, [stored(seed, values, workloads=OPEN_LOOP) for seed in range(5)]))
    return [(section.metric, section.when) for section in user_table(compare_sides(sides, with_shift=False))]


USUAL = {(P50, STEADY): (10, 10), ("availability", STEADY): (1, 1), ("availability", CRASH): (1, 1)}
MAIN = [(P50, "in steady state"), ("availability", "during crash")]


@pytest.mark.parametrize(
    ("metrics", "further"),
    [
        ({(P50, CRASH): (10, 10)}, []),
        ({("availability", STEADY): (0.98, 0.98)}, [("availability", "in steady state")]),
        ({(P99, STEADY): (20, 200)}, [(P99, "in steady state")]),
        ({(P50, STEADY): (10, 100), (P99, STEADY): (20, 200)}, []),  # the median shows that side as worse already
        ({(P50, CRASH): (10, 100)}, [(P50, "during crash")]),
        ({(P50, STEADY): (10, 100), (P50, CRASH): (10, 150)}, []),  # the fault adds little
        ({(P50, STEADY): (10, 100), (P50, CRASH): (10, 250)}, [(P50, "during crash")]),
    ],
)
def test_a_phase_shows_its_main_metric_and_others_only_if_they_add_something(metrics, further):
    assert sorted(sections_of(USUAL | metrics)) == sorted(MAIN + further)


def test_a_fault_is_judged_while_it_lasts_or_else_after_it():
    phases = [None, ("after", "crash"), CRASH, ("after", "wipe"), STEADY]
    assert judged_phases(phases) == [STEADY, CRASH, ("after", "wipe")]
    assert judged_phases([None]) == [None]


def test_latencies_are_judged_by_function_and_a_closed_loop_by_time():
    groups = [users("eu"), users("us"), users("eu", "read"), users("eu", "write")]
    names = [group.metric(metric) for group in groups for metric in (P50, "availability", "uptime")]
    latencies = {group.metric(P50) for group in groups[2:]}
    for is_closed_loop, metric in (False, "availability"), (True, "uptime"):
        judged = judged_group_metrics(names, is_closed_loop=is_closed_loop)
        assert set(judged) == latencies | {group.metric(metric) for group in groups}


def test_a_function_that_is_no_noun_is_called_an_operation():
    assert users_text("eu", ["cas", "read"]) == "cas and read operations from eu"

"""Which sections the table of users has, by the kind of clients, and what a section and its cells say."""

import pytest
from support.stores.compared_runs import PLAN, stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.by_phase.user_cells import PhaseCells
from splitbrain.experiments.compare.by_phase.user_table import PhaseSection, user_table
from splitbrain.experiments.compare.by_phase.users import PhaseUsers
from splitbrain.experiments.define.plan import WorkloadPlan
from splitbrain.experiments.measure.metrics.phases import STEADY
from splitbrain.experiments.measure.over_seeds import over_seeds

P50, P99 = "latency_p50_ms", "latency_p99_ms"
CRASH = ("during", "crash")
OPEN = (WorkloadPlan(called="register", name="register", settings={"rate": 100.0}),)
CLOSED = PLAN.workloads
TWO_CLOSED = (*CLOSED, WorkloadPlan(called="second", name="register", settings={"clients": 3}))


def name(metric, phase=None, region=None, function=None):
    return PhaseUsers(region, function, phase).metric(metric)


def sections_of(metrics, old=OPEN, new=OPEN):
    """`metrics` has both sides' values. `old` and `new` are their workloads."""
    sides = []
    for index, workloads in enumerate((old, new)):
        values = {metric: pair[index] for metric, pair in metrics.items()}
        sides.append(Runs(f"side {index}", [stored(seed, values, workloads=workloads) for seed in range(5)]))
    return list(user_table(compare_sides(sides, with_shift=False)))


@pytest.mark.parametrize(
    ("old", "new", "metric"), [(OPEN, OPEN, "availability"), (OPEN, CLOSED, "uptime"), (CLOSED, OPEN, "uptime")]
)
def test_a_closed_loop_on_any_side_makes_uptime_the_main_metric_of_a_fault(old, new, metric):
    metrics = {name(P50, STEADY): (10, 10), name("availability", CRASH): (1, 1), name("uptime", CRASH): (1, 1)}
    assert [section.metric for section in sections_of(metrics, old, new)] == [P50, metric]


@pytest.mark.parametrize(
    ("old", "new", "titles"),
    [
        (CLOSED, CLOSED, ["all users"]),
        (CLOSED, OPEN, ["reads", "writes"]),
        (TWO_CLOSED, TWO_CLOSED, ["reads", "writes"]),
    ],
)
def test_functions_that_share_their_clients_have_no_uptime_of_their_own(old, new, titles):
    uptimes = {None: (0.5, 0.5), "read": (0.9, 0.9), "write": (0.2, 0.2)}
    (section,) = sections_of({name("uptime", CRASH, function=key): pair for key, pair in uptimes.items()}, old, new)
    assert [row.title for row in section.rows] == titles


@pytest.mark.parametrize(("shares", "is_shown"), [((0.99, 0.99), False), ((0.99, 0.989), True), ((0.989, 0.99), True)])
def test_the_steady_availability_is_shown_if_any_side_is_below_99_percent(shares, is_shown):
    sections = sections_of({name("availability", STEADY): shares, name("availability", CRASH): (1, 1)})
    assert [section.phase for section in sections] == [STEADY] * is_shown + [CRASH]


def test_a_run_without_faults_has_a_section_only_if_its_users_differ():
    assert sections_of({name(P50, region="eu"): (10, 20), name(P50, region="us"): (10, 20)}) == []
    (section,) = sections_of({name(P50, region="eu"): (10, 20), name(P50, region="us"): (70, 90)})
    assert [cell.spread.median for cell in section.cells] == [10, 20, 70, 90]


@pytest.mark.parametrize(
    ("steady_ms", "fault_ms", "marks"),
    [
        (64, 128, [{(1, "worse")}]),  # exactly one level more
        (64, 120, []),
        (2, 64, [{(1, "worse")}]),  # no larger than the steady change, but in the other direction
    ],
)
def test_a_fault_adds_to_a_steady_change_by_one_level_or_by_reversing_it(steady_ms, fault_ms, marks):
    sections = sections_of({name(P50, STEADY): (16, steady_ms), name(P50, CRASH): (16, fault_ms)})
    assert [section.marks for section in sections if section.in_fault] == marks


def test_a_further_metric_is_shown_for_a_mark_that_no_earlier_one_has():
    metrics = {name("availability", CRASH): (1, 1), name(P50, CRASH): (10, 100)}
    for p99_ms, shown in (4_000, ["availability", P50]), (110, ["availability", P50, P99]):
        sections = sections_of(metrics | {name(P99, CRASH): (1_000, p99_ms)})
        assert [section.metric for section in sections] == shown


@pytest.mark.parametrize(
    ("phase", "when", "in_fault"),
    [(None, "", False), (STEADY, "in steady state", False), (CRASH, "during crash", True)],
)
def test_a_section_says_when_it_is(phase, when, in_fault):
    section = PhaseSection(P50, phase, ())
    assert (section.when, section.in_fault) == (when, in_fault)


def test_a_cell_of_several_regions_has_the_counts_of_the_one_with_the_fewest_values():
    seeds = {"eu": [10, 11, 12], "us": [9, None, None], "ap": [13, 14, None]}
    spreads = {PhaseUsers(region, None, None): {"a": over_seeds(values)} for region, values in seeds.items()}
    old, new = PhaseCells(P50, spreads, "ab", {}).of(tuple(spreads))
    assert (old.spread[:3], old.spread.known, new.spread) == ((11, 9, 14), 1, None)


def test_the_smallest_groups_are_regions_rather_than_functions():
    groups = [PhaseUsers(None, "read", None), PhaseUsers("eu", None, None), PhaseUsers(None, None, None)]
    assert PhaseCells(P50, {group: {} for group in groups}, "ab", {}).smallest_groups == [groups[1]]

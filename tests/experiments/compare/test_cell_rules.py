"""The rules that judge one cell of the table of users, each at its limits."""

from dataclasses import replace
from math import inf
from types import SimpleNamespace

import pytest
from support.stores.compared_runs import stored
from support.stores.steady_users import CRASH, MS, READERS, S, steady

from splitbrain.experiments.compare.metrics.estimate import Values
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_values import Cell, UserGroup
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.certainty import CellTests
from splitbrain.experiments.compare.users.crowds import alike_crowds, crowd_title
from splitbrain.experiments.compare.users.lateness import with_shared_limits
from splitbrain.experiments.compare.users.least_changes import matters
from splitbrain.experiments.compare.users.machine_lag import _waited_ns, unexplained_changes, unknown_changes
from splitbrain.experiments.compare.users.measures import (
    ANSWERED,
    DOWNTIME,
    FAILED,
    FAILOVER,
    MEAN,
    MEDIAN,
    SERVED,
    TAIL,
    THROUGHPUT,
)
from splitbrain.experiments.compare.users.periods import Period
from splitbrain.experiments.compare.users.samples import Sample
from splitbrain.experiments.compare.users.side_tests import _is_contradicted
from splitbrain.experiments.compare.users.undecided import undecided_measures
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty, UserRow
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.store.harms import Impact

POSSIBLE, PROBABLE, SURE = Certainty
USERS = UserGroup("eu", None, "read")
WHOLE = Period("", (), [(Span(0, 10 * S),)], is_joined=True)
WINDOW = Period("during crash", ("during",), [(Span(0, 10 * S),)])


def sample(measure, a, b, period=WHOLE, *, paired=True):
    levels = Values(list(map(measure.level, a)), list(map(measure.level, b)), paired)
    change = sum(levels.b) / len(b) - sum(levels.a) / len(a)
    return Sample(Cell(measure, (USERS,), period), Values(a, b, paired), levels, change, period is WHOLE)


def sides(seeds, *, paired=True, **more):
    first = 0 if paired else 100
    return Matched(
        [stored(seed) for seed in range(seeds)], [stored(first + seed, **more) for seed in range(seeds)], paired, 0
    )


def counting(matched, a, b):
    """Cells of an open loop, which know only how many requests each side has."""
    return SimpleNamespace(request_count=lambda _, runs: a if runs is matched.a else b, is_closed_loop=lambda _: False)


@pytest.mark.parametrize(
    ("measure", "period", "enough", "too_little"),
    [
        # The baseline's value, the side's, and their numbers of requests.
        (MEDIAN, WHOLE, (100, 106, 30, 99), (100, 104, 30, 99)),
        (MEDIAN, WHOLE, (100, 140, 30, 99), (100, 140, 29, 99)),
        (MEDIAN, WHOLE, (1, 100, 5, 99), (1, 100, 4, 99)),
        (MEDIAN, WINDOW, (100, 124, 99, 99), (100, 121, 99, 99)),
        (TAIL, WHOLE, (100, 200, 300, 999), (100, 200, 299, 999)),
        (THROUGHPUT, WHOLE, (100, 80, 1, 30), (100, 80, 1, 29)),
        (FAILOVER, WHOLE, (1_000, 1_300, 0, 0), (1_000, 1_299, 0, 0)),
        (DOWNTIME, WHOLE, (0, 100, 1, 999), (0, 99, 1, 999)),
        (DOWNTIME, WHOLE, (0, 500, 1, 100), (0, 500, 1, 99)),
        (ANSWERED, WHOLE, (1, 0, 5, 99), (1, 0, 4, 99)),
        (SERVED, WHOLE, (0.6, 0.4, 110, 999), (0.6, 0.4, 105, 999)),  # three standard errors need 108
    ],
)
def test_a_change_matters_from_a_size_and_a_number_of_requests_on(measure, period, enough, too_little):
    matched = sides(1)
    for (a, b, *requests), expected in ((enough, True), (too_little, False)):
        for change in (sample(measure, [a], [b], period), sample(measure, [b], [a], period)):
            assert matters(change, counting(matched, *requests), matched) is expected


@pytest.mark.parametrize(
    ("change", "options", "certainty"),
    [
        (sample(MEDIAN, [10] * 5, [20] * 5), {}, SURE),
        (sample(MEDIAN, [10] * 5, [20] * 5), {"pairs": 2}, PROBABLE),  # two modes have a chance of 0.002
        (sample(MEDIAN, [10] * 4, [20] * 4), {}, PROBABLE),
        (sample(MEDIAN, [10], [20], WINDOW), {}, PROBABLE),
        (sample(MEDIAN, [10], [20], WINDOW), {"is_table": True}, POSSIBLE),
        (sample(MEDIAN, [10], [20]), {"is_table": True}, PROBABLE),
        (sample(TAIL, [10], [50]), {"is_table": True}, POSSIBLE),
        (sample(MEDIAN, [10], [14], WINDOW), {}, None),
        (sample(MEDIAN, [10], [13]), {}, POSSIBLE),
        (sample(MEDIAN, [10], [12]), {}, None),
        (sample(MEDIAN, [10], [14], paired=False), {}, None),
        (sample(MEDIAN, [10], [70], paired=False), {}, POSSIBLE),
        (sample(MEDIAN, [10], [80], paired=False), {}, PROBABLE),  # five levels
        (sample(MEDIAN, [10, 11, 12], [18, 17, 19], paired=False), {}, PROBABLE),  # they stand apart
        (sample(MEDIAN, [10, 11, 12], [17, 16, 18], paired=False), {}, None),
        (sample(MEDIAN, [10] * 3, [10.7, 10.71, 10.75]), {}, PROBABLE),  # the t test reaches 1%
        (sample(MEDIAN, [10] * 8, [10, 13, 13, 13, 13, 13, 13, 9_000]), {}, PROBABLE),  # seven signs
        (sample(MEDIAN, [10] * 8, [7, 13, 13, 13, 13, 13, 13, 9_000]), {}, POSSIBLE),
        (sample(MEDIAN, [10] * 8, [10, 10, 13, 13, 13, 13, 13, 9_000]), {}, POSSIBLE),
        (sample(ANSWERED, [1] * 3, [0.8] * 3), {}, SURE),  # only one side is harmed
        (sample(ANSWERED, [0.99] * 3, [0.8] * 3), {}, PROBABLE),
        (sample(ANSWERED, [1] * 3, [0.98, 0.979, 0.981]), {}, PROBABLE),  # 20 requests in a run
        (sample(ANSWERED, [1] * 2, [0.8] * 2), {}, PROBABLE),
    ],
)
def test_the_certainty_of_a_change(change, options, certainty):
    matched = sides(len(change.values.a), paired=change.values.paired)
    cells = counting(matched, 3_000, 3_000)
    tests = CellTests({change.cell: change}, cells, matched, **{"pairs": 1, "is_table": False, **options})
    assert [found.certainty for found in tests.changes_in([change])] == ([certainty] if certainty else [])


@pytest.mark.parametrize(
    ("measure", "side", "is_open", "may_be_worse", "looks_worse"),
    [
        (MEDIAN, [100, 101, 99], False, False, False),
        (MEDIAN, [100, 110, 90], True, True, False),
        (MEDIAN, [95, 97, 96], True, False, False),
        (TAIL, [100, 150, 60], False, False, False),
        (TAIL, [200, 300, 100], True, True, True),
        (TAIL, [50, 30, 100], True, False, False),
    ],
)
def test_what_stays_open_without_a_change(measure, side, is_open, may_be_worse, looks_worse):
    change = sample(measure, [100] * 3, side)
    matched = sides(1)
    found = undecided_measures({change.cell: change}, {}, counting(matched, 3_000, 3_000), matched)
    assert tuple(map(bool, found)) == (is_open, may_be_worse, looks_worse)


@pytest.mark.parametrize(
    ("levels", "certainty", "period", "expected"),
    [(1, PROBABLE, WHOLE, True), (1, PROBABLE, WINDOW, True), (-1, SURE, WHOLE, False), (1, POSSIBLE, WHOLE, False)],
)
@pytest.mark.parametrize(("measure", "including"), [(MEDIAN, THROUGHPUT), (FAILED, ANSWERED)])
def test_a_gain_is_dropped_if_the_measure_that_includes_it_has_a_loss(
    measure, including, levels, certainty, period, expected
):
    cell, total = Cell(measure, (USERS,), WINDOW), Cell(including, (USERS._replace(function=None),), period)
    changes = {cell: CellChange(-1, SURE, 0, True), total: CellChange(levels, certainty, 0, True)}
    assert _is_contradicted(cell, changes[cell], changes) is expected


def cells_of(matched, a, b, without_lag=None):
    tables = {matched.a[0].origin.run: a, matched.b[0].origin.run: b}
    return Cells({"a": matched.a, "b": matched.b}, tables, without_lag)


def waiting(wait_ms):
    table = steady()
    requests = table.requests[READERS]
    return replace(table, requests={READERS: requests._replace(ended_ns=requests.due_ns + wait_ms * MS)})


def test_the_values_of_a_run():
    matched = sides(1)
    cells = cells_of(matched, steady(), steady(down_s=(5, 6), waits_ms=dict.fromkeys(range(30), 70)))
    values = {}
    for measure in (ANSWERED, FAILED, MEDIAN, TAIL):
        (values[measure],) = cells.judged_values(Cell(measure, (USERS,), cells.whole_run), matched.b, matched)
    assert values == {ANSWERED: 0.95, FAILED: 0.05, MEDIAN: 5, TAIL: 70}
    tail = Cell(TAIL, (USERS,), cells.whole_run)
    assert cells.values(tail, matched.b) == [inf]
    assert cells.request_count(tail, [*matched.a, *matched.b]) == 4_000
    assert _waited_ns(cells.requests(tail, matched.b)) == (1_970 * 5 + 30 * 70) * MS
    assert cells.values(Cell(MEAN, (USERS,), cells.calm_period), matched.a) == [5]


@pytest.mark.parametrize(("wait_ms", "is_served"), [(1_005, True), (1_006, False)])
def test_an_answer_is_late_a_second_after_the_usual_one_of_the_fastest_side(wait_ms, is_served):
    a, b = stored(), stored()
    tables = with_shared_limits([[a], [b]], {a.origin.run: waiting(wait_ms), b.origin.run: waiting(5)})
    assert set(tables[a.origin.run].requests[READERS].served.tolist()) == {is_served}


@pytest.mark.parametrize(
    ("has_lag", "best_ms", "certainty", "counts"),
    [(True, 6, SURE, False), (True, 40, SURE, True), (False, 6, SURE, True), (True, 6, POSSIBLE, True)],
)
def test_a_confirmed_change_that_goes_with_the_lag_is_unknown(has_lag, best_ms, certainty, counts):
    matched = sides(1, impact=Impact(lag_factors={"latency_p50_ms": 2} if has_lag else {}, lag_margin_ms=0))
    cells = cells_of(matched, waiting(5), waiting(50), without_lag=cells_of(matched, waiting(5), waiting(best_ms)))
    measured = {Cell(MEDIAN, (USERS,), cells.whole_run): CellChange(5, certainty, 0, True)}
    counted = unexplained_changes(measured, cells, matched)
    assert counted == (measured if counts else {})
    unknown = list(unknown_changes("b", matched, measured=measured, counted=counted))
    assert unknown == ([] if counts else [("b", "worse", "latency p50", True)])


@pytest.mark.parametrize(
    ("waits_ms", "titles"),
    [
        ((10, 11, 12, 13), ["all users"]),
        ((10, 11, 20, 21), ["users in eu", "users in us"]),
        ((10, 30, 12, 31), ["reads", "writes"]),
        ((10, 13, 40, 41), ["reads from eu", "writes from eu", "users in us"]),
    ],
)
def test_users_who_fare_alike_share_a_row(waits_ms, titles):
    groups = [UserGroup(region, None, function) for region in ("eu", "us") for function in ("read", "write")]
    wait_by_group = dict(zip(groups, waits_ms, strict=True))

    def row_of(crowd):
        return UserRow("", 0, (over_seeds([wait_by_group[users] for users in crowd]),), (None,))

    assert [crowd_title(crowd, groups) for crowd in alike_crowds(groups, MEDIAN, row_of)] == titles


@pytest.mark.parametrize(("known_seeds", "certainties"), [((4, 5), [PROBABLE]), ((3, 5), [])])
def test_a_change_is_probable_only_if_enough_seeds_of_each_side_have_a_value(known_seeds, certainties):
    matched, change = sides(5), sample(MEDIAN, [10] * 5, [20] * 5)
    change = change._replace(levels=change.levels._replace(fewest=known_seeds))
    tests = CellTests({change.cell: change}, counting(matched, 99, 99), matched, pairs=1, is_table=False)
    assert [found.certainty for found in tests.changes_in([change])] == certainties


@pytest.mark.parametrize(
    ("spreads", "changes"), [((None,), (None,)), ((over_seeds([5]),), (CellChange(1, SURE, 0, True),))]
)
def test_users_without_a_value_or_with_another_change_get_their_own_row(spreads, changes):
    others = USERS._replace(region="us")
    rows = {(USERS,): UserRow("", 0, (over_seeds([5]),), (None,)), (others,): UserRow("", 0, spreads, changes)}
    assert alike_crowds([USERS, others], MEDIAN, rows.get) == [(USERS,), (others,)]


@pytest.mark.parametrize(("seeds", "certainty"), [(2, POSSIBLE), (3, PROBABLE), (4, PROBABLE)])
def test_a_mean_latency_needs_three_seeds_to_be_probable(seeds, certainty):
    matched, change = sides(seeds), sample(MEAN, [10] * seeds, [40] * seeds)
    cells = counting(matched, 99, 99)
    tests = CellTests({change.cell: change}, cells, matched, pairs=1, is_table=False)
    assert [found.certainty for found in tests.changes_in([change])] == [certainty]


@pytest.mark.parametrize(("down_s", "is_bound"), [((5, 7), False), ((5, 20), True)])
def test_only_a_downtime_that_lasts_to_the_end_is_a_lower_bound(down_s, is_bound):
    matched = sides(1)
    cells = cells_of(matched, steady(), steady(down_s=down_s))
    assert cells.spread(Cell(DOWNTIME, (USERS,), cells.whole_run), matched.b).median_is_bound is is_bound


def test_the_usual_wait_is_that_before_the_first_fault():
    faults = (CRASH, CRASH._replace(occurrence=2, span=Span(19 * S, 20 * S)))
    run, table = stored(), steady(waits_ms=dict.fromkeys(range(500, 2_000), 1_500), faults=faults)
    (limited,) = with_shared_limits([[run]], {run.origin.run: table}).values()
    assert limited.requests[READERS].served.sum() == 500


def test_the_failures_of_a_third_side_leave_the_measure_of_a_pair_as_it_is():
    matched, third = sides(1), stored()
    tables = {run.origin.run: steady() for run in (*matched.a, *matched.b)} | {third.origin.run: steady(down_s=(5, 6))}
    cells = Cells({"a": matched.a, "b": matched.b, "c": [third]}, tables)
    tail = Cell(TAIL, (USERS,), cells.whole_run)
    assert [cells.counts_only_answers(tail, pair) for pair in (matched, matched._replace(b=[third]))] == [False, True]

"""The rules of downtime, on made-up histories of 20 s."""

import random
from itertools import pairwise
from statistics import mean

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from msgspec.structs import replace
from support.histories import made
from support.histories.long import lengthened
from support.histories.made import FAR, MS, NEAR, fault

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metrics import columns, measure
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording import Unsent
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.overview.users import users_of
from splitbrain.experiments.results.store.timeline import FULL

END_MS = 20_000
CLOSED = frozenset(["register"])


def request(due_ms, took_ms=5, *, fails=False, **more):
    return made.operation(due_ms, took_ms, **more, **({"outcome": "info", "error": "timed-out"} if fails else {}))


def steady(down_ms=(), every_ms=50, **more):
    return [request(due_ms, fails=due_ms in down_ms, **more) for due_ms in range(0, END_MS, every_ms)]


def client(*waits_ms, **more):
    return [request(sum(waits_ms[:number]), wait_ms, **more) for number, wait_ms in enumerate(waits_ms)]


def run_of(history, **more):
    return made.recording(history, **{"duration_ns": END_MS * MS, "end_ns": 2 * END_MS * MS, "warm_up_ns": 0} | more)


def downtime(history, **more):
    table = table_of(run_of(history, **more))
    return pytest.approx(table.downtime_ms(table.groups()), abs=60), table.is_lower_bound(table.groups())


def at_random(rng, rate, end_ms):
    """The due times in ms of requests that arrive at a rate per second."""
    return sorted(rng.sample(range(end_ms), round(rate * end_ms / 1_000)))


def downtime_ms(history, end_ms):
    table = table_of(run_of(history, duration_ns=end_ms * MS, end_ns=2 * end_ms * MS))
    return table.downtime_ms(table.groups())


@pytest.mark.costly
@given(st.lists(st.integers(0, END_MS - 1), min_size=3, max_size=3, unique=True))
def test_one_failure_in_a_sparse_group_is_not_a_third_of_the_run(times_ms):
    sparse = [request(due_ms, fails=due_ms == times_ms[0], node=4) for due_ms in times_ms]
    table = table_of(run_of(sparse + steady()))
    assert 0 < table.downtime_ms(table.groups()) <= 50
    assert not table.downtime_ms(table.groups(NEAR))


@pytest.mark.costly
@pytest.mark.parametrize("rate", [0.05, 0.1, 1])
def test_an_outage_has_its_length_on_average_at_any_rate(rate):
    def measured_ms(rng):
        history = [request(due_ms, fails=due_ms // 30_000 == 2) for due_ms in at_random(rng, rate, 150_000)]
        return downtime_ms(history, 150_000)

    assert mean(measured_ms(random.Random(seed)) for seed in range(80)) == pytest.approx(30_000, rel=0.15)


def test_the_time_after_clients_have_stopped_is_no_downtime():
    assert downtime(steady(range(4_000, 5_000))[:100]) == (2_000, True)


@pytest.mark.parametrize("rate", [1, 100])
def test_refusals_that_come_in_clumps_count_as_their_share(rate):
    """A limiter refuses a request that comes soon after the one before."""
    end_ms = 2_000_000 // rate
    times_ms = at_random(random.Random(1), rate, end_ms)
    history = [request(due_ms, fails=due_ms - before_ms < 700 / rate) for before_ms, due_ms in pairwise(times_ms)]
    share = mean(each.outcome != "ok" for each in history)
    assert downtime_ms(history, end_ms) == pytest.approx(share * end_ms, rel=0.05)


@pytest.mark.costly
def test_a_quiet_tail_changes_nothing():
    for rng in map(random.Random, range(20)):
        places = [(due_ms, rng.choice([3, 4, 4, 4]), rng.choice("ab")) for due_ms in at_random(rng, 20, 30_000)]
        history = [
            request(due_ms, fails=due_ms // 1_500 == 4 and node == 3, node=node, function=function)
            for due_ms, node, function in places
        ]
        short = [each for each in history if each.intended_ns < 12_000 * MS]
        assert downtime_ms(short, 12_000) == downtime_ms(history, 30_000)


@pytest.mark.parametrize("faults", [[], [fault(2_000)], [fault(15_000)]], ids=["none", "early", "late"])
def test_a_backlog_that_grows_from_the_start_is_downtime_whatever_the_faults(faults):
    """The first 20 answers take about 25 ms, so a wait of 1,050 ms is late."""
    history = [request(due_ms, 1 + due_ms // 4) for due_ms in range(0, END_MS, 10)]
    assert downtime(history, faults=faults) == (END_MS - 4 * 1_050, True)


def test_a_sparse_region_that_is_cut_off_is_not_pooled_away():
    assert downtime(steady() + steady(range(5_000, 9_000), 1_000, node=4)) == (4_000, False)


@pytest.mark.costly
def test_groups_that_fail_alike_are_rarely_set_apart():
    def is_split(rng):
        history = [
            request(due_ms, fails=rng.random() < 0.2, node=rng.choice([3, 4]), function=rng.choice("abc"))
            for due_ms in rng.sample(range(END_MS), 600)
        ]
        return len(table_of(run_of(history)).pools) > 1

    assert sum(is_split(random.Random(seed)) for seed in range(40)) <= 4


@pytest.mark.parametrize(
    ("down_ms", "expected"),
    [
        (range(17_000, END_MS), (3_000, True)),
        (range(17_000, 19_500), (2_500, False)),
        (range(8_000, END_MS, 150), (4_000, True)),
        ([19_950], (50, False)),
    ],
    ids=["all", "recovered just in time", "a third", "the last by chance"],
)
def test_downtime_that_lasts_to_the_end_is_a_lower_bound(down_ms, expected):
    assert downtime(steady(down_ms)) == expected


@pytest.mark.costly
@given(st.sets(st.integers(1, 30)), st.sampled_from([50, 125, 250]))
@example({17, 18, 19}, 125)
def test_a_strip_that_ends_with_recovery_has_no_lower_bound(from_end, every_ms):
    history = steady({END_MS - number * every_ms for number in from_end}, every_ms)
    (pool,) = users_of(table_of(run_of(history))).pools
    assert not (pool.lasts_to_end and pool.served.endswith(4 * FULL))


def test_unsent_requests_are_not_served():
    assert downtime(steady(), abandoned=[Unsent(4, at * MS, "register") for at in range(0, END_MS, 50)]) == (
        END_MS,
        True,
    )


@pytest.mark.parametrize(("error", "end_ms"), [("no-answer", 10_500), ("caller-crashed", END_MS)])
def test_requests_in_flight_at_an_interrupt_or_their_callers_crash_are_no_downtime(error, end_ms):
    cut = [request(due_ms, 10_500 - due_ms, outcome="info", error=error) for due_ms in range(10_000, 10_500, 50)]
    assert downtime(steady()[:200] + cut, end_ns=end_ms * MS) == (0, False)


@pytest.mark.parametrize(
    ("slow_ms", "facts", "down_ms"),
    [
        (range(END_MS), {}, 0),
        (range(END_MS), {"faults": [fault(0)]}, 0),
        (range(8_000, 12_000), {"faults": [fault(0)]}, 4_000),
        (range(4_000, END_MS), {"faults": [fault(4_000)]}, 16_000),
        (range(4_000, END_MS), {"rate_changes_ns": (4_000 * MS,)}, 16_000),
        ({*range(8_000), *range(10_000, 13_000)}, {"faults": [fault(10_000)], "warm_up_ns": 8_000 * MS}, 3_000),
    ],
    ids=["long polls", "slow from time 0", "a stall after time 0", "a fault", "overload", "a slow warm-up"],
)
def test_late_is_relative_to_the_undisturbed_median(slow_ms, facts, down_ms):
    history = [request(due_ms, 1_500 if due_ms in slow_ms else 5) for due_ms in range(0, END_MS, 50)]
    assert downtime(history, **facts)[0] == down_ms


@pytest.mark.parametrize(
    "facts", [{"faults": [fault(4_000)]}, {"rate_changes_ns": (4_000 * MS,)}], ids=["a fault", "overload"]
)
def test_waits_after_a_disturbance_are_not_usual_even_if_few_answers_came_before(facts):
    """Most of the first 20 answers are slow, so their median does not limit the usual wait."""
    history = [request(due_ms, 1_500 if due_ms > 4_000 else 5) for due_ms in range(500, END_MS, 1_000)]
    assert downtime(history, **facts)[0] == 16_000


def test_a_group_without_early_requests_takes_the_median_of_other_regions():
    late = [request(due_ms, 1_500, node=4) for due_ms in range(500, END_MS, 1_000)]
    assert downtime(steady() + late, faults=[fault(400)])[0] == END_MS


def test_each_client_of_a_closed_loop_counts_alike():
    healthy, hung = client(*[100] * 200), client(*[100] * 50, 9_000, *[100] * 60)
    table = table_of(run_of(2 * healthy + hung + client(*[100] * 200, node=4), closed_loops=CLOSED))
    assert [table.downtime_ms(table.groups(region)) for region in (NEAR, FAR)] == pytest.approx([3_000, 0])
    assert table.cell(table.groups(), [Span(6_000 * MS, 7_000 * MS)]).served_share == pytest.approx(0.75)


def test_a_closed_loop_is_not_down_while_it_pauses_or_after_it_has_finished():
    table = table_of(run_of([request(0), request(5, 500, fails=True), request(9_000)], closed_loops=CLOSED))
    assert table.downtime_ms(table.groups()) == pytest.approx(500)
    assert table.cell(table.groups(), [Span(10_000 * MS, END_MS * MS)]).served_share is None


def test_a_workload_combines_with_the_other_labels():
    greedy = [replace(each, workload="greedy") for each in steady(range(5_000, 9_000))]
    metrics = measure(run_of(steady() + greedy, faults=[fault(7_000)]))
    for workload, down_ms in (("greedy", 2_000), ("register", 0)):
        line = expect.parse(f"downtime_ms[during=crash,workload={workload},op=read,region={NEAR}] < 1s")
        assert expect.judge(line, metrics, {}) == (not down_ms, pytest.approx(down_ms, abs=50))


@pytest.mark.parametrize(
    ("text", "holds"),
    [
        ("downtime_ms < 2s", False),
        ("downtime_ms < 5s", "unknown"),
        ("downtime_ms > 2s", True),
        ("downtime_ms > 5s", "unknown"),
        ("downtime_ms == 0s", False),
        ("downtime_ms != 5s", "unknown"),
        ("1 - downtime_ms / 20s > 50%", "unknown"),
        ("down.downtime_ms > up.downtime_ms", True),
        ("down.downtime_ms < 9 * up.downtime_ms", "unknown"),
    ],
)
def test_a_lower_bound_decides_only_what_a_longer_downtime_would_not_change(text, holds):
    down = expect.GroupRun("down", (), {"downtime_ms": 3_000, "downtime_is_bound": 1}, {})
    line, up = expect.parse(text), expect.GroupRun("up", (), {"downtime_ms": 1_000}, {})
    assert expect.judge_group(line, [down, up] if line.of_group else [down])[0] == holds


@pytest.mark.parametrize("closed_loops", [frozenset(), CLOSED], ids=["open", "closed"])
def test_a_long_history_has_few_rows_and_the_same_downtime_within_two_steps(closed_loops, monkeypatch):
    history = client(*[10] * 500, 3_000, *[10] * 1_200) if closed_loops else steady(range(5_000, 8_000), 10)
    run = run_of(4 * history, closed_loops=closed_loops)
    monkeypatch.setattr(columns, "MOST_EXACT", 0)
    monkeypatch.setattr(columns, "MOST_STEPS", 0)
    with lengthened(run) as long:
        table, exact = table_of(long), table_of(run)
    groups, spans = table.groups(), [Span(4_000 * MS, 9_000 * MS)]
    assert sum(len(each.due_ns) for each in table.requests.values()) <= 1_000
    assert table.downtime_ms(groups) == pytest.approx(3_000, abs=2 * table.step_ns / MS)
    assert table.cell(groups, spans) == pytest.approx(exact.cell(groups, spans), abs=0.02)

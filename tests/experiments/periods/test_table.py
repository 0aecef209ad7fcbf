"""Which periods share a row, and the headings of the rows."""

import pytest
from support.stores.made_periods import Fault, Hit, cells_of, cut, failed, made, rows_of, stale, taking

CALM = "without a fault"


def headings(*designs):
    return list(rows_of(*designs))


def test_a_heading_has_the_faults_in_force_with_the_newest_last():
    run = made([Fault("cut", 4, 12), Fault("kill", 6, 8)])
    assert headings(run) == [f"0-4 s: {CALM}", "4-6 s: cut", "6-8 s: cut + kill", "8-12 s: only cut", "12-20 s: healed"]


def test_a_momentary_step_heads_the_period_after_it():
    run = made([Fault("kill", 4, 4.1), Fault("move", 9, is_command=True)])
    assert headings(run)[1:] == ["4-9 s: kill for 0.1 s", "9-20 s: move"]


def test_a_change_of_load_is_named_by_its_rate():
    assert headings(made(rates=(100, 50, 200)))[1:] == ["5-10 s: load 50/s", "10-20 s: load 200/s"]


@pytest.mark.parametrize(
    ("times", "heading"),
    [(4, "2-3, 5-6, 8-9, 11-12 s: cut"), (5, "2-3, 5-6, ..., 14-15 s (5 times): cut")],
)
def test_a_heading_lists_up_to_four_repetitions(times, heading):
    assert headings(made([Fault("cut", at_s, at_s + 1) for at_s in range(2, 2 + 3 * times, 3)]))[1] == heading


@pytest.mark.parametrize(("hits", "is_shown"), [([], False), ([stale(7, 8)], True)])
def test_a_healed_period_before_the_last_is_shown_only_with_a_harm(hits, is_shown):
    assert ("6-9 s: healed" in headings(made([Fault("cut", 4, 6), Fault("kill", 9, 12)], hits))) == is_shown


def test_a_period_in_which_the_load_pauses_has_no_requests():
    assert cells_of(made([Fault("cut", 5, 10)], [Hit(4, 11, is_unsent=True)]))["5-10 s: cut"] == "no requests"


def test_the_last_moments_of_a_time_without_answers_don_t_make_that_no_harm():
    run = made([Fault("cut", 5, 10)], [failed(5, 10, until_s=10.02), Hit(10, 20, is_unsent=True)])
    assert cells_of(run)["10-20 s: healed"] == "no requests"


def short_steps(count):
    return [Fault(f"s{index}", 2 + 2 * index, 3 + 2 * index) for index in range(count)]


def test_up_to_twelve_rows_no_periods_are_joined():
    assert len(headings(made([Fault("cut", 1), *short_steps(5)]))) == 12


def test_beyond_twelve_rows_the_periods_with_the_same_faults_are_joined():
    found = headings(made([Fault("cut", 1), *short_steps(6)]))
    assert found[1:3] == ["1-2, 3-4, ..., 13-20 s (7 times): cut", "2-3 s: cut + s0"]
    assert len(found) == 8


def test_if_that_leaves_too_many_the_periods_of_one_step_are_joined():
    """The step `flap` comes once under each of six others."""
    flaps = [Fault("flap", fault.begin_s + 0.5, fault.end_s) for fault in short_steps(6)]
    found = headings(made([*short_steps(6), *flaps]))
    assert "2.5-3, 4.5-5, ..., 12.5-13 s (6 times): flap, at times with other faults" in found
    assert len(found) == 9


def test_of_the_steps_that_begin_together_the_one_that_was_last_to_set_in_gets_the_period():
    """`late` sets in after `mid`, though it shares a row of harms with `early`."""
    times_s = {"early": (14.2, 16, 17), "mid": (14.6, 16.05), "late": (15, 16, 17)}
    repeating = [Fault(name, at_s, at_s + 0.2) for name, times in times_s.items() for at_s in times]
    found = headings(made([*short_steps(6), Fault("long", 1), *repeating, Fault("other", 18), Fault("last", 19)]))
    assert any(heading.startswith("15-15.2, 16-16.2, 17-17.2 s: long + late") for heading in found), found


def test_designs_with_one_schedule_share_their_headings():
    cut = [Fault("cut", 5, 10)]
    assert rows_of(made(cut), made(cut, [stale(5, 10)]))["5-10 s: cut"] == [
        "no impact",
        "all reads stale for 5 s (250)",
    ]


def test_a_step_at_different_times_has_each_design_s_time_in_its_cell():
    rows = rows_of(made([Fault("cut", 5, 10)]), made([Fault("cut", 7, 9)]))
    assert rows["cut"] == ["5-10 s; no impact", "7-9 s; no impact"]


def test_a_design_may_lack_a_step_or_only_its_overlap_with_another():
    both = made([Fault("cut", 5, 10), Fault("kill", 7, 10)])
    assert rows_of(both, made([Fault("cut", 5, 10)]))["7-10 s: cut + kill"] == ["no impact", "no such step"]
    apart = made([Fault("cut", 5, 10), Fault("kill", 12, 14)])
    assert rows_of(both, apart)["7-10 s: cut + kill"] == ["no impact", "no such period"]


def test_different_steps_at_one_time_share_a_row():
    assert "5-10 s: cut or kill" in headings(made([Fault("cut", 5, 10)]), made([Fault("kill", 5, 10)]))


def test_seeds_with_different_times_have_the_medians():
    assert headings([made([Fault("cut", at_s, 10)]) for at_s in (4, 5, 6)])[1] == "about 5-10 s: cut"


def test_seeds_with_different_repetitions_have_the_median_length():
    seeds = [made([Fault("cut", 5, 7)]), made([Fault("cut", 5, 7), Fault("cut", 9, 11)])]
    assert headings(seeds)[1] == "about 3 s at varying times: cut"


def test_seeds_with_times_far_apart_have_no_median_times():
    seeds = [made([Fault("cut", at_s, at_s + 2)]) for at_s in (4, 12)]
    assert "about 2 s at varying times: cut" in headings(seeds)


def test_seeds_whose_faults_come_in_another_order_share_the_rows_of_the_same_faults():
    seeds = [made([Fault(first, 5, 10), Fault(second, 7, 12)]) for first, second in (("cut", "kill"), ("kill", "cut"))]
    assert [heading for heading in headings(seeds) if " + " in heading] == ["7-10 s: cut + kill"]


@pytest.mark.parametrize(("wait_ms", "text"), [(4, "no impact"), (40, "in 1 of 3 runs, latency 40 ms")])
def test_a_seed_without_usual_latencies_is_stated_if_it_is_far_slower_than_the_others(wait_ms, text):
    without_usual = made([Fault("cut", 0, 10)], [taking(wait_ms, 0, 20)])
    assert cells_of([without_usual, cut(), cut()])["10-20 s: healed"] == text


def test_a_period_that_only_some_seeds_have_says_so():
    seeds = [made([Fault("cut", 5, 10), Fault("kill", at_s, at_s + 1)]) for at_s in (7, 7, 12)]
    assert cells_of(seeds)["7-8 s: cut + kill"] == "only in 2 of 3 runs; no impact"

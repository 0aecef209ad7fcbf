"""The cell of a design under a scenario, whose fault lasts from 5 to 10 s, and without a fault."""

import pytest
from support.stores.made_harms import grave, harm
from support.stores.made_periods import USERS, Fault, Hit, cut, failed, made, scenarios_of, stale, taking


def text(design, calm=None):
    (row,) = scenarios_of({"cut": [design]}, None if calm is None else [calm]).rows
    return row.cells[0].text


def usual_text(design, calm):
    return scenarios_of({"cut": [design]}, [calm]).usual.cells[0].text


@pytest.mark.parametrize(
    ("hits", "expected"),
    [
        ([], "no impact"),
        ([failed(7, 12)], "outage for 5 s (500 failed)"),
        ([failed(5, 6), failed(12, 15)], "outages for a total of 4 s, each up to 3 s (400 failed)"),
        ([failed(10, 12)], "after the heal, outage for 2 s (200 failed)"),
        ([failed(7, 20, who="eu")], "outage in eu for 13 s, to the end (650 failed)"),
    ],
)
def test_a_time_without_answers_is_not_cut_at_the_heal(hits, expected):
    assert text(cut(*hits)) == expected


@pytest.mark.parametrize(
    ("hits", "expected"),
    [
        ([taking(40, 5, 10)], "latency 40 ms"),
        ([taking(40, 10, 20)], "after the heal, latency 40 ms, to the end"),
        ([taking(40, 5, 20)], "latency 40 ms; these latencies stay after the heal, to the end"),
        ([taking(90, 5, 10), taking(20, 10, 20)], "latency 90 ms; after the heal, latency 20 ms, to the end"),
        ([taking(40, 5, 10.5)], "latency 40 ms"),
        ([stale(5, 12)], "all reads stale for 5 s (250); after the heal, all reads stale for 2 s (100)"),
    ],
)
def test_answers_after_the_heal_are_counted_apart(hits, expected):
    assert text(cut(*hits)) == expected


def test_the_time_between_the_repetitions_of_a_fault_does_not_dilute_its_harm():
    run = made([Fault("cut", 5, 6), Fault("cut", 15, 16)], [stale(5, 6), stale(15, 16)])
    assert text(run) == "all reads stale for a total of 2 s (100)"


@pytest.mark.parametrize(
    ("hits", "expected"),
    [
        ([taking(20, 5, 11), taking(90, 11, 15)], "latency 90 ms for 4 s"),
        ([taking(90, 5, 15)], "latency 90 ms"),
        ([stale(5, 11, every=25), stale(11, 15)], "all reads stale for 4 s (200, and 12 at other times)"),
        ([stale(5, 15, every=5)], "20% of reads stale for 10 s (100)"),
    ],
)
def test_of_periods_that_differ_a_cell_states_the_worse_with_its_time(hits, expected):
    assert text(made([Fault("cut", 5, 15), Fault("kill", 11, 15)], hits)) == expected


@pytest.mark.parametrize(
    ("faults", "hit", "is_after_heal"),
    [
        ([Fault("cut", 5, 5.2)], failed(5.1, 9), False),
        ([Fault("cut", 2, 4), Fault("kill", 16, 18)], failed(9, 11), False),
        ([Fault("cut", 2, 4), Fault("kill", 12, 14)], failed(15, 17), True),
        ([Fault("cut", 2, 4), Fault("kill", 16, 18)], failed(15.9, 18), False),
        ([Fault("jump", 4.5, 4.5)], failed(6, 9), False),
    ],
)
def test_a_time_without_answers_is_after_the_heal_only_if_it_follows_the_last_one(faults, hit, is_after_heal):
    assert text(made(faults, [hit])).startswith("after the heal, outage") == is_after_heal


def test_those_who_waited_out_an_outage_are_not_also_slow_after_the_heal():
    assert text(cut(Hit(8, 12, until_s=12))) == "outage for 4 s (400 waited)"


def test_failures_before_the_first_fault_are_not_the_scenario_s():
    assert text(cut(failed(1, 3))) == "no impact"


def test_slow_answers_never_hide_failures():
    assert text(cut(taking(90, 5, 10), failed(6, 6.1))) == "10 failed; latency 90 ms"


@pytest.mark.parametrize("slot", ["failed", "refused"])
def test_each_unserved_request_is_counted_once(slot):
    run = cut(Hit(6, 12, slot, who="eu"), Hit(14, 18, slot, every=10), stale(5, 6))
    assert scenarios_of({"cut": [run]}).rows[0].cells[0].in_short.unserved == 300 + 40


def test_a_cell_has_the_median_seed_and_the_losses_of_any():
    seeds = [cut(failed(5, 6)).having(grave("lost", count=2)), cut(failed(5, 7)), cut(failed(5, 14))]
    assert text(seeds).split("; ") == [
        "in 1 of 3 runs, 2 writes lost",
        "outage for 2 s (200 failed)",
        "in the worst run, outage for 9 s (900 failed)",
    ]


def test_the_worst_run_says_if_it_never_recovered():
    seeds = [cut(failed(5, end_s)) for end_s in (7, 7, 20)]
    assert "in the worst run, outage for all 15 s, to the end (1,500 failed)" in text(seeds).split("; ")


def test_beside_a_loss_a_cell_does_not_say_no_harm():
    assert text(cut().having(grave("lost", count=2))) == "2 writes lost; responses as without faults"


def test_a_harm_with_too_few_requests_to_tell_is_stated():
    assert "too few requests to tell" in text(cut().having(harm(who=USERS, is_unknown=True)))


@pytest.mark.costly
@pytest.mark.parametrize(
    ("hit", "expected"),
    [(stale(0, 20, every=5), "stale reads as without faults"), (failed(0, 20, every=5), "failures as without faults")],
)
def test_what_the_calm_run_has_too_is_as_usual_and_never_no_harm(hit, expected):
    assert text(cut(hit), calm=made(hits=[hit])) == expected


def test_the_calm_run_says_what_is_usual_and_not_the_time_before_the_fault():
    assert text(cut(taking(40, 0, 10))) == "latency 40 ms"


@pytest.mark.parametrize(("wait_ms", "expected"), [(40, "no impact"), (90, "latency 90 ms")])
def test_a_load_that_slows_the_calm_run_too_is_not_blamed_on_the_fault(wait_ms, expected):
    load = {"rates": (100, 300)}  # it changes at 5 s
    calm = made(hits=[taking(40, 5, 20)], **load)
    run = made([Fault("cut", 8, 12)], [taking(40, 5, 20), taking(wait_ms, 8, 12)], **load)
    assert text(run, calm) == expected


def test_without_a_calm_run_the_time_before_the_fault_is_the_usual():
    run = cut(taking(9, 0, 20), taking(40, 5, 10))
    assert (usual_text(run, calm=[]), text(run, calm=[])) == ("latency 9 ms", "latency 40 ms")


def test_a_fault_from_the_start_leaves_the_usual_unseen():
    assert usual_text(made([Fault("cut", 0, 10)]), calm=[]) == "not seen before the first fault"


def test_failures_at_the_start_are_in_the_row_without_a_fault():
    calm = made(hits=[failed(0, 1)])
    assert usual_text(cut(), calm).endswith("at the start, not ready when warm_up ended")


def test_a_run_whose_requests_are_lost_says_so_and_lists_its_stored_harms():
    lost = cut(failed(5, 7, who="eu")).having(grave("lost", count=2)).without_requests()
    assert text(lost) == "the requests can't be read; outage in eu for 2 s (100 failed); 2 writes lost"


def test_if_only_some_seeds_are_lost_the_others_give_the_numbers():
    seeds = [cut(failed(5, 7)), cut(failed(5, 9)).without_requests()]
    assert text(seeds) == "the requests can't be read in 1 of 2 runs; outage for 2 s (200 failed)"


def test_a_calm_run_whose_requests_are_lost_leaves_the_time_before_the_fault_as_the_usual():
    run, calm = cut(taking(40, 5, 10)), made().without_requests()
    assert (usual_text(run, calm), text(run, calm)) == ("the requests can't be read", "latency 40 ms")


def test_a_fault_s_harms_never_stand_without_a_fault_if_the_requests_are_lost():
    table = scenarios_of({"cut": [cut(failed(5, 8)).without_requests()]}, calm=[[]])
    assert table.usual.cells[0].text == "the requests can't be read"
    assert "outage for 3 s" in table.rows[0].cells[0].text


def test_a_latency_that_ended_with_the_last_heal_does_not_last_to_the_end():
    assert text(made([Fault("slow", 5, 19), Fault("jump", 6)], [taking(6, 5, 19)])) == "latency 6 ms for 14 s"

"""The throughput of a closed loop in a period. Without a fault it is 100 answers a second."""

import pytest
from support.stores.made_periods import Fault, Hit, cells_of, failed, made, under_cut

CLOSED = {"closed_loops": frozenset(["shop"])}


def fewer(begin_s, end_s, every):
    return Hit(begin_s, end_s, every=every, is_unsent=True)


def test_the_usual_period_has_its_throughput():
    cells = cells_of(made([Fault("cut", 5, 10)], **CLOSED))
    assert cells["0-5 s: without a fault"] == "100 responses/s; latency 4 ms"


@pytest.mark.parametrize(("every", "text"), [(11, "no impact"), (10, "90 responses/s")])
def test_a_throughput_is_stated_if_it_differs_by_a_tenth(every, text):
    assert under_cut([fewer(5, 10, every)], **CLOSED) == text


def test_a_seed_with_half_the_throughput_is_named():
    by_seed = [fewer(5, 10, every=5)], [fewer(5, 10, every=5)], [fewer(5, 10, every=2), fewer(5, 10, every=5)]
    assert under_cut(*by_seed, **CLOSED) == "80 responses/s; in the worst run, 40 responses/s"


def test_a_dip_has_the_length_of_its_slices():
    """Each has 25 usual answers or a few more."""
    assert under_cut([fewer(6, 8, every=2)], **CLOSED) == "50 responses/s for 1.8 s"


def test_a_time_without_answers_is_not_also_a_dip():
    assert under_cut([failed(6, 8)], **CLOSED) == "outage for 2 s (200 failed)"


def test_the_usual_throughput_between_two_times_without_answers_is_no_dip():
    text = under_cut([failed(5, 6), failed(8, 9)], **CLOSED)
    assert text == "outages for a total of 2 s, each up to 1 s (200 failed)"


def test_a_lasting_loss_is_stated_beside_times_without_answers():
    hits = [failed(5, 6), failed(9, 10), fewer(6, 19, every=7)]
    assert cells_of(made([Fault("cut", 5, 19)], hits, **CLOSED))["5-19 s: cut"].endswith("responses/s")


def test_refusals_are_no_throughput():
    assert under_cut([Hit(5, 10, "refused", every=5)], **CLOSED) == "100 refused: circuit open; 80 responses/s"


def test_an_open_loop_has_no_throughput():
    assert under_cut([fewer(5, 10, every=2)]) == "no impact"


def test_seeds_have_the_median():
    assert under_cut(*([fewer(5, 10, every)] for every in (3, 9, 5)), **CLOSED) == "80 responses/s"


def test_a_seed_whose_throughput_is_as_usual_counts_for_the_median():
    by_seed = [fewer(5, 10, every=5)], [], [fewer(5, 10, every=9)]
    assert under_cut(*by_seed, **CLOSED) == "89 responses/s"


def test_a_loss_of_throughput_in_few_seeds_is_stated():
    assert under_cut([], [fewer(5, 10, every=5)], [], **CLOSED) == "in 1 of 3 runs, 80 responses/s"


@pytest.mark.parametrize(("end_s", "text"), [(20, "86 responses/s, to the end"), (17.5, "89 responses/s")])
def test_a_lower_throughput_lasts_to_the_end_unless_the_last_quarter_has_recovered(end_s, text):
    assert cells_of(made([Fault("cut", 10)], [fewer(10, end_s, every=7)], **CLOSED))["10-20 s: cut"] == text

"""The captions beside a strip, and which places of a failure share a line. Each fault lasts from 5 to 10 s."""

import pytest
from support.stores.made_harms import grave
from support.stores.made_periods import Hit, cut, failed, made, scenarios_of, stale, taking

from splitbrain.experiments.views.scenarios.alike_places import joined_places
from splitbrain.experiments.views.scenarios.chart_captions import caption_of


def captions(design, calm=None):
    """Their texts, and the total that follows them."""
    (cell,) = scenarios_of({"cut": [design]}, calm).rows[0].cells
    return [caption.text for caption in cell.in_short.captions], cell.in_short.unserved


@pytest.mark.parametrize(
    ("hits", "texts", "total"),
    [
        ([], [], 0),
        ([failed(5, 8, who="eu"), stale(5, 10, "us")], ["eu down 3 s", "us 100% stale"], 150),
        ([failed(7, 20)], ["down 13 s to the end"], 1_300),
        ([Hit(5, 8, until_s=8)], ["down 3 s"], 0),
        ([failed(5, 10, every=2)], ["50% fail 5 s"], 252),
        ([Hit(5, 10, "refused", every=2)], ["50% refused 5 s"], 252),
        ([failed(5, 8), failed(15, 16, every=100)], ["down 3 s"], 304),
        ([failed(5, 8), Hit(12, 17, "refused", every=2)], ["down 3 s", "50% refused 5 s"], 552),
        ([failed(5, 6, every=100)], ["4 failed"], 0),
        ([taking(140, 5, 10, who="eu"), stale(5, 10, "us", every=5)], ["eu slow 140 ms", "us 20% stale"], 0),
        ([taking(180, 5, 10, every=5)], ["21% slow 180 ms"], 0),
        ([taking(180, 5, 10, every=5, who="eu")], ["eu 20% slow 180 ms"], 0),
        ([failed(12, 14)], ["down 2 s after the heal"], 200),
        ([stale(12, 17)], ["100% stale after the heal"], 0),
    ],
)
def test_the_captions_have_the_gravest_numbers_and_the_total_has_all_unserved_requests(hits, texts, total):
    assert captions(cut(*hits)) == (texts, total)


def test_a_closed_loop_has_its_throughput():
    closed = {"closed_loops": frozenset(["shop"])}
    run = cut(Hit(5, 10, every=5, is_unsent=True), **closed)
    assert captions(run, [made(**closed)]) == (["80/s"], 0)


def test_a_rare_harm_does_not_take_the_caption_of_a_common_one():
    slow = taking(90, 5, 10)
    texts, _ = captions([cut(slow), cut(slow, failed(6, 8)), cut(slow)])
    assert texts == ["slow 90 ms", "down 2 s in 1/3 runs"]


def under_chart(design):
    (cell,) = scenarios_of({"cut": [design]}).rows[0].cells
    return [statement.text for statement in caption_of(cell)]


THREE_HARMS = stale(5, 10, "us"), failed(5, 6, who="eu"), Hit(12, 17, "refused", every=2)


@pytest.mark.parametrize(
    ("hits", "phrases"),
    [
        ([], ["no impact"]),
        pytest.param(THREE_HARMS, ["50% of requests refused for 5 s", "outage in eu for 1 s"], id="worst first"),
        pytest.param([failed(5, 15), stale(16, 16.4)], ["outage for 10 s"], id="a far milder one"),
        pytest.param([failed(5, 9, who="eu"), failed(5, 8, who="us")], ["outage for 3 to 4 s"], id="like outages"),
        ([failed(5, 9, who="eu"), failed(5, 6, who="us")], ["outage in eu for 4 s", "outage in us for 1 s"]),
        ([failed(5, 6), failed(8, 10)], ["outages for a total of 3 s"]),
        ([taking(40, 10, 15)], ["after the heal, 100% of requests take 40 ms for 5 s"]),
    ],
)
def test_a_chart_has_the_one_or_two_worst_facts(hits, phrases):
    assert under_chart(cut(*hits)) == phrases


def test_under_a_chart_a_loss_comes_first_and_leaves_room_for_one_more_fact():
    run = cut(*THREE_HARMS).having(grave("lost", count=2))
    assert under_chart(run) == ["2 writes lost", "50% of requests refused for 5 s"]


def test_under_a_chart_the_worst_seed_follows_the_median():
    seeds = [cut(failed(5, end_s)) for end_s in (7, 14, 6)]
    assert under_chart(seeds) == ["outage for 2 s", "in the worst run, outage for 9 s"]


@pytest.mark.parametrize(("until_s", "texts"), [(6, ["eu down 8 s"]), (8, ["eu down 8 s", "us down 3 s"])])
def test_beside_a_strip_the_second_fact_needs_a_quarter_of_the_first_one_s_severity(until_s, texts):
    (cell,) = scenarios_of({"cut": [cut(failed(5, 13, who="eu"), failed(5, until_s, who="us"))]}).rows[0].cells
    assert [caption.text for caption in cell.in_short.beside_strip] == texts


def test_a_cell_whose_requests_are_lost_has_no_caption():
    assert captions(cut(failed(5, 8)).without_requests()) == ([], 0)


def lines_at(**places):
    return [row.where for row in joined_places(scenarios_of({"cut": [places]}).rows)]


@pytest.mark.costly
@pytest.mark.parametrize(
    ("at_eu", "at_us", "are_alike"),
    [
        pytest.param(failed(5, 15), failed(5, 13.1), True, id="within a fifth"),
        pytest.param(failed(5, 15), failed(5, 12.9), False, id="shorter"),
        pytest.param(failed(5, 10, every=2), failed(5, 10, every=3), False, id="fewer"),
        pytest.param(taking(100, 5, 10), taking(200, 5, 10), False, id="slower"),
        pytest.param(failed(5, 7, who="eu"), failed(5, 7, who="us"), True, id="each its own users"),
        pytest.param(failed(5, 7, who="us"), failed(5, 7.1, who="us"), False, id="its own users, and others"),
        pytest.param(failed(5, 19), failed(5, 20), False, id="to the end"),
        pytest.param(failed(5, 10, every=2), stale(5, 10, every=2), False, id="another kind"),
        pytest.param(failed(5, 7), failed(5, 7, is_saturated=True), False, id="another cause"),
        pytest.param(stale(5, 10), stale(12, 17), False, id="after the heal"),
    ],
)
def test_places_share_a_line_if_their_harms_are_about_the_same(at_eu, at_us, are_alike):
    assert lines_at(eu=cut(at_eu), us=cut(at_us)) == (["at eu; all alike"] if are_alike else ["at eu", "at us"])


def test_places_with_other_losses_never_share_a_line():
    eu, us = (cut(failed(5, 7)).having(grave("lost", count=count)) for count in (10, 11))
    assert lines_at(eu=eu, us=us) == ["at eu", "at us"]


def test_the_exception_among_places_comes_first():
    places = {"ap": cut(failed(5, 10)), "eu": cut(failed(5, 14)), "us": cut(failed(5, 10.5))}
    assert lines_at(**places) == ["at eu", "at ap; us alike"]

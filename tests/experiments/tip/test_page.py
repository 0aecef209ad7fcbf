"""What a search came to, in words and as a page; made up, so that every kind of case is there."""

from splitbrain.experiments.tools.capacity.tip.outcome import CaseResult, Outcome, map_head, map_line
from splitbrain.experiments.tools.capacity.tip.page import tip_page

SIZES = ("10ms", "20ms", "50ms", "100ms", "200ms")
EVIL = "<script>alert(1)</script>"


def case(name, *places, also=None, **more):
    """Each seed has tried its place, the one below and the largest; `also` has other results."""
    tried = tuple({it: it >= place for it in (place - 1, place, 4) if 0 <= it < 5} | (also or {}) for place in places)
    longer = tuple(dict.fromkeys(one, False) for one in tried) if more.get("is_late") else tried
    named = {"name": name, "variant": None, "changes": {}, "is_single": True}
    return CaseResult(
        **named, places=places, tried=tried, longer=longer, longest_ns=(50 * 10**9,) * len(places), **more
    )


def outcome(*cases):
    return Outcome(
        experiment="x", trigger="chaos.0.for", fault="surge", sizes=SIZES, seeds=(1, 2, 3), cases=cases, runs=9
    )


BASE = case("as it is", 1, 2, 3, also={4: False})
NONE, LATE, DOWN, WORSE = (
    case("none", 5, 5, 5), case("late", 3, 4, 4, is_late=True), case("down", is_down=True), case("worse", 0, 1, 2),
)  # fmt: skip


def test_a_search_is_not_ok_if_a_case_is_down_or_tips_at_the_smallest_size():
    assert outcome(BASE, NONE, LATE, case("late at once", 0, 0, 0, is_late=True)).ok
    assert not outcome(BASE, DOWN).ok
    assert not outcome(BASE, WORSE).ok


def test_the_map_has_the_worst_sign_of_each_size_that_was_tried():
    found = outcome(BASE, NONE, LATE, DOWN)
    assert [map_line(found, one) for one in found.cases] == ["·███·", "    ·", "  ·▒▒", "     "]
    assert map_head(found.sizes) == "10ms"
    assert [found.words(one) for one in found.cases] == [
        "50ms (20ms to 100ms)",
        "none found",
        "recovers late from 200ms (100ms to 200ms)",
        "down without it",
    ]


def test_one_seed_that_tips_is_not_outvoted():
    found = outcome(case("rare", 5, 3, 5))
    assert found.words(found.cases[0]) == "100ms (1 of 3 seeds)"
    assert "It does not recover" in tip_page(found, {}).html()


def test_no_lower_end_is_claimed_if_the_smallest_size_tips():
    assert outcome().words(case("cold", 0, 0, 0)) == "10ms or less"


def test_to_have_no_point_of_no_return_is_the_largest_move():
    assert [one.name for one in outcome(BASE, WORSE, LATE).moved_most()] == ["late"]
    assert [one.name for one in outcome(BASE, WORSE, LATE, NONE, DOWN).moved_most()] == ["none"]
    assert outcome(BASE, case("here and there", 0, 3, 4)).moved_most() == [], "not all seeds move the same way"
    early = case("late at once", 1, 2, 3, is_late=True)
    assert outcome(BASE, WORSE, early).moved_most() == [early], "it removes the point, though at the same sizes"
    assert outcome(BASE).moved_most() == []


def test_a_size_that_breaks_the_order_is_told():
    assert BASE.exceptions() == [4]


def test_texts_of_a_file_stay_texts_on_the_page():
    page = tip_page(outcome(BASE, case(EVIL, 5, 5, 5), LATE, DOWN), {"Run it": EVIL}).html()
    assert EVIL not in page
    assert "&lt;script&gt;alert(1)" in page
    for base in (NONE, LATE, DOWN):
        assert 'id="outcome"' in tip_page(outcome(base), {}).html()

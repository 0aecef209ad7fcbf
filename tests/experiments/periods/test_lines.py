"""The layout of periods in a terminal."""

from functools import cache

import pytest
from support.stores.made_periods import Fault, failed, made, shown_of, stale

from splitbrain.experiments.views.periods.lines import period_lines

CUT = [Fault("cut", 5, 10)]


def lines(table, width):
    return [line.plain.rstrip() for line in period_lines(table, width)]


@cache
def two_designs():
    return shown_of(made(CUT, [failed(5, 10, who="eu")]), made(CUT, [stale(5, 10)]))


def test_a_period_without_harm_takes_one_line():
    assert lines(shown_of(made(CUT, [stale(5, 10)])), 80)[:5] == [
        "0-5 s: without a fault",
        "  latency 4 ms",
        "5-10 s: cut",
        "  all reads stale for 5 s (250)",
        "10-20 s: healed: no impact",
    ]


def test_two_designs_stand_side_by_side():
    assert lines(two_designs(), 80)[:6] == [
        "  a                                       b",
        "0-5 s: without a fault",
        "  latency 4 ms                            latency 4 ms",
        "5-10 s: cut",
        "  outage in eu for all 5 s (250 failed)   all reads stale for 5 s (250)",
        "10-20 s: healed: no impact",
    ]


def test_on_a_narrow_screen_they_stand_one_below_the_other():
    found = lines(two_designs(), 50)
    assert found[found.index("5-10 s: cut") + 1 :][:3] == [
        "  a              outage in eu for all 5 s",
        "                  (250 failed)",
        "  b              all reads stale for 5 s (250)",
    ]


def test_a_long_cell_that_both_designs_have_is_written_once():
    hits = [failed(5, 10, who="eu")]
    assert "  both: outage in eu for all 5 s (250 failed)" in lines(shown_of(made(CUT, hits), made(CUT, hits)), 76)


def test_designs_without_harm_share_a_line_even_if_their_words_differ():
    table = shown_of(made(CUT), made(CUT, [stale(0, 20, every=5)]))
    assert "5-10 s: cut: a: no impact; b: stale reads as without faults" in lines(table, 80)


@pytest.mark.parametrize("width", [20, 40, 59, 60, 80, 120])
def test_no_line_is_wider_than_the_screen(width):
    assert max(map(len, lines(two_designs(), width))) <= width

"""The limits on what a program receives and prints."""

import tracemalloc

import pytest

from splitbrain.actors.programs.lines import Line, line_of
from splitbrain.actors.programs.storms import BURST, OutputLimit, StormDetector
from splitbrain.actors.settings import MS


@pytest.mark.costly
@pytest.mark.parametrize("interval_ns", [0, 20 * MS])
def test_large_lines_are_not_kept(interval_ns):
    detector = StormDetector()
    tracemalloc.start()
    try:
        for number in range(200):
            detector.count(number * interval_ns, "n1", Line(line_of("n1", "n0", {"all": "x" * 100_000})))
        assert tracemalloc.get_traced_memory()[0] < 3e6
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize(("kinds", "is_storm"), [(1, True), (BURST, False)])
def test_lines_that_differ_only_at_their_end_are_no_repeats(kinds, is_storm):
    detector = StormDetector()
    lines = (line_of("n1", "n0", {"all": "x" * 1000, "last": number % kinds}) for number in range(BURST + 1))
    assert any(detector.count(0, "n1", Line(line)) for line in lines) == is_storm


@pytest.mark.parametrize(("field", "is_proven"), [("msg_id", True), ("value", False)])
def test_much_output_is_stopped_but_only_repeats_are_blamed(field, is_proven):
    printed = b"".join(line_of("n0", "n1", {field: number}) for number in range(1000)) * 101
    assert OutputLimit(is_real_time=False).count(0, printed).is_proven == is_proven


@pytest.mark.parametrize(
    ("is_real_time", "interval_ms", "stops"), [(True, 1, True), (True, 20, False), (False, 0, False)]
)
def test_steps_add_up_only_within_a_second_of_real_time(is_real_time, interval_ms, stops):
    limit = OutputLimit(is_real_time=is_real_time)
    assert any(limit.count(step * interval_ms * MS, b"{}\n" * 1000) for step in range(200)) == stops

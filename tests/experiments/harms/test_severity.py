"""How bad a harm is."""

import pytest
from support.stores import made_harms
from support.stores.made_harms import harm

from splitbrain.experiments.results.harms.severity import severity, total_severity, worst_first

CLOSED = {"is_of_closed_loop": True}
LOWERED = CLOSED | {"throughput_ops_s": 25, "usual_throughput_ops_s": 100}


@pytest.mark.parametrize(
    ("found", "expected_s"),
    [
        (harm("failed", 4, 0.5, usual_share=0.1, traffic_share=0.25), 4 * 0.4 * 0.25),
        (harm("failed", 4, 0.1, usual_share=0.5), 0),
        (harm("failed", 4, 0.5, waited=3, is_total=True), 4),
        (harm("stale", 4, 0.5), 4 * 0.5 * 0.3),
        (harm("slow", 4, 0.5, wait_ms=502), 4 * 0.5 * 0.8 / 4),
        (harm("slow", 4, 0.5, wait_ms=9_000), 4 * 0.5 * 0.8),
        (harm("slow", 4, 0.75, **LOWERED), 4 * 0.75 * 0.8),
        (harm("failed", 4, 0.9, **CLOSED), 4 * 0.9),
        (harm("slow", 4, is_total=True, **CLOSED), 4 * 0.8),
        (harm("lost", 4), 0),
    ],
)
def test_severity_is_the_length_of_an_outage_that_is_as_bad(found, expected_s):
    assert severity(found) == pytest.approx(expected_s)


def test_a_closed_loop_loses_its_throughput_only_once():
    lowered = harm("slow", 4, 0.75, **LOWERED)
    assert total_severity([harm("failed", 1, **CLOSED), lowered]) == pytest.approx(4 * 0.75 * 0.8)
    assert total_severity([harm("failed", 3, **CLOSED), lowered]) == pytest.approx(3)
    assert total_severity([harm("failed", 1), lowered]) == pytest.approx(1 + 4 * 0.75 * 0.8)


def test_grave_harms_come_first_and_unknown_ones_last():
    harms = made_harms.grave("lost"), harm(seconds=3), harm(seconds=1), made_harms.grave("lost", is_unknown=True)
    assert worst_first(reversed(harms)) == harms

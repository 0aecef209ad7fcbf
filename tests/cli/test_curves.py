"""Curves as text: points that differ in a number at their names' end, drawn to scale."""

import pytest

from splitbrain.experiments.views.terminal.curves import WIDTH, curves, lines

FIGURES = {
    f"nodes-{count}": {"throughput_ops_s": 900 / count, "latency_p50_ms": 2.0 * count} for count in (15, 1, 3, 9)
}


def test_points_that_differ_in_a_number_make_a_curve_in_its_order():
    throughput, latency = curves(FIGURES | {"unbatched-3": {"throughput_ops_s": 1.0}, "plain": {}})
    assert (throughput.metric, throughput.over) == ("throughput_ops_s", "nodes")
    assert throughput.points == ((1, 900), (3, 300), (9, 100), (15, 60))
    assert [number for number, _ in latency.points] == [1, 3, 9, 15]


def test_two_points_are_no_curve():
    assert list(curves({"nodes-1": FIGURES["nodes-1"], "nodes-3": FIGURES["nodes-3"]})) == []


def test_bars_are_to_scale():
    curve = next(curves(FIGURES))
    title, *bars = lines(curve)
    assert title == "throughput_ops_s over nodes"
    assert [bar.count("█") for bar in bars] == [WIDTH, round(WIDTH / 3), round(WIDTH / 9), round(WIDTH / 15)]


@pytest.mark.parametrize(
    ("names", "over"),
    [
        (("r1-w1", "r1-w2", "r1-w3"), []),
        (("r1-w1 nodes=1", "r1-w1 nodes=3", "r1-w1 nodes=5"), ["r1-w1 nodes"]),
        (("batch1", "batch2", "batch4"), ["batch"]),
    ],
)
def test_digits_inside_a_variants_name_are_no_number(names, over):
    assert [curve.over for curve in curves({name: {"throughput_ops_s": 9.0} for name in names})] == over

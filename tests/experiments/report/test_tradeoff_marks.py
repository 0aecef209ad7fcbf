"""The axes and the labels of the trade-off chart, on values that are hard to draw."""

from math import inf

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.views.report.tradeoff.drawing import drawing
from splitbrain.experiments.views.report.tradeoff.figure import tradeoff_figure
from splitbrain.experiments.views.report.tradeoff.measures import LimitLine, Measure, Reading, TradeOff
from splitbrain.experiments.views.report.tradeoff.scale import scale_of

LATENCIES_MS = st.sampled_from([0, inf]) | st.integers(1, 10**7).map(lambda time_us: time_us / 1000)
SHARES = st.integers(0, 10_000).map(lambda parts: parts / 10_000)


def measure(metric, values, limits=()):
    """With one seed for each design."""
    readings = [None if value is None else Reading(over_seeds([value])) for value in values]
    return Measure(metric, metric, readings, limits)


@pytest.mark.parametrize(
    ("metric", "amounts"), [("latency_p99_ms", LATENCIES_MS), ("availability", SHARES), ("stale_reads_share", SHARES)]
)
@given(data=st.data())
def test_an_axis_keeps_the_order_of_values_limits_and_ticks(metric, amounts, data):
    values = data.draw(st.lists(amounts, min_size=1, max_size=5))
    bound = data.draw(amounts.filter(lambda amount: amount < inf))
    scale = scale_of(measure(metric, values, [LimitLine("<", bound)]))
    in_order = sorted({round(value, 9) for value in (*values, bound, *scale.ticks)})
    positions = [scale.position(value) for value in in_order]
    assert positions == sorted(set(positions))
    assert all(0 < position < 1 for position in positions)


def test_latencies_far_apart_get_a_logarithmic_axis():
    scale = scale_of(measure("latency_p50_ms", [0.5, 5, 50, 400]))
    assert scale.ticks == [1, 10, 100]
    assert scale.position(5) - scale.position(0.5) == pytest.approx(scale.position(50) - scale.position(5))


def test_a_design_without_a_value_is_named_below_the_chart():
    chart = TradeOff(["a", "b"], [True, False], [measure("availability", [1, 0]), measure("latency_p50_ms", [3, None])])
    assert drawing(chart, *chart.measures).remarks == ["Not drawn, for lack of a value: b."]


def test_dots_that_coincide_share_a_label_with_all_their_numbers():
    measures = [measure("availability", [1] * 30), measure("latency_p50_ms", [3, 3, 9] + [3] * 27)]
    marks = drawing(TradeOff(list(map(str, range(30))), [False] * 30, measures), *measures).marks
    assert ">1, 2, 4\N{EN DASH}30</text>" in marks
    assert ">3</text>" in marks


def test_names_stay_text():
    measures = [measure("availability", [1, 1]), measure("latency_p50_ms", [3, 3])]
    figure = tradeoff_figure(TradeOff(["<b>", "<i>"], [True, False], measures))
    assert "<b>" not in figure
    assert ">&lt;b&gt;</text>" in figure

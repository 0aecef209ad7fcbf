"""Where a value lies on an axis of the trade-off chart, from 0 at its lower end to 1 at its upper end."""

from collections.abc import Sequence
from math import ceil, floor, inf, isfinite, log10
from typing import NamedTuple

from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.views.axes import TOLERANCE, Axis, is_wide, linear_ticks, round_step
from splitbrain.experiments.views.report.tradeoff.measures import Measure

MARGIN = 0.04  # of the axis, so that no dot lies on the frame
GAP = 0.18  # of the axis, between its ordinary part and a value that is set apart
MOST_TICKS = 6  # their labels must fit side by side on a phone


class Scale(NamedTuple):
    """An axis for values from zero to infinity. Both are set apart at an end if the ordinary part can't have them."""

    axis: Axis  # the ordinary part
    ticks: Sequence[float]
    is_from_whole: bool = False  # it is for shares near 100%, and `axis` has what they lack of that

    def position(self, value: float) -> float:
        if value == inf:
            return 1 - MARGIN
        if self.is_from_whole:
            return 1 - self._position_on_axis(1 - value)
        return self._position_on_axis(value)

    def _position_on_axis(self, value: float) -> float:
        if self.axis.is_logarithmic and value <= 0:
            return MARGIN
        return self.axis.position(value)


def scale_of(measure: Measure) -> Scale:
    """A scale that spans all seeds and limits. It is logarithmic if the small values would otherwise coincide."""
    values = [limit.bound for limit in measure.limits]
    for reading in filter(None, measure.readings):
        values += (reading.seeds.low, reading.seeds.median, reading.seeds.high)
    definition = metric_definition(measure.metric)
    is_share = definition.unit == "share" and all(0 <= value <= 1 for value in values)
    if is_share and definition.better == "higher":
        shortfalls = [1 - value for value in values]
        if not _needs_logarithm(shortfalls):
            return _linear_scale(values, is_share=True)
        axis, ticks, _ = _logarithmic_scale(shortfalls)
        return Scale(axis, [round(1 - tick, 12) for tick in ticks], is_from_whole=True)
    return _logarithmic_scale(values) if _needs_logarithm(values) else _linear_scale(values, is_share=is_share)


def _needs_logarithm(values: Sequence[float]) -> bool:
    nonzero = [value for value in values if value and isfinite(value)]
    return bool(nonzero) and is_wide(min(nonzero), max(nonzero))


def _linear_scale(values: Sequence[float], *, is_share: bool) -> Scale:
    """It need not begin at zero, since dots have no length that would mislead."""
    finite = [value for value in values if isfinite(value)]
    low, high = min(finite, default=0), max(finite, default=0)
    if high - low <= TOLERANCE * abs(high):
        ticks = linear_ticks(low, high)
    else:
        step = round_step(high - low)
        first, last = floor(low / step + TOLERANCE), ceil(high / step - TOLERANCE)
        ticks = [round(index * step, 12) for index in range(first, last + 1)]
    axis = Axis(ticks[0], min(ticks[-1], 1) if is_share else ticks[-1], start=MARGIN, end=_end(values))
    return Scale(axis, [*_few(ticks), *([inf] if inf in values else [])])


def _logarithmic_scale(values: Sequence[float]) -> Scale:
    positive = [value for value in values if 0 < value < inf]
    low, high = min(positive), max(positive)
    start = MARGIN + GAP if 0 in values else MARGIN
    # Wide values span at least one power of ten. A second one gives the reader the scale.
    first, last = ceil(log10(low) - TOLERANCE), floor(log10(high) + TOLERANCE)
    powers = [10.0**power for power in range(first - 1 if first == last else first, last + 1)]
    axis = Axis(min(low, powers[0]), high, start=start, end=_end(values), is_logarithmic=True)
    return Scale(axis, [*([0] if 0 in values else []), *_few(powers), *([inf] if inf in values else [])])


def _end(values: Sequence[float]) -> float:
    return 1 - MARGIN - GAP if inf in values else 1 - MARGIN


def _few(ticks: Sequence[float]) -> Sequence[float]:
    return ticks[:: ceil(len(ticks) / MOST_TICKS)]

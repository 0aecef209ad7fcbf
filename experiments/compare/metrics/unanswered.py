"""Keeps a latency from looking better only because fewer operations were answered."""

from collections.abc import Mapping

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.compare.metrics.classification import joined_notes
from splitbrain.experiments.compare.metrics.estimate import (
    ALPHA,
    Values,
    estimate,
)
from splitbrain.experiments.compare.metrics.seeds import BySeed, values_of
from splitbrain.experiments.compare.metrics.unconfirmed import EACH_SHARE, MEAN_FACTOR
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.over_seeds import over_seeds

MOVES_MEDIAN = 0.05  # the least difference in the share answered that can explain a change of p50


def with_unanswered(row: MetricRow, matched: Matched, titles: Mapping[str, str]) -> MetricRow:
    """Latencies cover answered operations only, and those without an answer are often the slow ones.

    So a side that looks faster because fewer operations were answered is not called better, and the reverse not worse.
    The change stands if the shares answered differ by noise. A change of the median also stands if they differ too
    little to move it, or if it is tenfold and both sides answered most operations.
    """
    name, labels = MetricName.parse(row.name)
    if not name.startswith("latency_") or row.a is None or row.b is None or row.word == "identical":
        return row
    answered = METRICS["availability"]
    shares = [values_of(str(MetricName(answered.name, labels)), runs) for runs in (matched.a, matched.b)]
    left, right = map(over_seeds, shares)
    if left is None or right is None or abs(right.median - left.median) < answered.least:
        return row
    share_a, share_b = left.median, right.median
    difference = abs(share_b - share_a)
    stands = _is_noise(difference, BySeed(matched).reduce(*shares, method="differences").values)
    if name == "latency_p50_ms":
        is_tenfold = min(share_a, share_b) > 0.5 and max(row.a, row.b) >= MEAN_FACTOR * min(row.a, row.b)
        stands = stands or is_tenfold or difference < MOVES_MEDIAN
    misleading = "better" if share_b < share_a else "worse"
    if row.word == misleading and not stands:
        row = replace(row, word="changed")
    if row.looks == misleading and not stands:
        row = replace(row, looks="changed")
    first, other = (titles.get(letter, letter) for letter in ("a", row.of))
    note = f"only answered operations count: {1 - share_a:.2%} got no answer on {first}, {1 - share_b:.2%} on {other}"
    return replace(row, note=joined_notes(row.note, note))


def _is_noise(difference: float, shares: Values) -> bool:
    """Whether a difference in the share answered is small, and the seeds could have tested it but don't confirm it."""
    if difference >= EACH_SHARE or not (shares.a and shares.b):
        return False
    estimated = estimate(shares, method="differences")
    return not estimated.same and estimated.p is not None and estimated.p > ALPHA

"""Keeps a latency from looking better only because fewer operations were answered.

Latencies cover answered operations only, and those without an answer are often the slow ones. So if the sides answered
unequal shares, the row gets a note. And if that can explain its change, `better` or `worse` becomes `changed`.

A row says `better` or `worse` in one of two fields, and both are corrected: `word` is what the test confirmed, and
`looks` is what a large change seems to be if there are too few seeds to confirm it.
"""

from collections.abc import Mapping

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.compare.metrics.classification import joined_notes
from splitbrain.experiments.compare.metrics.estimate import ALPHA, Values, estimate
from splitbrain.experiments.compare.metrics.seeds import BySeed, values_of
from splitbrain.experiments.compare.sides.pairing import BASELINE, Matched
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.text.amounts import PRECISE, share_text

FEWER_SHARE = 0.01  # of all requests; a side that answers so many fewer has a p99 without its slowest ones
FAR_FEWER_SHARE = 0.05
"""So many fewer answers can also move a p50. Rankings use this limit: among many designs nearly each answers 1% fewer
than some other, so that `FEWER_SHARE` would rank them by availability alone."""
NEVER_NOISE = 0.1  # a difference in the share answered that counts even if the seeds do not confirm it
TENFOLD = 10  # a change of p50 by this factor is too large for missing answers to explain, but see HALF
HALF = 0.5  # if a side answers no more than this share, its missing answers can explain any change of p50


def answers_too_few(share: float, other_share: float, *, by_share: float, or_exactly: bool = True) -> bool:
    """Whether a design that answers `share` of its requests answers too few to count as faster than another.

    Args:
        by_share: the limit of the difference: `FEWER_SHARE` or `FAR_FEWER_SHARE`.
        or_exactly: whether a difference of exactly the limit is too much.
    """
    limit = other_share - by_share
    return share <= limit if or_exactly else share < limit


def with_unanswered(row: MetricRow, matched: Matched, titles: Mapping[str, str]) -> MetricRow:
    """A row of a latency, corrected for the operations without an answer. Other rows stay as they are.

    Args:
        titles: by letter, the name of a side in the note; by default its letter.
    """
    metric, labels = MetricName.parse(row.name)
    if not metric.startswith("latency_") or row.a is None or row.b is None or row.word == "identical":
        return row
    availability = str(MetricName("availability", labels))
    per_run_a = values_of(availability, matched.a)
    per_run_b = values_of(availability, matched.b)
    spread_a, spread_b = over_seeds(per_run_a), over_seeds(per_run_b)
    if spread_a is None or spread_b is None:
        return row
    share_a, share_b = spread_a.median, spread_b.median
    difference = abs(share_b - share_a)
    if difference < METRICS["availability"].least:
        return row

    per_seed = BySeed(matched).reduce(per_run_a, per_run_b, method="differences").values
    can_explain = not _is_noise(difference, per_seed)
    if metric == "latency_p50_ms":
        can_explain = can_explain and _can_move_median((share_a, share_b), medians_ms=(row.a, row.b))
    # The side that answered less seems faster than it is.
    misleading_word = "better" if share_b < share_a else "worse"
    if can_explain and row.word == misleading_word:
        row = replace(row, word="changed")
    if can_explain and row.looks == misleading_word:
        row = replace(row, looks="changed")

    baseline, side = titles.get(BASELINE, BASELINE), titles.get(row.of, row.of)
    of_baseline, of_side = share_text(1 - share_a, PRECISE), share_text(1 - share_b, PRECISE)
    note = f"only answered operations count: {of_baseline} got no response on {baseline}, {of_side} on {side}"
    return replace(row, note=joined_notes(row.note, note))


def _is_noise(difference: float, shares: Values) -> bool:
    """Whether a difference in the share answered is small, and the seeds could have tested it but don't confirm it."""
    if difference >= NEVER_NOISE:
        return False
    if not shares.a or not shares.b:
        return False  # a side has no seed to test
    estimated = estimate(shares, method="differences")
    if estimated.same:
        return False  # every seed shows the same difference, so there is no noise
    return estimated.p is not None and estimated.p > ALPHA  # there is no p with too few seeds for a test


def _can_move_median(shares: tuple[float, float], *, medians_ms: tuple[float, float]) -> bool:
    """Whether the difference between two sides' shares answered can move a median that far.

    A few slow operations make the tail, but hardly move the median. Even many don't make it tenfold, as long as both
    sides answered most operations.
    """
    if max(shares) - min(shares) < FAR_FEWER_SHARE:
        return False
    is_tenfold = max(medians_ms) >= TENFOLD * min(medians_ms)
    return not is_tenfold or min(shares) <= HALF

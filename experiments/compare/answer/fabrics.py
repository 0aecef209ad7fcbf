"""The sentences on two sides that differ only in their fabric. They agree or differ, and neither is the worse one."""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.compare.answer.findings import judged_texts, judged_title, metric_texts
from splitbrain.experiments.compare.comparison import Comparison, MetricRow
from splitbrain.experiments.compare.metrics.one_sided import differ_in_design
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.words import has_lag_bound, listed
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import own_among
from splitbrain.experiments.results.overview.readings import ANSWERED, LOST, STALE, THROUGHPUT

NUMBERS = (ANSWERED, "longest_outage_ms", THROUGHPUT, "latency_p50_ms", "latency_p99_ms", STALE, LOST)
SAME_HARM = 0.1  # shares agree if their harms, such as the requests that failed, differ by less than this part
MOST_POINTS = 4  # that get a sentence each


class _Agreement(NamedTuple):
    """The titles of what was compared at one point, with their values."""

    agree: list[str]
    differ: list[str]
    open: list[str]  # the machine's lag leaves these open


def fabric_sentences(comparison: Comparison) -> list[str]:
    """A sentence for each variant, scenario or matrix point; none unless there are two sides on two fabrics."""
    fabrics = _fabrics_of_equal_designs(comparison)
    if not fabrics:
        return []
    agreements = {part.point_title: _agreement(part) for part in comparison.parts}
    if len(agreements) <= MOST_POINTS:
        return [_sentence(point, fabrics, agreement) for point, agreement in agreements.items()]
    differing = [point for point, agreement in agreements.items() if agreement.differ]
    count = f"No difference between {fabrics} shows in {len(agreements) - len(differing)} of {len(agreements)} cases."
    return [count, *(_sentence(point, fabrics, agreements[point]) for point in differing[:MOST_POINTS])]


def _fabrics_of_equal_designs(comparison: Comparison) -> str:
    """`the simulator and Ray`; empty if anything else differs."""
    if len(comparison.sides) != 2 or not comparison.runs:
        return ""
    a, b = (comparison.runs[side.letter] for side in comparison.sides)
    fabrics_a, fabrics_b = ({run.plan.fabric for run in runs} for runs in (a, b))
    is_one_each = len(fabrics_a) == len(fabrics_b) == 1 and fabrics_a != fabrics_b
    if not is_one_each or differ_in_design(Matched(a, b, paired=False, alone=0)):
        return ""
    return " and ".join(FABRIC_TABLE[fabric].title for fabric in (*fabrics_a, *fabrics_b))


def _agreement(part: Comparison) -> _Agreement:
    agreement = _Agreement([], [], [])
    checks = [row for row in part.judged if row.kind == "check" and row.word != "not comparable"]
    if checks and all(row.a == row.b for row in checks):
        agreement.agree.append("their checks")
    for judged in part.judged:
        if judged.a != judged.b and judged.word != "not comparable":
            agreement.differ.append(_with_values(judged_title(judged), judged_texts(part, judged)))
    for row in _numbers(part):
        if has_lag_bound((row.spread_a, row.spread_b)):
            agreement.open.append(title_of(row.name))
            continue
        texts = metric_texts(part, row)
        agrees = len(set(texts.values())) == 1 or _is_near(row)
        (agreement.agree if agrees else agreement.differ).append(_with_values(title_of(row.name), texts))
    return agreement


def _numbers(part: Comparison) -> Iterator[MetricRow]:
    """The metrics that both sides have, unless they are 0 on both. With `--metric`, only the named ones."""
    names = (*NUMBERS, *own_among(part.named)) if part.matched else [row.name for row in part.shown]
    rows = {row.name: row for row in part.metrics if row.a is not None and row.b is not None and (row.a or row.b)}
    return (rows[name] for name in dict.fromkeys(names) if name in rows)


def _is_near(row: MetricRow) -> bool:
    """Whether the sides differ by less than what matters, or for a share by a small part of its harm."""
    low, high = sorted((row.a or 0, row.b or 0))
    least = row.least if row.least_is == "absolute" else row.least * low
    if row.unit == "share":
        least = max(least, SAME_HARM * (1 - high if row.better == "higher" else low))
    return high - low <= least


def _with_values(title: str, texts: dict[str, str]) -> str:
    """`availability (88% and 89%)`, or with one value if they read alike. The baseline's comes first."""
    return f"{title} ({' and '.join(dict.fromkeys(texts.values()))})"


def _sentence(point: str, fabrics: str, agreement: _Agreement) -> str:
    """`raft: the simulator and Ray agree in ...; they differ in ...; the machine's lag leaves open ...`."""
    verbs = {"agree": agreement.agree, "differ": agreement.differ}
    claims = [f"{verb} in {listed(titles, most=len(titles))}" for verb, titles in verbs.items() if titles]
    text = f"{fabrics} {'; they '.join(claims) or 'have nothing to compare'}"
    if agreement.open:
        text += f"; the machine's lag leaves open {listed(agreement.open, most=len(agreement.open))}"
    return f"{point}: {text}." if point else f"{text[:1].upper()}{text[1:]}."

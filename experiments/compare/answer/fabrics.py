"""The sentences on two sides that differ only in their fabric. They agree or differ, and neither is the worse one."""

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Literal, NamedTuple

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.compare.answer.contrasts import worst_outages
from splitbrain.experiments.compare.answer.findings import judged_texts, judged_title, metric_texts
from splitbrain.experiments.compare.answer.quotes import totals_of_side
from splitbrain.experiments.compare.comparison import Comparison, MetricRow
from splitbrain.experiments.compare.metrics.one_sided import differ_in_design
from splitbrain.experiments.compare.sides.pairing import match
from splitbrain.experiments.compare.words import has_lag_bound
from splitbrain.experiments.measure.metric_titles import short_value, title_of
from splitbrain.experiments.measure.metrics import own_among
from splitbrain.experiments.results.overview.readings import ANSWERED, LOST, STALE, THROUGHPUT
from splitbrain.experiments.text.lists import listed

NUMBERS = (ANSWERED, THROUGHPUT, "latency_p50_ms", "latency_p99_ms", STALE, LOST)
SAME_HARM = 0.1  # two harms, such as outages or shares of failed requests, agree within this part of the smaller one
MOST_POINTS = 4  # that get a sentence each


class _Item(NamedTuple):
    """Something that was compared."""

    state: Literal["agree", "differ", "open"]  # the last if the machine's lag leaves it open
    text: str  # `availability (88% and 89%)`


def fabric_sentences(comparison: Comparison) -> list[str]:
    """A sentence for each variant, scenario or matrix point; none unless there are two sides on two fabrics."""
    fabrics = compared_fabrics(comparison)
    if not fabrics:
        return []
    items_by_point = {
        part.point_title: [*_checks(part), *_outage(comparison, part), *_numbers(part)] for part in comparison.parts
    }
    if len(items_by_point) <= MOST_POINTS:
        return [_sentence(point, fabrics, items) for point, items in items_by_point.items()]

    not_agreed = [point for point, items in items_by_point.items() if any(item.state != "agree" for item in items)]
    agreeing_count = len(items_by_point) - len(not_agreed)
    sentences = [f"In {agreeing_count} of {len(items_by_point)} cases, {fabrics} agree in everything."]
    sentences += [_sentence(point, fabrics, items_by_point[point]) for point in not_agreed[:MOST_POINTS]]
    if unstated := not_agreed[MOST_POINTS:]:
        sentences.append(f"`--full` also shows {listed(unstated)}.")
    return sentences


def compared_fabrics(comparison: Comparison) -> str:
    """`the simulator and Ray`; empty if the runs that are compared differ in anything else."""
    if len(comparison.sides) != 2 or not comparison.runs:
        return ""
    a, b = (comparison.runs[side.letter] for side in comparison.sides)
    fabrics_a, fabrics_b = ({run.plan.fabric for run in runs} for runs in (a, b))
    is_one_each = len(fabrics_a) == len(fabrics_b) == 1 and fabrics_a != fabrics_b
    if not is_one_each or differ_in_design(match(a, b)):
        return ""
    return " and ".join(FABRIC_TABLE[fabric].title for fabric in (*fabrics_a, *fabrics_b))


def _checks(part: Comparison) -> Iterator[_Item]:
    """The checks and expectations with unequal results, or else all checks together if each has a result."""
    rows = [row for row in part.judged if row.word != "not comparable"]
    checks = [row for row in rows if row.kind == "check"]
    unequal = [row for row in rows if _shares(row.counts_a) != _shares(row.counts_b)]
    if checks and not any(row in unequal or row.a == "unknown" for row in checks):
        yield _Item("agree", "their checks")
    for row in unequal:
        yield _Item("differ", _with_values(judged_title(row), *judged_texts(part, row).values()))


def _shares(counts: Mapping[str, int]) -> dict[str, float]:
    return {result: runs / sum(counts.values()) for result, runs in counts.items()}


def _outage(comparison: Comparison, part: Comparison) -> Iterator[_Item]:
    """The time without answers, if there is one that can be compared."""
    if not comparison.harms:
        return
    a, b = (totals_of_side(comparison, part, side.letter) for side in part.sides)
    outages = worst_outages(a, b) if a and b else None
    if outages is None:
        return
    shorter_ms, longer_ms = sorted((outages.baseline_harm, outages.side_harm))
    text = _with_values(f"the {outages.title}", outages.baseline_text, outages.side_text)
    if outages.baseline_text == outages.side_text or longer_ms - shorter_ms <= SAME_HARM * shorter_ms:
        yield _Item("agree", text)
    elif any(row.name == ANSWERED and has_lag_bound((row.spread_a, row.spread_b)) for row in part.metrics):
        yield _Item("open", f"the {outages.title}")
    else:
        yield _Item("differ", text)


def _numbers(part: Comparison) -> Iterator[_Item]:
    """The metrics that both sides have, unless they are always 0. With `--metric`, only the named ones."""
    judges_users = bool(part.matched)  # `--metric` turns that off
    names = (*NUMBERS, *own_among(part.named)) if judges_users else [row.name for row in part.shown]
    rows = {row.name: row for row in part.metrics}
    for row in (rows[name] for name in names if name in rows):
        if row.spread_a and row.spread_b and (row.spread_a.high or row.spread_b.high):
            yield _number(part, row)


def _number(part: Comparison, row: MetricRow) -> _Item:
    """Medians can hide a difference in a few seeds, which then counts instead."""
    title, minority = title_of(row.name), row.minority
    if has_lag_bound((row.spread_a, row.spread_b)):
        return _Item("open", title)
    if minority and not _are_near(row, minority.a, minority.b):
        values = map(partial(short_value, row.name), (minority.a, minority.b))
        return _Item("differ", f"{_with_values(title, *values)} {minority.in_runs}")
    texts = metric_texts(part, row).values()
    agrees = len(set(texts)) == 1 or _are_near(row, row.a or 0, row.b or 0)
    return _Item("agree" if agrees else "differ", _with_values(title, *texts))


def _are_near(row: MetricRow, a: float, b: float) -> bool:
    """Whether two values of a metric differ by less than what matters, or for a share by a small part of its harm."""
    low, high = sorted((a, b))
    least = row.least if row.least_is == "absolute" else row.least * low
    if row.unit == "share":
        smaller_harm = 1 - high if row.better == "higher" else low
        return high - low <= max(least, SAME_HARM * smaller_harm)
    return high - low <= least


def _with_values(title: str, *values: str) -> str:
    """`availability (88% and 89%)`, or with one value if they read alike. The baseline's comes first."""
    return f"{title} ({' and '.join(dict.fromkeys(values))})"


def _sentence(point: str, fabrics: str, items: list[_Item]) -> str:
    """`raft: the simulator and Ray agree in ...; they differ in ...; the machine's lag leaves open ...`."""

    def listing(state: str) -> str:
        texts = [item.text for item in items if item.state == state]
        return listed(texts, most=len(texts)) if texts else ""

    claims = [f"{state} in {listing(state)}" for state in ("agree", "differ") if listing(state)]
    text = f"{fabrics} {'; they '.join(claims) or 'have nothing to compare'}"
    if left_open := listing("open"):
        text += f"; scheduling delay makes {left_open} uncertain"
    return f"{point}: {text}." if point else f"{text[:1].upper()}{text[1:]}."

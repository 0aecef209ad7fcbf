"""Sets one kind of number of a side against the baseline's, and puts the difference into words.

Each function returns None if its number is missing, or would mislead.
"""

from collections.abc import Mapping, Sequence
from statistics import median

from msgspec.structs import replace

from splitbrain.experiments.compare.answer.finding import Quote
from splitbrain.experiments.compare.answer.findings import is_shown_as_range, metric_texts
from splitbrain.experiments.compare.answer.totals import LongestOutage, Totals
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.metrics.anomalies import ItemHarm, item_harm_of
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.users import measures
from splitbrain.experiments.results.harms.cells import cause_words, words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.loss_proof import hides_losses
from splitbrain.experiments.results.harms.cells.medians import TopicHarms
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import Outage, Slot
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.text.plurals import counted

VERBS: Mapping[Slot, str] = {"failed": "fails", "refused": "refuses"}
ITEM_VERBS = {"lost": "loses", "doubled": "doubles", "overwritten": "overwrites"}


def request_counts(slot: Slot, baseline: int, side: int) -> Quote | None:
    """The failed or the refused requests of clients: `fails 53 requests, not 2`."""
    if abs(side - baseline) < words.FEW:
        return None
    clause = f"{VERBS[slot]} {counted(side, 'request')}, not {baseline:,}"
    return Quote(clause, f"{slot} requests", f"{baseline:,}", f"{side:,}", baseline, side)


def longest_outages(baseline: Totals, side: Totals) -> Quote | None:
    """The longest time without answers: `gives no answers in eu for 3 s, not 6 s`.

    It can be compared if the same users have it on both sides, or if one side has none and no failures either.
    """
    before, after = baseline.longest or LongestOutage(), side.longest or LongestOutage()
    if baseline.longest and side.longest and before.whom == after.whom:
        clause = words.spaced("gives no answers", after.whom, f"for {after.length}, not {before.length}")
    elif side.longest and baseline.is_unharmed:
        clause = words.spaced("gives no answers", after.whom, f"for {after.length}, not 0 s")
    elif baseline.longest and side.is_unharmed:
        clause = words.spaced("has 0 s without answers", before.whom) + f", not {before.length}"
    else:
        return None
    title = words.spaced("longest without answers", before.whom or after.whom)
    return Quote(clause, title, before.length, after.length, before.length_ms, after.length_ms)


def median_latencies(part: Comparison, letter: str) -> Quote | None:
    """The metric `latency p50`, which has a row below every table of periods."""
    row = next((row for row in part.metrics if row.name == measures.MEDIAN.metric and row.of == letter), None)
    if row is None or not row.a or not row.b or is_shown_as_range(row):
        return None
    texts = metric_texts(part, row)
    clause = f"has a median latency of {texts[letter]}, not {texts[BASELINE]}"
    return Quote(clause, "latency p50", texts[BASELINE], texts[letter], row.a, row.b, is_in_table=not part.scenario)


def item_counts(item_harm: ItemHarm, baseline: DesignCell, side: DesignCell) -> Quote | None:
    """The number of lost or doubled items of one kind, if both sides know it: `loses at least 7 writes, not 0`."""
    baseline_phrases = [phrase for phrase in baseline.topics if item_harm_of(phrase.harm) == item_harm]
    side_phrases = [phrase for phrase in side.topics if item_harm_of(phrase.harm) == item_harm]
    if any(phrase.harm.is_unknown for phrase in (*baseline_phrases, *side_phrases)):
        return None
    baseline_count = sum(phrase.total for phrase in baseline_phrases)
    side_count = sum(phrase.total for phrase in side_phrases)
    baseline_text = _qualified(f"{baseline_count:,}", baseline, baseline_phrases)
    side_text = _qualified(f"{side_count:,}", side, side_phrases)
    noun = f"concurrent {item_harm.item}" if item_harm.is_overwritten else item_harm.item
    side_items = _qualified(counted(side_count, noun), side, side_phrases)
    clause = f"{ITEM_VERBS[item_harm.fate]} {side_items}, not {baseline_text}"
    if item_harm.fate == "lost" and not side_count and any(map(hides_losses, side.runs)):
        clause = f"shows no lost {noun}, against {baseline_text}"
    return Quote(clause, f"{item_harm.fate} {item_harm.item}s", baseline_text, side_text, baseline_count, side_count)


def _qualified(amount: str, cell: DesignCell, phrases: Sequence[TopicHarms]) -> str:
    """An amount with the reservations that its phrases have: `at least 7 in 2 of 5 runs`."""
    if any(phrase.harm.is_lower_bound for phrase in phrases):
        amount = f"at least {amount}"
    return amount + (cell.in_runs(phrases[0].runs) if phrases else "")


def failover_times(baseline: Sequence[Run], side: Sequence[Run]) -> Quote | None:
    """The median time to a new leader, if the same service elected one on both sides."""
    before, after = _failovers(baseline), _failovers(side)
    if not before or not after or len({outage.service for outage in (*before, *after)}) > 1:
        return None
    baseline_ms, side_ms = (median(outage.length_ms for outage in outages) for outages in (before, after))
    in_side_runs = words.in_runs(len(after), len(side))
    baseline_text = time_text(baseline_ms, ROUGH) + words.in_runs(len(before), len(baseline))
    side_text = time_text(side_ms, ROUGH) + in_side_runs
    clause = f"has a {cause_words.outage_text(replace(after[0], length_ms=side_ms))}{in_side_runs}, not {baseline_text}"
    return Quote(clause, "time to a new leader", baseline_text, side_text, baseline_ms, side_ms)


def _failovers(runs: Sequence[Run]) -> list[Outage]:
    """The failover of each run that lacked a leader just once."""
    by_run = ([outage for outage in run.impact.outages if outage.kind == "no_leader"] for run in runs)
    return [outages[0] for outages in by_run if len(outages) == 1 and outages[0].is_failover]

"""Sets one kind of number of a side against the baseline's, and puts the difference into words.

Each function returns None if its number is missing, or would mislead.
"""

from collections.abc import Callable, Mapping, Sequence

from msgspec.structs import replace

from splitbrain.experiments.compare.answer.finding import NEARLY_LARGEST, Quote
from splitbrain.experiments.compare.answer.totals import Totals
from splitbrain.experiments.compare.metrics.anomalies import ItemHarm, item_harm_of
from splitbrain.experiments.measure.over_seeds import AT_LEAST, OverSeeds
from splitbrain.experiments.results.harms.cells import cause_words, words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.loss_proof import checks_losses, hides_losses
from splitbrain.experiments.results.harms.cells.medians import Seeds, TopicHarms
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import Outage, Slot
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.text.plurals import counted

VERBS: Mapping[Slot, str] = {"failed": "fails", "refused": "refuses"}
ITEM_VERBS = {"lost": "loses", "duplicated": "duplicates", "overwritten": "overwrites"}


def request_counts(slot: Slot, baseline: int, side: int) -> Quote | None:
    """The failed or the refused requests of clients: `fails 53 requests, not 2`."""
    if abs(side - baseline) < words.FEW:
        return None
    clause = f"{VERBS[slot]} {counted(side, 'request')}, not {baseline:,}"
    return Quote(clause, f"{slot} requests", f"{baseline:,}", f"{side:,}", baseline, side)


def most_changed_outages(baseline: Totals, side: Totals, *, is_loss: bool) -> Quote | None:
    """The time without answers of the users for whom it grew most, or else fell most."""
    better, worse = (baseline, side) if is_loss else (side, baseline)
    return _outages(baseline, side, lambda group: worse.no_answers[group].median - better.no_answers[group].median)


def worst_outages(baseline: Totals, side: Totals) -> Quote | None:
    """The time without answers of the users who had the most on either side."""
    return _outages(baseline, side, lambda group: max(baseline.no_answers[group].median, side.no_answers[group].median))


def _outages(baseline: Totals, side: Totals, size_ms: Callable[[UserGroup], float]) -> Quote | None:
    """Of the users with about the largest size: `has a total outage of 3 s in eu, not 6 s`."""
    groups = sorted(baseline.no_answers.keys() & side.no_answers.keys())
    largest_ms = max(map(size_ms, groups), default=0)
    if largest_ms <= 0:
        return None
    users = [group for group in groups if size_ms(group) >= NEARLY_LARGEST * largest_ms]
    before, after = baseline.longest_among(users), side.longest_among(users)
    # A side that fails more requests is not better for doing so at random.
    if (not before.median and baseline.failed > side.failed) or (not after.median and side.failed > baseline.failed):
        return None
    requests, where = words.whom(users, groups)
    whom = words.spaced(f"for {requests}" if requests else "", where)
    before_text, after_text = map(_outage_text, (before, after))
    clause = words.spaced(f"has a total outage of {after_text}", whom) + f", not {before_text}"
    title = words.spaced("total outage", whom)
    return Quote(clause, title, before_text, after_text, before.median, after.median)


def _outage_text(length_ms: OverSeeds) -> str:
    if not length_ms.median:
        return "0 s"
    return words.spaced(AT_LEAST if length_ms.median_is_bound else "", time_text(length_ms.median, ROUGH))


def item_counts(item_harm: ItemHarm, baseline: DesignCell, side: DesignCell) -> Quote | None:
    """The number of lost or doubled items of one kind, if both sides know it: `loses at least 7 writes, not 0`."""
    baseline_phrases = [phrase for phrase in baseline.topics if item_harm_of(phrase.harm) == item_harm]
    side_phrases = [phrase for phrase in side.topics if item_harm_of(phrase.harm) == item_harm]
    if any(phrase.harm.is_unknown for phrase in (*baseline_phrases, *side_phrases)):
        return None
    if item_harm.kind == "lost" and not checks_losses([*baseline.runs, *side.runs]):
        return None
    baseline_count = sum(phrase.total for phrase in baseline_phrases)
    side_count = sum(phrase.total for phrase in side_phrases)
    baseline_text = _qualified(f"{baseline_count:,}", baseline_phrases)
    side_text = _qualified(f"{side_count:,}", side_phrases)
    noun = f"concurrent {item_harm.item}" if item_harm.is_overwritten else item_harm.item
    side_items = _qualified(counted(side_count, noun), side_phrases)
    clause = f"{ITEM_VERBS[item_harm.fate]} {side_items}, not {baseline_text}"
    if item_harm.fate == "lost" and not side_count and any(map(hides_losses, side.runs)):
        clause = f"shows no lost {noun}, against {baseline_text}"
    return Quote(clause, f"{item_harm.fate} {item_harm.item}s", baseline_text, side_text, baseline_count, side_count)


def _qualified(amount: str, phrases: Sequence[TopicHarms]) -> str:
    """An amount with the reservations that its phrases have: `at least 7`, `14 at worst in 2 of 5 runs`."""
    is_bound = any(phrase.harm.is_lower_bound for phrase in phrases)
    if not phrases or phrases[0].seeds.is_common:
        return f"at least {amount}" if is_bound else amount
    worst = phrases[0].seeds.worst_mark
    bound = "at least" if is_bound else ""
    return words.spaced(bound, amount, "at worst" if worst.runs > 1 else "") + words.in_runs(*worst)


def failover_times(baseline: Sequence[Run], side: Sequence[Run]) -> Quote | None:
    """The median time to a new leader, if the same service elected one in most runs of both sides."""
    before, after = _failovers(baseline), _failovers(side)
    if not (before.is_common and after.is_common) or len({outage.service for outage in before.found + after.found}) > 1:
        return None
    baseline_ms, side_ms = (seeds.median(lambda outage: outage.length_ms) for seeds in (before, after))
    baseline_text, side_text = time_text(baseline_ms, ROUGH), time_text(side_ms, ROUGH)
    clause = f"has a {cause_words.outage_text(replace(after.found[0], length_ms=side_ms))}, not {baseline_text}"
    return Quote(clause, "time to a new leader", baseline_text, side_text, baseline_ms, side_ms)


def _failovers(runs: Sequence[Run]) -> Seeds[Outage]:
    """The failover of each run; none if some run lacked a leader in another way, which a median would leave out."""
    by_run = [[outage for outage in run.impact.outages if outage.kind == "no_leader"] for run in runs]
    outages = [outage for of_run in by_run for outage in of_run]
    are_single_failovers = all(len(of_run) <= 1 for of_run in by_run) and all(outage.is_failover for outage in outages)
    return Seeds(outages if are_single_failovers else (), len(runs))

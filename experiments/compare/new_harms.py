"""Finds a kind of harm to requests that most runs of one side have, and no run of the other.

The tests of users need a change of some size, and would call a small new error rate no difference. Slowness is left to
them, since its limit follows each side's usual latency.
"""

from collections.abc import Mapping, Sequence
from math import comb
from statistics import median

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.marks import PROBABLE_P
from splitbrain.experiments.compare.measures import ANSWERED, DOWNTIME, FAILED, REFUSED, SERVED, STALE, Measure
from splitbrain.experiments.compare.one_sided import differ_in_design, is_in_most
from splitbrain.experiments.compare.sides import Matched
from splitbrain.experiments.compare.user_changes import Certainty
from splitbrain.experiments.compare.words import side_texts
from splitbrain.experiments.over_seeds import over_seeds
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.store.harms import Slot

MEASURES: Mapping[Slot, tuple[Measure, ...]] = {
    "failed": (FAILED, ANSWERED, SERVED, DOWNTIME),
    "refused": (REFUSED, ANSWERED, SERVED, DOWNTIME),
    "stale": (STALE,),
}
"""For each kind of harm its own measure, and then the others that include it."""


def with_new_harms(findings: list[Finding], part: Comparison, of: str) -> list[Finding]:
    """The findings on users, and one for each new kind of harm that they don't have as surely."""
    if (matched := part.matched.get(of)) is None:
        return findings
    for slot, measures in MEASURES.items():
        if new := _finding(slot, matched, of, part.point_title):
            alike = (finding for finding in findings if finding.measure in measures and finding.word == new.word)
            if not any(finding.certainty >= new.certainty for finding in alike):
                findings = [*findings, new]
    return findings


def _finding(slot: Slot, matched: Matched, of: str, point: str) -> Finding | None:
    a, b = _shares(slot, matched.a), _shares(slot, matched.b)
    harmed, spared = (b, a) if any(b) else (a, b)
    if not spared or any(spared) or not is_in_most(harmed):
        return None
    measure = MEASURES[slot][0]
    is_probable = measure is not STALE and _is_probable(harmed, matched, is_baseline=any(a))
    return Finding(
        word="worse" if any(b) else "better",
        certainty=Certainty.PROBABLE if is_probable else Certainty.POSSIBLE,
        kind="users",
        name=measure.name,
        title=measure.title,
        texts=side_texts({"a": over_seeds(a), of: over_seeds(b)}, measure.text, as_range=False),
        values=(median(a), median(b)),
        point=point,
        measure=measure,
        size=measure.level(median(harmed)),
    )


def _shares(slot: Slot, runs: Sequence[StoredRun]) -> list[float]:
    """The share of each run's requests that are in harms of one kind."""
    shares = []
    for summary in (run.summary for run in runs):
        if summary and (impact := summary.impact):
            harms = (*impact.start_harms, *impact.usual_harms, *impact.harms)
            count = sum(harm.count for harm in harms if harm.slot == slot and not harm.is_unknown)
            shares.append(count / max(1, count, summary.metrics.get("operations", 0)))
    return shares


def _is_probable(shares: Sequence[float], matched: Matched, *, is_baseline: bool) -> bool:
    """Whether another design has a harm in so many seeds that chance would hardly put them all on one side.

    Source: Fisher's exact test.
    """
    seeds_a, seeds_b = (len({run.plan.seed for run in runs}) for runs in (matched.a, matched.b))
    seeds = seeds_a if is_baseline else seeds_b
    harmed = seeds * sum(map(bool, shares)) // len(shares)
    chance = comb(seeds, harmed) / comb(seeds_a + seeds_b, harmed)
    return chance <= PROBABLE_P and (matched.is_controlled or differ_in_design(matched))

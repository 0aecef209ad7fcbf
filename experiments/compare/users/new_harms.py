"""Finds a kind of harm to requests that many runs of one side have, and no run of the other.

The tests of users need a change of some size, and would call a small new error rate no difference. Slowness is left to
them, since its limit follows each side's usual latency.
"""

from collections.abc import Mapping, Sequence
from statistics import median

from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.minority import minority_of
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.metrics.estimate import Values
from splitbrain.experiments.compare.metrics.one_sided import is_beyond_chance, is_in_most
from splitbrain.experiments.compare.sides.pairing import BASELINE, Matched
from splitbrain.experiments.compare.users.measures import ANSWERED, DOWNTIME, FAILED, REFUSED, SERVED, STALE, Measure
from splitbrain.experiments.compare.users.user_changes import Certainty
from splitbrain.experiments.compare.words import side_texts
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.harms import Slot

MEASURES_BY_HARM: Mapping[Slot, tuple[Measure, ...]] = {
    "failed": (FAILED, ANSWERED, SERVED, DOWNTIME),
    "refused": (REFUSED, ANSWERED, SERVED, DOWNTIME),
    "stale": (STALE,),
}
"""For each kind of harm its own measure, and then the others that include it."""


def with_new_harms(findings: list[Finding], part: Comparison, letter: str) -> list[Finding]:
    """The findings on users, and one for each new kind of harm that none of them states at least as surely."""
    matched = part.matched.get(letter)
    if matched is None:
        return findings
    findings = list(findings)
    for slot, measures in MEASURES_BY_HARM.items():
        new = _finding(slot, matched, letter, part.point_title)
        if new is None:
            continue
        similar = [finding for finding in findings if finding.measure in measures and finding.word == new.word]
        if not any(finding.certainty >= new.certainty for finding in similar):
            findings.append(new)
    return findings


def _finding(slot: Slot, matched: Matched, letter: str, point: str) -> Finding | None:
    """The finding on one kind of harm; None unless one side alone has it, beyond chance or in most runs."""
    baseline_shares, side_shares = _shares(slot, matched.a), _shares(slot, matched.b)
    is_worse = any(side_shares)
    harmed_shares = side_shares if is_worse else baseline_shares
    other_shares = baseline_shares if is_worse else side_shares
    if not other_shares or any(other_shares):
        return None
    measure = MEASURES_BY_HARM[slot][0]
    # New stale reads are confirmed in their cell, which allows for the machine's lag.
    is_probable = measure is not STALE and is_beyond_chance(matched, baseline_shares, side_shares)
    if not is_probable and not is_in_most(harmed_shares):
        return None
    spreads = {BASELINE: over_seeds(baseline_shares), letter: over_seeds(side_shares)}
    finding = Finding(
        word="worse" if is_worse else "better",
        certainty=Certainty.PROBABLE if is_probable else Certainty.POSSIBLE,
        kind="users",
        name=measure.name,
        title=measure.title,
        texts=side_texts(spreads, measure.text, as_range=False),
        values=(median(baseline_shares), median(side_shares)),
        point=point,
        measure=measure,
        size=measure.level(median(harmed_shares)),
    )
    return finding.of_minority(minority_of(Values(baseline_shares, side_shares, paired=False)), letter, measure.text)


def _shares(slot: Slot, runs: Sequence[StoredRun]) -> list[float]:
    """For each run, the share of its requests that failed, were refused or were stale, as `slot` says."""
    shares = []
    for run in runs:
        summary = run.summary
        if summary and (impact := summary.impact):
            harms = (*impact.start_harms, *impact.usual_harms, *impact.harms)
            count = sum(harm.count for harm in harms if harm.slot == slot and not harm.is_unknown)
            shares.append(count / max(1, count, summary.metrics.get("operations", 0)))
    return shares

"""Chooses the findings that a sentence states, out of the many that say much the same.

A sentence has up to two halves: `it completes 90/s, not 48/s; but it loses 7 writes, not 0`. Each half has at most
one clause on a *subject*, such as availability, speed, or the checks.
"""

from collections.abc import Sequence

from splitbrain.experiments.compare.answer.finding import NEARLY_LARGEST, Finding
from splitbrain.experiments.compare.answer.outcome import SideVerdict
from splitbrain.experiments.compare.users.measures import AVAILABILITY, FAILOVER, SPEED, STALE

MOST_CLAUSES = 2  # before the `but` of a sentence, and again after it
LEAST_SHARE_OF_LARGEST = 0.5  # a more familiar measure may stand for a subject if it moved this share of the levels


def halves(verdict: SideVerdict, most: int = MOST_CLAUSES) -> tuple[list[Finding], list[Finding]]:
    """The findings of a side's sentence: those before its `but`, and the losses after it, if it has gains too."""
    before_but = _leading_findings(verdict)[:most]
    if not verdict.gains:
        return before_but, []
    if not verdict.losses:  # its losses are at most possible
        return before_but, worth_a_clause(verdict.contrary, verdict.of)[:most]
    losses = worth_a_clause(verdict.losses, verdict.of)
    after_but = losses[:most]
    # A loss on the same subject as a quoted gain is never left out, since the gain alone would mislead.
    gained_subjects = {_subject(gain) for gain in before_but}
    after_but += [loss for loss in losses[most:] if _subject(loss) in gained_subjects]
    return before_but, after_but


def _leading_findings(verdict: SideVerdict) -> list[Finding]:
    """The findings that may open a sentence: the gains, or else the losses, other changes, or one possible change."""
    if not verdict.gains:
        return worth_a_clause(verdict.losses or verdict.confirmed("changed") or verdict.stated[:1], verdict.of)
    gains = worth_a_clause(verdict.gains, verdict.of)
    # More answers in one window, if no number of whole runs shows that, may only be an outage at another time.
    solid_gains = [gain for gain in gains if gain.quote or not gain.when or gain.measure not in AVAILABILITY]
    return solid_gains or gains


def worth_a_clause(findings: Sequence[Finding], letter: str) -> list[Finding]:
    """The findings that are worth a clause: one on each subject, and no two that would read the same."""
    with_figures = [finding for finding in findings if finding.has_figures(letter)]
    # What users saw comes before the cluster's own time to recover.
    ordered = sorted(with_figures or findings[:1], key=lambda finding: finding.measure is FAILOVER)
    by_subject: dict[object, list[Finding]] = {}
    for finding in ordered:
        by_subject.setdefault(_subject(finding), []).append(finding)

    by_wording = {}
    for findings_on_subject in by_subject.values():
        largest = _largest(findings_on_subject)
        wording = largest.quote.clause if largest.quote else largest.label
        by_wording[wording] = largest
    return list(by_wording.values())


def _subject(finding: Finding) -> object:
    """A key that is equal for findings which say much the same to a reader."""
    if finding.measure is FAILOVER and finding.quote:  # the time to a new leader is worth a clause of its own
        return FAILOVER
    for subject in (AVAILABILITY, SPEED):
        if any(finding.measure is measure or finding.metric == measure.metric for measure in subject):
            return subject
    if finding.anomaly:
        return finding.anomaly
    if finding.kind == "check":  # all checks are one subject
        return "checks"
    return finding.kind, finding.name


def _largest(findings: Sequence[Finding]) -> Finding:
    """The largest change of the most familiar measure on a subject, among those that moved about as many levels."""
    least_size = LEAST_SHARE_OF_LARGEST * max(finding.size for finding in findings)
    for measure in (*AVAILABILITY, *SPEED, STALE):
        of_measure = [finding for finding in findings if finding.measure is measure]
        if any(finding.size >= least_size for finding in of_measure):
            least_amount = NEARLY_LARGEST * max(finding.amount for finding in of_measure)
            return max((finding for finding in of_measure if finding.amount >= least_amount), key=_quoted_change)
    return findings[0]


def _quoted_change(finding: Finding) -> tuple[float, float]:
    """Changes that are alike as tested may differ in the plain numbers that a sentence quotes for them."""
    return abs(finding.quote.side_harm - finding.quote.baseline_harm) if finding.quote else 0, finding.amount

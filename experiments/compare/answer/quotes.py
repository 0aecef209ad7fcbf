"""Finds a quote for each finding: a plain number of whole runs that shows the same change.

For example, a test finds more downtime under the scenario `kill`, where users get no answers for 3 s with the baseline
and for 6 s with the side. The quote is then `has a total outage of 6 s, not 3 s (kill)`. A harm that only came at
another time would look like a difference in a single period, so no number is of one. A quote only changes the wording:
the tests alone decide whether there is a change, and in which direction.
"""

from collections.abc import Iterator

from splitbrain.experiments.compare.answer import contrasts
from splitbrain.experiments.compare.answer.finding import Finding, Quote
from splitbrain.experiments.compare.answer.findings import findings_of
from splitbrain.experiments.compare.answer.totals import Totals, totals_of
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.users import measures
from splitbrain.experiments.results.harms.cells.design_cell import at_the_end
from splitbrain.experiments.results.harms.runs import Run

LEAST_FACTOR = 1.2  # two numbers show a change only if one harm is more than this many times the other


def quoted_findings(comparison: Comparison, part: Comparison, letter: str) -> list[Finding]:
    """The findings on a side in one part of a comparison, each with its `quote` if a plain number shows it."""
    findings = findings_of(part, letter)
    has_table = any(part.point in table.points and letter in table.letters for table in comparison.harms)
    if not findings or not has_table or (part.scenario and letter in part.unequal):
        return list(findings)
    return [finding._replace(quote=_quote(comparison, part, letter, finding)) for finding in findings]


def _quote(comparison: Comparison, part: Comparison, letter: str, finding: Finding) -> Quote | None:
    # Medians hide a change in a few runs. Only the count of an anomaly says how many runs have it.
    if finding.has_lag or (finding.in_runs and not finding.anomaly):
        return None
    if finding.is_cut and finding.measure:  # whole runs have other times than were compared
        return None
    where = f" ({part.point_title})" if part.point_title else ""
    for quote in _candidates(comparison, part, letter, finding):
        if quote and _shows_finding(quote, finding):
            return quote._replace(clause=quote.clause + where, title=quote.title + where)
    return None


def _candidates(comparison: Comparison, part: Comparison, letter: str, finding: Finding) -> Iterator[Quote | None]:
    """The numbers that may show a finding, the plainest first. Other findings have their own numbers."""
    baseline, side = _runs_of(comparison, part, BASELINE), _runs_of(comparison, part, letter)
    measure = finding.measure
    if finding.anomaly and finding.anomaly.item_harm:
        quote = contrasts.item_counts(finding.anomaly.item_harm, at_the_end(baseline), at_the_end(side))
        yield quote and quote._replace(is_in_table=not part.scenario)
    elif measure is measures.FAILOVER:
        yield contrasts.failover_times(baseline, side)
    elif measure in (measures.DOWNTIME, measures.SERVED, measures.ANSWERED, measures.FAILED, measures.REFUSED):
        baseline_totals = totals_of_side(comparison, part, BASELINE)
        side_totals = totals_of_side(comparison, part, letter)
        if baseline_totals is None or side_totals is None:
            return
        if measure in (measures.DOWNTIME, measures.SERVED):
            yield contrasts.most_changed_outages(baseline_totals, side_totals, is_loss=finding.word == "worse")
        if measure is not measures.REFUSED:
            yield contrasts.request_counts("failed", baseline_totals.failed, side_totals.failed)
        if measure is not measures.FAILED:
            yield contrasts.request_counts("refused", baseline_totals.refused, side_totals.refused)


def _runs_of(comparison: Comparison, part: Comparison, letter: str) -> list[Run]:
    ids = next(side.runs for side in part.sides if side.letter == letter)
    return [Run(run.plan, run.summary) for run in comparison.runs[letter] if run.summary and run.origin.run in ids]


def totals_of_side(comparison: Comparison, part: Comparison, letter: str) -> Totals | None:
    """What a side's users lacked in one part; None if some run did not measure its requests."""
    return totals_of(_runs_of(comparison, part, letter))


def _shows_finding(quote: Quote, finding: Finding) -> bool:
    """Whether two figures read differently, and lie clearly apart in the direction of a finding."""
    if quote.baseline_text == quote.side_text:
        return False
    if finding.word == "worse":
        return quote.side_harm > LEAST_FACTOR * quote.baseline_harm
    return quote.baseline_harm > LEAST_FACTOR * quote.side_harm

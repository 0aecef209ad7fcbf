"""Puts verdicts into a few fixed forms of sentence.

For example: `new is a trade-off against old: it answers reads in 1.4 ms, not 360 ms; but it loses 7 writes, not 0.`
Each clause states one finding, with the side's value and the baseline's. Screens show the sentence only if there are
two sides. With more they show a table, and the sentences are only in the JSON.
"""

from collections.abc import Iterator, Sequence
from math import inf

from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.outcome import SideVerdict
from splitbrain.experiments.compare.users.measures import (
    ANSWERED,
    DOWNTIME,
    FAILED,
    FAILOVER,
    FINAL_OUTAGE,
    MEAN,
    MEDIAN,
    REFUSED,
    SERVED,
    STALE,
    TAIL,
    THROUGHPUT,
)
from splitbrain.experiments.compare.words import listed, versus
from splitbrain.experiments.measure.metrics import metric_definition

NO_VALUE = "-"
MOST_CLAUSES = 2  # before the `but` of a sentence, and again after it
MOST_DETAILED = 2  # with more sides than this besides the baseline, each gets only one clause each way
MOST_SIDES = 4  # with more differing sides than this, those with the same outcome share a sentence

# The forms of a clause. `{a}` is the baseline's value, and `{b}` the side's. `{versus}` is `not` or `against`.
FORMS = {
    DOWNTIME: "serves {b} of {requests} in time, {versus} {a}",  # a downtime is quoted as the share served
    SERVED: "serves {b} of {requests} in time, {versus} {a}",
    ANSWERED: "answers {b} of {requests}, {versus} {a}",
    REFUSED: "refuses {b} of {requests}, {versus} {a}",
    FAILED: "fails {b} of {requests}, {versus} {a}",
    FINAL_OUTAGE: "never recovers, with no answers {for_users} in the last {b}",
    FAILOVER: "has outages of {b}, {versus} {a}",
    THROUGHPUT: "completes {b} {for_users}, {versus} {a}",
    MEDIAN: "answers {users} in {b}, {versus} {a}",
    TAIL: "has a p99 of {b} {for_users}, {versus} {a}",
    MEAN: "has a mean latency of {b} {for_users}, {versus} {a}",
    STALE: "has {b} stale reads {among_users}, {versus} {a}",
}
RECOVERY_FORM = "recovers, while the baseline has no answers {for_users} in the last {a}"
WITHOUT_FIGURES = "is {word} in {title} {for_users}"
COUNT_FORM = "has {b} {title}, {versus} {a}"
NUMBER_FORM = "changes {title} from {a} to {b} {for_users}"  # for a count
OTHER_FORM = "has {title} of {b} {for_users}, {versus} {a}"

# The measures of one subject, the most familiar first. They tend to move together, so a sentence quotes only one.
AVAILABILITY = (REFUSED, ANSWERED, FAILED, DOWNTIME, SERVED, FINAL_OUTAGE, FAILOVER)
SPEED = (MEDIAN, THROUGHPUT, TAIL, MEAN)

# The words for an outcome: as the heading of a list of sides, and as the claim about one side.
HEADINGS = {
    "better": "Better than",
    "trade": "A trade-off against",
    "worse": "Worse than",
    "different": "Different from",
    "undecided": "Perhaps different from",
}
CLAIMS = {
    "better": "is better than",
    "worse": "is worse than",
    "trade": "is a trade-off against",
    "different": "differs from",
    "undecided": "may differ from",
}


def sentences(verdicts: Sequence[SideVerdict]) -> Iterator[str]:
    """A sentence for each side with a finding, and one for all the other sides that have the same outcome."""
    with_findings = [verdict for verdict in verdicts if verdict.findings]
    if len(with_findings) > MOST_SIDES:
        yield from _sentences_by_outcome(with_findings)
    else:
        most_clauses = MOST_CLAUSES if len(verdicts) <= MOST_DETAILED else 1
        for verdict in with_findings:
            yield sentence(verdict, most=most_clauses)

    for outcome in ("undecided", "same", "identical"):
        without_findings = [verdict for verdict in verdicts if verdict.outcome == outcome and not verdict.findings]
        if without_findings:
            yield _sentence_without_findings(without_findings)


def _sentences_by_outcome(verdicts: Sequence[SideVerdict]) -> Iterator[str]:
    """For each outcome, all sides that have it, and the values of the one with the gravest finding."""
    for outcome, heading in HEADINGS.items():
        with_outcome = [verdict for verdict in verdicts if verdict.outcome == outcome]
        if len(with_outcome) == 1:
            yield sentence(with_outcome[0], most=1)
        elif with_outcome:
            gravest = min(with_outcome, key=lambda verdict: verdict.findings[0].rank)
            sides = listed([verdict.side for verdict in with_outcome], most=len(with_outcome))
            scope = " in this run" if gravest.seeds == 1 else ""
            example = f"{gravest.side} {_clauses(gravest, most=1)}"
            yield f"{heading} {gravest.baseline}{scope}: {sides}. For example, {example}."


def _sentence_without_findings(verdicts: Sequence[SideVerdict]) -> str:
    """One sentence for sides that have no findings and the same outcome."""
    first = verdicts[0]
    sides = listed([first.baseline, *(verdict.side for verdict in verdicts)], most=len(verdicts))
    if first.outcome == "identical":
        return f"{sides} are identical: the same runs, bit for bit."
    if first.outcome == "same":
        return f"No difference that matters was found between {sides}."
    if all(verdict.is_identical for verdict in verdicts):
        return f"{sides} are identical as far as they were compared."
    return f"These runs don't show whether {sides} differ."


def sentence(verdict: SideVerdict, *, most: int = MOST_CLAUSES) -> str:
    """The verdict on one side, with at most so many clauses each way."""
    if not verdict.findings:
        return _sentence_without_findings([verdict])
    scope = "In this run, " if verdict.seeds == 1 else ""
    is_open_trade = verdict.outcome == "undecided" and (verdict.gains or verdict.losses)
    claim = "may be a trade-off against" if is_open_trade else CLAIMS[verdict.outcome]
    return f"{scope}{verdict.side} {claim} {verdict.baseline}: it {_clauses(verdict, most)}."


def _clauses(verdict: SideVerdict, most: int) -> str:
    """What follows the `it` of a sentence: `answers in 1.4 ms, not 360 ms; but it loses 7 writes, not 0`."""
    before_but, after_but = halves(verdict, most)
    text = ", and ".join(clause(finding, verdict.of) for finding in before_but)
    if after_but:
        losses_text = ", and ".join(clause(finding, verdict.of) for finding in after_but)
        text += f"; but it {losses_text}"
    elif verdict.gains and verdict.look_worse:
        text += f"; but it looks worse in {listed(verdict.look_worse, most=most)}"
    ends_with_confirmed = verdict.losses or (verdict.gains and not verdict.contrary and not verdict.look_worse)
    if verdict.outcome == "undecided" and not ends_with_confirmed:
        return f"{text}, which may be chance"
    return text


def halves(verdict: SideVerdict, most: int = MOST_CLAUSES) -> tuple[list[Finding], list[Finding]]:
    """The findings of a side's sentence: those before its `but`, and the losses after it, if it has gains too."""
    before_but = _leading_findings(verdict)[:most]
    if not verdict.gains:
        return before_but, []
    if not verdict.losses:
        return before_but, quoted(verdict.contrary, verdict.of)[:most]
    losses = quoted(verdict.losses, verdict.of)
    after_but = losses[:most]
    # A loss on the same subject as a quoted gain is never left out, since the gain alone would mislead.
    gained_subjects = {_subject(gain) for gain in before_but}
    after_but += [loss for loss in losses[most:] if _subject(loss) in gained_subjects]
    return before_but, after_but


def _leading_findings(verdict: SideVerdict) -> list[Finding]:
    """The findings that may open a sentence: the gains, or else the losses, other changes, or one possible change."""
    if not verdict.gains:
        return quoted(verdict.losses or verdict.confirmed("changed") or verdict.possible[:1], verdict.of)
    gains = quoted(verdict.gains, verdict.of)
    # A gain in one window that no row of the table shows may only be a harm that came at another time.
    solid_gains = [gain for gain in gains if gain.quote or not gain.when]
    return solid_gains or gains


def quoted(findings: Sequence[Finding], letter: str) -> list[Finding]:
    """The findings that are worth a clause: one on each subject, and no two that would read the same."""
    with_figures = [finding for finding in findings if finding.has_figures(letter)]
    # What users saw comes before the cluster's own time to recover.
    ordered = sorted(with_figures or findings, key=lambda finding: finding.measure is FAILOVER)
    by_subject: dict[object, list[Finding]] = {}
    for finding in ordered:
        by_subject.setdefault(_subject(finding), []).append(finding)

    by_wording = {}
    for findings_on_subject in by_subject.values():
        plainest = _plainest(findings_on_subject)
        wording = plainest.quote.clause if plainest.quote else plainest.label
        by_wording[wording] = plainest
    return list(by_wording.values())


def _subject(finding: Finding) -> object:
    """A key that is equal for findings which say much the same to a reader."""
    if finding.measure is FAILOVER and finding.quote:  # the time to a new leader is worth a clause of its own
        return FAILOVER
    if finding.measure in AVAILABILITY:
        return AVAILABILITY
    if finding.measure in SPEED:
        return SPEED
    if finding.anomaly:
        return finding.anomaly
    if finding.kind == "check":  # all checks are one subject
        return "checks"
    return finding.kind, finding.name


def _plainest(findings: Sequence[Finding]) -> Finding:
    """The finding on a subject that is easiest to follow, among those at least half as large as the first.

    One that the table shows is preferred, then one that needs no fault, and then one with a familiar measure.
    """
    candidates = [finding for finding in findings if finding.size >= findings[0].size / 2]
    if in_table := [finding for finding in candidates if finding.quote]:
        candidates = in_table
    if without_faults := [finding for finding in candidates if finding.is_calm]:
        candidates = without_faults
    for measure in (*AVAILABILITY, *SPEED):
        for finding in candidates:
            if finding.measure is measure:
                return finding
    return candidates[0]


def clause(finding: Finding, letter: str) -> str:
    """What the side with this letter does, such as `answers reads in 1.4 ms, not 360 ms`."""
    if finding.quote:
        return finding.quote.clause
    text = _clause_on_check(finding) if finding.kind in ("check", "expect") else _clause_on_values(finding, letter)
    if finding.when:
        text += f", {finding.when}"
    elif finding.measure not in (None, FINAL_OUTAGE) and not finding.is_calm:
        text += ", over the whole run"
    if finding.in_runs:
        text += f", {finding.in_runs}"

    remarks = []
    if finding.point:
        remarks.append(finding.point)
    if finding.users and finding.has_others and finding.word == "worse":
        remarks.append("others are affected too")
    if remarks:
        text += f" ({'; '.join(remarks)})"
    return text


def _clause_on_check(finding: Finding) -> str:
    """A clause on a check or an expectation: `fails check linearizable in 5 of its runs, not 1`."""
    baseline_failures, side_failures = finding.values
    name = finding.title if finding.kind == "check" else f'the expectation "{finding.title}"'
    if baseline_failures and side_failures:
        return f"fails {name} in {side_failures} of its runs, not {baseline_failures}"
    if side_failures:
        return f"fails {name}"
    return f"passes {name}, while the baseline fails it" if finding.in_runs else f"passes {name}"


def _clause_on_values(finding: Finding, letter: str) -> str:
    """A clause on a metric or on what users saw: `completes 48/s, not 90/s`."""
    users = finding.users
    text = _form(finding, letter).format(
        word=finding.word,
        versus=versus(has_lag=finding.has_lag),
        a=finding.texts.get("a", NO_VALUE),
        b=finding.texts.get(letter, NO_VALUE),
        title=finding.subject,
        users=users,
        requests=users or "requests",
        for_users=f"for {users}" if users else "",
        among_users=f"among {users}" if users else "",
    )
    # An empty field leaves a stray space behind.
    return " ".join(text.split()).replace(" ,", ",")


def _form(finding: Finding, letter: str) -> str:
    if not finding.has_figures(letter):
        return WITHOUT_FIGURES
    if finding.measure is FINAL_OUTAGE and finding.word == "better":
        return RECOVERY_FORM
    if finding.measure and inf not in finding.values:  # an infinite latency reads `no answer`, which fits none of FORMS
        return FORMS[finding.measure]
    if finding.is_of_safety:
        return COUNT_FORM
    if finding.metric and metric_definition(finding.metric).unit == "count":
        return NUMBER_FORM
    return OTHER_FORM

"""Verdicts in a few fixed forms of sentence. Each clause has the side's value, and then the baseline's.

Screens have the sentence on two sides. Those on more are only in the JSON, since a table reads better.
"""

from collections.abc import Iterator, Sequence
from math import inf

from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.measures import (
    ANSWERED,
    DOWNTIME,
    FAILED,
    FAILOVER,
    MEDIAN,
    REFUSED,
    SERVED,
    STALE,
    TAIL,
    THROUGHPUT,
)
from splitbrain.experiments.compare.outcome import SideVerdict
from splitbrain.experiments.compare.words import listed

NO_VALUE = "-"
MOST_CLAUSES = 2  # of a sentence, each way
MOST_DETAILED = 2  # sides that get so many; of more, each gets one
MOST_SIDES = 4  # that get a sentence each
FORMS = {
    DOWNTIME: "serves {b} of {requests} in time, not {a}",  # see `Finding.texts`
    SERVED: "serves {b} of {requests} in time, not {a}",
    ANSWERED: "answers {b} of {requests}, not {a}",
    REFUSED: "refuses {b} of {requests}, not {a}",
    FAILED: "fails {b} of {requests}, not {a}",
    FAILOVER: "has outages of {b}, not {a}",
    THROUGHPUT: "completes {b} {for_users}, not {a}",
    MEDIAN: "answers {users} in {b}, not {a}",
    TAIL: "has a p99 of {b} {for_users}, not {a}",
    STALE: "has {b} stale reads {among_users}, not {a}",
}
WITHOUT_FIGURES = "is {word} in {title} {for_users}"
COUNT_FORM, OTHER_FORM = "has {b} {title}, not {a}", "has {title} of {b} {for_users}, not {a}"
AVAILABILITY, SPEED = (REFUSED, ANSWERED, FAILED, DOWNTIME, SERVED, FAILOVER), (MEDIAN, THROUGHPUT, TAIL)
HEADINGS = {
    "better": "Better than",
    "trade": "A trade against",
    "worse": "Worse than",
    "different": "Different from",
    "undecided": "Perhaps different from",
}
CLAIMS = {
    "better": "is better than",
    "worse": "is worse than",
    "trade": "is a trade against",
    "different": "differs from",
    "undecided": "may differ from",
}


def sentences(verdicts: Sequence[SideVerdict]) -> Iterator[str]:
    """A sentence for each side with a finding, and one for all the other sides that have the same outcome."""
    most = MOST_CLAUSES if len(verdicts) <= MOST_DETAILED else 1
    differing = [verdict for verdict in verdicts if verdict.findings]
    if len(differing) > MOST_SIDES:
        yield from _by_outcome(differing)
    else:
        yield from (sentence(verdict, most=most) for verdict in differing)
    for outcome in ("undecided", "same", "identical"):
        if alike := [verdict for verdict in verdicts if verdict.outcome == outcome and not verdict.findings]:
            yield _without_findings(alike)


def _by_outcome(verdicts: Sequence[SideVerdict]) -> Iterator[str]:
    """All sides with each outcome, and the values of the one with the gravest finding."""
    for outcome, heading in HEADINGS.items():
        alike = [verdict for verdict in verdicts if verdict.outcome == outcome]
        if len(alike) == 1:
            yield sentence(alike[0], most=1)
        elif alike:
            first = min(alike, key=lambda verdict: verdict.findings[0].rank)
            sides = listed([verdict.side for verdict in alike], most=len(alike))
            scope = " in this run" * (first.seeds == 1)
            yield f"{heading} {first.baseline}{scope}: {sides}. For example, {first.side} {_differences(first, 1)}."


def sentence(verdict: SideVerdict, *, most: int = MOST_CLAUSES) -> str:
    """The verdict on one side, with at most so many clauses each way."""
    if not verdict.findings:
        return _without_findings([verdict])
    scope = "In this run, " * (verdict.seeds == 1)
    return f"{scope}{verdict.side} {CLAIMS[verdict.outcome]} {verdict.baseline}: it {_differences(verdict, most)}."


def _differences(verdict: SideVerdict, most: int) -> str:
    first, against = (", and ".join(clause(finding, verdict.of) for finding in half) for half in halves(verdict, most))
    if against:
        return f"{first}; but it {against}"
    return f"{first}, which may be chance" if verdict.outcome == "undecided" else first


def halves(verdict: SideVerdict, most: int = MOST_CLAUSES) -> tuple[list[Finding], list[Finding]]:
    """The findings of a side's sentence: those before its `but`, and those after it."""
    first = verdict.gains or verdict.losses or verdict.confirmed("changed") or verdict.possible[:1]
    against = verdict.losses if verdict.outcome == "trade" else ()
    before, after = quoted(first, verdict.of), quoted(against, verdict.of)
    if verdict.gains:  # a gain in a window that no row shows may be a harm that came at another time
        before = [gain for gain in before if gain.quote or not gain.when] or before
    subjects = set(map(_subject, before[:most]))
    return before[:most], [*after[:most], *(loss for loss in after[most:] if _subject(loss) in subjects)]


def quoted(findings: Sequence[Finding], of: str) -> list[Finding]:
    """One finding on each subject, and the cluster's own time after what users saw. Equal figures are no reason."""
    findings = [finding for finding in findings if finding.has_figures(of)] or findings
    subjects: dict[object, list[Finding]] = {}
    for finding in sorted(findings, key=lambda finding: finding.measure is FAILOVER):
        subjects.setdefault(_subject(finding), []).append(finding)
    distinct = {}
    for finding in map(_plainest, subjects.values()):
        distinct[finding.quote.clause if finding.quote else finding.label] = finding
    return list(distinct.values())


def _subject(finding: Finding) -> object:
    """Measures of availability are one subject, as are those of speed. The time to a new leader is its own."""
    if finding.measure is FAILOVER and finding.quote:
        return FAILOVER
    measures = next((measures for measures in (AVAILABILITY, SPEED) if finding.measure in measures), None)
    return measures or finding.anomaly or (finding.kind, finding.is_of_safety or finding.name)


def _plainest(findings: Sequence[Finding]) -> Finding:
    """Of those at least half as large as the first, one in the table that needs no fault and has a familiar measure."""
    large = [finding for finding in findings if finding.size >= findings[0].size / 2]
    large = [finding for finding in large if finding.quote] or large
    large = [finding for finding in large if finding.is_calm] or large
    familiar = (finding for measure in (*AVAILABILITY, *SPEED) for finding in large if finding.measure is measure)
    return next(familiar, large[0])


def clause(finding: Finding, of: str) -> str:
    """What the side with this letter does, such as `answers reads in 1.4 ms, not 360 ms`."""
    if finding.quote:
        return finding.quote.clause
    text = _of_check(finding) if finding.kind in ("check", "expect") else _of_values(finding, of)
    others = "others are affected too" if finding.users and finding.has_others and finding.word == "worse" else ""
    remarks = "; ".join(filter(None, (finding.point, others)))
    when = finding.when or "over the whole run" * bool(finding.measure and not finding.is_calm)
    return text + f", {when}" * bool(when) + f" ({remarks})" * bool(remarks)


def _of_values(finding: Finding, of: str) -> str:
    a, b = (finding.texts.get(letter, NO_VALUE) for letter in ("a", of))
    users = finding.users
    text = _form(finding, of).format(
        word=finding.word,
        a=a,
        b=b,
        title=finding.subject,
        users=users,
        requests=users or "requests",
        for_users=users and f"for {users}",
        among_users=users and f"among {users}",
    )
    return " ".join(text.split()).replace(" ,", ",")


def _form(finding: Finding, of: str) -> str:
    if not finding.has_figures(of):
        return WITHOUT_FIGURES
    if finding.measure and inf not in finding.values:
        return FORMS[finding.measure]
    return COUNT_FORM if finding.is_of_safety else OTHER_FORM


def _of_check(finding: Finding) -> str:
    a, b = finding.values
    what = finding.title if finding.kind == "check" else f'the expectation "{finding.title}"'
    if a and b:
        return f"fails {what} in {b} of its runs, not {a}"
    return f"{'fails' if b else 'passes'} {what}"


def _without_findings(alike: Sequence[SideVerdict]) -> str:
    sides = listed([alike[0].baseline, *(verdict.side for verdict in alike)], most=len(alike))
    if alike[0].outcome == "identical":
        return f"{sides} are identical: the same runs, bit for bit."
    if alike[0].outcome == "same":
        return f"No difference that matters was found between {sides}."
    if all(verdict.is_identical for verdict in alike):
        return f"{sides} are identical as far as they were compared."
    return f"These runs don't show whether {sides} differ."

"""Puts one finding into a clause, such as `has a median latency of 1.4 ms, not 360 ms`."""

from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.users import measures
from splitbrain.experiments.measure.metrics import metric_definition

NO_VALUE = "-"

# The forms of a clause. `{a}` is the baseline's value, and `{b}` the side's.
FORMS = {
    measures.DOWNTIME: "responds to {b} of {requests} on time, not {a}",  # a downtime is quoted as the share served
    measures.SERVED: "responds to {b} of {requests} on time, not {a}",
    measures.ANSWERED: "responds to {b} of {requests}, not {a}",
    measures.REFUSED: "refuses {b} of {requests}, not {a}",
    measures.FAILED: "fails {b} of {requests}, not {a}",
    measures.FINAL_OUTAGE: "never recovers from an outage {for_users} in the last {b}",
    measures.FAILOVER: "has outages of {b}, not {a}",
    measures.THROUGHPUT: "completes {b} {for_users}, not {a}",
    measures.MEDIAN: "has a median latency of {b} {for_users}, not {a}",
    measures.TAIL: "has a p99 latency of {b} {for_users}, not {a}",
    measures.MEAN: "has a mean latency of {b} {for_users}, not {a}",
    measures.STALE: "has {b} stale reads {among_users}, not {a}",
}
RECOVERY_FORM = "recovers, while the baseline has an outage {for_users} in the last {a}"
WITHOUT_FIGURES = "is {word} in {title} {for_users}"
ANOMALY_FORM = "has {b} {title}, not {a}"  # `has 7 lost writes, not 0`
COUNT_FORM = "changes {title} from {a} to {b} {for_users}"  # for any other metric that is a count
OTHER_FORM = "has {title} of {b} {for_users}, not {a}"


def clause(finding: Finding, letter: str) -> str:
    """What the side with this letter does, such as `has a median latency of 1.4 ms, not 360 ms`."""
    if finding.quote:
        return finding.quote.clause
    text = _clause_on_check(finding) if finding.kind in ("check", "expect") else _clause_on_values(finding, letter)
    if finding.when:
        text += f", {finding.when}"
    elif finding.measure not in (None, measures.FINAL_OUTAGE):
        text += _whole_time(finding)
    if finding.in_runs:
        text += f", {finding.in_runs}"

    remarks = [finding.point] if finding.point else []
    if finding.users and finding.has_others and finding.word == "worse":
        remarks.append("other users are affected too")
    return f"{text} ({'; '.join(remarks)})" if remarks else text


def _whole_time(finding: Finding) -> str:
    if finding.is_cut:
        return ", in the time that both designs measured"
    return "" if finding.is_calm else ", over the whole run"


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
        a=finding.texts.get(BASELINE, NO_VALUE),
        b=finding.texts.get(letter, NO_VALUE),
        title=finding.subject,
        requests=users or "requests",
        for_users=f"for {users}" if users else "",
        among_users=f"among {users}" if users else "",
    )
    # An empty field leaves a stray space behind.
    return " ".join(text.split()).replace(" ,", ",")


def _form(finding: Finding, letter: str) -> str:
    """The form of the clause on a metric or on what users saw."""
    if not finding.has_figures(letter):
        return WITHOUT_FIGURES
    if finding.measure is measures.FINAL_OUTAGE and finding.word == "better":
        return RECOVERY_FORM
    if finding.measure:
        return FORMS[finding.measure]
    if finding.is_of_safety:
        return ANOMALY_FORM
    if finding.metric and metric_definition(finding.metric).unit == "count":
        return COUNT_FORM
    return OTHER_FORM

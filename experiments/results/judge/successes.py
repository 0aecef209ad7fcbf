"""Whether any request of a run succeeded. A refusal counts as an answer, so refusing them all looks perfect."""

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.expect.judgement import expects_failure
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.span import measured
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line

OF_OUTCOMES = frozenset(
    (
        *("ok", "ok_fraction", "throughput_ops_s", "availability", "uptime"),
        *("failed", "rejected", "unknown_outcomes", "unanswered", "unsent", "refused_share"),
        *("downtime_ms", "longest_outage_ms", "no_answers_ms"),
    )
)
"""The metrics with which a file can say that its requests fail. A line such as `elections > 0` does not say that."""


def success_verdict(plan: Plan, run: Recording) -> Verdict | None:
    """Unknown if requests were due after the warm-up, none succeeded, and the file does not expect that; else None."""
    if not run.needs_coverage or _has_success(run):
        return None
    begin_ns, end_ns = measured(run)
    count = sum(begin_ns <= unsent.intended_ns < end_ns for unsent in run.abandoned)
    first_error = None
    for sent in run.history:
        if begin_ns <= sent.intended_ns < end_ns:
            count += 1
            first_error = first_error or sent.error
    if not count or _expects_failed_requests(plan):
        return None
    example = f" (first error: {one_line(first_error)})" if first_error else ""
    reason = f"none of {counted(count, 'measured request')} succeeded{example}; if that is intended, expect ok == 0"
    return Verdict(valid="unknown", checked=count, reason=reason)


def _has_success(run: Recording) -> bool:
    begin_ns, end_ns = measured(run)
    if isinstance(run.history, LongHistory):
        query = "SELECT 1 FROM history WHERE outcome = 'ok' AND intended_ns >= ? AND intended_ns < ? LIMIT 1"
        return bool(list(run.history.ask(query, begin_ns, end_ns)))
    return any(sent.outcome == "ok" and begin_ns <= sent.intended_ns < end_ns for sent in run.history)


def _expects_failed_requests(plan: Plan) -> bool:
    """Whether a line about this variant alone expects a check or requests to fail. If it is unmet, it fails itself."""
    for line in map(expect.parse, (*plan.expect, *plan.group_expect)):
        is_for_variant = not line.variants or plan.variant in line.variants
        names_others = any(reference.variant not in (None, plan.variant) for reference in line.references)
        is_of_outcomes = line.checker is not None or any(reference.name in OF_OUTCOMES for reference in line.references)
        if is_for_variant and not names_others and is_of_outcomes and expects_failure(line):
            return True
    return False

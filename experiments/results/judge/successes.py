"""Whether any request of a run succeeded. A refusal counts as an answer, so refusing them all looks perfect."""

from itertools import compress

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.expect.judgement import expects_failure
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.answers import answered_in, with_answers
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.span import measured
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line

HALF_SUCCEED = {"ok": 1, "throughput_ops_s": 1} | dict.fromkeys(("availability", "uptime", "refused_share"), 0.5)
"""The metrics of a run in which one of two requests succeeds. A line that accepts it does not expect all to fail."""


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
    """A request has failed if only the heal at the end of the run let it end with ok."""
    begin_ns, end_ns = measured(run)
    if isinstance(run.history, LongHistory):
        query = "SELECT 1 FROM history WHERE answered AND outcome = 'ok' AND intended_ns >= ? AND intended_ns < ?"
        return bool(list(with_answers(run).ask(f"{query} LIMIT 1", begin_ns, end_ns)))
    answered = compress(run.history, answered_in(run))
    return any(sent.outcome == "ok" and begin_ns <= sent.intended_ns < end_ns for sent in answered)


def _expects_failed_requests(plan: Plan) -> bool:
    """Whether a line about this variant alone expects a check or most requests to fail. If unmet, it fails itself."""
    for line in map(expect.parse, (*plan.expect, *plan.group_expect)):
        is_for_variant = not line.variants or plan.variant in line.variants
        names_others = any(reference.variant not in (None, plan.variant) for reference in line.references)
        is_of_all_requests = line.checker is not None or expect.judge(line, HALF_SUCCEED, {})[0] is False
        if is_for_variant and not names_others and is_of_all_requests and expects_failure(line):
            return True
    return False

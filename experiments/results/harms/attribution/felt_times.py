"""Corrects when users first felt a fragment, if it lies at the border between two steps of the fault schedule.

`rules.py` begins by blaming the step in whose turn a fragment was felt (`Fragment.felt_ns`). But a request can be
due in one turn, and be harmed only by the next step. Such a fragment, or such a part of it, is felt at that next step.
A step's *turn* lasts until the next step.
"""

from collections.abc import Iterator, Sequence

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Mask, RequestColumns
from splitbrain.experiments.results.harms.search.fragment import Fragment

SETTLED_NS = 2_000_000_000  # a harm that is felt sooner after a step stays with that step
LEAST_NORMAL_WAIT_NS = 500_000_000  # a wait of this length is always taken as normal
RECENT_NS = 5_000_000_000  # the waits of so long a time before a fragment show what is normal
NORMAL_PERCENTILE = 90  # the percentile of the recent waits up to which a wait is normal


def split_at_next_step(evidence: Evidence, fragment: Fragment) -> list[Fragment]:
    """A fragment, with its last failures split off and felt at the next step if their errors came only after that.

    Each line below is a failed request, from when it was due until it ended:

                             next step
        A  ----error             |                  stays: it failed before the step
        B      ------------------|------timeout     stays: its reason lies long before its end
        C              ----------|--error           split off: it was due after the last that stays
        D                    ----|---error          split off
    """
    next_step_ns = evidence.facts.turns.at(fragment.felt_ns).span.end_ns
    is_last_turn = next_step_ns == evidence.facts.span.end_ns
    if fragment.slot != "failed" or fragment.is_total or is_last_turn:
        return [fragment]

    failed = evidence.requests.where(fragment.harmed)
    stays = (failed.ended_ns < next_step_ns) | _waited_in_vain(evidence, failed)
    if stays.all():
        return [fragment]
    felt_at_next_step = fragment._replace(felt_ns=next_step_ns)
    if not stays.any():
        return [felt_at_next_step]

    last_staying_due_ns = failed.due_ns[stays].max()
    later_due_ns = failed.due_ns[failed.due_ns > last_staying_due_ns]
    if not len(later_due_ns):
        return [fragment]
    begin_ns, end_ns = fragment.span
    split_ns = int(later_due_ns[0])
    return [
        *parts_in(evidence, fragment, [Span(begin_ns, split_ns)]),
        *parts_in(evidence, felt_at_next_step, [Span(split_ns, end_ns)]),
    ]


def _waited_in_vain(evidence: Evidence, failed: RequestColumns) -> Mask:
    """For each failed request, whether it timed out, or got neither an answer nor an error.

    Such a request ends long after its reason, so it is not blamed on a step that came shortly before its end.
    """
    is_timeout = np.array([error.endswith("timed-out") for error in evidence.facts.errors])
    is_no_error = np.array([not error for error in evidence.facts.errors])
    return np.asarray((is_timeout | is_no_error)[failed.errors])


def with_felt_time_corrected(evidence: Evidence, fragment: Fragment) -> Fragment:
    """A fragment, felt only at the next step if that step caught its requests in flight.

    That is so if they were all still open at the step, and had not yet waited longer than was normal by then:

        step                      felt     next step     overdue
          |--- SETTLED_NS or more --|----------|------------|
                                    |--- a normal wait -----|
    """
    step_ns, next_step_ns = evidence.facts.turns.at(fragment.felt_ns).span
    is_soon_after_step = fragment.felt_ns < step_ns + SETTLED_NS
    is_last_turn = next_step_ns == evidence.facts.span.end_ns
    if is_soon_after_step or is_last_turn:
        return fragment

    overdue_ns = int(fragment.felt_ns + max(LEAST_NORMAL_WAIT_NS, _normal_wait_ns(evidence, fragment)))
    if overdue_ns < next_step_ns:
        return fragment
    # A pause (`Fragment.is_pause`) has no requests of its own, so this test never holds it back.
    has_ended_before_step = evidence.requests.ended_ns[fragment.harmed] < next_step_ns
    if has_ended_before_step.any():
        return fragment
    return fragment._replace(felt_ns=next_step_ns)


def _normal_wait_ns(evidence: Evidence, fragment: Fragment) -> float:
    """The longest wait that was normal for a fragment's users just before it; 0 if they got no answer then."""
    recent = evidence.requests.where(
        evidence.requests.of(fragment.users, Span(fragment.felt_ns - RECENT_NS, fragment.span.begin_ns))
    )
    waits_ns = recent.waits_ns[(recent.answered > 0) & (recent.ended_ns <= fragment.felt_ns)]
    if not len(waits_ns):
        return 0
    return float(np.percentile(waits_ns, NORMAL_PERCENTILE))


def parts_in(evidence: Evidence, fragment: Fragment, spans: Sequence[Span]) -> Iterator[Fragment]:
    """A smaller fragment for each span in which any of a fragment's harmed requests were due.

    No part is felt before its span begins.
    """
    due_ns = evidence.requests.due_ns[fragment.harmed]
    for span in spans:
        harmed = fragment.harmed[(span.begin_ns <= due_ns) & (due_ns < span.end_ns)]
        if len(harmed):
            yield fragment._replace(spans=(span,), harmed=harmed, felt_ns=max(fragment.felt_ns, span.begin_ns))

"""What a run's users usually get: in the calm run of their design, or else before their own run's first step."""

from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts
from splitbrain.experiments.results.periods.requests import Requests, requests_as_due
from splitbrain.experiments.results.store.harms import LOAD_CHANGE
from splitbrain.experiments.results.store.timeline import UserGroup


class UsualWait(NamedTuple):
    p50_ns: float
    p99_ns: float
    least_p50_ns: float  # without the machine's lag
    answers: Requests


class Usual(NamedTuple):
    """It numbers the groups as the run does for which it was made."""

    waits: dict[UserGroup, UsualWait]  # of the groups that got an answer
    requests: Requests  # those after the warm-up and the cluster's first answer
    length_ns: int  # of the time in which they were due


def usual_of(evidence: Evidence, calm: Evidence | None, *, has_same_loads: bool = False) -> Usual:
    """The waits may include some from the end of the warm-up, as `undisturbed` says.

    Args:
        has_same_loads: if the calm run changes its load, take its time from this run's first fault on, and not that
            before the change. A scenario's row needs that, since it has no periods to tell the loads apart.
    """
    without_faults = _without_faults(evidence, calm, has_same_loads=has_same_loads)
    requests = requests_as_due(without_faults)
    all_answers = requests.answers
    waits = {}
    for index, group in enumerate(evidence.facts.users):
        answers = all_answers.where(all_answers.groups == index)
        if len(answers.due):
            waits[group] = UsualWait(answers.wait_ns(50), answers.wait_ns(99), answers.least_p50_ns(), answers)
    begin_ns, end_ns = without_faults.facts.span
    begin_ns = max(begin_ns, first_answer_ns(calm or evidence))
    return Usual(waits, requests.where(requests.counted_ns >= begin_ns), length_ns=max(0, end_ns - begin_ns))


def _without_faults(evidence: Evidence, calm: Evidence | None, *, has_same_loads: bool) -> Evidence:
    if calm is None:
        return undisturbed(evidence)
    calm = with_users_of(evidence.facts, calm)
    faults_ns = [fault.span.begin_ns for fault in evidence.facts.faults if fault.step != LOAD_CHANGE]
    if not (has_same_loads and calm.facts.faults and faults_ns):
        return undisturbed(calm)
    begin_ns, end_ns = calm.facts.span
    span = Span(max(begin_ns, faults_ns[0]), end_ns)
    return Evidence(replace(calm.facts, span=span), calm.requests.where(calm.requests.due_ns >= span.begin_ns))


def first_answer_ns(evidence: Evidence) -> int:
    """The end of the cluster's start, such as its first election; 0 if it never answered."""
    answers_ns = evidence.requests.ended_ns[evidence.requests.answered > 0]
    return int(answers_ns.min()) if len(answers_ns) else 0


def undisturbed(evidence: Evidence) -> Evidence:
    """The measured requests that were due after the cluster's first answer, and ended before the first fault.

    Those that the machine's lag has failed are left out, or the failures of a fault would seem usual.

    If the first fault comes soon after the warm-up, these are few. So the timely answers of the warm-up are *borrowed*
    if they are in the later half of the time before the fault: with a fault at 6 s, those from 3 s on.
    """
    facts, requests = evidence
    is_failed_by_lag = (requests.answered == 0) & requests.is_mostly_lag
    requests = requests.where((requests.due_ns >= first_answer_ns(evidence)) & ~is_failed_by_lag)
    measured_from_ns, fault_ns = facts.span.begin_ns, facts.disturbed_ns
    if fault_ns is None:
        return Evidence(facts, requests.where(requests.due_ns >= measured_from_ns))
    requests = requests.where(requests.ended_ns < fault_ns)
    is_recent_and_timely = (requests.due_ns >= fault_ns // 2) & (requests.answered > requests.late)
    # Stale reads and refusals are not counted in the warm-up, so a group that has any borrows nothing: that would lower
    # its share of them.
    has_wrong_answer = requests.stale + Evidence(facts, requests).refusals() > 0
    is_borrowed = is_recent_and_timely & ~np.isin(requests.users, requests.users[has_wrong_answer])
    facts = replace(facts, span=Span(measured_from_ns, max(measured_from_ns, fault_ns)), faults=())
    return Evidence(facts, requests.where((requests.due_ns >= measured_from_ns) | is_borrowed))


def with_users_of(facts: Facts, other: Evidence) -> Evidence:
    """Another run's evidence, with its users numbered as in `facts`. The requests of any other users are left out."""
    new_indexes = [facts.users.index(group) if group in facts.users else -1 for group in other.facts.users]
    requests = other.requests._replace(users=np.array(new_indexes, np.int64)[other.requests.users])
    return Evidence(replace(other.facts, users=facts.users), requests.where(requests.users >= 0))

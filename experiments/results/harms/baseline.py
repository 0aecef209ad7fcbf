"""What a run is measured against: the same design without the fault, which is its calm run or else the time before."""

from typing import NamedTuple

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import percentiles
from splitbrain.experiments.results.harms.evidence.evidence import Column, Evidence, Facts, RequestColumns

LEAST_REQUESTS = 5  # for a usual wait


class UsualWaits(NamedTuple):
    """How long answers take without faults. Each array has an entry for each of `Facts.users`, infinite if unknown."""

    median_ns: NDArray[np.float64]
    p99_ns: NDArray[np.float64]
    longest_ns: NDArray[np.float64]


class Baseline(NamedTuple):
    """What users get without faults. Its requests number their users as the measured run does."""

    usual: Evidence  # the requests before any fault or change of load
    waits: UsualWaits
    calm: Evidence | None = None  # the whole of a calm run

    def usual_wait_ns(self, users: Column) -> int:
        """The median of the usual waits of some requests' users; 0 if most of them never got an answer."""
        waits_ns = np.sort(self.waits.median_ns[users])  # `np.median` takes ten times as long for so few
        if not len(waits_ns):
            return 0
        median_ns = (waits_ns[(len(waits_ns) - 1) // 2] + waits_ns[len(waits_ns) // 2]) / 2
        return 0 if median_ns == np.inf else int(median_ns)


def baseline_of(evidence: Evidence, calm: Evidence | None = None) -> Baseline:
    before = _undisturbed(evidence)
    waits_before = _usual_waits(before.requests, evidence)
    if calm is None:
        return Baseline(before, waits_before)
    calm = _with_users_of(evidence.facts, calm)
    usual = _undisturbed(calm)
    waits = _usual_waits(usual.requests, evidence)
    if evidence.facts.faults:
        # In real time the two runs may have had different leaders from the start, so the longer waits count.
        has_enough_before = answers_by_group(before) >= LEAST_REQUESTS
        waits = UsualWaits._make(np.where(has_enough_before, np.maximum(waits_before, waits), waits))
    return Baseline(usual, waits, calm)


def answers_by_group(evidence: Evidence) -> NDArray[np.int64]:
    return np.bincount(evidence.requests.users, evidence.requests.answered, len(evidence.facts.users)).astype(np.int64)


def first_answer_ns(evidence: Evidence) -> int:
    """The end of the cluster's start, such as its first election; 0 if it never answered."""
    answers_ns = evidence.requests.ended_ns[evidence.requests.answered > 0]
    return int(answers_ns.min()) if len(answers_ns) else 0


def _undisturbed(evidence: Evidence) -> Evidence:
    """The requests between the start and the first fault. If that came soon, timely ones of the warm-up count too.

    Those that the machine's lag has failed are left out, or the failures of a fault would seem usual.
    """
    is_failed_by_lag = (evidence.requests.answered == 0) & evidence.requests.is_mostly_lag
    facts, requests = (
        evidence.facts,
        evidence.requests.where((evidence.requests.due_ns >= first_answer_ns(evidence)) & ~is_failed_by_lag),
    )
    begin_ns, until_ns = facts.span.begin_ns, facts.disturbed_ns
    if until_ns is None:
        return Evidence(facts, requests.where(requests.due_ns >= begin_ns))
    requests = requests.where(requests.ended_ns < until_ns)
    is_recent_and_timely = (requests.due_ns >= until_ns // 2) & (requests.answered > requests.late)
    # Stale reads and refusals are not counted in the warm-up, so its requests would dilute the share of those.
    has_wrong_answer = requests.stale + Evidence(facts, requests).refusals() > 0
    is_borrowed = is_recent_and_timely & ~np.isin(requests.users, requests.users[has_wrong_answer])
    facts = replace(facts, span=Span(begin_ns, max(begin_ns, until_ns)), faults=())
    return Evidence(facts, requests.where((requests.due_ns >= begin_ns) | is_borrowed))


def _with_users_of(facts: Facts, other: Evidence) -> Evidence:
    """Another run's evidence, with its users numbered as in `facts`. The requests of any other users are left out."""
    indexes = np.array(
        [facts.users.index(group) if group in facts.users else -1 for group in other.facts.users], np.int64
    )
    requests = other.requests._replace(users=indexes[other.requests.users])
    return Evidence(replace(other.facts, users=facts.users), requests.where(requests.users >= 0))


def _usual_waits(usual: RequestColumns, evidence: Evidence) -> UsualWaits:
    """For a group with too few usual answers, the lower quartile of the whole run stands for the median."""
    waits_ns = np.full((len(UsualWaits._fields), len(evidence.facts.users)), np.inf)
    for group in range(len(evidence.facts.users)):
        answers, percents = _answers_of(usual, group), (50, 99, 100)
        if answers.sizes.sum() < LEAST_REQUESTS:
            answers, percents = _answers_of(evidence.requests, group), (25, 100, 100)
        if answers.sizes.sum():
            group_waits_ns = answers.waits_ns.astype(np.float64)
            waits_ns[:, group] = percentiles(group_waits_ns, answers.sizes.astype(np.int32), *percents)
    return UsualWaits._make(waits_ns)


def _answers_of(requests: RequestColumns, group: int) -> RequestColumns:
    return requests.where(np.flatnonzero((requests.users == group) & (requests.answered > 0)))

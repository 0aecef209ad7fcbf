"""What a run is measured against: the same design without the fault, which is its calm run or else the time before."""

from typing import NamedTuple

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import percentiles
from splitbrain.experiments.results.harms.evidence.gather import Column, Evidence, Facts, RequestRows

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
        """The median of the usual waits of some rows' users; 0 if most of them never got an answer."""
        waits_ns = np.sort(self.waits.median_ns[users])  # `np.median` takes ten times as long for so few
        if not len(waits_ns):
            return 0
        median_ns = (waits_ns[(len(waits_ns) - 1) // 2] + waits_ns[len(waits_ns) // 2]) / 2
        return 0 if median_ns == np.inf else int(median_ns)


def baseline_of(run: Evidence, calm: Evidence | None = None) -> Baseline:
    before = _undisturbed(run)
    waits_before = _usual_waits(before.rows, run)
    if calm is None:
        return Baseline(before, waits_before)
    calm = _with_users_of(run.facts, calm)
    usual = _undisturbed(calm)
    waits = _usual_waits(usual.rows, run)
    if run.facts.faults:
        # In real time the two runs may have had different leaders from the start, so the longer waits count.
        has_enough_before = answers_by_group(before) >= LEAST_REQUESTS
        waits = UsualWaits._make(np.where(has_enough_before, np.maximum(waits_before, waits), waits))
    return Baseline(usual, waits, calm)


def answers_by_group(evidence: Evidence) -> NDArray[np.int64]:
    return np.bincount(evidence.rows.users, evidence.rows.answered, len(evidence.facts.users)).astype(np.int64)


def first_answer_ns(run: Evidence) -> int:
    """The end of the cluster's start, such as its first election; 0 if it never answered."""
    answers_ns = run.rows.ended_ns[run.rows.answered > 0]
    return int(answers_ns.min()) if len(answers_ns) else 0


def _undisturbed(run: Evidence) -> Evidence:
    """The requests between the start and the first fault. If that came soon, timely ones of the warm-up count too.

    Those that the machine's lag has failed are left out, or the failures of a fault would seem usual.
    """
    is_failed_by_lag = (run.rows.answered == 0) & run.rows.is_mostly_lag
    facts, rows = run.facts, run.rows.where((run.rows.due_ns >= first_answer_ns(run)) & ~is_failed_by_lag)
    begin_ns, until_ns = facts.span.begin_ns, facts.disturbed_ns
    if until_ns is None:
        return Evidence(facts, rows.where(rows.due_ns >= begin_ns))
    rows = rows.where(rows.ended_ns < until_ns)
    is_recent_and_timely = (rows.due_ns >= until_ns // 2) & (rows.answered > rows.late)
    # Stale reads and refusals are not counted in the warm-up, so its requests would dilute the share of those.
    has_wrong_answer = rows.stale + Evidence(facts, rows).refusals() > 0
    is_borrowed = is_recent_and_timely & ~np.isin(rows.users, rows.users[has_wrong_answer])
    facts = replace(facts, span=Span(begin_ns, max(begin_ns, until_ns)), faults=())
    return Evidence(facts, rows.where((rows.due_ns >= begin_ns) | is_borrowed))


def _with_users_of(facts: Facts, other: Evidence) -> Evidence:
    """Another run's evidence, with its users numbered as in `facts`. The requests of any other users are left out."""
    indexes = np.array(
        [facts.users.index(group) if group in facts.users else -1 for group in other.facts.users], np.int64
    )
    rows = other.rows._replace(users=indexes[other.rows.users])
    return Evidence(replace(other.facts, users=facts.users), rows.where(rows.users >= 0))


def _usual_waits(usual: RequestRows, run: Evidence) -> UsualWaits:
    """For a group with too few usual answers, the lower quartile of the whole run stands for the median."""
    waits_ns = np.full((len(UsualWaits._fields), len(run.facts.users)), np.inf)
    for group in range(len(run.facts.users)):
        answers, percents = _answers_of(usual, group), (50, 99, 100)
        if answers.sizes.sum() < LEAST_REQUESTS:
            answers, percents = _answers_of(run.rows, group), (25, 100, 100)
        if answers.sizes.sum():
            group_waits_ns = answers.waits_ns.astype(np.float64)
            waits_ns[:, group] = percentiles(group_waits_ns, answers.sizes.astype(np.int32), *percents)
    return UsualWaits._make(waits_ns)


def _answers_of(rows: RequestRows, group: int) -> RequestRows:
    return rows.where(np.flatnonzero((rows.users == group) & (rows.answered > 0)))

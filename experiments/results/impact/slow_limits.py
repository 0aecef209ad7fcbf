"""The wait from which an answer belongs to a slow harm: twice the usual median of its group, or more."""

from collections.abc import Mapping
from typing import TypeAlias

import numpy as np

from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.measure.users.columns import Mask
from splitbrain.experiments.results.periods.latencies import LEAST_CHANGED_ANSWERS, RunLatencies, slow_from_ns
from splitbrain.experiments.results.periods.marks import Users
from splitbrain.experiments.results.periods.requests import Requests
from splitbrain.experiments.results.periods.run import CountedRun, RunPeriod
from splitbrain.experiments.results.periods.usual import UsualWait
from splitbrain.experiments.results.store.timeline import UserGroup

SLOWER = 1.2  # in a closed loop whose throughput is low, an answer is slow from so many times its usual median


Limits: TypeAlias = Mapping[UserGroup, float]  # the wait in ns from which an answer is slow


def is_slow(run: CountedRun, requests: Requests, limits_ns: Limits) -> Mask:
    by_group_ns = np.array([limits_ns.get(group, np.inf) for group in run.facts.users])
    return np.asarray(requests.waits_ns >= by_group_ns[requests.groups])


def usual_wait(run: CountedRun, group: UserGroup) -> UsualWait | None:
    """In real time a run and its calm run may have had different leaders from the start, so the longer wait counts."""
    usual, in_run = run.usual.waits.get(group), run.before_faults.waits.get(group)
    if usual and in_run and run.facts.faults and in_run.answers.due.sum() >= LEAST_CHANGED_ANSWERS:
        return max(usual, in_run, key=lambda wait: wait.p50_ns)
    return usual


def slow_limits_ns(period: RunPeriod, workload: Users, *, is_low: bool) -> Limits:
    """Where the median has risen, twice the usual one is slow. Elsewhere an answer must also exceed the usual tail."""
    run, limits_ns = period.run, {}
    raised = RunLatencies(period, states_all=False).raised_ms
    for group in workload:
        if usual := usual_wait(run, group):
            limit_ns = slow_from_ns(usual.p50_ns, None if group in raised else usual)
            limits_ns[group] = SLOWER * usual.p50_ns if is_low else limit_ns
        else:
            limits_ns[group] = _limit_without_usual_ns(period, group)
    return limits_ns


def _limit_without_usual_ns(period: RunPeriod, group: UserGroup) -> float:
    """The run's lower quartile stands for the usual median. No tail is known, so most must be slow, or some late."""
    answers, in_run = (period.of([group], requests).answers for requests in (period.requests, period.run.requests))
    if answers.due.sum() < LEAST_CHANGED_ANSWERS:
        return np.inf
    limit_ns = slow_from_ns(in_run.wait_ns(25), None)
    return limit_ns if answers.wait_ns(25) >= limit_ns else limit_ns + LATE_MARGIN_NS

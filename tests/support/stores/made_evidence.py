"""Evidence that is written out by hand, with all times in seconds.

A run lasts 30 s. Its two groups of users take turns, so that a request is due every 20 ms. A fine one takes 10 ms.
"""

from functools import cache
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts, Planned
from splitbrain.experiments.results.impact import run_impact
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.run.trial import plan_of

EU, US, BOTH = frozenset({0}), frozenset({1}), frozenset({0, 1})
USERS = (UserGroup("eu", "shop", "read"), UserGroup("us", "shop", "read"))
ERRORS = ("", "unavailable", "connection-reset", "timed-out")
END_S = 30
LATE_FROM_S = 1.01  # the usual wait and the default `late_margin`
CLOSED = {"closed_loops": frozenset({"shop"})}


def ns(seconds):
    return round(seconds * 1e9)


def span(begin_s, end_s):
    return Span(ns(begin_s), ns(end_s))


def seconds(spans):
    return [(round(begin_ns / 1e9, 2), round(end_ns / 1e9, 2)) for begin_ns, end_ns in spans]


def spans_s(harm):
    """To a tenth of a second."""
    return [(round(begin_ms / 1e3, 1), round(end_ms / 1e3, 1)) for begin_ms, end_ms in harm.spans_ms]


class Step(NamedTuple):
    begin_s: float
    end_s: float = END_S
    is_intermittent: bool = False


class Hit(NamedTuple):
    """A time in which one of `every` so many requests of some users is harmed."""

    begin_s: float
    end_s: float
    slot: str = "failed"
    every: int = 3
    users: frozenset[int] = BOTH
    error: str = "unavailable"
    wait_s: float = 0.01


def outage(begin_s, end_s, **fields):
    return Hit(begin_s, end_s, every=1, **fields)


def slow(begin_s, end_s, wait_s=0.3, **fields):
    return Hit(begin_s, end_s, "slow", wait_s=wait_s, **fields)


def made(steps, hits, **facts):
    """The evidence of a run with these steps and hits."""
    due_ns = np.arange(0, ns(END_S), ns(0.02))
    requests = RequestColumns._make(np.zeros((len(RequestColumns._fields), len(due_ns)), np.int64))
    requests.users[1::2] = 1
    requests.due_ns[:] = due_ns
    requests.ended_ns[:] = due_ns + ns(0.01)
    requests.sizes[:] = requests.answered[:] = 1
    for hit in hits:
        time = span(hit.begin_s, hit.end_s)
        harmed = requests.of(hit.users, time)[:: hit.every]
        requests.ended_ns[harmed] = due_ns[harmed] + ns(hit.wait_s)
        if hit.slot == "failed":
            requests.answered[harmed] = 0
            requests.errors[harmed] = ERRORS.index(hit.error)
        elif hit.slot == "stale":
            requests.stale[harmed] = 1
        else:
            requests.late[harmed] = hit.wait_s > LATE_FROM_S

    faults, planned = [], {}
    for name, step in zip("ABCD", steps, strict=False):
        faults.append(FaultSpan(name, 1, span(step.begin_s, step.end_s)))
        planned[faults[-1].label] = Planned(name, ns(step.begin_s), step.is_intermittent)
    usual = {"closed_loops": frozenset(), "causes": (None,), "outages": (), "losses": None, "step_ns": 1}
    fields = {"span": span(0, END_S), "faults": tuple(faults), "planned": planned, "users": USERS, "errors": ERRORS}
    return Evidence(Facts(**usual | fields | facts), requests)


def without_requests(evidence, begin_s, end_s):
    due_ns = evidence.requests.due_ns
    return evidence._replace(requests=evidence.requests.where((due_ns < ns(begin_s)) | (due_ns >= ns(end_s))))


def with_lag(evidence, lag_s):
    """Each request that was hit has so much of the machine's lag."""
    requests = evidence.requests
    is_hit = (requests.answered == 0) | (requests.waits_ns > ns(0.01)) | (requests.stale > 0)
    return evidence._replace(requests=requests._replace(lag_ns=is_hit * ns(lag_s)))


@cache
def plan_with(rates=(100,)):
    """`rates` has the load's phases, which last 5 s each."""
    load = {"phases": [{"for": "5s", "rate": f"{rate}/s"} for rate in rates]}
    workload = [{"name": "shop", "register": load}]
    return plan_of({"name": "made", "cluster": {"nodes": 3}, "system": "raft", "workload": workload, "duration": "20s"})


def impact_of(evidence, calm=None):
    """`calm` is the evidence of a run without faults."""
    return run_impact.impact_of(plan_with(), evidence, calm and run_impact.calm_of(plan_with(), calm))

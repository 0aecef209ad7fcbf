"""The latencies of a period that differ from the usual ones, and which of its answers were slow.

A median stands for a group only if nearly all its answers changed. If a tenth or more came as fast as usual, and the
median is far above those, the others count as slow instead. Answers that waited out an outage are left out of both.

What is stated is what was measured, but for the lag that an idle machine has too. A latency counts as *raised*, which
is the system's doing, only if it is so without all of its answers' lag.
"""

from collections.abc import Collection, Sequence
from functools import cached_property
from statistics import median
from typing import NamedTuple

import numpy as np

from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.measure.users.columns import Column, Mask
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.alike import clustered
from splitbrain.experiments.results.harms.cells.medians import is_in_most
from splitbrain.experiments.results.harms.chance import MANY_TESTS, Tally, dispersion_of, is_beyond_chance
from splitbrain.experiments.results.periods.requests import Requests, concatenated
from splitbrain.experiments.results.periods.run import RunPeriod, users_in
from splitbrain.experiments.results.periods.usual import UsualWait
from splitbrain.experiments.results.store.lag import LATE_NS, LagRange
from splitbrain.experiments.results.store.timeline import UserGroup

P50 = "latency_p50_ms"
APART = 1.25  # two latencies differ if one is so many times the other, and 1 ms more than it
LEAST_ANSWERS = 3  # fewer don't show how long a group waits
LEAST_CHANGED_ANSWERS = 10  # of the groups of one call together
SLOW_MEDIANS, SLOW_P99S = 2, 1.5  # a slow answer takes so many times its group's median, and its usual p99


class Latency(NamedTuple):
    """The median wait of some calls."""

    users: frozenset[UserGroup]
    p50_ms: float
    by_region_ms: dict[str, float]  # empty unless the regions differ
    runs: int  # those in which a latency changed; the numbers are their medians
    worst_p50_ms: float | None  # the highest in any of those runs, if that is twice the highest that is stated
    raised_users: frozenset[UserGroup]  # those who became slower in at least half of those runs
    raised_ms: float  # the highest of their medians; 0 without any
    lasts_to_end: bool  # in most of those runs, some users are still slower when the run ends
    open_users: frozenset[UserGroup] = frozenset()  # those whose median the machine's lag leaves open in some run


class RunLatencies:
    """Compares the answers of one run's period with the usual ones."""

    def __init__(self, period: RunPeriod, *, is_usual_period: bool) -> None:
        self.period = period
        self._states_all = is_usual_period or not period.run.has_usual  # then every latency counts as changed
        self._usual_waits = period.run.usual.waits

    @cached_property
    def answers(self) -> Requests:
        return self.period.beside_outages.answers

    @cached_property
    def _answers_by_group(self) -> dict[UserGroup, Requests]:
        """Of the groups that got any."""
        by_group = {group: self.period.of([group], self.answers) for group in self.period.run.users}
        return {group: answers for group, answers in by_group.items() if len(answers.due)}

    @cached_property
    def changed(self) -> set[UserGroup]:
        return set(self._answers_by_group) if self._states_all else self._changed_groups()

    @cached_property
    def raised_ms(self) -> dict[UserGroup, float]:
        """The median of each group whose latency changed to a higher one."""
        raised_ms = {}
        for group in self.changed.intersection(self._usual_waits):
            answers = self._answers_by_group[group]
            if _is_longer(answers.least_p50_ns(), self._usual_waits[group].p50_ns):
                raised_ms[group] = answers.wait_ns(50) / 1e6
        return raised_ms

    @cached_property
    def open_users(self) -> set[UserGroup]:
        """The groups whose median the machine's lag leaves open."""
        open_users = set()
        for group, answers in self._answers_by_group.items():
            if answers.lag_ns.any() and LagRange(P50, answers.wait_ns(50) / MS, answers.least_p50_ns() / MS).is_open:
                open_users.add(group)
        return open_users

    def stays_raised(self, users: Collection[UserGroup]) -> bool:
        """Whether the run ends with this period, and one of these groups still has a raised median then."""
        if not self.period.is_last:
            return False
        for group in self.raised_ms.keys() & users:
            answers = self._answers_by_group[group]
            last = answers.where(answers.counted_ns >= self.period.run.ending.begin_ns)
            if len(last.due) and _is_longer(last.wait_ns(50), self._usual_waits[group].p50_ns):
                return True
        return False

    def is_slow(self, answers: Requests) -> Mask:
        """Which of some answers took far longer than the stated latency of their group, or else than the usual."""
        return self._exceeds(answers, _stated_waits_ns(answers), self.changed)

    def is_delayed(self, answers: Requests) -> Mask:
        """Which of some answers took far longer than usual, also without their lag."""
        return self._exceeds(answers, answers.waits_ns - answers.lag_ns, stated=())

    def p50_ms(self, users: Collection[UserGroup]) -> float | None:
        """None if these users' latency did not change, and they got too few answers to show one."""
        answers = self.period.of(users, self.answers)
        if answers.due.sum() < LEAST_ANSWERS and self.changed.isdisjoint(users):
            return None
        return answers.wait_ns(50) / 1e6

    def _exceeds(self, answers: Requests, waits_ns: Column, stated: Collection[UserGroup]) -> Mask:
        limits_ns = np.full(len(self.period.run.facts.users), np.inf)
        for index, group in enumerate(self.period.run.facts.users):
            usual = self._usual_waits.get(group)
            if group in stated:
                limits_ns[index] = slow_from_ns(self._answers_by_group[group].wait_ns(50), usual)
            elif usual:
                limits_ns[index] = slow_from_ns(usual.p50_ns, usual)
        return np.asarray(waits_ns >= limits_ns[answers.groups])

    def _changed_groups(self) -> set[UserGroup]:
        """The groups whose latency changed or has no usual value, in the calls in which those have enough answers."""
        changed = [group for group in self._answers_by_group if self._has_changed(group)]
        changed = [group for group in changed if not self._is_as_in_calm_run(group)]
        stated: set[UserGroup] = set()
        for groups in calls_of(changed):
            answers = sum(self._answers_by_group[group].due.sum() for group in groups)
            if answers >= LEAST_CHANGED_ANSWERS and not self._may_be_chance(sorted(groups)):
                stated.update(groups)
        return stated

    def _may_be_chance(self, groups: Sequence[UserGroup]) -> bool:
        """Whether about as many answers are nearer to the new median as usually are.

        If half of the answers take 2 ms and half 4 ms, the median jumps between the two without any cause.
        """
        if not self._usual_waits.keys() >= set(groups):
            return False
        p50s_ns = [(self._answers_by_group[group].wait_ns(50), self._usual_waits[group].p50_ns) for group in groups]
        tally, dispersion = _nearer([self._answers_by_group[group] for group in groups], p50s_ns)
        usual_tally, usual_dispersion = _nearer([self._usual_waits[group].answers for group in groups], p50s_ns)
        least_dispersion = min(dispersion, usual_dispersion)  # bursts are chance only if both times have them
        return not is_beyond_chance(tally, usual_tally, standard_errors=MANY_TESTS, dispersion=least_dispersion)

    def _is_as_in_calm_run(self, group: UserGroup) -> bool:
        """Whether the calm run has a like median at the same time, as it has if a backlog grows without any fault."""
        if group not in self._usual_waits:
            return False
        usual = self._usual_waits[group].answers
        at_same_time = usual.where(self.period.covers(usual.due_ns))
        if at_same_time.due.sum() < LEAST_ANSWERS:
            return False
        return not are_apart([answers.wait_ns(50) / MS for answers in (at_same_time, self._answers_by_group[group])])

    def _has_changed(self, group: UserGroup) -> bool:
        answers, usual = self._answers_by_group[group], self._usual_waits.get(group)
        if usual is None:
            return True
        if answers.due.sum() < LEAST_ANSWERS:
            return False
        p50_ns = weighted_percentile(_stated_waits_ns(answers), answers.due, 500)
        if not _is_longer(p50_ns, usual.p50_ns):
            return _is_longer(usual.least_p50_ns, answers.wait_ns(50))
        # Slow answers raise the median too, but they have a share of their own.
        limit_ns = slow_from_ns(max(usual.p50_ns, answers.wait_ns(10)), usual)
        others = answers.where(answers.waits_ns < limit_ns)
        return p50_ns < limit_ns and _is_longer(others.wait_ns(50), usual.p50_ns)


def _stated_waits_ns(answers: Requests) -> Column:
    """The waits without as much of their lag as an idle machine has too."""
    return np.asarray(answers.waits_ns - answers.lag_ns.clip(max=LATE_NS))


def _nearer(by_group: Sequence[Requests], p50s_ns: Sequence[tuple[float, float]]) -> tuple[Tally, float]:
    """The answers that are nearer to the first of their group's two medians, and the dispersion of their share."""
    nearer = []
    for answers, (p50_ns, other_ns) in zip(by_group, p50s_ns, strict=True):
        nearer.append(answers.due * (abs(answers.waits_ns - p50_ns) < abs(answers.waits_ns - other_ns)))
    answers = concatenated(by_group)
    order = answers.due_ns.argsort(kind="stable")
    hits, totals = np.concatenate(nearer)[order], answers.due[order]
    return Tally(int(hits.sum()), int(totals.sum())), dispersion_of(hits, totals)


def slow_from_ns(p50_ns: float, usual: UsualWait | None) -> float:
    """The wait from which an answer is slow beside a median, and beside the usual tail if that is given."""
    return max(SLOW_MEDIANS * p50_ns + MS, SLOW_P99S * usual.p99_ns if usual else 0)


def _is_longer(wait_ns: float, other_ns: float) -> bool:
    """Whether a wait exceeds another by enough to be stated."""
    return wait_ns >= max(APART * other_ns, other_ns + MS)


def are_apart(latencies_ms: Collection[float]) -> bool:
    return _is_longer(max(latencies_ms) * MS, min(latencies_ms) * MS)


def calls_of(users: Collection[UserGroup]) -> list[frozenset[UserGroup]]:
    """Some groups by their workload and function."""
    calls: dict[tuple[str, str], set[UserGroup]] = {}
    for group in users:
        calls.setdefault((group.workload, group.function), set()).add(group)
    return [frozenset(calls[call]) for call in sorted(calls)]


def regions_of(users: Collection[UserGroup]) -> dict[str, frozenset[UserGroup]]:
    regions = sorted({group.region for group in users})
    return {region: frozenset(group for group in users if group.region == region) for region in regions}


def latencies_in(runs: Sequence[RunLatencies]) -> list[Latency]:
    """The latency of each call that changed in any region. Calls that are alike in every region have one together."""
    changed_runs = [run for run in runs if run.changed]
    changed = {group for run in changed_runs for group in run.changed}
    calls = [call for call in calls_of(users_in([run.period for run in changed_runs])) if not call.isdisjoint(changed)]
    classes = clustered(calls, lambda call, members: _are_alike(changed_runs, members[0], call))
    return [_latency(changed_runs, frozenset().union(*members)) for members in classes]


def _are_alike(runs: Sequence[RunLatencies], call: frozenset[UserGroup], other: frozenset[UserGroup]) -> bool:
    if any(group.function == DELIVERY for group in call | other):
        return False
    latencies_ms, other_latencies_ms = _by_region_ms(runs, call), _by_region_ms(runs, other)
    shared_regions = latencies_ms.keys() & other_latencies_ms.keys()
    if not shared_regions:
        return False
    return not any(are_apart([latencies_ms[region], other_latencies_ms[region]]) for region in shared_regions)


def _latency(runs: Sequence[RunLatencies], users: frozenset[UserGroup]) -> Latency:
    all_regions_ms = _by_region_ms(runs, users)
    answered_users = frozenset(group for group in users if group.region in all_regions_ms)
    p50_ms = _median_p50_ms(runs, answered_users)
    assert p50_ms is not None  # some group has changed
    by_region_ms = all_regions_ms if are_apart(all_regions_ms.values()) else {}
    stated_users = regions_of(answered_users).values() if by_region_ms else [answered_users]
    worst_ms = max(run.p50_ms(groups) or 0 for run in runs for groups in stated_users)
    highest_ms = max(by_region_ms.values(), default=p50_ms)
    is_far_worse = worst_ms * MS >= slow_from_ns(highest_ms * MS, usual=None)
    raised_ms = _raised_ms(runs, answered_users)
    return Latency(
        answered_users,
        p50_ms,
        by_region_ms,
        len(runs),
        worst_p50_ms=worst_ms if is_far_worse else None,
        raised_users=frozenset(raised_ms),
        raised_ms=max(raised_ms.values(), default=0),
        lasts_to_end=is_in_most(run.stays_raised(answered_users) for run in runs),
        open_users=answered_users.intersection(group for run in runs for group in run.open_users),
    )


def _raised_ms(runs: Sequence[RunLatencies], users: Collection[UserGroup]) -> dict[UserGroup, float]:
    raised_ms = {}
    for group in users:
        by_run_ms = [run.raised_ms[group] for run in runs if group in run.raised_ms]
        if 2 * len(by_run_ms) >= len(runs):
            raised_ms[group] = median(by_run_ms)
    return raised_ms


def _by_region_ms(runs: Sequence[RunLatencies], users: Collection[UserGroup]) -> dict[str, float]:
    """Of the regions that got enough answers."""
    latencies_ms = {region: _median_p50_ms(runs, groups) for region, groups in regions_of(users).items()}
    return {region: latency_ms for region, latency_ms in latencies_ms.items() if latency_ms is not None}


def _median_p50_ms(runs: Sequence[RunLatencies], users: Collection[UserGroup]) -> float | None:
    latencies_ms = [latency_ms for run in runs if (latency_ms := run.p50_ms(users)) is not None]
    return median(latencies_ms) if latencies_ms else None

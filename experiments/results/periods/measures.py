"""The plain numbers of a period for any set of users, whether or not they differ from the usual. Blocks show them."""

from collections.abc import Collection, Mapping, Sequence
from itertools import compress
from typing import Literal, NamedTuple, TypeAlias

import numpy as np

from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.measure.users.columns import Column
from splitbrain.experiments.measure.users.spans import length_ns
from splitbrain.experiments.results.harms.chance import Tally, pooled
from splitbrain.experiments.results.periods.cell import Cell
from splitbrain.experiments.results.periods.latencies import LEAST_ANSWERS, LEAST_CHANGED_ANSWERS, are_apart
from splitbrain.experiments.results.periods.rates import Throughput, throughputs_in
from splitbrain.experiments.results.periods.run import LEAST_STATED_NS, RunPeriod
from splitbrain.experiments.results.periods.unanswered import Gap, gaps_in
from splitbrain.experiments.results.store.timeline import UserGroup

Counted: TypeAlias = Literal["failed", "refused", "stale"]


class _Group(NamedTuple):
    """What one group of users got."""

    tallies: Mapping[Counted, Tally]  # stale reads are among the answers, and the others among all requests
    short_outages_ms: float  # in all; each is too short to be stated
    answers: int
    waits_ns: Column  # of the answers
    sizes: Column  # how many answers each wait stands for


class RunMeasures:
    """One period of one run. Of its requests, it keeps only the waits."""

    def __init__(self, period: RunPeriod) -> None:
        run = period.run
        self.users = run.users
        self.is_approximate = run.is_approximate
        self.impact = run.impact
        self.throughputs: Mapping[str, Throughput] = throughputs_in(period)
        self._groups = {group: _measured(period, group) for group in run.users}
        self._gaps = gaps_in(period)
        self._waits_ms: dict[tuple[int, frozenset[UserGroup]], float] = {}  # by the arguments of `wait_ms`
        self._usual_p50s_ms = {group: wait.p50_ns / 1e6 for group, wait in run.usual.waits.items()}

    def tally(self, kind: Counted, users: Collection[UserGroup]) -> Tally:
        return pooled(group.tallies[kind] for group in self._of(users))

    def gap(self, users: Collection[UserGroup]) -> Gap | None:
        """The time without answers of the group that had the most; None if none had any."""
        return max((gap for group in users if (gap := self._gaps.get(group))), default=None)

    def short_outages_ms(self, users: Collection[UserGroup]) -> float:
        """Likewise, the sum of the times without answers that are too short for a `gap`."""
        return max((group.short_outages_ms for group in self._of(users)), default=0)

    def wait_ms(self, percent: int, users: Collection[UserGroup], *, least_answers: int = 1) -> float | None:
        """A percentile of the waits of all answers, by nearest rank; None if they are too few."""
        groups = self._of(users)
        if sum(group.answers for group in groups) < least_answers:
            return None
        key = percent, frozenset(users)
        if key not in self._waits_ms:
            waits_ns = np.concatenate([group.waits_ns for group in groups])
            sizes = np.concatenate([group.sizes for group in groups])
            self._waits_ms[key] = weighted_percentile(waits_ns, sizes, 10 * percent) / 1e6
        return self._waits_ms[key]

    def p50_ms(self, users: Collection[UserGroup]) -> float | None:
        return self.wait_ms(50, users, least_answers=LEAST_ANSWERS)

    @property
    def has_changed_p50(self) -> bool:
        """Whether that of some group differs from the usual. The waits in an outage say no more than its length."""
        for group, usual_ms in self._usual_p50s_ms.items():
            p50_ms = self.wait_ms(50, [group], least_answers=LEAST_CHANGED_ANSWERS)
            if p50_ms is not None and are_apart([p50_ms, usual_ms]) and not self.gap([group]):
                return True
        return False

    def _of(self, users: Collection[UserGroup]) -> list[_Group]:
        return [self._groups[group] for group in users if group in self._groups]


def _measured(period: RunPeriod, group: UserGroup) -> _Group:
    requests = period.of([group], period.requests)
    due, answers = int(requests.due.sum()), requests.answers
    tallies: dict[Counted, Tally] = {
        "failed": Tally(int(requests.failed.sum()), due),
        "refused": Tally(int(requests.refused.sum()), due),
        "stale": Tally(int(answers.stale.sum()), int(answers.due.sum())),
    }
    return _Group(tallies, _short_outages_ms(period, group), tallies["stale"].total, answers.waits_ns, answers.due)


def _short_outages_ms(period: RunPeriod, group: UserGroup) -> float:
    """Each counts where its middle lies, since it begins with the last answer, which may come before its fault."""
    run = period.run
    short = (outage for outage in run.all_outages if outage.span.length_ns < LEAST_STATED_NS)
    spans = [outage.span for outage in short if run.facts.users[outage.group] == group]
    middles_ns = np.array([(span.begin_ns + span.end_ns) // 2 for span in spans], np.int64)
    return length_ns(list(compress(spans, period.covers(middles_ns)))) / 1e6


class Measures(NamedTuple):
    """Those of a cell, for each of its runs. Only a scenario counts its answers in another time than its failures."""

    cell: Cell = Cell()  # without its requests
    failures: Sequence[RunMeasures] = ()  # of `Cell.periods`
    answers: Sequence[RunMeasures] = ()  # of `Cell.answer_periods`
    after_heal: Sequence[RunMeasures] = ()  # of `Cell.after_heal`


def measures_of(cell: Cell) -> Measures:
    failures = list(map(RunMeasures, cell.periods))
    answers = failures if cell.answer_periods is cell.periods else list(map(RunMeasures, cell.answer_periods))
    after_heal = list(map(RunMeasures, cell.after_heal.periods)) if cell.after_heal else []
    return Measures(cell.without_requests(), failures, answers, after_heal)

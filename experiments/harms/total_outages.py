"""Finds the time in which harmed users got no answer at all. Its length does not depend on their timeout."""

from collections.abc import Callable, Iterator
from functools import cache, cached_property, partial
from typing import NamedTuple, TypeAlias

import numpy as np

from splitbrain.experiments.harms.baseline import Baseline
from splitbrain.experiments.harms.evidence import SLACK_NS, Column, Evidence, Indexes, RequestRows, UserSet
from splitbrain.experiments.harms.remainder import Remainder
from splitbrain.experiments.harms.spans import clipped, length_ns, without
from splitbrain.experiments.harms.spared import subsets_of
from splitbrain.experiments.harms.stretches import CLEAR
from splitbrain.experiments.recording.span import Span

LONG_PAUSE_NS = 1_000_000_000  # between two answers; a shorter one within a partial harm must stand out
IDLE_INTERVALS = 30  # mean times between two requests
NEIGHBOURS = 10  # answers before and after a pause
STANDS_OUT = 3  # a factor
NEVER_NS = np.iinfo(np.int64).max


class TotalOutage(NamedTuple):
    users: UserSet
    unanswered: Span  # no answer arrived
    due: Span  # of its requests, some of which were in flight as it began

    @property
    def length_ns(self) -> int:
        return length_ns([self.unanswered])


class Arrivals:
    """When some users of one workload got their answers. A *pause* has the index of the answer that ends it."""

    def __init__(self, run: Evidence, counts: Column, users: UserSet) -> None:
        """`counts` has the harmed requests of each row."""
        self._counts = counts
        self._rows, self._users, self._is_closed = run.rows, users, run.facts.is_closed(users)
        sent = run.rows.of(users)
        self._answered = sent[run.rows.answered[sent] > 0]
        self._arrivals_ns = np.concatenate(([-1], np.sort(run.rows.ended_ns[self._answered]), [NEVER_NS]))
        self._interval_ns = run.facts.span.end_ns / max(1, run.rows.sizes[sent].sum())
        self._step_ns = run.facts.step_ns

    @cached_property
    def _answers(self) -> RequestRows:
        return self._rows.where(self._answered)

    def outage_of_most(self, harmed: Indexes, within: Span, usual_wait_ns: int) -> TotalOutage | None:
        """The pause in which most of some requests waited, if it is too long for chance."""
        rows, counts = self._rows, self._counts[harmed]
        waited_ns = rows.ended_ns[harmed] - rows.due_ns[harmed]
        # A client of a closed loop may hang long before the others do.
        waiting_ns = rows.due_ns[harmed] + (waited_ns // 2).clip(0, None if self._is_closed else usual_wait_ns)
        pauses = self._arrivals_ns.searchsorted(waiting_ns)
        first_pause = int(pauses.min())
        by_pause = np.bincount(pauses - first_pause, counts)
        if 2 * by_pause.max() <= counts.sum():
            return None
        pause = first_pause + int(by_pause.argmax())
        return self._outage(pause, int(rows.due_ns[harmed[pauses == pause][0]]), within, usual_wait_ns)

    def longest_outage(self, harmed: Indexes, within: Span, usual_wait_ns: int) -> TotalOutage | None:
        """The longest pause in which any of some requests waited, if it is long or stands out."""
        rows = self._rows.where(harmed)
        begin_ns, end_ns = rows.due_ns[0], min(within.end_ns, rows.ended_ns.max())
        first, last = self._arrivals_ns.searchsorted([begin_ns, end_ns]).tolist()
        lengths_ns = np.diff(self._arrivals_ns[first - 1 : last + 1].clip(begin_ns, end_ns))
        pause = first + int(lengths_ns.argmax())
        is_waiting = (rows.due_ns < self._arrivals_ns[pause]) & (self._arrivals_ns[pause - 1] < rows.ended_ns)
        if not is_waiting.any():
            return None
        ordinary_ns = max(np.sort(lengths_ns)[:-1].max(initial=0), np.median(rows.waits_ns * (rows.answered > 0)))
        # In an open loop, a request that has hung for long belongs to the partial harm before the outage.
        first_due_ns = int(rows.due_ns[is_waiting][0] if self._is_closed else self._arrivals_ns[pause - 1])
        outage = self._outage(pause, first_due_ns, within, usual_wait_ns)
        return outage if outage and outage.length_ns >= min(LONG_PAUSE_NS, STANDS_OUT * ordinary_ns) else None

    def long_pauses(self, within: Span) -> Iterator[Span]:
        """The times of a second or more in which requests were waiting, and none was answered."""
        sent = self._rows.where(self._rows.of(self._users))
        all_ended_ns, edges_ns = np.maximum.accumulate(sent.ended_ns), self._arrivals_ns.clip(*within)
        for index in np.flatnonzero(np.diff(edges_ns) >= LONG_PAUSE_NS):
            pause = Span(int(edges_ns[index]) + self._step_ns, int(edges_ns[index + 1]))
            near = np.arange(all_ended_ns.searchsorted(pause.begin_ns), sent.due_ns.searchsorted(pause.end_ns))
            for busy in self._busy_periods(sent, near[sent.ended_ns[near] >= pause.begin_ns]):
                span = clipped(Span(int(sent.due_ns[busy[0]]), int(sent.ended_ns[busy].max())), pause)
                is_clear = self._stands_out(span) if self._is_closed else sent.sizes[busy].sum() >= 2 * CLEAR
                if is_clear and length_ns([span]) >= LONG_PAUSE_NS:
                    yield span

    def _stands_out(self, pause: Span) -> bool:
        """A closed loop whose every answer takes a second is slow, and not down."""
        ended, sent = self._answers.due_ns.searchsorted([pause.begin_ns - self._step_ns, pause.end_ns])
        before = self._answers.where(slice(max(0, ended - NEIGHBOURS), ended))
        after = self._answers.where(slice(sent, sent + NEIGHBOURS))
        for waits_ns in (before.waits_ns[before.ended_ns <= pause.begin_ns], after.waits_ns):
            if len(waits_ns) >= CLEAR and 2 * np.median(waits_ns) > length_ns([pause]):
                return False
        return True

    def _busy_periods(self, rows: RequestRows, chosen: Indexes) -> list[Indexes]:
        """Some rows, divided where the workload paused: nobody waited for longer than chance explains."""
        if not len(chosen):
            return []
        if self._is_closed:
            return [chosen]
        idle_ns = rows.due_ns[chosen][1:] - np.maximum.accumulate(rows.ended_ns[chosen])[:-1]
        return np.split(chosen, 1 + np.flatnonzero(idle_ns > max(LONG_PAUSE_NS, IDLE_INTERVALS * self._interval_ns)))

    def _outage(self, pause: int, first_due_ns: int, within: Span, usual_wait_ns: int) -> TotalOutage | None:
        """None if the pause may be chance. Its requests are those in flight, and those due since `first_due_ns`."""
        rows = self._rows
        last_ns, next_ns = self._arrivals_ns[pause - 1 : pause + 1].tolist()
        since_ns = min(last_ns - usual_wait_ns - SLACK_NS, first_due_ns)
        due = rows.of(self._users, clipped(Span(since_ns, next_ns), within))
        is_over = rows.ended_ns[due] <= last_ns
        earlier_harm_ns = rows.due_ns[due[is_over & (self._counts[due] > 0)]].max(initial=-1)
        due = due[~is_over & (rows.due_ns[due] > earlier_harm_ns)]
        if not len(due):
            return None
        # A pause of the workload is no part of it.
        periods = self._busy_periods(rows, due)
        due = next((busy for busy in periods if rows.due_ns[busy[-1]] >= first_due_ns), periods[-1])
        first_ns = int(rows.due_ns[due[0]])
        end_ns = min(next_ns, within.end_ns, int(rows.ended_ns[due].max() + CLEAR * self._interval_ns))
        unanswered = Span(max(first_ns, last_ns + self._step_ns), end_ns)
        is_clear = length_ns([unanswered]) >= max(SLACK_NS, CLEAR * self._interval_ns)
        is_clear &= self._stands_out(unanswered) if self._is_closed else rows.sizes[due].sum() >= CLEAR
        return TotalOutage(self._users, unanswered, Span(first_ns, end_ns)) if is_clear else None


_Choice: TypeAlias = Callable[[Arrivals, Indexes, Span, int], TotalOutage | None]


class OutageSearch:
    """Finds total outages among the harmed requests of some users in a span. An outage may reach beyond that span."""

    def __init__(self, run: Evidence, baseline: Baseline, remainder: Remainder) -> None:
        self._facts, self._rows, self._baseline, self._remainder = run.facts, run.rows, baseline, remainder
        self._arrivals = cache(partial(Arrivals, run, remainder.marked.harmed))

    def of_most(self, users: UserSet, span: Span) -> TotalOutage | None:
        """The outage that has most of the requests."""
        return self._widest(Arrivals.outage_of_most, users, span)

    def longest_in(self, users: UserSet, span: Span) -> TotalOutage | None:
        """The longest outage that has any of the requests."""
        return self._widest(Arrivals.longest_outage, users, span)

    def longer_of_some(self, users: UserSet, span: Span) -> TotalOutage | None:
        """The outage of some of these users that goes on outside the span. A harm of them all would cut it short."""
        shared = self.of_most(users, span)
        time_of_all = shared.due if shared else span

        def outage_of(subset: UserSet) -> TotalOutage | None:
            outage = self.of_most(subset, span)
            if outage is None or not outage.users < users:
                return None
            outside = (self._rows.of(subset, part) for part in without(outage.due, [time_of_all]))
            return outage if sum(self._remainder.marked.tally(due).harmed for due in outside) >= CLEAR else None

        outages = list(filter(None, map(outage_of, subsets_of(self._facts, users))))
        if not outages:
            return None
        return outage_of(frozenset().union(*(outage.users for outage in outages))) or outages[0]

    def _widest(self, choose: _Choice, users: UserSet, span: Span) -> TotalOutage | None:
        """That of these users, or of their whole workload if it is the same: some may fail while others just wait."""
        harmed = self._remainder.harmed(users, span)
        if self._remainder.criterion.slot not in ("failed", "slow") or not len(harmed):
            return None
        usual_wait_ns = self._baseline.usual_wait_ns(self._rows.users[harmed])

        def outage_of(unanswered: UserSet) -> TotalOutage | None:
            parts = self._remainder.free_parts(unanswered, span)
            free = next((part for part in parts if part.end_ns > self._rows.due_ns[harmed[0]]), None)
            if free is None:
                return None
            outage = choose(
                self._arrivals(unanswered), harmed, self._remainder.widened(unanswered, free), usual_wait_ns
            )
            return outage if outage and len(self._remainder.harmed(users, clipped(outage.due, span))) else None

        narrow, everyone = outage_of(users), self._facts.workload_of(users)
        if users == everyone or (wide := outage_of(everyone)) is None:
            return narrow
        rest = without(narrow.due if narrow else span, [wide.due])
        left_out = sum(self._rows.sizes[self._rows.of(users, part)].sum() for part in rest)
        return wide if left_out < CLEAR else narrow

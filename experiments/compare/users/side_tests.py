"""Finds the cells in which a side is better or worse than the baseline.

Each group is tested in each window, and also joined with other groups and over joined windows. A joined test marks
those of its cells that moved with it, so that a sparse cell is judged too. The tests of joined windows are few, and are
corrected apart from the others, so that many faults cost them no power.

A *place* is a cell (`CellKey`); its period has no title if it is the whole run. `measures.py` defines *levels*.

The chance of a change is that of two modes in the cell itself (`two_modes_p`), plus the smaller of two estimates for
its family: that of `noise.py`, which finds large changes, and that of a t test with Bonferroni's correction, which
finds precise ones. With few seeds the first term alone is too large. The change is then probable, if equal sides would
have given equal values, or if the sides are further apart than the seeds of each.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import product
from math import inf, sqrt
from statistics import fmean
from typing import NamedTuple

from splitbrain.experiments.compare.metrics.estimate import ALPHA as ALPHA_OF_CHECKS
from splitbrain.experiments.compare.metrics.estimate import (
    FEWEST,
    Values,
    estimate,
    two_modes_p,
)
from splitbrain.experiments.compare.metrics.one_sided import is_new_staleness
from splitbrain.experiments.compare.metrics.seeds import BySeed
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cells import CellKey, Cells
from splitbrain.experiments.compare.users.faults import has_unequal_times
from splitbrain.experiments.compare.users.final_outages import certainty_of_outages
from splitbrain.experiments.compare.users.mean_latency import is_due_to_more_answers
from splitbrain.experiments.compare.users.measures import (
    ANSWERED,
    BY_FUNCTION,
    DOWNTIME,
    FAILED,
    FAILOVER,
    FINAL_OUTAGE,
    HUGE,
    LARGE,
    MEAN,
    MEASURES,
    MEDIAN,
    OUTCOMES,
    SERVED,
    STALE,
    TAIL,
    THROUGHPUT,
    Measure,
)
from splitbrain.experiments.compare.users.noise import Noise, gap_of
from splitbrain.experiments.compare.users.samples import tested_places
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty, Undecided
from splitbrain.experiments.define.plan.programs import is_real_time
from splitbrain.experiments.results.store import StoredRun

ALPHA = 0.003  # of each of the families: a measure, in single or in joined windows. Five seeds reach 0.002
PROBABLE_P = 0.01  # of a whole run's value, uncorrected
LEAST_IN_WINDOW = 0.5  # levels that matter in a single window
LEAST_WAIT_MS = 2  # the least change of a wait that matters in a single window, unless the wait nearly doubles
LEAST_DOWNTIME_MS = 100  # the least change that matters
LEAST_FAILOVER_MS = 300  # the least change that matters
LEAST_REQUESTS = 5  # a change must concern this many, in all runs of a side together
ENOUGH_REQUESTS = 30  # for a median that moved by one level; a p99 needs ten times as many
SPLIT_VOTES = 3  # the factor by which chance may lengthen one election of many
BOUNDED = (ANSWERED, MEDIAN)  # a p99 or a failover varies too much for that, and is undecided only if it moved
BOUNDED_IN_CLOSED_LOOP = (SERVED, THROUGHPUT)
INCLUDED_IN = {MEDIAN: THROUGHPUT, TAIL: THROUGHPUT, MEAN: THROUGHPUT, FAILED: ANSWERED}  # see `_is_outvoted`
MOST_WINDOWS = 0.8  # the share of its windows that must follow a joined change, for it to hold throughout


class _Sample(NamedTuple):
    place: CellKey
    values: Values  # for each seed
    levels: Values
    change: float  # in levels; a loss is positive

    @property
    def is_whole(self) -> bool:
        """Whether it covers all the time in which its measure is judged."""
        return not self.place.period.title or self.place.measure is MEAN


class SideTests:
    """The tests of one side against the baseline. `pairs` is the number of such pairs in the comparison.

    `is_table`: the pairs are the places of a table of scenarios. They are so many that some always differ by chance, so
    a probable change needs more evidence.
    """

    def __init__(self, cells: Cells, matched: Matched, *, pairs: int, is_table: bool = False) -> None:
        self._cells = cells
        self._matched = matched
        self._by_seed = BySeed(matched)
        self._is_table = is_table
        self._is_real_time = any(is_real_time(run.plan) for run in (*matched.a, *matched.b))
        self._alpha = ALPHA / pairs
        self._alpha_of_checks = ALPHA_OF_CHECKS / pairs
        self._probable_p = PROBABLE_P / pairs if is_table else PROBABLE_P
        self._seeds = min(len({run.plan.seed for run in runs}) for runs in (matched.a, matched.b))
        # Faults at other times meet other requests and timers, so even equal designs differ in some short window.
        self._needs_whole_run = (is_table and self._seeds < FEWEST) or has_unequal_times(matched)
        self._samples: dict[CellKey, _Sample] = {}
        for place in tested_places(cells):
            if sample := self._sample(place):
                self._samples[place] = sample

    def changes(self) -> dict[CellKey, CellChange]:
        """The places that changed, each with one of the smallest groups."""
        changes: dict[CellKey, CellChange] = {}
        families: dict[tuple[Measure, bool], list[_Sample]] = {kind: [] for kind in product(MEASURES, (True, False))}
        for place, sample in self._samples.items():
            families[place.measure, place.period.is_joined].append(sample)
        for family in families.values():
            for sample, certainty, chance in sorted(self._tested(family), key=_surest_first):
                for part, is_even in self._parts(sample):
                    if part.place not in changes or changes[part.place].certainty < certainty:
                        changes[part.place] = CellChange(part.change, certainty, chance, is_even)
        return {place: change for place, change in changes.items() if not _is_outvoted(place, changes)}

    def undecided(self, changes: Mapping[CellKey, CellChange]) -> Undecided:
        """The measures that moved without such a change, and those whose interval leaves room for one."""
        moved = list(self._moved_without(changes))
        open_losses = []
        open_gains = []
        for sample in self._totals():
            if min(sample.levels.counts) < FEWEST:
                continue
            interval = estimate(sample.levels, method="differences")
            least = sample.place.measure.least
            if interval.high > least:
                open_losses.append(sample)
            if interval.low < -least:
                open_gains.append(sample)

        confirmed = {place.measure for place, change in changes.items() if change.mark}
        unbounded = [sample for sample in (*open_losses, *open_gains) if sample.place.measure not in confirmed]
        worsened = [sample for sample in moved if sample.change > 0]
        return Undecided(_titles(moved + unbounded), _titles(worsened + open_losses), _titles(worsened))

    def _moved_without(self, changes: Mapping[CellKey, CellChange]) -> Iterator[_Sample]:
        """The whole runs whose mean moved for some users, in a measure and direction that no change has."""
        stated = {(place.measure, change.levels > 0) for place, change in changes.items()}
        covered_by_others = {ANSWERED, FAILED, FINAL_OUTAGE}
        if any(place.measure is THROUGHPUT for place in changes):
            covered_by_others |= {MEDIAN, MEAN}
        for place, sample in self._samples.items():
            if not sample.is_whole or place.measure in covered_by_others:
                continue
            if (place.measure, sample.change > 0) in stated:
                continue
            if (place.measure is MEAN or abs(sample.change) >= LARGE / 2) and self._matters(sample):
                yield sample

    def _totals(self) -> Iterator[_Sample]:
        """The whole run of all users, in each measure that a pass must bound."""
        places = [place for place in self._samples if not place.period.title]
        for place in places:
            bounded = BOUNDED_IN_CLOSED_LOOP if self._cells.is_closed(place.users[0]) else BOUNDED
            if place.measure not in bounded:
                continue
            crowds = (other.users for other in places if other.measure is place.measure)
            if not any(set(place.users) < set(crowd) for crowd in crowds):
                yield self._samples[place]

    def _sample(self, place: CellKey) -> _Sample | None:
        """A cell's value for each seed; None if a side has none."""

        def finite_values(runs: Sequence[StoredRun]) -> list[float | None]:
            # A wait for ever has no level. The share served accounts for it.
            return [None if value == inf else value for value in self._cells.values(place, runs)]

        a, b = finite_values(self._matched.a), finite_values(self._matched.b)
        values = self._by_seed.reduce(a, b, method="differences").values
        if not (values.a and values.b):
            return None
        level = place.measure.level
        levels = values._replace(a=list(map(level, values.a)), b=list(map(level, values.b)))
        return _Sample(place, values, levels, fmean(levels.b) - fmean(levels.a))

    def _tested(self, family: Sequence[_Sample]) -> Iterator[tuple[_Sample, Certainty, float]]:
        """The cells of a family that changed, each with its certainty and the chance that noise made the change."""
        is_controlled = self._by_seed.is_controlled
        noise = Noise((sample.levels for sample in family), is_controlled=is_controlled, least=LARGE / 2)
        # Cells with equal values, such as the downtimes of one pool, are one test.
        tests = len({(*sample.levels.a, *sample.levels.b) for sample in family})
        for sample in family:
            if sample.place.measure is FINAL_OUTAGE:
                if evidence := self._evidence_of_final_outage(sample):
                    yield sample, *evidence
            elif self._is_counterexample(sample):
                yield sample, Certainty.SURE, 1.0
            elif self._matters(sample):
                p = estimate(sample.levels, method="differences").p
                gap = gap_of(sample.levels, by_pairs=is_controlled)
                apart = gap_of(sample.levels, by_pairs=False)
                by_noise = noise.chance(gap) if apart >= LARGE / 2 or gap >= LARGE else 1.0
                by_test = 1.0 if p is None else p * tests
                chance = min(1.0, two_modes_p(*sample.levels.counts) + min(by_noise, by_test))
                is_clear = min(by_noise if gap >= LARGE else 1.0, by_test) <= self._alpha
                if chance <= self._alpha:
                    yield sample, Certainty.SURE, chance
                elif certainty := self._unconfirmed(sample, p, noise, is_clear=is_clear):
                    is_sure = certainty is Certainty.PROBABLE and self._harms_one_side(sample)
                    yield sample, Certainty.SURE if is_sure else certainty, chance

    def _unconfirmed(self, sample: _Sample, p: float | None, noise: Noise, *, is_clear: bool) -> Certainty | None:
        """The certainty of a change that its test does not confirm; None if it counts as none.

        `is_clear` says that only the number of seeds keeps the test from confirming it.
        """
        if min(sample.levels.counts) < min(self._seeds, FEWEST + 1):
            return None
        measure, is_whole, size = sample.place.measure, sample.is_whole, abs(sample.change)
        if measure is MEAN and self._seeds < FEWEST:  # one slow request can make it
            return Certainty.POSSIBLE if is_clear else None
        if self._stands_apart(sample, p, noise):
            return Certainty.PROBABLE
        if not self._by_seed.is_controlled:
            if not is_clear:
                return None
            return Certainty.PROBABLE if is_whole and size >= HUGE else Certainty.POSSIBLE
        if self._needs_whole_run and (not is_whole or measure is TAIL):
            return Certainty.POSSIBLE if is_clear else None
        least = measure.least if measure is MEAN else 2 * measure.least  # a quarter needs no further margin
        is_precise = p is not None and p <= self._probable_p and size >= least
        if is_clear or (is_whole and is_precise):
            return Certainty.PROBABLE
        return self._of_some_seeds(sample) if is_whole else None

    def _of_some_seeds(self, sample: _Sample) -> Certainty | None:
        """The certainty of a change by the seeds that moved far, if all of them moved one way.

        This is the sign test, which changes of very different sizes don't weaken. It confirms no measure that includes
        others, since a gain in some seeds must not outvote a loss in all.
        """
        moves = [b - a for a, b in zip(sample.levels.a, sample.levels.b, strict=True) if abs(b - a) >= LARGE / 2]
        if any(move * sample.change < 0 for move in moves):
            return None
        if 0.5 ** len(moves) <= self._probable_p and sample.place.measure not in INCLUDED_IN.values():
            return Certainty.PROBABLE
        return Certainty.POSSIBLE if abs(sample.change) >= LARGE / 2 else None

    def _stands_apart(self, sample: _Sample, p: float | None, noise: Noise) -> bool:
        """Whether the gap between the sides' whole runs is wider than their ranges together, and than any noise."""
        if self._seeds < FEWEST or sample.place.period.title or self._needs_whole_run:
            return False
        gap = gap_of(sample.levels, by_pairs=False)
        ranges = sum(max(side) - min(side) for side in (sample.levels.a, sample.levels.b))
        if gap <= ranges or noise.chance(gap) > self._alpha:
            return False
        if self._is_table or self._is_real_time:  # many places, or the machine's load, make small gaps by themselves
            return gap >= LARGE
        return gap >= LARGE / 2 or (p is not None and p <= self._probable_p and gap >= 2 * sample.place.measure.least)

    def _harms_one_side(self, sample: _Sample) -> bool:
        """Whether the same seeds harm many requests in every run of one side, and none on the other."""
        if not self._by_seed.is_controlled or self._seeds < FEWEST:
            return False
        place = sample.place._replace(measure=SERVED) if sample.place.measure is DOWNTIME else sample.place
        if place.measure not in (SERVED, *OUTCOMES) or place not in self._samples:
            return False
        best_share = 1.0 if place.measure in (SERVED, ANSWERED) else 0.0
        shares = self._samples[place].values
        harmed_a = [abs(share - best_share) for share in shares.a]
        harmed_b = [abs(share - best_share) for share in shares.b]
        spared, harmed = sorted((harmed_a, harmed_b), key=max)
        requests = min(self._cells.requests(place, runs) / len(runs) for runs in (self._matched.a, self._matched.b))
        return not any(spared) and min(harmed) * requests >= ENOUGH_REQUESTS

    def _is_counterexample(self, sample: _Sample) -> bool:
        """Stale reads on one side alone count like a failed check."""
        measure, users, period = sample.place
        if measure is not STALE or period.title or any(sample.values.a) == any(sample.values.b):
            return False
        is_everywhere = len(users) == sum(other.activity == users[0].activity for other in self._cells.finest(STALE))
        a, b = (self._cells.stale_reads(sample.place, runs) for runs in (self._matched.a, self._matched.b))
        return is_everywhere and is_new_staleness(self._matched, a, b)

    def _evidence_of_final_outage(self, sample: _Sample) -> tuple[Certainty, float] | None:
        """The certainty and the chance of a change; None unless one side has long recovered, and the other never."""
        matched = self._matched
        better_runs = matched.a if sample.change > 0 else matched.b
        is_one_sided = any(sample.values.a) != any(sample.values.b)
        if not is_one_sided or not self._cells.have_long_recovered(sample.place, better_runs):
            return None
        a_ms, b_ms = (self._cells.values(sample.place, runs) for runs in (matched.a, matched.b))
        return certainty_of_outages(matched, a_ms, b_ms, alpha=self._alpha_of_checks)

    def _matters(self, sample: _Sample) -> bool:
        """Whether the change is large enough, and a few requests could not have made it."""
        measure, users, period = sample.place
        size = abs(sample.change)
        if size < (measure.least if period.is_joined or sample.is_whole else LEAST_IN_WINDOW):
            return False
        fewer, more = sorted(self._cells.requests(sample.place, runs) for runs in (self._matched.a, self._matched.b))
        low, high = sorted((fmean(sample.values.a), fmean(sample.values.b)))
        if measure is FAILOVER:
            return high - low >= LEAST_FAILOVER_MS and (not self._needs_whole_run or high >= SPLIT_VOTES * low)
        if measure is MEAN:
            a, b = (self._cells.undisturbed(sample.place, runs) for runs in (self._matched.a, self._matched.b))
            faster, slower = (a, b) if sample.change > 0 else (b, a)
            return fewer >= ENOUGH_REQUESTS and not is_due_to_more_answers(faster, slower)
        is_closed_loop = self._cells.is_closed(users[0])
        if measure is DOWNTIME:
            concerned = more * (high - low) / 1_000 / self._cells.seconds(period)
            return high - low >= LEAST_DOWNTIME_MS and (is_closed_loop or concerned >= LEAST_REQUESTS)
        if measure is SERVED and is_closed_loop:
            return True
        if measure in (SERVED, *OUTCOMES, STALE):
            error = sqrt(abs(low * (1 - low) + high * (1 - high)) / max(1, fewer))  # binomial
            return fewer * (high - low) >= LEAST_REQUESTS and high - low >= 3 * error
        if measure in BY_FUNCTION and not period.is_joined and high - low < min(LEAST_WAIT_MS, 0.8 * low):
            return False
        count = fewer if measure in BY_FUNCTION else more
        return count >= LEAST_REQUESTS and count * max(1, size) >= ENOUGH_REQUESTS * (10 if measure is TAIL else 1)

    def _parts(self, whole: _Sample) -> Iterator[tuple[_Sample, bool]]:
        """The cells that a test marks, each with whether its change holds throughout its period.

        A median that moved in none of its parts lies in the gap between them, and marks nothing. One of the whole run
        that moved only later marks those windows too.
        """
        least = min(LARGE, abs(whole.change)) / 2

        def follows(part: _Sample) -> bool:
            return part.change * whole.change > 0 and abs(part.change) >= least

        measure, crowd, period = whole.place
        inside = [window for window in self._cells.periods if period.contains(window)] if period.is_joined else []
        for users in crowd:
            of_users = self._samples.get(CellKey(measure, (users,), period))
            if not of_users or not follows(of_users):
                continue
            places = [CellKey(measure, (users,), window) for window in inside]
            windows = [self._samples[place] for place in places if place in self._samples]
            moved = [window for window in windows if follows(window)]
            if measure is MEDIAN and len(windows) >= 2 and not moved:
                continue
            is_even = len(moved) >= MOST_WINDOWS * len(windows)
            yield of_users, is_even
            has_later_start = measure is MEDIAN and not period.title and windows[:1] != moved[:1]
            if is_even or has_later_start:
                yield from ((window, True) for window in moved)


def _surest_first(test: tuple[_Sample, Certainty, float]) -> tuple[int, float]:
    _, certainty, chance = test
    return -certainty, chance


def _titles(samples: Iterable[_Sample]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(sample.place.measure.title for sample in samples))


def _is_outvoted(part: CellKey, changes: Mapping[CellKey, CellChange]) -> bool:
    """Whether a measure moved against one that includes it.

    The throughput of a closed loop counts every request's wait, and the share answered counts every failure.
    """
    total = INCLUDED_IN.get(part.measure)
    if total is None:
        return False
    users = part.users[0]
    including = (users,) if users.is_delivery else (users, users._replace(function=None))
    least_certainty = min(changes[part].certainty, Certainty.PROBABLE)
    for place, change in changes.items():
        if place.measure is not total or place.users[0] not in including:
            continue
        covers_period = place.period is part.period or not place.period.title
        if covers_period and change.word != changes[part].word and change.certainty >= least_certainty:
            return True
    return False

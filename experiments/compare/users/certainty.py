"""Tests how certain the change of a cell is: sure, probable or only possible.

Cells are tested in *families*: those of one measure in single windows, or in joined ones. Sizes are in *levels*
(`measures.py`). Runs are *controlled* if equal sides would have given equal values. The *gap* is how far every seed
moved: with levels of 1 and 2 on one side, and 5 and 7 on the other, it is 3.

1. Two kinds of change have rules of their own: an outage at the end, and stale reads on only one side.
2. Any other must be large enough to matter (`least_changes.py`).
3. It is sure if the chance that noise made it is at most ALPHA. That chance is the sum of two:
   - that the cell has two modes, and the sides fell into one each (`two_modes_p`);
   - the smaller of two estimates for its family: that of `noise.py`, which finds large changes, and that of a t test
     with Bonferroni's correction, which finds precise ones.
4. With fewer than five seeds, the first of these alone is above ALPHA. `_lesser_certainty` then decides between
   probable, possible and no change.
5. A probable change is sure after all if it harms every run of one side, and no run of the other.

A large change in only some of the seeds is left to `few_seeds.py`.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.metrics.estimate import ALPHA as ALPHA_OF_CHECKS
from splitbrain.experiments.compare.metrics.estimate import FEWEST, estimate, two_modes_p
from splitbrain.experiments.compare.metrics.one_sided import PROBABLE_P, is_new_staleness
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_values import Cell
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.faults import has_unequal_times
from splitbrain.experiments.compare.users.final_outages import certainty_of_outages
from splitbrain.experiments.compare.users.least_changes import ENOUGH_REQUESTS, matters
from splitbrain.experiments.compare.users.measures import (
    ANSWERED,
    DOWNTIME,
    FINAL_OUTAGE,
    HUGE,
    INCLUDED_IN,
    LARGE,
    MEAN,
    NOTABLE,
    OUTCOMES,
    SERVED,
    STALE,
    TAIL,
)
from splitbrain.experiments.compare.users.noise import Noise, gap_of
from splitbrain.experiments.compare.users.samples import Sample, of_all_users
from splitbrain.experiments.compare.users.user_changes import Certainty
from splitbrain.experiments.define.plan.programs import is_real_time

ALPHA = 0.003  # the chance of a false alarm in each family; five seeds can reach 0.002


class TestedChange(NamedTuple):
    """A sample whose change a test found."""

    sample: Sample
    certainty: Certainty
    chance: float  # that noise made it


class CellTests:
    """Tests the samples of one side against the baseline.

    Args:
        pairs: how many such pairs of sides the comparison has.
        is_table: the pairs are those of a table of scenarios. They are so many that some always differ by chance, so a
            probable change needs more evidence.
    """

    def __init__(
        self, samples: Mapping[Cell, Sample], cells: Cells, matched: Matched, *, pairs: int, is_table: bool
    ) -> None:
        self._samples = samples
        self._of_all_users = {sample.cell for sample in of_all_users(samples)}
        self._cells = cells
        self._matched = matched
        self._is_controlled = matched.is_controlled
        self._seeds = min(len({run.plan.seed for run in runs}) for runs in (matched.a, matched.b))
        self._alpha = ALPHA / pairs
        self._alpha_of_checks = ALPHA_OF_CHECKS / pairs
        self._probable_p = PROBABLE_P / pairs if is_table else PROBABLE_P
        # Many pairs, or the machine's load, make small gaps between the sides by themselves.
        self._needs_large_gap = is_table or any(is_real_time(run.plan) for run in (*matched.a, *matched.b))
        # Faults at other times meet other requests and timers, so even equal designs differ in some short window.
        self._has_noisy_windows = (is_table and self._seeds < FEWEST) or has_unequal_times(matched)

    def changes_in(self, family: Sequence[Sample]) -> Iterator[TestedChange]:
        """The samples of a family whose change is at least possible."""
        noise = Noise((sample.levels for sample in family), is_controlled=self._is_controlled, least=NOTABLE)
        # Cells with equal values, such as the downtimes of one pool, are one test.
        test_count = len({(*sample.levels.a, *sample.levels.b) for sample in family})
        for sample in family:
            change = None
            if sample.measure is FINAL_OUTAGE:
                change = self._test_final_outage(sample)
            elif self._is_new_staleness(sample):  # it counts like a failed check
                change = TestedChange(sample, Certainty.SURE, chance=1.0)
            elif matters(sample, self._cells, self._matched):
                change = self._test_against_noise(sample, noise, test_count)
            if change:
                yield change

    def _test_against_noise(self, sample: Sample, noise: Noise, test_count: int) -> TestedChange | None:
        """Steps 3 to 5 above. `test_count` is the number of tests in the sample's family."""
        t_test_p = estimate(sample.levels, method="differences").p
        if t_test_p is None:  # too few seeds
            t_test_p = 1.0
        corrected_p = t_test_p * test_count
        gap = gap_of(sample.levels, by_pairs=self._is_controlled)
        is_wide_gap = gap >= LARGE or gap_of(sample.levels, by_pairs=False) >= NOTABLE
        chance_of_gap = noise.chance(gap) if is_wide_gap else 1.0
        chance = min(1.0, two_modes_p(*sample.levels.counts) + min(chance_of_gap, corrected_p))
        if chance <= self._alpha:
            return TestedChange(sample, Certainty.SURE, chance)

        lacks_only_seeds = corrected_p <= self._alpha or (gap >= LARGE and chance_of_gap <= self._alpha)
        certainty = self._lesser_certainty(
            sample, noise, lacks_only_seeds=lacks_only_seeds, is_precise=t_test_p <= self._probable_p
        )
        if certainty is Certainty.PROBABLE and self._harms_only_one_side(sample):
            certainty = Certainty.SURE
        return TestedChange(sample, certainty, chance) if certainty else None

    def _lesser_certainty(
        self, sample: Sample, noise: Noise, *, lacks_only_seeds: bool, is_precise: bool
    ) -> Certainty | None:
        """Whether a change that is not sure is probable or possible; None if it counts as no change.

        The first rule that applies decides.

        Args:
            lacks_only_seeds: it would be sure, but for the chance of two modes, which only more seeds can lower.
            is_precise: its t test reaches PROBABLE_P.
        """
        if min(sample.levels.counts) < min(self._seeds, FEWEST + 1):  # too many seeds have no value
            return None
        measure, size = sample.measure, abs(sample.change)
        at_most_possible = Certainty.POSSIBLE if lacks_only_seeds else None

        if measure is MEAN and self._seeds < FEWEST:  # one slow request can make it
            return at_most_possible
        if self._stands_apart(sample, noise):
            return Certainty.PROBABLE
        if not self._is_controlled:  # even equal sides differ, so only a huge change is more than possible
            is_huge = sample.covers_all_time and size >= HUGE
            return Certainty.PROBABLE if lacks_only_seeds and is_huge else at_most_possible
        if self._has_noisy_windows and (not sample.covers_all_time or measure is TAIL):
            return at_most_possible
        if lacks_only_seeds:
            return Certainty.PROBABLE
        if not sample.covers_all_time:  # the tests below have no correction, and windows are many
            return None
        if is_precise or self._passes_sign_test(sample):
            return Certainty.PROBABLE
        return Certainty.POSSIBLE if size >= NOTABLE else None

    def _passes_sign_test(self, sample: Sample) -> bool:
        """Whether seven seeds moved notably, and none the other way. Unlike the t test, it survives one disaster.

        It confirms no measure that includes others, since a gain in some seeds must not outweigh a loss in all.
        """
        moves = sample.moves(at_least=NOTABLE)
        is_one_way = all(move * sample.change > 0 for move in moves)
        return is_one_way and 0.5 ** len(moves) <= self._probable_p and sample.measure not in INCLUDED_IN.values()

    def _stands_apart(self, sample: Sample, noise: Noise) -> bool:
        """Whether the gap between the sides' whole runs is wider than their ranges together, and than any noise."""
        if self._seeds < FEWEST or not sample.cell.period.is_whole_run or self._has_noisy_windows:
            return False
        gap = gap_of(sample.levels, by_pairs=False)
        ranges = sum(max(side) - min(side) for side in (sample.levels.a, sample.levels.b))
        if gap <= ranges or noise.chance(gap) > self._alpha:
            return False
        return gap >= (LARGE if self._needs_large_gap else NOTABLE)

    def _harms_only_one_side(self, sample: Sample) -> bool:
        """Whether the same seeds harm many requests in every run of one side, and none on the other."""
        if not self._is_controlled or self._seeds < FEWEST:
            return False
        cell = sample.cell._replace(measure=SERVED) if sample.measure is DOWNTIME else sample.cell
        if cell.measure not in (SERVED, *OUTCOMES) or cell not in self._samples:
            return False
        best_share = 1.0 if cell.measure in (SERVED, ANSWERED) else 0.0
        shares = self._samples[cell].values
        harmed_a = [abs(share - best_share) for share in shares.a]
        harmed_b = [abs(share - best_share) for share in shares.b]
        less_harmed, more_harmed = sorted((harmed_a, harmed_b), key=max)
        sides = (self._matched.a, self._matched.b)
        requests_per_run = min(self._cells.request_count(cell, runs) / len(runs) for runs in sides)
        return not any(less_harmed) and min(more_harmed) * requests_per_run >= ENOUGH_REQUESTS

    def _is_new_staleness(self, sample: Sample) -> bool:
        """Whether only one side has stale reads, in the whole run of a function in all regions."""
        cell = sample.cell
        if cell.measure is not STALE or cell not in self._of_all_users:
            return False
        a, b = self._cells.stale_reads(cell, self._matched.a), self._cells.stale_reads(cell, self._matched.b)
        return is_new_staleness(self._matched, a, b, shares=(*sample.values.a, *sample.values.b))

    def _test_final_outage(self, sample: Sample) -> TestedChange | None:
        """None unless one side has long recovered, and the other never."""
        matched = self._matched
        better_runs = matched.a if sample.change > 0 else matched.b
        is_on_one_side = any(sample.values.a) != any(sample.values.b)
        if not is_on_one_side or not self._cells.have_long_recovered(sample.cell, better_runs):
            return None
        a_ms, b_ms = self._cells.values(sample.cell, matched.a), self._cells.values(sample.cell, matched.b)
        certainty, chance = certainty_of_outages(matched, a_ms, b_ms, alpha=self._alpha_of_checks)
        return TestedChange(sample, certainty, chance)

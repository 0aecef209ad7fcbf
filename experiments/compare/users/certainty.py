"""Tests how certain the change of a cell is: sure, probable or only possible.

Cells are tested in *families*: those of one measure in single windows, or in joined ones. Sizes are in *levels*
(`measures.py`). Runs are *controlled* if equal sides would have given equal values. The *gap* is how far every seed
moved: with levels of 1 and 2 on one side, and 5 and 7 on the other, it is 3.

A change must be large enough to matter (`least_changes.py`). It is then sure if the chance that noise made it is at
most ALPHA. That chance is the sum of two:

- that the cell has two modes, and the sides fell into one each (`two_modes_p`);
- the smaller of two estimates for its family: that of `noise.py`, which finds large changes, and that of a t test with
  Bonferroni's correction, which finds precise ones.

With fewer than five seeds, the first of these alone is above ALPHA. So `_lesser_certainty` looks for weaker evidence.
A harm that only one side has needs less of it (`one_sided_cells.py`).
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.metrics.estimate import ALPHA as ALPHA_OF_CHECKS
from splitbrain.experiments.compare.metrics.estimate import FEWEST, estimate, two_modes_p
from splitbrain.experiments.compare.metrics.one_sided import PROBABLE_P
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_values import Cell
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.faults import has_unequal_times
from splitbrain.experiments.compare.users.least_changes import matters
from splitbrain.experiments.compare.users.measures import FINAL_OUTAGE, HUGE, INCLUDED_IN, LARGE, MEAN, NOTABLE, TAIL
from splitbrain.experiments.compare.users.noise import Noise, gap_of
from splitbrain.experiments.compare.users.one_sided_cells import (
    final_outage_of_one_side,
    harms_only_one_side,
    has_new_stale_reads,
)
from splitbrain.experiments.compare.users.samples import Sample
from splitbrain.experiments.compare.users.user_changes import Certainty
from splitbrain.experiments.define.plan.programs import is_real_time

ALPHA = 0.003  # the chance of a false alarm in each family; five seeds can reach 0.002
LEAST_SEEDS_WITH_VALUE = FEWEST + 1  # for a change that is not sure, if some seeds have no value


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
        self._cells = cells
        self._matched = matched
        self._is_controlled = matched.is_controlled
        self._seeds = min(len({run.plan.seed for run in runs}) for runs in (matched.a, matched.b))
        self._alpha = ALPHA / pairs
        self._alpha_of_checks = ALPHA_OF_CHECKS / pairs
        self._probable_p = PROBABLE_P / pairs if is_table else PROBABLE_P
        # Many pairs, or the machine's load, make small gaps between the sides by themselves.
        needs_large_gap = is_table or any(is_real_time(run.plan) for run in (*matched.a, *matched.b))
        self._least_gap = LARGE if needs_large_gap else NOTABLE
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
                found = final_outage_of_one_side(sample, self._cells, self._matched, alpha=self._alpha_of_checks)
                change = TestedChange(sample, *found) if found else None
            elif has_new_stale_reads(sample, self._cells, self._matched):  # they count like a failed check
                change = TestedChange(sample, Certainty.SURE, chance=1.0)
            elif matters(sample, self._cells, self._matched):
                change = self._test_against_noise(sample, noise, test_count)
            if change:
                yield change

    def _test_against_noise(self, sample: Sample, noise: Noise, test_count: int) -> TestedChange | None:
        """None if the change is not even possible. `test_count` is the number of tests in the sample's family."""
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
        if min(sample.levels.counts) < min(self._seeds, LEAST_SEEDS_WITH_VALUE):
            return None

        lacks_only_seeds = corrected_p <= self._alpha or (gap >= LARGE and chance_of_gap <= self._alpha)
        certainty = self._lesser_certainty(sample, noise, t_test_p, lacks_only_seeds=lacks_only_seeds)
        may_be_sure = certainty is Certainty.PROBABLE and self._is_controlled and self._seeds >= FEWEST
        if may_be_sure and harms_only_one_side(sample.cell, self._samples, self._cells, self._matched):
            certainty = Certainty.SURE
        return TestedChange(sample, certainty, chance) if certainty else None

    def _lesser_certainty(
        self, sample: Sample, noise: Noise, t_test_p: float, *, lacks_only_seeds: bool
    ) -> Certainty | None:
        """Whether a change that is not sure is probable or possible; None if it counts as no change.

        Args:
            lacks_only_seeds: it would be sure, but for the chance of two modes, which only more seeds can lower.
        """
        size = abs(sample.change)
        is_stable = self._is_stable(sample)
        # Where even equal sides differ, only a huge change is more than possible.
        is_huge_overall = sample.covers_all_time and size >= HUGE
        is_huge = is_huge_overall and not self._is_controlled and not self._is_rough_mean(sample)
        # Windows are so many that a test without a correction would always find something in one.
        needs_no_correction = is_stable and sample.covers_all_time

        evidence = (  # any one is enough
            lacks_only_seeds and (is_stable or is_huge),
            needs_no_correction and (t_test_p <= self._probable_p or self._passes_sign_test(sample)),
            self._stands_apart(sample, noise),
        )
        if any(evidence):
            return Certainty.PROBABLE
        if lacks_only_seeds or (needs_no_correction and size >= NOTABLE):
            return Certainty.POSSIBLE
        return None

    def _is_stable(self, sample: Sample) -> bool:
        """Whether equal sides would give equal values in this cell, and one slow request can't move it."""
        is_noisy = self._has_noisy_windows and (not sample.covers_all_time or sample.measure is TAIL)
        return self._is_controlled and not is_noisy and not self._is_rough_mean(sample)

    def _is_rough_mean(self, sample: Sample) -> bool:
        """Whether it is a mean latency of so few seeds that one slow request can make its change."""
        return sample.measure is MEAN and self._seeds < FEWEST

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
        return gap > ranges and gap >= self._least_gap and noise.chance(gap) <= self._alpha

"""Finds a large change that only some of the seeds have. A test of the mean would take it for noise."""

from collections.abc import Iterator, Mapping
from statistics import fmean

from splitbrain.experiments.compare.users.cell_values import Cell
from splitbrain.experiments.compare.users.measures import FINAL_OUTAGE, LARGE, NOTABLE
from splitbrain.experiments.compare.users.samples import Sample, of_all_users
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty

ENOUGH_SEEDS = 5  # chance moves so many the same way once in 32 times


def changes_in_few_seeds(samples: Mapping[Cell, Sample]) -> Iterator[tuple[Cell, CellChange]]:
    """The groups behind each measure of all users that some seeds changed by a large step, and none the other way.

    That is probable from ENOUGH_SEEDS on, however many seeds ran, and possible with fewer.
    """
    for sample in of_all_users(samples):
        if sample.measure is FINAL_OUTAGE:  # `final_outages.py` counts its seeds
            continue
        moves = sample.moves(at_least=LARGE)
        if not moves or min(moves) < 0 < max(moves):
            continue
        certainty = Certainty.PROBABLE if len(moves) >= ENOUGH_SEEDS else Certainty.POSSIBLE
        for users in sample.cell.crowd:
            cell = sample.cell._replace(crowd=(users,))
            own_moves = samples[cell].moves(at_least=NOTABLE) if cell in samples else []
            if same_way := [move for move in own_moves if move * moves[0] > 0]:
                yield cell, CellChange(fmean(same_way), certainty, chance=0.5 ** len(moves), holds_throughout=False)

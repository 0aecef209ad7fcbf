"""The rules for a harm to users that only one side has. It needs less evidence than a change of its size would."""

from collections.abc import Mapping

from splitbrain.experiments.compare.metrics.one_sided import is_new_staleness
from splitbrain.experiments.compare.metrics.verdicts import tested_violations
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_values import Cell
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.least_changes import ENOUGH_REQUESTS
from splitbrain.experiments.compare.users.measures import ANSWERED, DOWNTIME, OUTCOMES, SERVED, STALE
from splitbrain.experiments.compare.users.samples import Sample
from splitbrain.experiments.compare.users.user_changes import Certainty

LEAST_SEEDS = 2  # with a final outage; a system that tips over now and then may do so in any one seed


def final_outage_of_one_side(
    sample: Sample, cells: Cells, matched: Matched, *, alpha: float
) -> tuple[Certainty, float] | None:
    """The certainty and the p-value if users never get answers again on one side, and have long recovered on the other.

    A test of means takes that for noise if only some seeds have it. So these seeds are counted, as for a failed check.
    Controlled runs are sure from LEAST_SEEDS such seeds on. Others need a p-value of at most `alpha`.
    """
    better_runs = matched.a if sample.change > 0 else matched.b
    if any(sample.values.a) == any(sample.values.b) or not cells.have_long_recovered(sample.cell, better_runs):
        return None
    recoveries = []  # for each side: each run's seed, and whether it ended without an outage
    for runs in (matched.a, matched.b):
        lengths_ms = cells.values(sample.cell, runs)
        recoveries.append([(run.plan.seed, not length_ms) for run, length_ms in zip(runs, lengths_ms, strict=True)])
    a, b = recoveries
    _, p = tested_violations(a, b, paired=matched.paired)
    seeds_with_outage = {seed for seed, has_recovered in (*a, *b) if not has_recovered}
    is_sure = len(seeds_with_outage) >= LEAST_SEEDS if matched.is_controlled else p <= alpha
    return (Certainty.SURE if is_sure else Certainty.POSSIBLE), p


def has_new_stale_reads(sample: Sample, cells: Cells, matched: Matched) -> bool:
    """Whether only one side has stale reads, in the whole run of a function in all regions."""
    if sample.measure is not STALE or not sample.is_of_all_users:
        return False
    a, b = cells.stale_reads(sample.cell, matched.a), cells.stale_reads(sample.cell, matched.b)
    return is_new_staleness(matched, a, b, shares=(*sample.values.a, *sample.values.b))


def harms_only_one_side(cell: Cell, samples: Mapping[Cell, Sample], cells: Cells, matched: Matched) -> bool:
    """Whether many requests are harmed in every run of one side, and none on the other."""
    if cell.measure is DOWNTIME:
        cell = cell._replace(measure=SERVED)
    if cell.measure not in (SERVED, *OUTCOMES) or cell not in samples:
        return False
    best_share = 1.0 if cell.measure in (SERVED, ANSWERED) else 0.0
    harmed_a = [abs(share - best_share) for share in samples[cell].values.a]
    harmed_b = [abs(share - best_share) for share in samples[cell].values.b]
    less_harmed, more_harmed = sorted((harmed_a, harmed_b), key=max)
    requests_per_run = min(cells.request_count(cell, runs) / len(runs) for runs in (matched.a, matched.b))
    return not any(less_harmed) and min(more_harmed) * requests_per_run >= ENOUGH_REQUESTS

"""Whether the change of a cell matters: it is large enough, and a few requests could not have made it."""

from math import sqrt
from statistics import fmean

from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.mean_latency import is_due_to_more_answers
from splitbrain.experiments.compare.users.measures import (
    DOWNTIME,
    FAILOVER,
    LATENCIES,
    MEAN,
    OUTCOMES,
    SERVED,
    STALE,
    TAIL,
)
from splitbrain.experiments.compare.users.samples import Sample

LEAST_IN_WINDOW = 0.5  # levels, in a single window; see `Measure.least` for longer periods
LEAST_WAIT_MS = 2  # in a single window, unless the wait nearly doubles
NEARLY_DOUBLE = 0.8  # such a rise, as a share of the shorter wait
LEAST_DOWNTIME_MS = 100
LEAST_FAILOVER_MS = 300
SPLIT_VOTES = 3  # the factor by which chance may lengthen one election of many
LEAST_ERRORS = 3  # the standard errors by which a share must change
LEAST_REQUESTS = 5  # a change must concern this many, in all runs of a side together
ENOUGH_REQUESTS = 30  # for a median that moved by one level
ENOUGH_FOR_TAIL = 300  # the same for a p99


def matters(sample: Sample, cells: Cells, matched: Matched, *, has_noisy_windows: bool) -> bool:
    """Whether a sample's change is worth a test. `has_noisy_windows`: even equal designs differ in short windows."""
    cell, measure = sample.cell, sample.measure
    levels = abs(sample.change)
    is_single_window = not cell.period.is_joined and not sample.covers_all_time
    if levels < (LEAST_IN_WINDOW if is_single_window else measure.least):
        return False

    low, high = sorted((fmean(sample.values.a), fmean(sample.values.b)))
    difference = high - low
    fewer_requests, more_requests = sorted(cells.request_count(cell, runs) for runs in (matched.a, matched.b))
    is_closed_loop = cells.is_closed_loop(cell.crowd[0])

    if measure is FAILOVER:
        may_be_split_votes = has_noisy_windows and high < SPLIT_VOTES * low
        return difference >= LEAST_FAILOVER_MS and not may_be_split_votes

    if measure is MEAN:
        a, b = cells.undisturbed(cell, matched.a), cells.undisturbed(cell, matched.b)
        faster, slower = (a, b) if sample.change > 0 else (b, a)
        return fewer_requests >= ENOUGH_REQUESTS and not is_due_to_more_answers(faster, slower)

    if measure is DOWNTIME:
        concerned_requests = more_requests * difference / 1_000 / cell.period.seconds
        return difference >= LEAST_DOWNTIME_MS and (is_closed_loop or concerned_requests >= LEAST_REQUESTS)

    if measure is SERVED and is_closed_loop:  # a share of the time, and not of the requests
        return True

    if measure in (SERVED, *OUTCOMES, STALE):
        binomial_error = sqrt(abs(low * (1 - low) + high * (1 - high)) / max(1, fewer_requests))
        return fewer_requests * difference >= LEAST_REQUESTS and difference >= LEAST_ERRORS * binomial_error

    # What is left are the percentiles and the throughput.
    is_percentile = measure in LATENCIES
    if is_percentile and is_single_window and difference < min(LEAST_WAIT_MS, NEARLY_DOUBLE * low):
        return False
    requests = fewer_requests if is_percentile else more_requests
    enough = ENOUGH_FOR_TAIL if measure is TAIL else ENOUGH_REQUESTS
    return requests >= LEAST_REQUESTS and requests * max(1, levels) >= enough

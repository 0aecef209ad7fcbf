"""Whether the change of a cell matters: it is large enough, and a few requests could not have made it."""

from math import sqrt
from statistics import fmean

from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.measures import (
    ALL_LATENCIES,
    DOWNTIME,
    FAILOVER,
    LEAST_REQUESTS,
    NOTABLE,
    OUTCOMES,
    SERVED,
    STALE,
    TAIL,
)
from splitbrain.experiments.compare.users.samples import Sample

LEAST_DOWNTIME_MS = 100
LEAST_FAILOVER_MS = 300
LEAST_ERRORS = 3  # the standard errors by which a share must change
# The numbers of requests are those in all runs of a side together.
ENOUGH_REQUESTS = 30  # for a change of up to one level; one of two levels needs half as many
ENOUGH_FOR_TAIL = 300  # the same for a p99


def matters(sample: Sample, cells: Cells, matched: Matched) -> bool:
    """Whether a change is worth a test. It needs a least size in levels, and then has a rule for its measure."""
    cell, measure = sample.cell, sample.measure
    is_single_window = not cell.period.is_joined and not sample.covers_all_time
    if abs(sample.change) < (NOTABLE if is_single_window else measure.least):
        return False

    low, high = sorted((fmean(sample.values.a), fmean(sample.values.b)))
    fewer_requests, more_requests = sorted(cells.request_count(cell, runs) for runs in (matched.a, matched.b))
    is_closed_loop = cells.is_closed_loop(cell.crowd[0])

    if measure is FAILOVER:
        return high - low >= LEAST_FAILOVER_MS
    if measure is DOWNTIME:
        concerned_requests = more_requests * (high - low) / 1_000 / cell.period.seconds
        return high - low >= LEAST_DOWNTIME_MS and (is_closed_loop or concerned_requests >= LEAST_REQUESTS)
    if measure is SERVED and is_closed_loop:  # a share of the time, and not of the requests
        return True
    if measure in (SERVED, *OUTCOMES, STALE):
        return _shares_differ(low, high, fewer_requests)
    if measure in ALL_LATENCIES:
        return _has_enough_requests(sample, fewer_requests)
    # This is the throughput, where few requests on one side are the very change.
    return _has_enough_requests(sample, more_requests)


def _shares_differ(low: float, high: float, requests: int) -> bool:
    """Whether two shares of so many requests are further apart than chance explains. 40% and 60% need 108 requests."""
    difference = high - low
    binomial_error = sqrt(abs(low * (1 - low) + high * (1 - high)) / max(1, requests))
    return requests * difference >= LEAST_REQUESTS and difference >= LEAST_ERRORS * binomial_error


def _has_enough_requests(sample: Sample, requests: int) -> bool:
    """The larger a change is, the fewer requests it needs: a p50 that moved by three levels needs 10."""
    enough = ENOUGH_FOR_TAIL if sample.measure is TAIL else ENOUGH_REQUESTS
    return requests >= LEAST_REQUESTS and requests * max(1, abs(sample.change)) >= enough

"""What is judged in a cell of the table of users.

To compare changes of different measures, each has a function that turns a value into a *level*; higher is worse. A
change of one level is large. These are all one level worse:

    on time        from 100% to 90%
    latency p50    from 100 to 150 ms
    latency p99    from 100 to 300 ms
    throughput     from 150/s to 100/s
    stale reads    from 0 to 2%
    downtime       from 0 to 0.25 s, from there to 1 s, and from there to 2.25 s
"""

from collections.abc import Callable
from math import inf, log, sqrt
from typing import NamedTuple

from splitbrain.experiments.measure.metric_titles import short_value

NOTABLE, LARGE, HUGE = 0.5, 1.0, 5.0  # sizes of a change, in levels
LEAST_REQUESTS = 5  # a change must concern this many
TAIL_REQUESTS = 100  # a p99 needs this many


class Measure(NamedTuple):
    """A kind of value that a cell can have."""

    name: str
    metric: str  # the most similar metric, whose unit it has
    title: str
    level: Callable[[float], float]  # the higher, the worse
    least: float  # the smallest change that matters in joined windows, in levels

    def text(self, value: float) -> str:
        return "no response" if value == inf else short_value(self.metric, value)


DOWNTIME = Measure("downtime_ms", "downtime_ms", "downtime", lambda ms: 2 * sqrt(max(0, ms) / 1_000), 0.2)
SERVED = Measure("served_share", "availability", "percentage on time", lambda share: -10 * share, 0.05)
# A late answer is downtime too, but better than none.
ANSWERED = SERVED._replace(name="answered_share", title="percentage answered")
# The two ways to get no answer. They are told apart only where something is refused.
REFUSED = ANSWERED._replace(name="refused_share", title="percentage refused", level=lambda share: 10 * share)
FAILED = REFUSED._replace(name="failed_share", title="percentage failed")
# The cluster's own time, which clients' timeouts may hide. It has one value in a run, and is no cell of users.
FAILOVER = DOWNTIME._replace(name="outage_ms", title="outages of the cluster")
# The time without answers that lasts until the run ends.
FINAL_OUTAGE = DOWNTIME._replace(name="final_outage_ms", title="outage at the end")
THROUGHPUT = Measure(
    "throughput_ops_s", "throughput_ops_s", "throughput", lambda rate: -log(max(rate, 0.1), 1.5), log(1.05, 1.5)
)
MEDIAN = Measure("wait_p50_ms", "latency_p50_ms", "latency p50", lambda ms: log(max(ms, 0.001), 1.5), log(1.05, 1.5))
STALE = Measure("stale_share", "stale_reads_share", "stale reads", lambda share: 7 * sqrt(max(0, share)), 0.1)
TAIL = Measure("wait_p99_ms", "latency_p99_ms", "latency p99", lambda ms: log(max(ms, 0.001), 3), log(1.1, 3))
# Of the answered requests, and only in the time without a fault. A few requests can move it, as they can a p99.
MEAN = Measure("wait_mean_ms", "latency_mean_ms", "mean latency", TAIL.level, log(1.25, 3))

MEASURES = (DOWNTIME, SERVED, ANSWERED, REFUSED, FAILED, FINAL_OUTAGE, FAILOVER, THROUGHPUT, MEDIAN, STALE, TAIL, MEAN)
MEASURES_BY_NAME = {measure.name: measure for measure in MEASURES}
OUTCOMES = (ANSWERED, REFUSED, FAILED)
LATENCY_PERCENTILES = (MEDIAN, TAIL)
ALL_LATENCIES = (*LATENCY_PERCENTILES, MEAN)
# The measures of one subject, the most familiar first. They tend to move together.
AVAILABILITY = (REFUSED, ANSWERED, FAILED, DOWNTIME, SERVED, FINAL_OUTAGE, FAILOVER)
SPEED = (MEDIAN, THROUGHPUT, TAIL, MEAN)
# The measures that are judged for each function apart. A value of reads and writes together would move with their mix.
BY_FUNCTION = (MEDIAN, STALE, TAIL, MEAN)
# For some measures, a wider one that includes them.
# The throughput of a closed loop counts every request's wait, and the share answered counts every failure.
INCLUDED_IN = {MEDIAN: THROUGHPUT, TAIL: THROUGHPUT, MEAN: THROUGHPUT, FAILED: ANSWERED}


def quoted_measure(measure: Measure) -> Measure:
    """The measure whose values a sentence quotes. A downtime is quoted as the share served."""
    return SERVED if measure is DOWNTIME else measure

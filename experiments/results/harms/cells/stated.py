"""Decides which numbers of a harm are stated. Phrases and blocks both ask here, so they show the same ones."""

from collections.abc import Iterable, Iterator

from splitbrain.experiments.results.harms.cells.medians import TopicHarms
from splitbrain.experiments.results.harms.cells.run_cell import RunTopic
from splitbrain.experiments.results.harms.cells.words import FEW
from splitbrain.experiments.results.store.harms import LESS_THROUGHPUT, Harm

NEARLY_ALL = 0.95  # a part with this share of a time is not stated apart from the whole
FAR_LONGER = 8  # a longest latency of so many times the median would mislead alone, so the median is stated too

# How far the worst run must exceed the median to be stated beside it.
WORST_FACTOR = 1.5  # for a loss or a time without answers
WORST_EXCESS_MS = 500  # a time must also be so much longer, since short ones vary much by chance
WORST_FAILURES_FACTOR = 2  # failures must also be `FEW` more than that: beside a median of 10, at least 25


def has_less_throughput(harm: Harm) -> bool:
    """Whether a harm cost a closed loop so much throughput that its phrase states the rates."""
    if harm.usual_throughput_ops_s is None:  # an open loop
        return False
    return (harm.throughput_ops_s or 0) < LESS_THROUGHPUT * harm.usual_throughput_ops_s


def is_about_throughput(harm: Harm) -> bool:
    """Whether a cell's clause states the rates in place of the requests. One on failures never does."""
    return harm.kind == "slow" and has_less_throughput(harm)


def is_stated_as_count(harm: Harm) -> bool:
    """Whether a phrase gives the number of harmed requests instead of their share.

    In a closed loop, the share is one of the clients' time, and would be misread as a share of their requests.
    """
    is_closed_loop = harm.throughput_ops_s is not None
    return harm.count < FEW or is_closed_loop


def states_longest_burst(outage: Harm) -> bool:
    """Whether answers came in between, so that the longest span of an outage is stated beside its length."""
    return outage.bursts > 1 and outage.longest_burst_ms < NEARLY_ALL * (outage.length_ms or 0)


def states_latencies(slow: TopicHarms) -> bool:
    """Whether the slowest answer is stated. It is not if all that the users noticed is less throughput."""
    return not all(has_less_throughput(clause) for clause in slow.clauses)


def stated_median_ms(slow: TopicHarms) -> float | None:
    """The median latency of the slow answers, if the slowest is far above it."""
    first = slow.harm
    if first.wait_ms and not is_stated_as_count(first) and slow.longest_wait_ms >= FAR_LONGER * first.wait_ms:
        return first.wait_ms
    return None


def worst_outage(outage: TopicHarms) -> Harm | None:
    """The time without answers of the worst run, if that is far longer than the median."""
    worst = max((in_run.harm for in_run in outage.by_run), key=lambda harm: harm.length_ms or 0)
    worst_ms, median_ms = worst.length_ms or 0, outage.harm.length_ms or 0
    return worst if worst_ms >= max(WORST_FACTOR * median_ms, median_ms + WORST_EXCESS_MS) else None


def worst_failures(failures: TopicHarms) -> int | None:
    """The failed requests of the worst run, if they are far more than the median."""
    most_failed = max(in_run.total for in_run in failures.by_run)
    return most_failed if most_failed >= WORST_FAILURES_FACTOR * failures.total + FEW else None


def worst_losses(topics: Iterable[TopicHarms]) -> Iterator[RunTopic]:
    """For each known loss or doubling among some topics, that of the worst run, if it is far more than the median."""
    for loss in topics:
        if loss.topic not in ("lost", "doubled") or loss.harm.is_unknown:
            continue
        worst = max(loss.by_run, key=lambda in_run: in_run.harm.count)
        if worst.harm.count >= WORST_FACTOR * loss.harm.count:
            yield worst

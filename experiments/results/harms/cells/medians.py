"""Makes one statement of a cell from the same one in several runs.

Each count is the median over the runs that have it. If some don't, the cell says so: `in 2 of 5 runs`. A run that is
far worse than the median is stated beside it.
"""

from collections.abc import Iterable, Iterator
from math import ceil
from statistics import median
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.results.harms.cells.run_cell import RunTopic
from splitbrain.experiments.results.store.harms import Harm, Topic

# How far the worst run must exceed the median to be stated beside it.
WORST_FACTOR = 1.5  # for a loss or a time without answers
WORST_EXCESS_MS = 500  # a time must also be so much longer, since short ones vary much by chance
WORST_FAILURES_FACTOR = 2  # failures must also be `FEW` more than that: beside a median of 10, at least 25


class TopicHarms(NamedTuple):
    """The harms of one topic, such as the lost writes, over all runs of a design."""

    by_run: tuple[RunTopic, ...]  # the topic in each run that has it

    @property
    def runs(self) -> int:
        return len(self.by_run)

    @property
    def topic(self) -> Topic:
        return self.by_run[0].topic

    @property
    def example(self) -> RunTopic:
        """The middle run by the length of a time without answers, or else by the count."""
        by_size = sorted(
            self.by_run, key=lambda in_run: (self.topic == "outage" and in_run.harm.length_ms, in_run.total)
        )
        return by_size[len(by_size) // 2]

    @property
    def harm(self) -> Harm:
        """The middle one of the runs' worst harms, with the median of their counts."""
        harms = sorted((in_run.harm for in_run in self.by_run), key=lambda harm: harm.count)
        counts = [harm.count for harm in harms]
        spread = over_seeds(counts, (harm.is_lower_bound for harm in harms))
        is_lower_bound = spread is not None and spread.median_is_bound
        return replace(harms[len(harms) // 2], count=median_count(counts), is_lower_bound=is_lower_bound)

    @property
    def total(self) -> int:
        return median_count(in_run.total for in_run in self.by_run)


def median_count(counts: Iterable[int]) -> int:
    """A half is rounded up, so that one loss in two runs does not read as none."""
    return ceil(median(counts))


def is_in_most(holds_by_run: Iterable[bool]) -> bool:
    """Whether something holds in over half of the runs."""
    holds = list(holds_by_run)
    return 2 * holds.count(True) > len(holds)


def worst_losses(topics: Iterable[TopicHarms]) -> Iterator[RunTopic]:
    """For each known loss or doubling among some topics, that of the worst run, if it is far more than the median."""
    for loss in topics:
        if loss.topic not in ("lost", "doubled") or loss.harm.is_unknown:
            continue
        worst = max(loss.by_run, key=lambda in_run: in_run.harm.count)
        if worst.harm.count >= WORST_FACTOR * loss.harm.count:
            yield worst

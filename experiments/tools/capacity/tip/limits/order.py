"""The order in which the sizes of a trigger are tried. It depends only on the results so far."""

from collections.abc import Mapping
from itertools import pairwise

from splitbrain.experiments.measure.expect.judgement import Holds
from splitbrain.experiments.tools.capacity.tip.limits.ranges import DOUBLING
from splitbrain.experiments.tools.capacity.tip.limits.trigger import Trigger
from splitbrain.experiments.tools.capacity.tip.search import with_close_shares

BELOW_RANGE = -1  # stands for no trigger at all, at which a design is taken to hold


def first_pass(trigger: Trigger) -> list[int]:
    """The indexes that are tried in their order until one fails, since a worse fault does not always do more harm.

    A search for a load starts at the file's size: at a low rate a single failed request may miss a limit, which says
    nothing about capacity.
    """
    start = (trigger.in_file or 0) if trigger.starts_in_file else 0
    last = len(trigger.sizes) - 1
    return with_close_shares([*range(start, last, DOUBLING), last], trigger.sizes)


def next_index(trigger: Trigger, tried: Mapping[int, Holds]) -> int | None:
    """The size that a design tries next; None if its search is over.

    After the first pass, it bisects wherever two results differ, up to the first failure. Sizes that are unknown thus
    hide neither the last size that holds before them, nor the first that fails after them.
    """
    failing = min((index for index, holds in tried.items() if holds is False), default=len(trigger.sizes))
    for index in first_pass(trigger):
        if index < failing and index not in tried:
            return index
    if trigger.in_file is not None and trigger.in_file not in tried:
        return trigger.in_file  # so that the result never seems to contradict `run`
    results = {BELOW_RANGE: True, **tried}
    for milder, worse in pairwise(sorted(results)):
        if worse <= failing and worse - milder > 1 and results[milder] != results[worse]:
            return (milder + worse) // 2
    return None

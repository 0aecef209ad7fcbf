"""Chooses the captions of a cell: the short forms of its main phrases, which stand beside a small chart.

    the cell                                                  its captions
    no answers for 3 s (180 failed); 50% of reads stale ...   down 3 s
    50% of reads stale for 9 s                                50% stale
    no answers for 3 s (184 failed)                           down 3 s (184)

In the last, 4 of the failures are outside the time without answers. No caption stands for them, so the total follows.
An *unserved* request is one that failed or was refused.
"""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.medians import TopicHarms, median_count
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.cells.stated import has_less_throughput
from splitbrain.experiments.results.harms.measure.severity import GRAVE, severity
from splitbrain.experiments.results.store.harms import Harm


class _FailureTotal(NamedTuple):
    """The count of all unserved requests, as in `eu down 10 s (250)`."""

    beside: TopicHarms  # the topic whose caption it follows
    requests: int


def captioned(cell: DesignCell) -> list[TopicHarms]:
    """The topics that get a caption. Rare ones come last and are chosen apart, so that they displace no common one."""
    topics = [topic_harms for topic_harms in cell.with_own_phrase if topic_harms.topic not in GRAVE]
    common = [topic_harms for topic_harms in topics if cell.is_common(topic_harms)]
    rare = [topic_harms for topic_harms in topics if not cell.is_common(topic_harms)]
    return _main_or_worst(common) + _main_or_worst(rare)


def caption_of(cell: DesignCell, topic_harms: TopicHarms) -> str:
    """The caption of one of a cell's topics; empty if it gets none."""
    if topic_harms not in captioned(cell):
        return ""
    text = cell.wording(topic_harms.example.run_cell).caption(topic_harms.topic, topic_harms.harm)
    total = _failure_total(cell)
    if total and total.beside is topic_harms:
        text += f" ({total.requests:,})"
    return text + cell.in_runs(topic_harms.runs)


def has_failure_total(cell: DesignCell) -> bool:
    """Whether some caption of a cell counts all failed and refused requests, in brackets."""
    return _failure_total(cell) is not None


def _main_or_worst(topics: Sequence[TopicHarms]) -> list[TopicHarms]:
    """All main topics among these; if there is none, the most severe topic alone."""
    if not topics:
        return []
    main_topics = [topic_harms for topic_harms in topics if _is_main_topic(topic_harms)]
    return main_topics or [max(topics, key=lambda topic_harms: severity(topic_harms.harm))]


def _is_main_topic(topic_harms: TopicHarms) -> bool:
    """Whether a topic is a time without answers, lost throughput, or at least `FEW` failures or refusals."""
    if topic_harms.topic in ("failed", "refused"):
        return topic_harms.total >= words.FEW
    return topic_harms.topic == "outage" or has_less_throughput(topic_harms.harm)


def _failure_total(cell: DesignCell) -> _FailureTotal | None:
    """The total of unserved requests; None if the captions stand for them all.

    It reads as a median of the same runs as the caption that it follows. So of the captions in whose runs it is needed,
    it follows that with the most runs, and of several such the last.
    """
    topics = captioned(cell)
    totals = []
    for topic_harms in topics:
        run_cells = [in_run.run_cell for in_run in topic_harms.by_run]
        without_caption = [_unserved(run_cell) - _unserved_in_captions(topics, run_cell) for run_cell in run_cells]
        if median_count(without_caption) > 0:
            totals.append(_FailureTotal(beside=topic_harms, requests=median_count(map(_unserved, run_cells))))
    if not totals:
        return None
    most_runs = max(total.beside.runs for total in totals)
    with_most_runs = [total for total in totals if total.beside.runs == most_runs]
    return with_most_runs[-1]


def _is_unserved(harm: Harm) -> bool:
    return harm.slot in ("failed", "refused")


def _unserved(run_cell: RunCell) -> int:
    """How many requests of one run failed or were refused."""
    return sum(harm.count for harm in run_cell.harms if _is_unserved(harm) and not harm.is_unknown)


def _unserved_in_captions(topics: Sequence[TopicHarms], run_cell: RunCell) -> int:
    """How many unserved requests of one run the captions of these topics stand for."""
    # The captions `all fail 2 s` and `down 2 s` stand for the same failures, so only the first is counted.
    count_by_slot: dict[str, int] = {}
    for topic_harms in topics:
        in_run = topic_harms.in_run(run_cell)
        if in_run and _is_unserved(in_run.harm):
            count_by_slot.setdefault(in_run.harm.slot, in_run.harm.count)
    return sum(count_by_slot.values())

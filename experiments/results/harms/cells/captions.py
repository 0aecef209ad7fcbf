"""Chooses the captions of a cell: the short forms of its main phrases, which stand beside a small chart."""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.medians import TopicHarms, median_count
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.cells.stated import has_less_throughput
from splitbrain.experiments.results.harms.measure.severity import GRAVE, severity


class _FailureTotal(NamedTuple):
    """The count of all failed and refused requests, as in `eu down 10 s (250)`."""

    beside: TopicHarms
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
    if not topics:
        return []
    main_topics = [topic_harms for topic_harms in topics if _is_main_topic(topic_harms)]
    return main_topics or [max(topics, key=lambda topic_harms: severity(topic_harms.harm))]


def _is_main_topic(topic_harms: TopicHarms) -> bool:
    """Whether a topic is a time without answers, lost throughput, or more than a few failures or refusals."""
    if topic_harms.topic in ("failed", "refused"):
        return topic_harms.total >= words.FEW
    return topic_harms.topic == "outage" or has_less_throughput(topic_harms.harm)


def _failure_total(cell: DesignCell) -> _FailureTotal | None:
    """The total, if the captions miss some failures. It follows the last caption of those with the most runs."""
    topics = captioned(cell)
    rarest_first = sorted(topics, key=lambda topic_harms: topic_harms.runs)
    for topic_harms in reversed(rarest_first):
        run_cells = [in_run.run_cell for in_run in topic_harms.by_run]
        if median_count(_failures_in(run_cell) - _failures_covered_by(topics, run_cell) for run_cell in run_cells) > 0:
            return _FailureTotal(topic_harms, median_count(map(_failures_in, run_cells)))
    return None


def _failures_in(run_cell: RunCell) -> int:
    return sum(harm.count for harm in run_cell.of_kinds("failed"))


def _failures_covered_by(topics: Sequence[TopicHarms], run_cell: RunCell) -> int:
    """How many failed or refused requests of one run the captions of these topics stand for."""
    # An outage and the phrase on failures cover the same requests, so only the first count of a slot is taken.
    count_by_slot: dict[str, int] = {}
    for topic_harms in topics:
        in_run = topic_harms.in_run(run_cell)
        if in_run and in_run.harm.kind == "failed":
            count_by_slot.setdefault(in_run.harm.slot, in_run.harm.count)
    return sum(count_by_slot.values())

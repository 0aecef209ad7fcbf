"""Chooses the captions of a cell: the short forms of its main phrases, which stand beside a small chart."""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.design_cell import Result
from splitbrain.experiments.results.harms.cells.medians import Shown, median_count
from splitbrain.experiments.results.harms.cells.run_cell import Seed
from splitbrain.experiments.results.harms.cells.stated import has_less_throughput
from splitbrain.experiments.results.harms.measure.severity import GRAVE, severity


class _FailureTotal(NamedTuple):
    """The count of all failed and refused requests, as in `eu down 10 s (250)`."""

    beside: Shown
    requests: int


def captioned(result: Result) -> list[Shown]:
    """The topics that get a caption. Rare ones come last and are chosen apart, so that they displace no common one."""
    topics = [shown for shown in result.with_own_phrase if shown.topic not in GRAVE]
    common = [shown for shown in topics if result.is_common(shown)]
    rare = [shown for shown in topics if not result.is_common(shown)]
    return _main_or_worst(common) + _main_or_worst(rare)


def caption_of(result: Result, shown: Shown) -> str:
    """The caption of one of a cell's topics; empty if it gets none."""
    if shown not in captioned(result):
        return ""
    text = result.wording(shown.example.seed).caption(shown.topic, shown.harm)
    total = _failure_total(result)
    if total and total.beside is shown:
        text += f" ({total.requests:,})"
    return text + result.in_runs(shown.runs)


def has_failure_total(result: Result) -> bool:
    """Whether some caption of a cell counts all failed and refused requests, in brackets."""
    return _failure_total(result) is not None


def _main_or_worst(topics: Sequence[Shown]) -> list[Shown]:
    if not topics:
        return []
    main_topics = [shown for shown in topics if _is_main_topic(shown)]
    return main_topics or [max(topics, key=lambda shown: severity(shown.harm))]


def _is_main_topic(shown: Shown) -> bool:
    """Whether a topic is a time without answers, lost throughput, or more than a few failures or refusals."""
    if shown.topic in ("failed", "refused"):
        return shown.total >= words.FEW
    return shown.topic == "outage" or has_less_throughput(shown.harm)


def _failure_total(result: Result) -> _FailureTotal | None:
    """The total, if the captions miss some failures. It follows the last caption of those with the most runs."""
    topics = captioned(result)
    rarest_first = sorted(topics, key=lambda shown: len(shown.by_run))
    for shown in reversed(rarest_first):
        seeds = [in_run.seed for in_run in shown.by_run]
        if median_count(_failures_in(seed) - _failures_covered_by(topics, seed) for seed in seeds) > 0:
            return _FailureTotal(shown, median_count(map(_failures_in, seeds)))
    return None


def _failures_in(seed: Seed) -> int:
    return sum(harm.count for harm in seed.of_kinds("failed"))


def _failures_covered_by(topics: Sequence[Shown], seed: Seed) -> int:
    """How many failed or refused requests of one run the captions of these topics stand for."""
    # An outage and the phrase on failures cover the same requests, so only the first count of a slot is taken.
    count_by_slot: dict[str, int] = {}
    for shown in topics:
        in_run = shown.in_run(seed)
        if in_run and in_run.harm.kind == "failed":
            count_by_slot.setdefault(in_run.harm.slot, in_run.harm.count)
    return sum(count_by_slot.values())

"""The column for the seeds that are far worse than the medians of a block: `64 records lost, 900 failed`."""

from collections.abc import Collection, Iterator, Sequence
from statistics import median

from splitbrain.experiments.measure.over_seeds import bounded, is_far_lower, is_far_worse
from splitbrain.experiments.results.harms.cells.phrases import grave_text
from splitbrain.experiments.results.harms.cells.words import FEW, spaced, whom
from splitbrain.experiments.results.periods.latencies import regions_of
from splitbrain.experiments.results.periods.measures import Counted
from splitbrain.experiments.results.periods.requests import STALL_NS
from splitbrain.experiments.results.periods.stated_latencies import LEAST_WORSE_MS
from splitbrain.experiments.results.periods.unanswered import ALIKE_NS
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, amount_text, time_text
from splitbrain.experiments.views.blocks.block import Group, text_column
from splitbrain.experiments.views.blocks.by_users import Design
from splitbrain.experiments.views.blocks.cluster import BlockCell


def worst_run_groups(
    cells: Sequence[BlockCell], failures: Sequence[Design], answers: Sequence[Design], slowest: Sequence[Design]
) -> Iterator[Group]:
    """Each row in the three times of its `Measures`. In narrow blocks, the entries are remarks."""
    texts = []
    for cell, of_failures, of_answers, of_slowest in zip(cells, failures, answers, slowest, strict=True):
        facts = [
            *_losses(cell),
            *_count(of_failures, "failed"),
            *_count(of_failures, "refused"),
            *_outage(of_failures),
            *_count(of_answers, "stale"),
            *_rates(of_slowest),
            *_p50(of_slowest),
            *_slowest(of_failures),
        ]
        texts.append(", ".join(facts))
    if any(texts):
        yield text_column("worst_run", "worst run", texts, before_remark="in the worst run,")._replace(priority=-2)


def _far_worse(by_run: Sequence[float], least: float) -> float:
    """The highest value if it is far above the median, and otherwise 0."""
    return max(by_run) if by_run and is_far_worse(max(by_run), median(by_run), least) else 0


def _losses(cell: BlockCell) -> Iterator[str]:
    for topic_harms in cell.design_cell.grave_topics if cell.design_cell else ():
        worst = topic_harms.worst
        if worst and worst.kind != "check" and not worst.is_unknown:
            yield grave_text(worst)


def _count(design: Design, kind: Counted) -> Iterator[str]:
    if count := _far_worse(design.counts(kind, design.users), FEW):
        yield f"{count:,} {kind}"


def _all_and_each_region(design: Design) -> Iterator[tuple[Collection[UserGroup], str]]:
    """The users, with their words. A value of all users may hide that of one region."""
    yield design.users, ""
    for users in regions_of(design.users).values():
        yield users, whom(users, design.users).where


def _outage(design: Design) -> Iterator[str]:
    for users, where in _all_and_each_region(design):
        if length_ms := _far_worse(design.gaps_ms(users), ALIKE_NS / 1e6):
            is_bound = max(filter(None, (run.gap(users) for run in design.runs))).lasts_to_end
            yield spaced("total outage", bounded(time_text(length_ms, ROUGH), is_bound=is_bound), where)
            return


def _rates(design: Design) -> Iterator[str]:
    workloads = sorted({workload for run in design.runs for workload in run.throughputs})
    for workload in workloads:
        by_run_ops_s = [run.throughputs[workload].mean_ops_s for run in design.runs if workload in run.throughputs]
        if is_far_lower(min(by_run_ops_s), median(by_run_ops_s)):
            yield spaced(amount_text(min(by_run_ops_s), "ops/s"), f"for {workload}" if len(workloads) > 1 else "")


def _p50(design: Design) -> Iterator[str]:
    """Only if the cell has such a run too, since the median of a few answers varies by chance."""
    if not any(latency.worst for latency in design.cell.latencies):
        return
    for users, where in _all_and_each_region(design):
        if p50_ms := _far_worse(_waits_ms(design, 50, users), LEAST_WORSE_MS):
            yield spaced("p50", time_text(p50_ms), where)
            return


def _slowest(design: Design) -> Iterator[str]:
    if wait_ms := _far_worse(_waits_ms(design, 100, design.users), STALL_NS / 1e6):
        yield f"max latency {time_text(wait_ms)}"


def _waits_ms(design: Design, percent: int, users: Collection[UserGroup]) -> list[float]:
    return [wait_ms for run in design.runs if (wait_ms := run.wait_ms(percent, users)) is not None]

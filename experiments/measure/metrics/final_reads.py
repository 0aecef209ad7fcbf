"""The metrics of what a run lost, and of the copies that only lag. `losses/` counts both, for screens too."""

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import product

from splitbrain.actors.events.streams import HighWatermark
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.checker import SIBLINGS
from splitbrain.experiments.measure.checkers.final_reads import why_too_early
from splitbrain.experiments.measure.checkers.functions import READS
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.losses.account import Losses, losses_in, why_final_reads_may_hide
from splitbrain.experiments.measure.metrics.losses.items import ITEMS, Item
from splitbrain.experiments.measure.metrics.messages import WHOLE_RUN, of_effects
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.operations import BY
from splitbrain.experiments.measure.metrics.replicas import without_data
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Outcome, Sample
from splitbrain.experiments.measure.metrics.stale_reads import has_registers_or_sets, stale_reads
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.long_history import LongHistory

WRITE, ITEM, MESSAGE, ORDER, EVENT = ITEMS


def losses_by_users(run: Recording) -> dict[str, Outcome]:
    """The metrics of losses for each combination of labels that has writers. `run` may be a service's view."""
    service = run.topology.focus if run.whole else None
    outcomes: dict[str, Outcome] = {}
    for item in ITEMS:
        losses = losses_in(run).get(item.name)
        if losses is None:
            continue
        metrics = [metric for metric in OF_WRITERS if set(metric.models) <= set(item.models)]
        for region, workload, function in _selections(run, item):
            sample = Sample(run, (), region=region, function=function, workload=workload)
            _, labels = MetricName("").with_labels(region=region, op=function, workload=workload, service=service)
            for metric in metrics:
                outcomes[str(MetricName(metric.name, labels))] = metric.outcome(sample)
    return outcomes


def _selections(run: Recording, item: Item) -> Iterator[tuple[str | None, ...]]:
    """The label `workload` is for a run with several workloads, and for the callers of a service."""
    by_workload = run.whole is not None or len(run.models) > 1
    selections: list[tuple[str | None, ...]] = []
    for region, workload, function in sorted(_groups(run)):
        if run.models.get(workload) in item.models and function not in READS:
            selections += product((None, region), (None, workload if by_workload else None), (None, function))
    return filter(any, dict.fromkeys(selections))


def _groups(run: Recording) -> set[tuple[str, ...]]:
    """Each region, workload and function that a run has operations of."""
    if isinstance(run.history, LongHistory):
        return set(run.history.ask("SELECT DISTINCT region, workload, function FROM history"))
    return {_group_of(run, operation) for operation in run.history}


def _group_of(run: Recording, operation: Operation) -> tuple[str, str, str]:
    return run.topology.regions[operation.node], operation.workload, operation.function


def _count(sample: Sample, writes: Iterable[Operation], doubt: str) -> int:
    """How many of some writes are those of a sample's users. Raises NoValue if there are none, but a doubt."""
    labels = sample.region, sample.workload, sample.function
    groups = (_group_of(sample.recording, write) for write in writes)
    count = sum(all(label in (None, name) for label, name in zip(labels, group, strict=True)) for group in groups)
    if doubt and not count:
        raise NoValue(doubt)
    return count


def _losses(sample: Sample, item: Item) -> Losses | None:
    return losses_in(sample.recording).get(item.name)


def _lost(item: Item, sample: Sample) -> int | None:
    losses = _losses(sample, item)
    return None if losses is None else _count(sample, losses.lost, losses.doubt)


def _writes_lost(sample: Sample) -> int:
    count = _lost(WRITE, sample) if sample.recording.history else None
    if count is None:
        raise without_data(sample)
    return count


def _writes_lost_is_bound(sample: Sample) -> int | None:
    run, losses = sample.recording, _losses(sample, WRITE)
    if losses is None or not run.history:
        return None
    if has_registers_or_sets(run):
        return int(losses.is_lower_bound(sample.workload))
    return 1 if losses.lost and losses.doubt else None


def _writes_overwritten(sample: Sample) -> int | None:
    losses = _losses(sample, WRITE)
    if losses is None or set(sample.recording.models.values()).isdisjoint(SIBLINGS):
        return None
    return _count(sample, losses.overwritten, losses.why_unseen)


def _lagging(item: Item, sample: Sample) -> int | None:
    losses = _losses(sample, item)
    if losses is None:
        return None
    return _count(sample, (write for write, _ in losses.lagging), losses.why_unseen)


def _writes_missing(sample: Sample) -> int | None:
    run = sample.recording
    found = stale_reads(run)
    if found is None or not found.is_tested:
        return None
    if found.missed_finally and (reason := why_too_early(run)):
        raise NoValue(reason)
    return _unless_hidden(found.missed_finally, run)


def _undelivered_messages(sample: Sample) -> float | None:
    count = of_effects(lambda effects: len(effects.lost))(sample)
    return count if count is None else _unless_hidden(int(count), sample.recording)


def _unless_hidden(count: int, run: Recording) -> int:
    if not count and (reason := why_final_reads_may_hide(run)):
        raise NoValue(reason)
    return count


def _records_lost(sample: Sample) -> int | None:
    from splitbrain.experiments.measure.metrics.losses.records import lost_records  # lazy: few runs have a log

    return lost_records(sample.recording)


_of_final_reads = partial(Metric, better="lower", of_final_state=True, needs_final_reads=True)
_of_writers = partial(_of_final_reads, labels=BY)


def _of_lost(
    item: Item, formula: str, *, measure: Callable[[Sample], int | None] | None = None, more: str = ""
) -> Metric:
    return _of_writers(
        item.lost_metric,
        "count",
        formula,
        measure or partial(_lost, item),
        more=more,
        models=item.models,
        is_anomaly=True,
        harm=("lost", item.name),
    )


def _of_lagging(item: Item) -> Metric:
    formula = f"{item.name}s that are not lost, but missing from some servers' final reads"
    return _of_writers(item.lagging_metric, "count", formula, partial(_lagging, item), models=item.models)


OF_WRITERS = (
    _of_lost(
        WRITE,
        "acknowledged writes that no server has in the final reads, or that the last leader lacks",
        measure=_writes_lost,
        more="A write counts as lost even if a deposed primary has a copy. A register hides a lost write once it is "
        "overwritten, whereas a set shows all of them. The labels are those of the client that wrote. Phases don't "
        "apply, since a fault also loses earlier writes.",
    ),
    _of_writers(
        "writes_lost_is_bound",
        "count",
        "1 if `writes_lost` is only a lower bound, as when a register was overwritten or a key has no final read; "
        "else 0",
        _writes_lost_is_bound,
        models=MODELS,
    ),
    _of_writers(
        "writes_overwritten",
        "count",
        "those of `writes_lost` that a last-write-wins store dropped in favour of a concurrent write",
        _writes_overwritten,
        models=SIBLINGS,
    ),
    _of_lost(ITEM, "items whose add to a cart was acknowledged, and that no server has in the end, warm-up included"),
    _of_lost(
        MESSAGE,
        "acknowledged messages that never took effect; no value if consumers were still working at the end",
        more=WHOLE_RUN,
    ),
    _of_lost(ORDER, "acknowledged orders that do not exist in the end"),
    _of_lost(EVENT, "orders that have no event in the end"),
    *map(_of_lagging, ITEMS),
)
"""The metrics that take the labels of the writes' clients."""

RECORDS_LOST = _of_final_reads(
    "records_lost",
    "count",
    "committed records that the last leader of their partition lacks, even if consumers received them",
    _records_lost,
    events=(HighWatermark,),
    is_anomaly=True,
    harm=("lost", "record"),
)


FINAL_READS = (
    *OF_WRITERS,
    RECORDS_LOST,
    _of_final_reads(
        "writes_missing",
        "count",
        "acknowledged writes to a register, set or list that any final read lacks, whether lost or lagging",
        _writes_missing,
        more="It needs unique values. In a register, only writes that began after the write of the "
        "final value had ended count as missing.",
        models=MODELS,
        is_anomaly=True,
        harm=("lost", "write"),
    ),
    _of_final_reads(
        "undelivered_messages",
        "count",
        "acknowledged messages that had not taken effect by the last read, whether lost or still queued",
        _undelivered_messages,
        more=WHOLE_RUN,
        models=("messages",),
    ),
)

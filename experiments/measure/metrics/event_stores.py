"""Metrics of event stores: replayed events, and the lag and cost of read models."""

from collections import defaultdict
from functools import partial
from statistics import mean

from splitbrain.actors.events.event_stores import EventsShown, ModelReplaced, Replayed
from splitbrain.actors.service_engine import Worked
from splitbrain.experiments.measure.metrics.delays import delay_ms
from splitbrain.experiments.measure.metrics.read_models import ReadModels, read_models
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Sample, in_ms
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.long_history import LongHistory


def _replayed(sample: Sample) -> int | None:
    replays = (
        observed
        for observed in of_kinds(sample.recording.events, Replayed)
        if observed.time_ns >= sample.recording.warm_up_ns
    )
    return max((observed.event.events for observed in replays if isinstance(observed.event, Replayed)), default=None)


def _lag(sample: Sample, per_mille: int) -> float | None:
    """A percentile of the time from an append until a serving copy of a read model shows it, over all such pairs."""
    models = read_models(sample.recording)
    for service, stores in models.follows.items():
        if len(stores) > 1 and not models.copies.keys().isdisjoint(models.servers[service]):
            raise NoValue(
                f"{service} follows several event stores, and the run does not record which model shows which"
            )
    return delay_ms(models.lags_ns, models.open_lags_ns(), per_mille, "a read model had not shown some appends")


def _rebuild_max(sample: Sample) -> float | None:
    models = read_models(sample.recording)
    if any(copy.building_since_ns is not None for copies in models.copies.values() for copy in copies.values()):
        raise NoValue("a new read model had not caught up when the run ended")
    return in_ms(max(models.rebuilds_ns, default=None))


def _read_times_ns(run: Recording, models: ReadModels) -> tuple[dict[str, list[int]], dict[str, list[int]]]:
    """The working times, by service, of `read` at databases and of `look` at read models."""
    readers = {models.service_of[node] for node in models.copies}
    stores = {store for stores in models.follows.values() for store in stores}
    reads, looks = defaultdict[str, list[int]](list), defaultdict[str, list[int]](list)
    for observed in of_kinds(run.events, Worked):
        event, service = observed.event, models.service_of[observed.node]
        assert isinstance(event, Worked)
        function, times_ns = ("look", looks) if service in readers else ("read", reads)
        if event.function == function and observed.time_ns >= run.warm_up_ns and service not in stores:
            times_ns[service].append(event.worked_ns)
    return reads, looks


def _break_even(sample: Sample) -> float | None:
    """The reads per write above which a read model saves work; None unless both kinds of reads occur.

    Every copy of the read model processes every event, so their work is summed.
    """
    run, models = sample.recording, read_models(sample.recording)
    reads, looks = _read_times_ns(run, models)
    if not (reads and looks):
        return None
    if len(reads) > 1 or len(looks) > 1:
        raise NoValue(f"it compares one database with one read model, but there are {', '.join([*reads, *looks])}")
    ((database, reads_ns),), ((model, looks_ns),) = reads.items(), looks.items()
    servers = {*models.servers[database], *models.servers[model]}
    for fault in run.faults:
        if fault.traits.stretches_work and servers & set(fault.nodes) and run.fault_end_ns(fault) > run.warm_up_ns:
            raise NoValue(f"the fault {fault.fault} changed the working times of {database} or {model}")
    if (saved_ns := mean(reads_ns) - mean(looks_ns)) <= 0:
        raise NoValue(f"a look at {model} takes no less work than a read of {database}, so it never pays off")
    copies = [copy for node in models.servers[model] for copy in models.copies.get(node, {}).values()]
    rows_ns = [copy.worked_ns / copy.events for copy in copies if copy.events and not copy.is_replaced]
    return sum(rows_ns) / saved_ns if rows_ns else None


def _overdrawn(sample: Sample) -> int | None:
    """Count the acknowledged moves that left a negative balance; None in runs without the model `ledger`."""
    history = sample.of_model("ledger")
    if history is None:
        return None
    moves = history.only("function = 'move'") if isinstance(history, LongHistory) else history
    results = (operation.result for operation in moves if operation.function == "move" and operation.outcome == "ok")
    return sum(isinstance(result, tuple) and isinstance(result[1], int) and result[1] < 0 for result in results)


_of_models = partial(Metric, unit="ms", better="lower", of_run=True)

EVENT_STORES = (
    Metric(
        "replayed_max",
        "count",
        "most events that a service replayed to compute a state, from a snapshot or from the first event",
        _replayed,
        "lower",
        events=(Replayed,),
    ),
    _of_models(
        "model_lag_p50_ms",
        formula="median time from an append to an event store until a read model shows it",
        measure=lambda sample: _lag(sample, 500),
        events=(EventsShown,),
    ),
    _of_models(
        "model_lag_max_ms",
        formula="longest time from an append to an event store until a read model shows it",
        measure=lambda sample: _lag(sample, 1000),
        events=(EventsShown,),
    ),
    _of_models(
        "rebuild_max_ms",
        formula="longest time that a new read model took to build its rows from all old events and start responding",
        measure=_rebuild_max,
        events=(ModelReplaced,),
    ),
    Metric(
        "break_even_reads",
        "count",
        "reads per write above which a read model saves work: the work of all its copies per event, divided by the "
        "work that a `look` at the model saves over a `read` of the database",
        _break_even,
        "lower",
        0.1,
        events=(EventsShown,),
        of_run=True,
        more="Both services need `workers`, so that they report their working time. If all their cores are busy, that "
        "time exceeds the CPU time.",
    ),
    Metric(
        "overdrawn",
        "count",
        "acknowledged movements of money that left an account below 0",
        _overdrawn,
        "lower",
        events=(Replayed,),
        of_run=True,
        models=("ledger",),
        is_anomaly=True,
    ),
)

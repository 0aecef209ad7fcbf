"""Metrics of replicated stores."""

from collections.abc import Callable, Iterator, Sequence
from functools import cache
from operator import itemgetter

from msgspec.structs import replace

from splitbrain.actors.errors import is_answered
from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.events.replicas import Background, Held, Hinted, Owned
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.checker import SIBLINGS
from splitbrain.experiments.measure.checkers.final_reads import why_unfinished, with_other_last_reads
from splitbrain.experiments.measure.checkers.final_state.replacements import shown_by
from splitbrain.experiments.measure.checkers.final_state.write_anomalies import Finding, Judged
from splitbrain.experiments.measure.checkers.internal.membership import detections
from splitbrain.experiments.measure.metrics import replication
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.metrics.operations import P99_NEEDS
from splitbrain.experiments.measure.metrics.sample import MS, Metric, NoValue, Sample, in_ms, total
from splitbrain.experiments.measure.metrics.stale_reads import stale_reads
from splitbrain.experiments.measure.metrics.stores import reached_from
from splitbrain.experiments.measure.percentiles import percentile, sorted_ns
from splitbrain.experiments.measure.recording import Observed, Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import final_reads
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.measure.recording.long_history import of_functions
from splitbrain.experiments.measure.recording.pending_work import settle_times_in

OTHER_WORKLOAD = "it needs a workload of registers, sets or siblings"
NO_LATE_READ = "no read came late enough after the last write and fault; raise `final.timeout`"


def judged_stores(sample: Sample) -> list[tuple[Sample, Judged]]:
    """The systems with gets and puts, and their findings. Raises NoValue if these can't be judged."""
    systems = [(system, system.siblings) for system in sample.systems if system.siblings is not None]
    for system, judged in systems:
        run = system.recording
        if judged.repeated:
            raise NoValue(f"it needs unique values, but {judged.repeated} got the same one in two puts")
        stores = [name for name, service in run.known_of.items() if Held in service.system_events or service.quorums]
        if len(stores) > 1 and not run.topology.focus:
            targets = {run.topology.service_of(node) for node in {put.node for put in of_functions(run.history, "put")}}
            if len(targets.intersection(stores)) > 1:
                raise NoValue("several stores may have keys of the same name; use the label service")
    return systems


def _false_conflicts(sample: Sample) -> float | None:
    # lazy: few systems have siblings
    from splitbrain.experiments.measure.metrics.false_conflicts import false_conflicts

    since_ns = sample.recording.warm_up_ns
    counts = (
        false_conflicts(replication.with_siblings(system.recording), since_ns=since_ns)
        for system, _ in judged_stores(sample)
    )
    return total([count for count in counts if count is not None])


def _certain(findings: Callable[[Judged], list[Finding]]) -> Callable[[Sample], float | None]:
    """A metric that counts findings; no value if the last reads are missing or too early for the checker."""

    def count(sample: Sample) -> float | None:
        counts = [of_system(system, judged) for system, judged in judged_stores(sample)]
        if counts and total(counts) is None:
            raise NoValue(NO_LATE_READ)
        return total(counts)

    def of_system(sample: Sample, judged: Judged) -> int | None:
        run = sample.recording
        of_siblings = replace(run, history=replication.with_siblings(run))
        others = (replication.judged(history, run.events) for history in with_other_last_reads(of_siblings))
        candidates = [(one, found) for one in (judged, *others) if one and (found := findings(one))]
        if not candidates:
            return 0 if judged.last_reads and not why_unfinished(run, final_reads(run)) else None
        # Lazy: few runs have findings.
        from splitbrain.experiments.measure.checkers.final_state.missed_replicas import (
            of_judged_stores,
            replicas_apart_in,
        )
        from splitbrain.experiments.measure.checkers.final_state.siblings import conclusive

        run = of_judged_stores(run)
        apart, settle = replicas_apart_in(run), settle_times_in(run)
        certain = (finding for one, found in candidates for finding in conclusive(one, found, apart, settle))
        return len({(finding.key, finding.value) for finding in certain}) or None

    return count


def _of_events(compute: Callable[[Sequence[Observed]], float | None]) -> Callable[[Sample], float | None]:
    return lambda sample: compute(sample.recording.events)


def _background(work: str, field: str) -> Callable[[Sample], float | None]:
    return lambda sample: replication.background(sample.recording.events, work, field)


def _spread(sample: Sample, *, most: bool) -> float | None:
    """The keys of the fullest or emptiest server / the mean. With several services, the most uneven one counts."""
    extreme = max if most else min
    spreads = (
        extreme(counts) * len(counts) / sum(counts) for counts in replication.shares_by_service(sample.recording)
    )
    return extreme(spreads, default=None)


def _gets(sample: Sample) -> Iterator[Operation]:
    """The successful gets of a store with siblings, after the warm-up."""
    run = sample.recording
    gets = of_functions(replication.with_siblings(run), "get")
    return (get for get in gets if get.outcome == "ok" and get.intended_ns >= run.warm_up_ns)


def _siblings_max(sample: Sample) -> float | None:
    judged = [(system, system.siblings) for system in sample.systems if system.siblings is not None]
    if not sample.recording.warm_up_ns:
        return max((findings.siblings_max for _, findings in judged), default=None)
    return max((len(shown_by(get)) for system, _ in judged for get in _gets(system)), default=None)


def without_data(sample: Sample) -> NoValue:
    """Why a run has no writes by which to judge its reads."""
    if not sample.recording.history:
        return NoValue("no operation was sent")
    if replication.with_siblings(sample.recording):
        return NoValue("no put was acknowledged")
    return NoValue(OTHER_WORKLOAD)


@once_per_history
def stale_gets(run: Recording) -> list[Finding]:
    """The stale reads of stores with siblings, after the warm-up. Raises NoValue if they can't be judged."""
    if set(run.models.values()).isdisjoint(SIBLINGS):
        return []
    from splitbrain.experiments.measure.metrics.last_write_wins import still_stale  # lazy: few runs have siblings

    findings = (finding for _, judged in judged_stores(Sample(run, ())) for finding in judged.stale)
    return list(still_stale(run, (finding for finding in findings if finding.read.intended_ns >= run.warm_up_ns)))


def require_judged_reads(sample: Sample) -> None:
    """Raise NoValue unless a run's reads can show whether they were stale."""
    stores, found = judged_stores(sample), stale_reads(sample.recording)
    if not found and not stores:
        raise without_data(sample)
    if not (found and found.reads) and not any(True for system, _ in stores for _ in _gets(system)):
        raise NoValue("no read succeeded after the warm-up" if sample.recording.warm_up_ns else "no read succeeded")
    if not (found and found.is_tested) and not any(judged.writes_read for _, judged in stores):
        raise NoValue("no read began after a write to its key was acknowledged")


def _stale_age_max_ms(sample: Sample) -> float:
    require_judged_reads(sample)
    ages_ns = [finding.read.invoke_ns - (finding.write.return_ns or 0) for finding in stale_gets(sample.recording)]
    if found := stale_reads(sample.recording):
        ages_ns.append(found.age_max_ns)
    return max(ages_ns, default=0) / MS


def _converged_ms(sample: Sample) -> float | None:
    run = sample.recording
    converged_ms = replication.converged_ms(run)
    if converged_ms is None and any(of_kinds(run.events, Held)):
        raise NoValue("replicas still differ at the end of the run")
    return converged_ms


def _rebalancing_ms(sample: Sample) -> float | None:
    spans = replication.rebalancing(sample.recording.events, sample.recording.topology)
    return sum(end_ns - begin_ns for begin_ns, end_ns in spans) / MS or None


@once_per_history
def _rebalancing(run: Recording) -> dict[str, list[tuple[int, int]]]:
    return replication.rebalancing_by_service(run.events, run.topology)


def _p99_rebalancing_ms(sample: Sample) -> float | None:
    """The p99 latency of operations that were open while keys moved in their service, or in one that it calls."""
    run = sample.recording
    spans = _rebalancing(run)
    if not spans:
        return None

    @cache
    def spans_of(service: str) -> Intervals[tuple[int, int]]:
        reached = spans if run.topology.focus else {service} if service in spans else reached_from(run, service)
        return Intervals((span for store in reached for span in spans.get(store, ())), itemgetter(0, 1))

    latencies = sorted_ns(
        operation.return_ns - operation.intended_ns
        for operation in sample.operations
        if operation.return_ns is not None
        and is_answered(operation)
        and spans_of(run.topology.service_of(operation.node)).overlap(operation.intended_ns, operation.return_ns)
    )
    return in_ms(percentile(latencies, 990, at_least=P99_NEEDS))


def _death_suspected_ms(sample: Sample) -> float | None:
    doubts_ns = detections(sample.recording.events).doubts_ns
    return sum(doubts_ns) / len(doubts_ns) / MS if doubts_ns else None


REPLICAS = (
    Metric(
        "siblings_false",
        "count",
        "replaced values that a final read still returns",
        _certain(lambda judged: judged.false_siblings),
        "lower",
        of_final_state=True,
        needs_final_reads=True,
        models=SIBLINGS,
        is_anomaly=True,
    ),
    Metric(
        "resurrected",
        "count",
        "deleted values that a final read shows",
        _certain(lambda judged: judged.resurrected),
        "lower",
        of_final_state=True,
        needs_final_reads=True,
        models=SIBLINGS,
        is_anomaly=True,
    ),
    Metric(
        "false_conflicts",
        "count",
        "gets that return a value together with one that had replaced it",
        _false_conflicts,
        "lower",
        models=SIBLINGS,
        is_anomaly=True,
    ),
    Metric(
        "siblings_max",
        "count",
        "most siblings that one get returned",
        _siblings_max,
        "lower",
        models=SIBLINGS,
    ),
    Metric(
        "stale_age_max_ms",
        "ms",
        "longest time from a write's acknowledgement to the start of a stale read that misses it; 0 if no read is "
        "stale",
        _stale_age_max_ms,
        "lower",
        0.1,
        models=(*MODELS, *SIBLINGS),
    ),
    Metric(
        "clock_entries_mean",
        "count",
        "mean number of (actor, counter) pairs in a key's clock at the end",
        _of_events(replication.clock_entries),
        "lower",
        0.05,
        events=(Held,),
    ),
    Metric(
        "vector_entries_mean",
        "count",
        "like `clock_entries_mean`, but counted for each sibling",
        _of_events(replication.vector_entries),
        "lower",
        0.05,
        events=(Held,),
    ),
    Metric(
        "clock_bytes_mean",
        "bytes",
        "mean size of a key's clock at the end, without values",
        _of_events(replication.clock_bytes),
        "lower",
        0.05,
        events=(Held,),
    ),
    Metric(
        "keys_apart",
        "count",
        "keys whose replicas differ in the end, or that a replica lacks",
        lambda sample: replication.keys_apart(sample.recording.events, sample.recording.topology),
        "lower",
        of_final_state=True,
        events=(Held,),
    ),
    Metric(
        "converged_ms",
        "ms",
        "time from the end of the last write or fault to the last change of a replica",
        _converged_ms,
        "lower",
        0.1,
        more="Only writes to the store count, and faults of its servers that ended before that change; faults of "
        "clocks don't. With several stores it is the longest time. There is no value if replicas differ in the end.",
        of_final_state=True,
        events=(Held,),
    ),
    Metric(
        "hints_kept",
        "count",
        "writes and repairs kept for owners that were down",
        _of_events(replication.hints),
        events=(Hinted,),
    ),
    Metric(
        "handoff_keys",
        "count",
        "copies handed to owners that came back",
        _of_events(replication.handed_off),
        events=(Hinted,),
    ),
    Metric(
        "read_repairs",
        "count",
        "copies sent to replicas that a read found out of date",
        _background("read-repair", "keys"),
        events=(Background,),
    ),
    Metric(
        "anti_entropy_keys",
        "count",
        "copies sent by anti-entropy",
        _background("anti-entropy", "keys"),
        events=(Background,),
    ),
    Metric(
        "anti_entropy_bytes",
        "bytes",
        "bytes that anti-entropy sent, hashes included",
        _background("anti-entropy", "bytes"),
        "lower",
        0.05,
        events=(Background,),
    ),
    Metric(
        "keys_moved",
        "count",
        "copies sent because the ring changed; one that is sent again counts again",
        _background("transfer", "keys"),
        "lower",
        0.05,
        events=(Background,),
    ),
    Metric(
        "bytes_moved",
        "bytes",
        "bytes of the copies sent because the ring changed",
        _background("transfer", "bytes"),
        "lower",
        0.05,
        events=(Background,),
    ),
    Metric(
        "rebalancing_ms",
        "ms",
        "how long keys moved because nodes joined or left: from the first batch of each change to its last",
        _rebalancing_ms,
        "lower",
        0.1,
        events=(Background,),
    ),
    Metric(
        "latency_p99_rebalancing_ms",
        "ms",
        "99th percentile latency of answered operations that were open during rebalancing; needs at least 100 of them",
        _p99_rebalancing_ms,
        "lower",
        0.1,
        labels=("region", "op"),
        events=(Background,),
    ),
    Metric(
        "fullest_server",
        "share",
        "keys of the server with the most keys, as a multiple of the mean",
        lambda sample: _spread(sample, most=True),
        "lower",
        0.05,
        events=(Owned,),
    ),
    Metric(
        "emptiest_server",
        "share",
        "keys of the server with the fewest keys, as a multiple of the mean",
        lambda sample: _spread(sample, most=False),
        "higher",
        0.05,
        events=(Owned,),
    ),
    Metric(
        "death_suspected_mean_ms",
        "ms",
        "mean time from a crash until the first other server suspected the node, if none did so before the crash",
        _death_suspected_ms,
        "lower",
        0.1,
        events=(HealthChanged,),
    ),
    Metric(
        "death_known_max_ms",
        "ms",
        "longest time from a crash until another server declared the node dead; servers that never did, or restarted "
        "before they did, are left out",
        lambda sample: in_ms(max(detections(sample.recording.events).deaths_ns, default=None)),
        "lower",
        0.1,
        events=(HealthChanged,),
    ),
    Metric(
        "deaths_false",
        "count",
        "times that a server declared a running server dead",
        lambda sample: detections(sample.recording.events).false_deaths,
        "lower",
        events=(HealthChanged,),
    ),
    Metric(
        "scan_shards_mean",
        "count",
        "mean number of servers that a scan queried",
        lambda sample: replication.scan_shards(sample.operations),
        "lower",
        0.05,
        functions=("scan",),
    ),
    Metric(
        "keys_moved_share",
        "share",
        "`keys_moved` as a fraction of the keys that existed when the first one moved",
        lambda sample: replication.moved_share(sample.recording.events, sample.recording.topology),
        "lower",
        0.01,
        "absolute",
        events=(Background,),
    ),
)

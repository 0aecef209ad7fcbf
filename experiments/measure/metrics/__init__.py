"""Metrics: the numbers that are computed from the recording of a run, such as latency, availability and recovery time.
Read `sample.py` first: it defines `Metric` and its input, `Sample`. `operations.py` has the most common metrics.
`METRICS` lists all of them and `measure` computes them. To add one, add a row to the file of its topic.

Metrics with labels are also given for each client region and function, and each pair of them, or for each kind of
fault or type of message: `latency_p99_ms[region=eu-west-1,op=write]`, `recovery_max_ms[fault=crash]`,
`bytes_sent[type=AppendEntries]`. With several services, each metric is also given for the requests to each of them, by
clients and by other services: `latency_p99_ms[service=db]`. With several workloads, metrics of operations are also
given for each of them, and those of a service for each of its callers: `availability[region=eu,workload=shoppers]`,
`latency_p99_ms[workload=web,service=db]`. Where a system has many groups, the metrics of leaders and logs are given for
each: `elections[group=7]`. A metric without data is None. So is one whose assumptions don't hold in the run;
`measure_with_reasons` says why. `phases.py` has the labels `phase`, `before`, `during` and `after`.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import product
from math import isfinite
from typing import TYPE_CHECKING

import msgspec

from splitbrain.actors.history import CallBegan, Operation
from splitbrain.cluster.journal import MessageSent
from splitbrain.experiments.measure.checkers.final_reads import settled
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.all_requests import percentiles_of_all
from splitbrain.experiments.measure.metrics.caches import CACHES
from splitbrain.experiments.measure.metrics.clocks import CLOCKS
from splitbrain.experiments.measure.metrics.distributed import DISTRIBUTED
from splitbrain.experiments.measure.metrics.event_stores import EVENT_STORES
from splitbrain.experiments.measure.metrics.faults import FAULTS
from splitbrain.experiments.measure.metrics.final_reads import FINAL_READS, OF_WRITERS, losses_by_users
from splitbrain.experiments.measure.metrics.hot_keys import HOT_KEYS
from splitbrain.experiments.measure.metrics.leaders import LEADERS
from splitbrain.experiments.measure.metrics.logs import LOGS
from splitbrain.experiments.measure.metrics.messages import MESSAGES, lags
from splitbrain.experiments.measure.metrics.operations import IN_PHASES, OPERATIONS
from splitbrain.experiments.measure.metrics.own import name_errors, own_metric, own_outcomes
from splitbrain.experiments.measure.metrics.phases import Phase, phases_in
from splitbrain.experiments.measure.metrics.programs import PROGRAMS
from splitbrain.experiments.measure.metrics.recovery import Recovery, recoveries
from splitbrain.experiments.measure.metrics.regions import REGIONS
from splitbrain.experiments.measure.metrics.replicas import REPLICAS
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Outcome, Sample
from splitbrain.experiments.measure.metrics.services import SERVICES
from splitbrain.experiments.measure.metrics.shared_counts import SharedCounts, after_warm_up
from splitbrain.experiments.measure.metrics.staleness import STALENESS, curves
from splitbrain.experiments.measure.metrics.standbys import STANDBYS
from splitbrain.experiments.measure.metrics.storage import STORAGE
from splitbrain.experiments.measure.metrics.traffic import TRAFFIC
from splitbrain.experiments.measure.metrics.transactions import TRANSACTIONS
from splitbrain.experiments.measure.metrics.users import (
    AVAILABILITY,
    DOWNTIME,
    IS_BOUND,
    LONGEST_OUTAGE,
    NO_ANSWERS,
    OF_USERS,
    OUTAGE_IS_BOUND,
    REFUSED_SHARE,
    SLOWEST_DELIVERY,
    STALE,
    by_users,
    totals_of,
)
from splitbrain.experiments.measure.recording import Observed, Recording
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.in_groups import by_group
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.service_counts import together
from splitbrain.experiments.measure.recording.services import by_service, by_workload

if TYPE_CHECKING:  # it imports numpy
    from splitbrain.experiments.measure.users.totals import Totals

__all__ = [
    "CONSISTENCY_METRICS",
    "KEY_METRICS",
    "METRICS",
    "SERVICE",
    "Metric",
    "Recovery",
    "Sample",
    "after_warm_up",
    "measure",
    "measure_with_reasons",
    "metric_definition",
    "own_among",
    "recoveries",
]

METRICS: dict[str, Metric] = {
    row.name: row
    for row in (
        *(*OPERATIONS, AVAILABILITY, *OF_USERS, *FAULTS, *LEADERS, *LOGS, *TRAFFIC, *SERVICES),
        *(*FINAL_READS, *REPLICAS, *STALENESS, *CACHES),
        *(*TRANSACTIONS, *DISTRIBUTED, *MESSAGES, SLOWEST_DELIVERY, *REGIONS, *HOT_KEYS, *CLOCKS),
        *(*STANDBYS, *STORAGE, *EVENT_STORES, *PROGRAMS),
    )
}

SERVICE = "service"
"""The label that names the service, in a run with several."""

COMMITS = "commits"

CONSISTENCY_METRICS = ("stale_reads_share", "stale_age_max_ms", "writes_lost")
KEY_METRICS = (
    "availability",
    "uptime",
    "longest_outage_ms",
    "throughput_ops_s",
    "latency_p50_ms",
    "latency_p99_ms",
    *CONSISTENCY_METRICS,
    "recovery_max_ms",
    "leaderless_ms",
    "elections",
)
"""The metrics that are shown first, if a run has them."""


def metric_definition(name: str) -> Metric:
    """The definition of a metric, whose name may have labels. One that is not built in is the user's own."""
    name = MetricName.parse(name).metric
    return METRICS.get(name) or own_metric(name)


def own_among(names: Iterable[str]) -> list[str]:
    """The user's own metrics among those of some runs, each once."""
    return [name for name in dict.fromkeys(names) if not MetricName.parse(name).labels and name not in METRICS]


def measure(recording: Recording, views: Mapping[str, Recording] | None = None) -> dict[str, float | None]:
    """Every metric of METRICS by name, then the labelled forms and the user's own; None where there is no data.

    Args:
        views: what `by_service` gives for this recording, if the caller has it already.
    """
    return measure_with_reasons(recording, views)[0]


def storable(measured: Mapping[str, float | None]) -> dict[str, float]:
    """The metrics that a summary keeps: those with a finite value."""
    return {name: value for name, value in measured.items() if value is not None and isfinite(value)}


def measure_with_reasons(
    recording: Recording, views: Mapping[str, Recording] | None = None
) -> tuple[dict[str, float | None], dict[str, str]]:
    """The result of `measure`, and the reason for each metric whose assumptions don't hold in the run."""
    if recording.final is None:
        outcomes = _outcomes(recording, totals_of(recording), views)
    else:
        of_final_state = _of_final_state(settled(recording))
        outcomes = _outcomes(before_final_wait(recording), totals_of(recording), None, skipped=of_final_state)
        outcomes |= of_final_state
    own = own_outcomes(recording)
    outcomes |= {name: outcome for name, outcome in own.items() if name not in METRICS}
    outcomes |= name_errors(own, METRICS)
    values = {name: None if isinstance(outcome, NoValue) else outcome for name, outcome in outcomes.items()}
    return values, {name: str(outcome) for name, outcome in outcomes.items() if isinstance(outcome, NoValue)}


def _of_final_state(recording: Recording) -> dict[str, Outcome]:
    """The metrics that include the final phase, for the whole run and for each service."""
    views = {f"[{SERVICE}={name}]": settled(view) for name, view in by_service(recording).items()}
    samples = {label: Sample(view, after_warm_up(view)) for label, view in {"": recording, **views}.items()}
    outcomes = {
        metric.name + label: metric.outcome(sample)
        for label, sample in samples.items()
        for metric in METRICS.values()
        if metric.of_final_state and not (label and metric.of_run)
    }
    for sample in samples.values():
        outcomes |= losses_by_users(sample.recording)
    return outcomes


def _outcomes(
    recording: Recording, totals: Totals, views: Mapping[str, Recording] | None, *, skipped: Collection[str] = ()
) -> dict[str, Outcome]:
    """All built-in metrics with their labels. Those of the whole run that are `skipped` are None."""
    phases = phases_in(recording)
    views = by_service(recording) if views is None else views
    if views:
        counts = together(view.counts for view in views.values() if view.counts)
        recording = msgspec.structs.replace(recording, counts=counts)
    whole = _whole(recording, totals, phases.values())
    counted, shared = whole.operations, whole.shared
    outcomes = {name: None if name in skipped else metric.outcome(whole) for name, metric in METRICS.items()}
    outcomes |= _by_labels(whole, phases) | by_users(recording, totals, _with_values(outcomes))
    for kind, messages in sorted(_by_type(recording.messages).items()):
        outcomes |= _labelled(Sample(recording, counted, messages=messages, shared=shared), f"type={kind}")
    for fault in sorted({fault.fault for fault in recording.faults}):
        of_kind = Sample(recording, counted, fault=fault, recovered=whole.recoveries, shared=shared)
        outcomes |= _labelled(of_kind, f"fault={fault}")
    outcomes |= curves(recording) | lags(recording)
    workloads = by_workload(recording)
    if len(workloads) > 1:
        for workload, view in workloads.items():
            outcomes |= _by_labels(_whole(view, totals, phases.values(), workload=workload), phases)
    outcomes |= _of_groups(recording)
    for name, view in views.items():
        outcomes |= _of_service(view, f"{SERVICE}={name}")
    return outcomes | _of_all_logs(outcomes, views, recording.traffic.sent)


def _whole(run: Recording, totals: Totals, phases: Iterable[Phase] = (), *, workload: str | None = None) -> Sample:
    """The sample of all measured operations in a recording, or in the view of one workload or service."""
    unsent = [operation for operation in run.abandoned if operation.intended_ns >= run.warm_up_ns]
    shared = SharedCounts(run, list(phases))
    return Sample(run, after_warm_up(run), unsent, workload=workload, shared=shared, totals=totals)


def _with_values(outcomes: Mapping[str, Outcome], label: str = "") -> list[Metric]:
    """The metrics of users that are measured with labels. Many runs can't show whether their reads were stale."""
    has_stale_share = isinstance(outcomes[STALE.name + label], float)
    return [metric for metric in OF_USERS if metric is not STALE or has_stale_share]


def _by_labels(whole: Sample, phases: Mapping[str, Phase]) -> dict[str, Outcome]:
    """The metrics of operations by client region, by function and by both: for the measured time, and each phase."""
    outcomes: dict[str, Outcome] = {}
    parts = list(product((*_client_regions(whole.recording), None), (None, *whole.of_all.functions())))
    for phase, spans in (("", None), *phases.items()):
        for region, function in parts:
            labels = {"region": region, "op": function, "workload": whole.workload}
            label = ",".join([*(f"{name}={value}" for name, value in labels.items() if value is not None), phase])
            outcomes |= _labelled(_part_of(whole, region, function, spans), label.strip(","))
    return outcomes


def _part_of(whole: Sample, region: str | None, function: str | None, phase: Phase | None = None) -> Sample:
    """The operations from the clients of a region, of a function, or of both. A phase has only their counts."""
    recording = whole.recording
    unsent = whole.of_all.unsent_in(region, function, phase)
    operations = () if phase else _select_operations(recording, whole.operations, region, function)
    return replace(whole, operations=operations, unsent=unsent, region=region, function=function, phase=phase)


def _of_all_logs(outcomes: Mapping[str, Outcome], services: Collection[str], messages: int) -> dict[str, Outcome]:
    """The metrics of logs, summed over the services, since each service's log is indexed separately."""
    totals: dict[str, Outcome] = {}
    for name in (COMMITS, *(metric.name for metric in LOGS)):
        parts = [outcomes[f"{name}[{SERVICE}={service}]"] for service in services]
        totals[name] = _sum(parts) if any(part is not None for part in parts) else outcomes[name]
    if isinstance(commits := totals[COMMITS], int) and commits:
        totals["messages_per_commit"] = messages / commits
    return totals


def _sum(parts: Iterable[Outcome]) -> Outcome:
    """The sum of the parts that have data, or the first `NoValue` among them."""
    total: float = 0
    for part in parts:
        if isinstance(part, NoValue):
            return part
        total += part or 0
    return total


def _of_groups(recording: Recording, label: str = "") -> dict[str, Outcome]:
    """The metrics of leaders and logs for each consensus group, and the totals of the log metrics."""
    samples = {group: Sample(view, ()) for group, view in by_group(recording).items()}
    outcomes = {
        f"{metric.name}[group={group}{label}]": metric.outcome(sample)
        for group, sample in samples.items()
        for metric in (*LEADERS, *LOGS)
    }
    total_label = f"[{label.removeprefix(',')}]" if label else ""
    if samples:
        for metric in LOGS:
            outcomes[metric.name + total_label] = _sum(
                outcomes[f"{metric.name}[group={group}{label}]"] for group in samples
            )
        outcomes[COMMITS + total_label] = sum(sample.reach or 0 for sample in samples.values()) or None
    return outcomes


def _of_service(view: Recording, label: str) -> dict[str, Outcome]:
    """Every metric for one service's view of a recording; metrics of operations also by function."""
    totals = totals_of(view)
    whole = _whole(view, totals)
    outcomes = {f"{name}[{label}]": metric.outcome(whole) for name, metric in METRICS.items() if not metric.of_run}
    of_functions = _labelled(whole, "", label)
    for function in whole.of_all.functions():
        of_functions |= _labelled(_part_of(whole, None, function), f"op={function}", label)
    outcomes |= of_functions
    if _lacks_calls(view):
        of_calls = (*OPERATIONS, AVAILABILITY, LONGEST_OUTAGE, NO_ANSWERS, REFUSED_SHARE, DOWNTIME, *FAULTS)
        names = [f"{metric.name}[{label}]" for metric in of_calls if not metric.of_run]
        outcomes |= dict.fromkeys([*names, *of_functions], NoValue("record: history does not keep calls by services"))
        outcomes |= {f"{metric.name}[{label}]": None for metric in (IS_BOUND, OUTAGE_IS_BOUND)}
    else:
        outcomes |= by_users(view, totals, _with_values(outcomes, f"[{label}]"))
    for workload, of_workload in by_workload(view).items():
        outcomes |= _labelled(_whole(of_workload, totals, workload=workload), f"workload={workload}", label)
    return outcomes | _of_groups(view, f",{label}")


def _lacks_calls(view: Recording) -> bool:
    """Whether other services call this one, and their calls are not recorded."""
    is_called = not view.history or any(view.topology.focus in service.calls for service in view.known_of.values())
    return is_called and CallBegan in view.unrecorded


def _labelled(sample: Sample, label: str, service: str = "") -> dict[str, Outcome]:
    """The metrics that support every label in `label`, a text such as `region=eu-west-1,op=write`, except `OF_USERS`.

    Args:
        service: the label of a service; it is added to every metric.
    """
    given = {part.partition("=")[0] for part in label.split(",")}
    labels = ",".join(filter(None, (label, service)))
    outcomes = {f"{metric.name}[{labels}]": metric.outcome(sample) for metric in _with_labels(given)}
    if not label or given.issubset(IN_PHASES):
        outcomes |= percentiles_of_all(sample, labels)
    return outcomes


def _with_labels(labels: set[str]) -> list[Metric]:
    matching = (metric for metric in METRICS.values() if metric.labels and labels.issubset(metric.labels))
    return [metric for metric in matching if metric not in OF_USERS and metric not in OF_WRITERS]


def _by_type(messages: Sequence[Observed]) -> dict[str, list[Observed]]:
    by_type: dict[str, list[Observed]] = defaultdict(list)
    for observed in messages:
        assert isinstance(observed.event, MessageSent)
        by_type[observed.event.kind].append(observed)
    return by_type


def _select_operations(
    recording: Recording, operations: Sequence[Operation], region: str | None, function: str | None
) -> Sequence[Operation]:
    """The operations from clients of a region, of a function, or of both."""
    if isinstance(operations, LongHistory):
        conditions = {"region = ?": region, "function = ?": function}
        given = {condition: name for condition, name in conditions.items() if name is not None}
        return operations.only(" AND ".join(given), *given.values()) if given else operations
    if function is not None:
        operations = [operation for operation in operations if operation.function == function]
    if region is not None:
        regions = recording.topology.regions
        operations = [operation for operation in operations if regions[operation.node] == region]
    return operations


def _client_regions(recording: Recording) -> list[str]:
    return sorted({recording.topology.regions[client] for client in recording.topology.clients})

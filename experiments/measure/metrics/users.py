"""The metrics of what users got, such as availability, outages and stale reads. Screens show them for whole runs.

Each takes the labels `region`, `op` and `workload` in any combination, and one phase.
"""

from collections.abc import Iterator
from itertools import product
from typing import TYPE_CHECKING

from splitbrain.experiments.measure.checkers.checker import SIBLINGS
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import READS
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.missed_writes import MODELS
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.metrics.operations import IN_PHASES, scheduled
from splitbrain.experiments.measure.metrics.phases import measured_phases
from splitbrain.experiments.measure.metrics.replicas import require_judged_reads
from splitbrain.experiments.measure.metrics.sample import MS, Metric, Outcome, Sample
from splitbrain.experiments.measure.metrics.user_table import table_of, with_deliveries
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.span import Span, measured
from splitbrain.experiments.measure.users.constants import DELIVERY, SENDS

if TYPE_CHECKING:  # they import numpy
    from splitbrain.experiments.measure.users.requests import Group, Groups, Requests
    from splitbrain.experiments.measure.users.totals import Selection, Totals


@once_per_history
def totals_of(run: Recording) -> Totals:
    """What a run's users got. `run` has its final phase, if there was one."""
    from splitbrain.experiments.measure.users.totals import Totals  # lazy: it imports numpy

    table = table_of(before_final_wait(run))
    return Totals(table, with_deliveries(table, run))


def by_users(run: Recording, totals: Totals, metrics: list[Metric]) -> dict[str, Outcome]:
    """Some of `OF_USERS` for each combination of labels that has users. A service's view has no phases."""
    service = run.topology.focus if run.whole else None
    phases = [((label,), spans) for label, spans in measured_phases(run).items() if not service]
    outcomes = {}
    for region, workload, function in _selections(totals, is_of_service=service is not None):
        _, labels = MetricName("").with_labels(region=region, op=function, workload=workload, service=service)
        for phase, spans in [((), None), *phases]:
            sample = Sample(run, (), region=region, function=function, workload=workload, phase=spans, totals=totals)
            for metric in metrics:
                outcomes[str(MetricName(metric.name, labels + phase))] = metric.outcome(sample)
    return outcomes


def _selections(totals: Totals, *, is_of_service: bool) -> Iterator[tuple[str | None, ...]]:
    """The label `workload` is for a run with several workloads, and for the callers of a service."""
    by_workload = is_of_service or len({group.workload for group in totals.groups}) > 1
    selections: list[tuple[str | None, ...]] = []
    for region, workload, function in totals.groups:
        selections += product((None, region), (None, workload if by_workload else None), (None, function or None))
    return iter(dict.fromkeys(selections))


def _totals(sample: Sample) -> Totals:
    if sample.totals is None:
        sample.totals = totals_of(sample.recording)
    return sample.totals


def _users(sample: Sample) -> Selection:
    from splitbrain.experiments.measure.users.totals import Selection  # lazy: it imports numpy

    return Selection(sample.region, sample.workload, sample.function)


def with_omitted_requests(sample: Sample) -> Requests | None:
    """A sample's requests, and those that its closed loops omitted while they waited; None if they omitted none."""
    run = sample.recording.whole or sample.recording
    return _totals(sample).with_omitted(_users(sample), sample.spans) if run.closed_loops else None


def _availability(sample: Sample) -> float | None:
    """A closed loop sends nothing while it waits, so the share of its requests would hide an outage."""
    totals, users = _totals(sample), _users(sample)
    groups = totals.table.groups(*users)
    of_open_loops = [group for group in groups if group.workload not in totals.table.closed_loops]
    if len(of_open_loops) == len(groups):
        due = scheduled(sample)
        return sample.counted.answered / due if due else None
    counts = totals.counts(of_open_loops, sample.spans)
    shares = [totals.time_served(clients, sample.spans) for clients in totals.with_same_clients(users, sample.spans)]
    shares.append(counts.answered / counts.due if counts.due else None)
    return min((share for share in shares if share is not None), default=None)


def _refused_share(sample: Sample) -> float | None:
    totals = _totals(sample)
    counts = totals.counts(totals.table.groups(*_users(sample)), sample.spans)
    return counts.refused / counts.due if counts.due else None


def _stale_reads_share(sample: Sample) -> float | None:
    totals, users = _totals(sample), _users(sample)
    if sample.phase is None and not any(users):  # with labels, it is measured only if it has a value without any
        require_judged_reads(sample)
    counts = totals.counts(groups_of_reads(sample.recording, totals.table.groups(*users)), sample.spans)
    return counts.stale / counts.ok if counts.ok else None


def groups_of_reads(run: Recording, groups: Groups) -> Groups:
    """Those of some groups whose reads `stale_reads_share` counts."""
    reading = (group for group in groups if group.function in READS)
    return tuple(group for group in reading if run.models.get(group.workload) in STALE.models)


def _outages(sample: Sample) -> list[list[Span]]:
    return _totals(sample).outages(_users(sample), sample.spans)


def _longest_outage_ms(sample: Sample) -> float | None:
    by_group = [max((outage.length_ns for outage in outages), default=0) / MS for outages in _outages(sample)]
    return max(by_group, default=None)


def _no_answers_ms(sample: Sample) -> float | None:
    by_group = [sum(outage.length_ns for outage in outages) / MS for outages in _outages(sample)]
    return max(by_group, default=None)


def _outage_is_bound(sample: Sample) -> int | None:
    end_ns = measured(sample.recording).end_ns
    return 1 if any(outage.end_ns >= end_ns for outages in _outages(sample) for outage in outages) else None


def _delivery_max_ms(sample: Sample) -> float | None:
    wait_ns = _totals(sample).longest_wait_ns(_users(sample)._replace(function=DELIVERY), sample.spans)
    return None if wait_ns is None else wait_ns / MS


def _groups_of_downtime(sample: Sample) -> list[Group]:
    """The clients of a closed loop may have spent a function's outage waiting for another function."""
    table, users = _totals(sample).table, _users(sample)
    groups = list(table.groups(*users))
    if users.function and table.closed_loops and any(_outages(sample)):
        of_same_clients = table.groups(users.region, users.workload)
        groups += [group for group in of_same_clients if group.workload in table.closed_loops]
    return groups


def _downtime_ms(sample: Sample) -> float | None:
    return _totals(sample).table.downtime_ms(_groups_of_downtime(sample), *sample.spans)


def _downtime_is_bound(sample: Sample) -> int | None:
    return 1 if _totals(sample).table.is_lower_bound(_groups_of_downtime(sample), sample.spans[-1]) else None


AVAILABILITY = Metric(
    "availability",
    "share",
    "fraction of the scheduled operations that got a valid response before the client gave up. Clients without a "
    "`rate` send nothing while they wait, so for them it is the fraction of the time in which requests were answered "
    "on time, as in `downtime_ms`. With workloads of both kinds, it is the lower of the two",
    _availability,
    "higher",
    0.005,
    "absolute",
    labels=IN_PHASES,
    more="A fault that lasts to the end of the run is healed then. A response after that heal counts only if it took "
    "at most twice as long as the slowest recent one to the same client node and function; recent means "
    "scheduled since the last injection or in the last second. If one function of a closed loop had an outage, "
    "its availability is at most that of all functions, since its clients may have been waiting for another one.",
)
LONGEST_OUTAGE = Metric(
    "longest_outage_ms",
    "ms",
    "longest time in which a client group got no response although requests were waiting. A client group is a region, "
    "a workload and a function",
    _longest_outage_ms,
    "lower",
    0.1,
    labels=IN_PHASES,
    more="An outage lasts at least 100 ms and delays at least five requests; two are enough if it lasts a second, or "
    "affects a whole workload. Slow responses and random failures are not outages. Messages that wait for their "
    "consumer count too, as the function `delivery`.",
)
NO_ANSWERS = Metric(
    "no_answers_ms",
    "ms",
    "total length of the outages, for the client group with the largest total; see `longest_outage_ms`",
    _no_answers_ms,
    "lower",
    0.1,
    labels=IN_PHASES,
)
OUTAGE_IS_BOUND = Metric(
    "outage_is_bound",
    "count",
    "1 if `longest_outage_ms` and `no_answers_ms` are lower bounds, because an outage lasted to the end; otherwise no "
    "value",
    _outage_is_bound,
    labels=IN_PHASES,
)
SLOWEST_DELIVERY = Metric(
    "delivery_max_ms",
    "ms",
    "longest time that an acknowledged message took to reach a consumer that calls `take`, of those that arrived",
    _delivery_max_ms,
    "lower",
    0.1,
    models=tuple(SENDS),
)
REFUSED_SHARE = Metric(
    "refused_share",
    "share",
    "fraction of the scheduled operations that got a service's own refusal as their response",
    _refused_share,
    "lower",
    0.005,
    "absolute",
    labels=IN_PHASES,
)
STALE = Metric(
    "stale_reads_share",
    "share",
    "fraction of the successful reads that miss a write acknowledged before they began. A read misses a write if it "
    "returns a value whose write had ended before that one began, or a set, list or siblings with neither its value "
    "nor one that replaced it. If a store keeps only the last write, a read that returns that write misses nothing",
    _stale_reads_share,
    "lower",
    0.001,
    "absolute",
    labels=IN_PHASES,
    models=(*MODELS, *SIBLINGS),
)
DOWNTIME = Metric(
    "downtime_ms",
    "ms",
    "fraction of the requests that were not answered on time, multiplied by the time, for the worst client group. A "
    "request is on time if its response takes at most `late_margin` longer than the group's median at the start of "
    "the run",
    _downtime_ms,
    "lower",
    0.1,
    labels=IN_PHASES,
    more="That median is taken from the responses before the first fault and the second of any `phases`. Without such "
    "responses after the warm-up, it comes from the warm-up, then from other regions, then from the whole run. With a "
    "rate, each request represents the time nearest to it, but at most 1 s, or five median gaps, on each side of a "
    "series of failures. In a closed loop, each client's waiting time counts. Calls by services have a margin of 1s. A "
    "request that is open when the run is interrupted or its caller crashes is on time, unless it is already late. "
    "Groups of one workload are measured together unless a G-test separates them. The value is a lower bound unless "
    "the run shows a recovery, such as a second of responses on time. This metric's threshold is relative; a "
    "comparison of client groups uses a threshold of 0.1 s instead.",
)
IS_BOUND = Metric(
    "downtime_is_bound",
    "count",
    "1 if `downtime_ms` is a lower bound, because some clients had not recovered by the end; otherwise no value",
    _downtime_is_bound,
    labels=IN_PHASES,
)
OF_USERS = (LONGEST_OUTAGE, NO_ANSWERS, OUTAGE_IS_BOUND, REFUSED_SHARE, STALE, DOWNTIME, IS_BOUND)
"""The metrics that need only the table of users. `AVAILABILITY` also counts the history, which is exact in any run."""

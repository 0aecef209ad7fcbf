"""Groups of users: the clients of a region that call a function, in one phase: the steady state, or a fault."""

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.words import listed
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.phases import STEADY, phase_of

LATENCIES = ("latency_p50_ms", "latency_p99_ms")
OUTAGE = "longest_outage_ms"
OF_CLOSED_LOOPS = ("uptime", "throughput_ops_s", OUTAGE)  # a client that waits sends nothing, so shares hide outages
PLAIN_FUNCTIONS = {"read", "write", "add", "append", "transfer"}  # their plural is a noun

Phase = tuple[str, str]  # as a metric's label and its value: ("during", "crash"), or STEADY


class PhaseUsers(NamedTuple):
    """A group of users. None stands for all regions, all functions, or the whole run."""

    region: str | None
    function: str | None
    phase: Phase | None

    @property
    def in_fault(self) -> bool:
        return self.phase not in (None, STEADY)

    def metric(self, name: str) -> str:
        """The full name of a metric of this group."""
        labels = {"region": self.region, "op": self.function}
        if self.phase:
            label, value = self.phase
            labels[label] = value
        return str(MetricName(name).with_labels(**labels))

    @property
    def larger_groups(self) -> set["PhaseUsers"]:
        """The larger groups that this one is a part of, in the same phase."""
        return {self._replace(region=None), self._replace(function=None), PhaseUsers(None, None, self.phase)} - {self}

    def __str__(self) -> str:
        """The group in words, such as `writes from eu-west-1 during crash`."""
        who = users_text(self.region or "", [self.function] if self.function else [])
        return f"{who} in steady state" if self.phase == STEADY else " ".join((who, *(self.phase or ())))


def users_text(regions: str, functions: Sequence[str]) -> str:
    """Such as `all users`, `users in eu-west-1` or `reads from eu-west-1`. An empty argument means all."""
    if not functions:
        return f"users in {regions}" if regions else "all users"
    if set(functions) <= PLAIN_FUNCTIONS:
        calls = listed([f"{function}s" for function in functions])
    else:
        calls = f"{listed(functions)} operations"
    return f"{calls} from {regions}" if regions else calls


class GroupMetric(NamedTuple):
    """The full name of a metric, taken apart."""

    metric: str  # without labels
    users: PhaseUsers


def group_metric_of(name: str) -> GroupMetric | None:
    """A metric's bare name and its group; None if it has a label of another kind, such as a service."""
    if parts := phase_of(name):
        return GroupMetric(parts.metric, PhaseUsers(parts.region, parts.function, (parts.phase, parts.fault)))
    metric, pairs = MetricName.parse(name)
    labels = dict(pairs)
    users = PhaseUsers(labels.pop("region", None), labels.pop("op", None), None)
    return None if labels else GroupMetric(metric, users)


def judged_phases(phases: Iterable[Phase | None]) -> list[Phase | None]:
    """The steady state, which without faults is the whole run, then `during` each fault, or `after` a momentary one."""
    distinct = dict.fromkeys(phase for phase in phases if phase)
    judged: list[Phase | None] = [STEADY if STEADY in distinct else None]
    for label, fault in distinct:
        judged_label = "during" if ("during", fault) in distinct else "after"
        if label == judged_label:
            judged.append((label, fault))
    return judged


def judged_group_metrics(names: Iterable[str], *, is_closed_loop: bool) -> dict[str, PhaseUsers]:
    """The metrics that groups of users are judged by, among those that both sides have.

    Args:
        is_closed_loop: whether some clients form a closed loop.
    """
    parsed = {}
    for name in names:
        if MetricName.parse(name).labels and (group_metric := group_metric_of(name)):
            parsed[name] = group_metric
    groups = {users for _, users in parsed.values()}
    phases = set(judged_phases(users.phase for users in groups))
    has_regions = len({users.region for users in groups} - {None}) > 1
    has_functions = len({users.function for users in groups} - {None}) > 1
    phases_with_functions = {users.phase for users in groups if users.function and has_functions}
    judged = {}
    for name, (metric, users) in parsed.items():
        if (users.region and not has_regions) or (users.function and not has_functions):
            continue  # the same operations as without that label
        if metric in LATENCIES and users.function is None and users.phase in phases_with_functions:
            continue  # a percentile of reads and writes together moves with their mix
        if metric in _judged_metrics_of(users, phases, is_closed_loop=is_closed_loop):
            judged[name] = users
    return judged


def _judged_metrics_of(users: PhaseUsers, phases: Collection[Phase | None], *, is_closed_loop: bool) -> tuple[str, ...]:
    """A region's longest outage is judged over the whole run too, because it may outlast its fault."""
    outage = (OUTAGE,) if users.phase is None and users.function is None else ()
    if users.phase not in phases:
        return outage
    if not is_closed_loop:
        return ("availability", *LATENCIES, *outage)
    return OF_CLOSED_LOOPS if users.in_fault else (*OF_CLOSED_LOOPS, *LATENCIES)

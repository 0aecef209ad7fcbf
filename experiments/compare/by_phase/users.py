"""Groups of users: the clients of a region that call a function, in one phase: the steady state, or a fault.

The metrics that a group is judged by depend on its phase, and on whether some clients form a *closed loop*: they wait
for each answer before they send again.

    phase                       open loop                 closed loop
    steady state                availability, latencies   uptime, throughput, longest outage, latencies
    a fault                     availability, latencies   uptime, throughput, longest outage
    whole run, without faults   as the steady state       as the steady state
    whole run, with faults      none                      none

Besides, a region is always judged by its longest outage over the whole run, because that may outlast its fault.
"""

from collections.abc import Collection, Iterable, Sequence
from typing import Final, NamedTuple

from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.phases import STEADY, phase_of
from splitbrain.experiments.text.lists import listed

LATENCIES = ("latency_p50_ms", "latency_p99_ms")
OUTAGE = "longest_outage_ms"
OF_CLOSED_LOOPS = ("uptime", "throughput_ops_s", OUTAGE)  # a client that waits sends nothing, so shares hide outages
PLAIN_FUNCTIONS = {"read", "write", "add", "append", "transfer"}  # their plural is a noun

Phase = tuple[str, str]  # as a metric's label and its value: ("during", "crash"), or STEADY

# A group has None for a label that its metrics lack. These names say what that means for each label.
ALL_REGIONS: Final = None
ALL_FUNCTIONS: Final = None
WHOLE_RUN: Final = None


class PhaseUsers(NamedTuple):
    """A group of users."""

    region: str | None  # or ALL_REGIONS
    function: str | None  # or ALL_FUNCTIONS
    phase: Phase | None  # or WHOLE_RUN

    @property
    def in_fault(self) -> bool:
        return self.phase not in (WHOLE_RUN, STEADY)

    def metric(self, name: str) -> str:
        """The full name of a metric of this group."""
        labels = {"region": self.region, "op": self.function}
        if self.phase:
            label, value = self.phase
            labels[label] = value
        return str(MetricName(name).with_labels(**labels))

    @property
    def larger_groups(self) -> set[PhaseUsers]:
        """The larger groups that this one is a part of, in the same phase."""
        all_users = PhaseUsers(ALL_REGIONS, ALL_FUNCTIONS, self.phase)
        return {self._replace(region=ALL_REGIONS), self._replace(function=ALL_FUNCTIONS), all_users} - {self}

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
    users = PhaseUsers(labels.pop("region", ALL_REGIONS), labels.pop("op", ALL_FUNCTIONS), WHOLE_RUN)
    return None if labels else GroupMetric(metric, users)


def judged_phases(phases: Iterable[Phase | None]) -> list[Phase | None]:
    """The steady state, then `during` each fault, or `after` a momentary one.

    Runs without faults have no metrics of the steady state, so the whole run takes its place.
    """
    distinct = dict.fromkeys(phase for phase in phases if phase)
    judged: list[Phase | None] = [STEADY if STEADY in distinct else WHOLE_RUN]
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
    has_several_regions = len({users.region for users in groups} - {ALL_REGIONS}) > 1
    has_several_functions = len({users.function for users in groups} - {ALL_FUNCTIONS}) > 1
    phases_with_functions = {users.phase for users in groups if users.function and has_several_functions}
    judged = {}
    for name, (metric, users) in parsed.items():
        # If eu is the only region, its users are all users, and are judged as those. The same holds for a function.
        repeats_all_regions = users.region and not has_several_regions
        repeats_all_functions = users.function and not has_several_functions
        # A percentile of reads and writes together moves with their mix, so only that of each function is judged.
        mixes_functions = users.function is ALL_FUNCTIONS and users.phase in phases_with_functions
        is_mixed_latency = metric in LATENCIES and mixes_functions
        if repeats_all_regions or repeats_all_functions or is_mixed_latency:
            continue
        if metric in _judged_metrics_of(users, phases, is_closed_loop=is_closed_loop):
            judged[name] = users
    return judged


def _judged_metrics_of(users: PhaseUsers, phases: Collection[Phase | None], *, is_closed_loop: bool) -> tuple[str, ...]:
    """One entry of the table at the top of this file. `phases` are the judged ones."""
    outage = (OUTAGE,) if users.phase is WHOLE_RUN and users.function is ALL_FUNCTIONS else ()
    if users.phase not in phases:
        return outage
    if not is_closed_loop:
        return ("availability", *LATENCIES, *outage)
    return OF_CLOSED_LOOPS if users.in_fault else (*OF_CLOSED_LOOPS, *LATENCIES)

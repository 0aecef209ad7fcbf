"""Limits on combinations of a file's values, which bound a run's memory and its total work.

A single number's limit is declared at its field (`Most`), or else is the default for its type (`quantities`).
Each limit here is about where a simulated run needs more than 24 GB, or many hours; the comments give the measured
cost per unit. A setting that has no effect in a file (`setting_needs`) costs nothing, and is not limited here.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.service import Service
from splitbrain.actors.settings import MS, SECOND, Settings, file_key
from splitbrain.actors.workload import MAX_FINAL_READS as MAX_FINAL_READS
from splitbrain.actors.workload import Workload
from splitbrain.chaos.fault_groups import FAULT_PERIODS as FAULT_PERIODS
from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.cluster.models.distributions import median_ns
from splitbrain.experiments.define.spec.fields import settings_model
from splitbrain.experiments.define.spec.file_model import fields_of
from splitbrain.experiments.define.spec.final_phase import final_of
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.idle_settings import is_idle
from splitbrain.experiments.define.spec.kinds import Mistake
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import (
    ChosenSystem,
    all_regions,
    chosen,
    fault_of_step,
    model_of,
    placed,
    profile_in,
    settings_within,
    system_of,
    systems_of,
    workloads_of,
)
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.text.plurals import counted

MAX_ALL_CLIENTS = 50_000_000  # of all workloads; 500 B
MAX_OPERATIONS = 10_000_000_000  # implied by a workload's rate; 5 us or more
MAX_ROUNDS = 1_000_000_000  # of a period, on all servers of a service or all clients of a closed loop; 10 to 50 us
MAX_FAULT_ROUNDS = 500_000_000  # of a fault's period; 35 to 90 us
MIN_LINK_BYTES_S = 1e-6  # of the fault `bandwidth`; below it a message of 10 kB takes more than 2^63 ns


class Scale(NamedTuple):
    """The size of a service and the length of a run."""

    servers: int
    length_ns: int  # 0 if the work need not grow with it: the run may stop early, or is in real time


class Product(NamedTuple):
    """A product of settings that a system's memory or work grows with, and its limit."""

    key: str  # the setting that an error is reported at; "": the number of servers
    text: str
    most: int
    value: Callable[[Any, Scale], int]


def _merkle_trees(settings: Any, scale: Scale) -> int:
    """The number of Dynamo's Merkle trees: one per replica of a partition; 0 if the run is too short to build all."""
    replicas, rounds = min(settings.replicas, scale.servers), scale.length_ns // settings.anti_entropy_every_ns
    is_compared = settings.anti_entropy != "none" and replicas > 1 and rounds * replicas >= scale.servers
    return int(settings._resolved_for(range(scale.servers)).partitions * replicas) if is_compared else 0


# fmt: off
PRODUCTS: Mapping[str, tuple[Product, ...]] = {
    "RaftSettings": (
        Product("witnesses", "witnesses x servers", 500_000_000, lambda s, of: s.witnesses * of.servers),  # 50 B
    ),
    "MultiRaftSettings": (
        Product("groups", "groups x replicas", 2_000_000,  # 13 kB
                lambda s, of: s.groups * min(s.replicas, of.servers)),
        Product("groups", "groups x servers", 50_000_000, lambda s, of: s.groups * of.servers),  # 500 B
        Product("replicas", "groups x replicas x servers", 3_000_000_000,  # 8 B, also for more replicas than servers
                lambda s, of: s.groups * s.replicas * of.servers),
    ),
    "DynamoSettings": (
        Product("tokens", "tokens x servers", 200_000_000, lambda s, of: s.tokens * of.servers),  # 150 B
        Product("partitions", "partitions x n with anti-entropy", 10_000_000, _merkle_trees),  # 3 kB
        Product("partitions", "partitions x servers", 20_000_000_000, lambda s, of: s.partitions * of.servers),  # 1 us
    ),
    "BrokerSettings": (
        Product("partitions", "partitions x replicas", 12_000_000,  # 2 kB
                lambda s, of: s.partitions * min(s.replicas, of.servers)),
        Product("partitions", "partitions x servers", 50_000_000, lambda s, of: s.partitions * of.servers),  # 500 B
    ),
    "BullySettings": (Product("", "servers x servers", 50_000_000, lambda _, of: of.servers**2),),  # 600 B
}
"""Settings class -> its products. Keyed by name, so that a file imports only the systems that it uses."""
# fmt: on

PERIODS: Mapping[str, tuple[str, ...]] = {
    "RaftSettings": ("heartbeat_ns", "election_timeout_ns"),
    "SwimSettings": ("probe_every_ns",),
    "DynamoSettings": ("anti_entropy_every_ns",),
    "BullySettings": ("heartbeat_ns",),
    "GossipSettings": ("interval_ns",),
    "CounterSettings": ("reconcile_ns",),
    "ForwarderSettings": ("timeout_ns",),
}
"""Settings class -> the periods of tasks that its servers repeat without waiting for an answer."""


def check_limits(file: ExperimentFile, fabric: str = SIMULATOR) -> Iterator[Finding]:
    """The limits that an otherwise valid file exceeds on a fabric."""
    schedule = schedule_of(file)
    steps = list(every_step(schedule))
    may_end_early = schedule.stop_when or file.order is not None
    length_ns = 0 if may_end_early or FABRIC_TABLE[fabric].is_real_time else file.duration
    final = final_of(file)
    final_ns = final.longest_ns if final else 0
    for system, regions in zip(systems_of(file).values(), placed(file).values(), strict=True):
        scale = Scale(len(regions), length_ns and length_ns + final_ns)
        if ":" not in system.name:
            yield from list(_of_system(file, system, scale)) or _configured(file, system, scale, steps)
    yield from _of_workloads(file, length_ns)
    yield from _of_closed_loops(file, length_ns, [step for _, step in steps])
    for path, step in steps:
        yield from _of_fault(path, step, length_ns)


def check_step_limits(
    path: Path, step: Any, systems: Iterable[tuple[ChosenSystem, int]], length_ns: int
) -> Iterator[Finding]:
    """The limits that a valid single-fault step exceeds, outside a file. `systems`: each with its server count."""
    yield from _of_fault(path, step, length_ns)
    for system, servers in systems:
        if ":" not in system.name:
            yield from _configured(None, system, Scale(servers, length_ns), [(path, step)])


def _of_system(file: ExperimentFile | None, system: ChosenSystem, scale: Scale) -> Iterator[Finding]:
    """The first limit that a system's settings exceed; later ones usually have the same cause."""
    for here, settings in settings_within(system.path, system.settings):
        for key, message in _exceeded(settings, scale):
            if file is None or not is_idle(file, (*here, key)):
                yield ((*here, key) if key else here), message
                return


def _exceeded(settings: Settings, scale: Scale) -> Iterator[tuple[str, str]]:
    """(key, message) for each product that is too large, and each period that is too short."""
    for kind in type(settings).__mro__:
        for key, text, most, count in PRODUCTS.get(kind.__name__, ()):
            if (product := count(settings, scale)) > most:
                value = f"{getattr(settings, key):,}" if key else counted(scale.servers, "server")
                yield key, f"with {value}, {text} is {product:,}; the limit is {most:,}, so use fewer"
        for field in PERIODS.get(kind.__name__, ()):
            period = getattr(settings, field)
            period_ns = period[1] if isinstance(period, tuple) else period
            if period_ns and (rounds := scale.length_ns // period_ns * scale.servers) > MAX_ROUNDS:
                yield file_key(field), _too_short(period_ns, rounds, counted(scale.servers, "server"), MAX_ROUNDS)


def _too_short(period_ns: int, rounds: int, of: str, most: int) -> str:
    made = f"{duration_text(period_ns)} makes {rounds:,} rounds of {of}"
    return f"{made}; the limit is {most:,}, so write a longer time, or shorten the run"


def _configured(
    file: ExperimentFile | None, system: ChosenSystem, scale: Scale, steps: Iterable[tuple[Path, Any]]
) -> Iterator[Finding]:
    """The limits that a system exceeds once a `configure` fault has changed one of its settings."""
    for path, step in steps:
        change = step.configure_
        if change is None or fault_of_step(step).lacks(system.kind) is not None:
            continue
        wrong: list[Mistake] = []
        fields_of(settings_model(type(system.settings)))[change.setting].kind.read(change.to, (), wrong)
        changed = system._replace(settings=msgspec.structs.replace(system.settings, **{change.setting: change.to}))
        for _, message, *_ in wrong or _of_system(file, changed, scale):
            yield (*path, "configure", "to"), f"{change.setting}: {message}"


def _of_workloads(file: ExperimentFile, length_ns: int) -> Iterator[Finding]:
    """Too many clients, or too many operations."""
    workloads = workloads_of(file)
    if (clients := sum(named.settings.clients for named in workloads)) > MAX_ALL_CLIENTS:
        yield ("workload",), f"{clients:,} clients in all; the limit is {MAX_ALL_CLIENTS:,}, so use fewer"
    for path, workload in ((named.path, named.settings) for named in workloads):
        if (operations := _arrivals(workload, length_ns)) > MAX_OPERATIONS:
            made = f"that makes {operations:,} operations in {duration_text(length_ns)}"
            key = "phases" if workload.phases else "rate"
            yield (*path, key), f"{made}; the limit is {MAX_OPERATIONS:,}, so lower the rate, or shorten the run"


def _of_closed_loops(file: ExperimentFile, length_ns: int, steps: Sequence[Any]) -> Iterator[Finding]:
    """Closed loops with too many rounds, unless a fault may slow them down."""
    if any(step.slow_client_ or step.fault for step in steps):
        return
    for path, workload in ((named.path, named.settings) for named in workloads_of(file) if not named.settings.is_open):
        if (rounds := length_ns // max(1, workload.timeout_ns) * workload.clients) > MAX_ROUNDS:
            clients_text = f"{counted(workload.clients, 'client')} in a closed loop"
            yield (*path, "timeout"), _too_short(workload.timeout_ns, rounds, clients_text, MAX_ROUNDS)
        answer_ns = None if steps else _answer_ns(file)
        if answer_ns is not None and length_ns * workload.clients > MAX_ROUNDS * answer_ns:
            why = f"with round trips and fsync this short, a closed loop makes more than {MAX_ROUNDS:,} rounds"
            yield path, f"{why}, which is the limit; give the workload a rate, or the cluster longer times"


def _answer_ns(file: ExperimentFile) -> int | None:
    """A rough upper bound on an operation's latency without faults; None if more than trips and syncs take time."""
    cluster, profile, regions = file.cluster, profile_in(file), set(all_regions(file))
    if profile is None or profile.jitter_inside_region_ms or len(regions) > 1 or file.services is not None:
        return None
    costs = (cluster.cpu, cluster.capacity, cluster.bandwidth, cluster.disk_throughput)
    if any(costs) or file.system.use is not None or issubclass(system_of(file).kind, Service):
        return None
    region = regions.pop()
    rtt_ns = round(profile.round_trip_ms(region, region, cluster.inside_region) * MS)
    return 2 * (rtt_ns + median_ns(cluster.model_dump()["fsync"]))


def _arrivals(workload: Workload, length_ns: int) -> int:
    """The number of operations that a workload's rates imply; 0 for a closed loop."""
    total, left_ns = 0.0, length_ns
    for phase in workload.phases[:-1]:
        total += phase.rate * min(phase.for_ns, left_ns)
        left_ns = max(0, left_ns - phase.for_ns)
    last = workload.phases[-1].rate if workload.phases else workload.rate or 0
    return round((total + last * left_ns) / SECOND)


def _of_fault(path: Path, step: Any, length_ns: int) -> Iterator[Finding]:
    """A fault that repeats something too often while it lasts, or whose messages would never arrive."""
    if step.bandwidth_ is not None and step.bandwidth_.rate < MIN_LINK_BYTES_S:
        message = f"{step.bandwidth_.rate:g} B/s is too small; the limit is {MIN_LINK_BYTES_S:f} B/s, so raise it"
        yield (*path, "bandwidth", "rate"), message
    for name in chosen(step, FAULT_PERIODS):
        period_ns = sum(getattr(model_of(step, name), field) for field in FAULT_PERIODS[name])
        end_ns = length_ns if step.until is None else step.until if isinstance(step.until, int) else 0
        heal_ns = step.for_ or (step.random and step.random.heal) or length_ns
        rounds = min(heal_ns, min(end_ns, length_ns) - (step.at or 0)) // period_ns
        if rounds > MAX_FAULT_ROUNDS:
            key = file_key(FAULT_PERIODS[name][0])
            yield (*path, name, key), _too_short(period_ns, rounds, "the fault", MAX_FAULT_ROUNDS)

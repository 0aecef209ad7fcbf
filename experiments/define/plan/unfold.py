"""Expands a validated experiment file into plans: one for each variant and seed, with every default filled in."""

import math
from collections.abc import Iterator
from pathlib import Path

import msgspec

from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.routing import routing_of
from splitbrain.actors.settings import planned_values
from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.topology import ALONE, Topology
from splitbrain.experiments.define.plan import (
    ClaimPlan,
    ClusterSettings,
    PartPlan,
    Plan,
    ServicePlan,
    WorkloadPlan,
    schedule,
)
from splitbrain.experiments.define.plan.plan import LikePlan
from splitbrain.experiments.define.plan.programs import has_programs
from splitbrain.experiments.define.plan.unlisted_checks import with_unlisted_checks
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.scenario import OWN
from splitbrain.experiments.define.spec import Point, Spec
from splitbrain.experiments.define.spec.fields import values_of_keys
from splitbrain.experiments.define.spec.final_phase import final_of
from splitbrain.experiments.define.spec.limits import MAX_ALL_CLIENTS
from splitbrain.experiments.define.spec.messages import LIKE
from splitbrain.experiments.define.spec.models import CLUSTER_OTHERWISE, ExperimentFile, checks_of
from splitbrain.experiments.define.spec.order import order_of
from splitbrain.experiments.define.spec.own_functions import meters_in, metrics_in
from splitbrain.experiments.define.spec.parts import (
    ChosenSystem,
    NamedWorkload,
    kind_in,
    latency_of,
    placed,
    regions_of,
    systems_of,
    workloads_of,
)
from splitbrain.experiments.define.spec.products import Like
from splitbrain.experiments.define.spec.program_command import with_absolute_paths
from splitbrain.experiments.define.spec.real_checks import calls_over_http, checks_left_out, fabric_for, is_real
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name

ALONE_UP_TO = 16  # on Ray, up to this many nodes get an actor each


def unfold(spec: Spec, *, fabric: str) -> list[Plan]:
    """All plans of a file: the variants in their order, each with all seeds."""
    plans = (plan for point in spec.points for plan in _plans(point, fabric))
    return [msgspec.structs.replace(plan, place=index) for index, plan in enumerate(plans)]


def _plans(point: Point, fabric: str) -> Iterator[Plan]:
    file: ExperimentFile = point.file
    fabric, left_out = fabric_for(file, fabric), checks_left_out(file)
    checks = {name: options for name, options in checks_of(file).items() if name not in left_out}
    checks = {name: {} for name in kind_in(file).implicit_checks} | checks
    if point.scenario:
        checks |= {name: {} for name in point.scenario.may_fail if name not in checks}
    workloads = [_with_http_routing(workload, point) for workload in workloads_of(file)]
    lines = [text for text in file.expect if point.scenario or _is_of_own_schedule(text)]
    plan = Plan(
        revision=REVISION,
        experiment=file.name,
        description=file.description,
        variant=point.variant,
        matrix=point.matrix,
        params=point.params,
        fabric=fabric,
        seed=0,
        duration_ns=file.duration,
        warm_up_ns=file.warm_up,
        final=final_of(file),
        cluster=cluster_plan(file),
        system=system_plan(next(iter(_resolved_systems(file).values()))),
        services=service_plans(file),
        workloads=tuple(map(workload_plan, workloads)),
        order=order_of(file),
        order_after=file.order_after,
        check=tuple(checks),
        check_options={name: options for name, options in checks.items() if options},
        metrics=metrics_in(file),
        meters=meters_in(file),
        record=file.record,
        crash_points=file.crash_points,
        claims=tuple(ClaimPlan(**claim.model_dump(exclude_none=True)) for claim in file.claim),
        expect=tuple(_expectations(lines, point.variant, of_group=False)),
        group_expect=tuple(_expectations(lines, point.variant, of_group=True)),
        safe_with_any_timing=msgspec.UNSET if file.safe_with_any_timing is None else file.safe_with_any_timing,
        fits_density=_fits_density(file, fabric) or msgspec.UNSET,
        scenario=point.scenario or msgspec.UNSET,
        likes=tuple(_like_plan(like, file, workloads) for like in point.likes) or msgspec.UNSET,
    )
    plan = with_unlisted_checks(plan)
    chaos = schedule.planned(file, len(regions_of(file)), fabric)
    for seed in seeds(file):
        yield _with_enough_clients(msgspec.structs.replace(plan, seed=seed, **chaos), workloads)


def _with_http_routing(workload: NamedWorkload, point: Point) -> NamedWorkload:
    """The users of a web application leave no server, unless the file gives them a `failover` or a `retry`.

    Each request draws its server. With sessions, the healthy servers would get nearly all requests of a closed loop.
    """
    settings, routing = workload.settings, routing_of(workload.settings)
    if routing is None or not calls_over_http(point.file, workload):
        return workload
    if routing.choose == "auto" and not _checks_sessions(point):
        routing = msgspec.structs.replace(routing, choose="nearest")
    if not workload.names_failover and settings.retry.attempts == 1:
        routing = msgspec.structs.replace(routing, failover="never")
    return workload._replace(settings=msgspec.structs.replace(settings, routing=routing))


def _checks_sessions(point: Point) -> bool:
    """Whether a check follows the order of each client's operations, which need not hold across servers."""
    checks = (*checks_of(point.file), *expect.checkers_named(point.file.expect, point.variant))
    names = {split_check_name(check)[0] for check in checks}
    return "sequential" in names or any(CHECKERS[name].names_servers for name in names if name in CHECKERS)


def _like_plan(like: Like, file: ExperimentFile, workloads: list[NamedWorkload]) -> LikePlan:
    """The settings that were resolved from a product's count as inherited too."""
    service = str(like.path[1]) if file.services else ALONE
    given, resolved = (planned_values(systems(file)[service].settings) for systems in (systems_of, _resolved_systems))
    derived = [(*like.path, key) for key, value in resolved.items() if given.get(key) != value]
    called = {workload.path: ("workload", workload.called) for workload in workloads}
    paths = ((*called.get(path[:-1], path[:-1]), path[-1]) for path in (*like.inherited, *derived))
    inherited = tuple(".".join(map(str, path)) for path in paths)
    return LikePlan(path=".".join(map(str, (*like.path, LIKE))), product=like.product, inherited=inherited)


def _fits_density(file: ExperimentFile, fabric: str) -> bool:
    """Whether servers share processes, and the file does not say how many."""
    return fabric != SIMULATOR and file.cluster.density is None and len(regions_of(file)) > ALONE_UP_TO


def _with_enough_clients(plan: Plan, workloads: list[NamedWorkload]) -> Plan:
    """The plan with a number of clients for each workload that leaves it open."""
    parts = list(plan.workloads)
    for index, workload in enumerate(workloads):
        if workload.is_sized:
            from splitbrain.experiments.define.plan.enough_clients import enough_clients  # lazy: only without `clients`

            clients = enough_clients(workload.settings, workload.shares(plan.cluster.regions).values(), plan)
            if has_programs(plan):  # each of their clients stays with one server
                clients = max(clients, len(plan.cluster.regions))
            settings = parts[index].settings | {"clients": min(clients, MAX_ALL_CLIENTS // len(workloads))}
            parts[index] = msgspec.structs.replace(parts[index], settings=settings)
    return msgspec.structs.replace(plan, workloads=tuple(parts))


def seeds(file: ExperimentFile) -> tuple[int, ...]:
    """The seeds as listed, or counting up from the one given."""
    return file.seed if len(file.seed) > 1 else tuple(file.seed[0] + number for number in range(file.repeat))


def cluster_plan(file: ExperimentFile) -> ClusterSettings:
    """The cluster with its profile, its regions and its density."""
    cluster, regions = file.cluster, regions_of(file)
    return ClusterSettings(
        regions=regions,
        latency=latency_of(file),
        inside_region_rtt_ns=cluster.inside_region,
        disk_throughput_bytes_s=None if cluster.disk_throughput is None else max(1, round(cluster.disk_throughput)),
        cpu_message_ns=cluster.cpu.message if cluster.cpu else None,
        cpu_byte_ns=cluster.cpu.byte if cluster.cpu else 0,
        cpu_request_ns=cluster.cpu.request if cluster.cpu else 0,
        cpu_cores=cluster.cpu.cores if cluster.cpu else 1,
        capacity=cluster.capacity,
        bandwidth_bits_s=None if cluster.bandwidth is None else max(1, round(cluster.bandwidth * 8)),
        density=cluster.density or math.ceil(len(regions) / ALONE_UP_TO),
        **values_of_keys(cluster, ClusterSettings, CLUSTER_OTHERWISE),
    )


def _resolved_systems(file: ExperimentFile) -> dict[str, ChosenSystem]:
    """Service -> its system, with the defaults that depend on its servers."""
    servers = Topology.of(placed(file)).services
    return {
        name: system._replace(settings=system.settings._resolved_for(servers[name]))
        for name, system in systems_of(file).items()
    }


def system_plan(system: ChosenSystem) -> PartPlan:
    """The plan of a system, with all its settings."""
    settings = planned_values(system.settings)
    if issubclass(system.kind, ProcessActor):  # paths that were not beside the file, or came from the command line
        settings["command"] = with_absolute_paths(settings["command"], Path())
    if is_real(system) and settings.get("clock") == "real":
        del settings["clock"]  # so that the plan equals those from before this setting
    return PartPlan(name=system.name, settings=settings)


def service_plans(file: ExperimentFile) -> tuple[ServicePlan, ...]:
    """The services of a file that has several; () for one with a single system."""
    if file.services is None:
        return ()
    regions, cpus = placed(file), {name: service.cpu for name, service in file.services.items()}
    return tuple(
        ServicePlan(name=name, system=system_plan(system), servers=len(regions[name]), cpu=cpu and cpu.model())
        for (name, system), cpu in zip(_resolved_systems(file).items(), cpus.values(), strict=True)
    )


def workload_plan(workload: NamedWorkload) -> WorkloadPlan:
    """The plan of a workload, with all its settings."""
    return WorkloadPlan(
        called=workload.called,
        name=workload.name,
        settings=planned_values(workload.settings),
        service=workload.service or "",
        keyspace=workload.keyspace or "",
    )


def _is_of_own_schedule(text: str) -> bool:
    """Whether an expectation applies when a file's scenarios are left out."""
    return OWN in (expect.parse(text).scenarios or (OWN,))


def _expectations(lines: list[str], variant: str | None, *, of_group: bool) -> Iterator[str]:
    """The expectations that apply to a run of this variant, or to the whole group."""
    for text in lines:
        line = expect.parse(text)
        if line.of_group == of_group and (of_group or not line.variants or variant in line.variants):
            yield text

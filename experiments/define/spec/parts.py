"""Extracts the parts of a file: the chosen systems, workloads and faults, their settings, and where nodes are."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from typing import Any, Literal, NamedTuple, TypeAlias, TypeVar, cast, get_args

import msgspec

from splitbrain.actors.annotations import field_types
from splitbrain.actors.node import Actor
from splitbrain.actors.real.container import ContainerActor
from splitbrain.actors.settings import Settings, Shards, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import MAX_CLIENTS, Workload, preload_of
from splitbrain.actors.zones import whole_regions
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.tolerance import Tolerance
from splitbrain.chaos.user_fault import load
from splitbrain.cluster.control import DuringCall
from splitbrain.cluster.models.latency import Profile, UnknownProfile, profile_of, zones_among
from splitbrain.cluster.system_kinds import EMULATED, SystemKind, system_kind
from splitbrain.cluster.topology import ALONE, Topology, with_racks
from splitbrain.cluster.user_class import NoSuchClass, place_of
from splitbrain.experiments.define.spec.client_pools import is_sizable, pool_shares
from splitbrain.experiments.define.spec.election_timeouts import slowest_round_trip_ns, with_election_timeouts
from splitbrain.experiments.define.spec.fields import settings_model
from splitbrain.experiments.define.spec.file_model import FileModel, Unreadable
from splitbrain.experiments.define.spec.messages import LIKE
from splitbrain.experiments.define.spec.models import (
    MAX_NODES,
    ClusterFile,
    ExperimentFile,
    ServiceFile,
)
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.define.spec.systems import CheckedTolerance, own_system
from splitbrain.experiments.define.spec.workload_defaults import with_defaults
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.measure.workloads.named import load_workload

S = TypeVar("S", bound=Settings)

__all__ = [
    "ChosenSystem",
    "NamedWorkload",
    "WrongSettings",
    "chosen",
    "fault_of_step",
    "latency_of",
    "model_of",
    "own_settings",
    "part_of_service",
    "placed",
    "profile_in",
    "regions_of",
    "server_count",
    "settings_of",
    "settings_within",
    "system_in",
    "system_of",
    "systems_of",
    "topology_of",
    "workloads_of",
]


def chosen(choice: FileModel, table: Collection[str]) -> list[str]:
    """The names from a table (of systems, workloads or faults) that this part of a file sets."""
    given = [
        field[:-1]
        for field in choice.model_fields_set  # few, even if the table is long
        if field[-1] == "_" and isinstance(getattr(choice, field), FileModel) and field[:-1] in table
    ]
    return given if len(given) < 2 else [name for name in table if name in given]


def model_of(choice: FileModel, name: str) -> FileModel:
    """The settings that a part of a file gives under one of the names from `chosen`."""
    model: FileModel = getattr(choice, f"{name}_")
    return model


def settings_of(kind: type[S], model: FileModel) -> S:
    """Convert a part of a file to a `Settings` object."""
    return cast(S, _settings_of(kind, model))


@lru_cache(maxsize=32)  # each check of a file looks up its systems and workloads again
def _settings_of(kind: type[Settings], model: FileModel) -> Settings:
    types = ((name, annotation) for name, annotation in field_types(kind).items() if hasattr(model, name))
    return kind(**{name: _value(annotation, getattr(model, name)) for name, annotation in types})


def _value(annotation: Any, value: Any) -> Any:
    """A field's value, with nested models converted to settings and lists to tuples."""
    if isinstance(value, FileModel):
        kind = next((part for part in get_args(annotation) if part is not type(None)), annotation)  # it may be optional
        return settings_of(kind, value)
    if isinstance(value, list):
        return tuple(_value(Any if annotation is Any else get_args(annotation)[0], item) for item in value)
    return value


def settings_within(path: Path, settings: Settings) -> Iterator[tuple[Path, Settings]]:
    """Settings and those inside them, each with its path in the file."""
    yield path, settings
    for name in settings.__struct_fields__:
        value = getattr(settings, name)
        if isinstance(value, Settings):
            yield from settings_within((*path, file_key(name)), value)
        elif isinstance(value, tuple):
            for index, item in enumerate(value):
                if isinstance(item, Settings):
                    yield from settings_within((*path, file_key(name), index), item)


class WrongSettings(ValueError):
    """A file gives a user-defined class invalid settings. `problems` has the paths and messages."""

    def __init__(self, problems: Iterable[tuple[Path, str]]) -> None:
        self.problems = tuple(problems)
        super().__init__("; ".join(message for _, message in self.problems))


def own_settings(kind: type[S], given: Mapping[str, Any] | None) -> S:
    """Parse the settings of a user-defined class, like those of built-in classes. Raises WrongSettings."""
    return _own_settings_with_model(kind, given)[0]


def _own_settings_with_model(kind: type[S], given: Mapping[str, Any] | None) -> tuple[S, FileModel]:
    given = dict(given or {})
    if given.get(LIKE, "") is None and LIKE not in getattr(kind, "__struct_fields__", ()):
        del given[LIKE]  # an override has turned it off
    try:
        model = settings_model(kind).model_validate(given)
        return settings_of(kind, model), model
    except Unreadable as error:
        raise WrongSettings([(mistake.path, mistake.message) for mistake in error.mistakes]) from error
    except TypeError as error:  # no `Settings` class, or a field of a type that files can't express
        raise WrongSettings([((), f"the settings of {kind.__name__} can't be read: {error}")]) from error


class NamedWorkload(NamedTuple):
    """A workload of a file."""

    called: str  # its name in this experiment
    name: str  # in WORKLOADS, or path/to/file.py:ClassName
    kind: type[Workload]
    settings: Workload
    path: Path  # of its settings
    service: str | None  # the service that its clients call; None: the first service
    is_sized: bool = False  # whether its plan decides the number of clients, instead of `settings.clients`
    keyspace: str | None = None  # None: `called`
    names_failover: bool = False  # whether the file sets its `routing.failover`
    given: frozenset[str] = frozenset()  # the settings that the file sets

    @property
    def effective_keyspace(self) -> str:
        """Its keyspace, which is its own name unless the file gives one."""
        return self.keyspace or self.called

    def shares(self, server_regions: Iterable[str]) -> Mapping[str, float]:
        """The region of each of its pools -> that pool's share of the load."""
        return pool_shares(self.settings, server_regions, MAX_CLIENTS if self.is_sized else self.settings.clients)


def workloads_of(file: ExperimentFile) -> list[NamedWorkload]:
    """The workloads of a file, in order; those in a list may be given names.

    Raises: WrongSettings if a user-defined class is missing, or rejects its settings.
    """
    parts: list[tuple[Path, Any, str | None]]
    if isinstance(file.workload, list):
        parts = [(("workload", index), item, item.name) for index, item in enumerate(file.workload)]
    else:
        parts = [] if file.workload is None else [(("workload",), file.workload, None)]
    workloads = []
    is_timed = file.order is None or file.order_after is not None
    for path, item, called in parts:
        service, keyspace = item.service, getattr(item, "keyspace", None)
        if item.use is not None:
            kind, settings = _own_workload(item, path)
            name = place_of(kind) or item.use
            is_sized = is_timed and "clients" not in (item.with_ or ()) and is_sizable(settings)
            routing = (item.with_ or {}).get("routing")
            workload = NamedWorkload(called or kind.__name__, name, kind, settings, path, service, is_sized, keyspace)
            workload = workload._replace(given=frozenset(item.with_ or ()))
            workloads.append(workload._replace(names_failover=isinstance(routing, dict) and "failover" in routing))
        for name in chosen(item, WORKLOADS):
            kind, model = WORKLOADS[name], model_of(item, name)
            settings = settings_of(kind, model)
            is_sized = is_timed and "clients" not in model.model_fields_set and is_sizable(settings)
            routing_keys = getattr(vars(model).get("routing"), "model_fields_set", ())
            workload = NamedWorkload(called or name, name, kind, settings, (*path, name), service, is_sized, keyspace)
            workloads.append(workload._replace(names_failover="failover" in routing_keys, given=model.model_fields_set))
    return [_with_defaults(workload, workloads, file) for workload in workloads]


def stores_of(workload: NamedWorkload, every: Iterable[NamedWorkload], services: Sequence[str]) -> list[str]:
    """The services that may store a workload's keys: the one that it calls, and those that no workload calls."""
    called = {other.service or services[0] for other in every}
    return [service for service in services if service == (workload.service or services[0]) or service not in called]


def _with_defaults(workload: NamedWorkload, every: list[NamedWorkload], file: ExperimentFile) -> NamedWorkload:
    """A workload with the defaults that depend on the systems; unchanged if those are invalid."""
    systems = _placed_systems(file)
    if (service := workload.service or next(iter(systems), None)) not in systems:
        return workload
    shards: list[Shards] = []
    for store in stores_of(workload, every, list(systems)):
        settings, regions = systems[store]
        shards += settings._shards(regions)
    settings, regions = systems[service]
    called = [part for _, part in settings_within((), settings)]
    return workload._replace(
        settings=with_defaults(workload.settings, workload.given, called=called, shards=shards, servers=len(regions))
    )


@lru_cache(maxsize=4)  # each check of a file looks up its workloads again
def _placed_systems(file: ExperimentFile) -> dict[str, tuple[Settings, tuple[str, ...]]]:
    """Service -> its settings and its servers' regions; empty if a system is invalid, which other checks report."""
    try:
        regions = placed_in_regions(file)
        return {service: (system.settings, regions[service]) for service, system in systems_of(file).items()}
    except AttributeError, ValueError:
        return {}


def has_preload(file: ExperimentFile) -> bool:
    return any(preload_of(workload.settings) for workload in workloads_of(file))


def _own_workload(item: Any, path: Path) -> tuple[type[Workload], Workload]:
    try:
        kind = load_workload(item.use)
        return kind, own_settings(kind, item.with_)
    except NoSuchClass as error:
        raise WrongSettings([((*path, "use"), str(error))]) from error
    except WrongSettings as error:
        raise WrongSettings(((*path, *where), message) for where, message in error.problems) from error


class ChosenSystem(NamedTuple):
    """The system of a file."""

    name: str  # in SYSTEMS, or path/to/file.py:ClassName
    kind: type[Actor]
    settings: Settings
    path: Path  # of its settings

    def tolerance(self, *, beyond: bool = False) -> Tolerance:
        """What it claims to survive; with `beyond`, all that it supports."""
        return CheckedTolerance(self.kind, self.settings, beyond)


def system_of(file: ExperimentFile) -> ChosenSystem:
    """The system of a file, or that of its first service. Raises as `system_in`."""
    return next(iter(systems_of(file).values()))


def systems_of(file: ExperimentFile) -> dict[str, ChosenSystem]:
    """Service -> its system; a file with `system:` has one service, called n. Raises as `system_in`."""
    if file.services is None:
        return {ALONE: system_in(file, ALONE)}
    systems = {name: system_in(file, name) for name in file.services}
    if any(getattr(system.settings, "clock", None) == "virtual" for system in systems.values()):
        return {name: _virtual_by_default(system, file.services[name]) for name, system in systems.items()}
    return systems


def _virtual_by_default(system: ChosenSystem, choice: Any) -> ChosenSystem:
    """A real system with `clock: virtual`, unless its part of the file names a clock."""
    given = (choice.with_ or ()) if choice.use else model_of(choice, system.name).model_fields_set
    if "clock" in given or not issubclass(system.kind, ContainerActor):
        return system
    return system._replace(settings=msgspec.structs.replace(system.settings, clock="virtual"))


def part_of_service(file: ExperimentFile, service: str) -> tuple[Path, Any]:
    """The path and the content of the part of a file that names a service's system."""
    return (("system",), file.system) if file.services is None else (("services", service), file.services[service])


def system_in(file: ExperimentFile, service: str) -> ChosenSystem:
    """The one system that a service names, built-in or user-defined.

    Raises: NoSuchClass, WrongSettings for a user-defined class.
    """
    path, choice = part_of_service(file, service)
    if choice.use is not None:
        own_system(choice.use)  # even with a mutant, because a hunt runs both
        reference = choice.mutant or choice.use
        kind = own_system(reference)
        name, key = place_of(kind) or reference, "with"
        settings, model = _own_settings_with_model(kind.settings_type, choice.with_)
    else:
        (name,) = chosen(choice, SYSTEMS)
        kind, key, model = SYSTEMS[name], name, model_of(choice, name)
        settings = settings_of(kind.settings_type, model)
    settings = with_election_timeouts(settings, model, _round_trips_ns(file)[service])
    return ChosenSystem(name, kind, settings, (*path, key))


@lru_cache(maxsize=4)  # each check of a file looks up its systems again
def _round_trips_ns(file: ExperimentFile) -> dict[str, int]:
    """Service -> the slowest round trip between its servers."""
    return {
        service: slowest_round_trip_ns(places, latency_of(file), file.cluster.inside_region)
        for service, places in placed(file).items()
    }


def fault_of_step(step: Any) -> Fault:
    """The fault of a step, which names exactly one. Raises NoSuchClass, WrongSettings for a user-defined one."""
    if step.fault is not None:
        return own_settings(load(step.fault), step.with_)
    (name,) = chosen(step, FAULTS)
    return settings_of(FAULTS[name], model_of(step, name))


def during_of(step: Any) -> Literal["sync"] | DuringCall | None:
    """The `during` of a step, as a plan holds it."""
    during: Literal["sync"] | FileModel | None = step.during
    return settings_of(DuringCall, during) if isinstance(during, FileModel) else during


CLOUD_PROFILE = "aws-2025"


def latency_of(file: ExperimentFile) -> str | Profile:
    """The cluster's profile: as named or written in the file; by default lan, or aws-2025 if regions are used."""
    latency: str | Profile | None = file.cluster.latency
    in_regions = any(part.regions for part in (file.cluster, *(file.services or {}).values()))
    return latency or (CLOUD_PROFILE if in_regions else "lan")


def profile_in(file: ExperimentFile) -> Profile | None:
    """The profile, if there is one of that name."""
    try:
        return profile_of(latency_of(file))
    except UnknownProfile:
        return None


_Counts: TypeAlias = tuple[tuple[str, tuple[tuple[str, int], ...]], ...]
"""Each service with its (region, servers). Used as a cache key, so the points of a matrix share derived values."""


def placed(file: ExperimentFile) -> dict[str, tuple[str, ...]]:
    """Service -> the zone or region of each server; () if its placement is invalid, or there are too many in all.

    A file with `system:` has one service, called n.
    """
    return dict(_placed(_counts(file)))


def placed_in_regions(file: ExperimentFile) -> dict[str, tuple[str, ...]]:
    """`placed` as protocols see it: a server in a zone has that zone's region."""
    zones = zones_among(regions_of(file), latency_of(file))
    return {service: whole_regions(places, zones) for service, places in placed(file).items()}


def regions_of(file: ExperimentFile) -> tuple[str, ...]:
    """The region of each server, in order of id."""
    return _regions(_counts(file))


def kind_in(file: ExperimentFile) -> SystemKind:
    """The kind of a file's systems, which must be valid. `check_real` and `check_programs` refuse mixed kinds."""
    system = next(iter(systems_of(file).values()))
    return system_kind(system.kind, getattr(system.settings, "clock", None))


def topology_of(file: ExperimentFile) -> Topology | None:
    """The servers of a file; None if their placement is invalid."""
    names = [] if file.system is None else chosen(file.system, SYSTEMS)  # its settings may be invalid
    kind = system_kind(SYSTEMS[names[0]]) if names else EMULATED
    if (topology := _topology(_counts(file), kind.first_number)) is None:
        return None
    with suppress(AttributeError, ValueError):  # other checks report an invalid system
        for service, system in systems_of(file).items():
            topology = with_racks(topology, service, system.kind, getattr(system.settings, "racks", None))
    return msgspec.structs.replace(topology, zones=zones_among(topology.regions, latency_of(file)))


def pools_of(file: ExperimentFile) -> list[tuple[NamedWorkload, str]]:
    """The workload and the region of each client node. Raises as `workloads_of`."""
    regions = dict.fromkeys(regions_of(file))
    return [(workload, region) for workload in workloads_of(file) for region in workload.shares(regions)]


def all_regions(file: ExperimentFile) -> list[str]:
    """The regions with servers, then those with only clients. Raises as `workloads_of`."""
    return list(dict.fromkeys((*regions_of(file), *(region for _, region in pools_of(file)))))


def topology_with_clients(file: ExperimentFile) -> Topology | None:
    """A file's servers and client nodes; None if the servers' placement is invalid. Raises as `workloads_of`."""
    if (servers := topology_of(file)) is None:
        return None
    pools = pools_of(file)
    asked = tuple(workload.service or next(iter(servers.services)) for workload, _ in pools)
    regions = (*servers.regions, *(region for _, region in pools))
    return msgspec.structs.replace(servers, regions=regions, asked=asked, zones=zones_among(regions, latency_of(file)))


def server_count(file: ExperimentFile) -> int:
    """How many servers a file specifies, which may be more than are allowed."""
    return _total(_counts(file))


@lru_cache(maxsize=4)
def _counts(file: ExperimentFile) -> _Counts:
    profile = profile_in(file)
    if file.services is None:
        return ((ALONE, _by_region(file.cluster, profile)),)
    return tuple((name, _by_region(service, profile, default=1)) for name, service in file.services.items())


def _by_region(
    part: ClusterFile | ServiceFile, profile: Profile | None, default: int | None = None
) -> tuple[tuple[str, int], ...]:
    if part.regions is not None:
        return tuple((region, max(0, count)) for region, count in part.regions.items())
    nodes = part.nodes or default
    return () if nodes is None or profile is None else ((profile.regions[0], nodes),)


def _total(counts: _Counts) -> int:
    return sum(count for _, regions in counts for _, count in regions)


@lru_cache(maxsize=64)
def _placed(counts: _Counts) -> Mapping[str, tuple[str, ...]]:
    if _total(counts) > MAX_NODES:
        return {name: () for name, _ in counts}
    return {name: tuple(region for region, count in regions for _ in range(count)) for name, regions in counts}


@lru_cache(maxsize=64)
def _regions(counts: _Counts) -> tuple[str, ...]:
    return tuple(region for regions in _placed(counts).values() for region in regions)


@lru_cache(maxsize=64)
def _topology(counts: _Counts, first_number: int) -> Topology | None:
    services = _placed(counts)
    return Topology.of(services, first_number=first_number) if all(services.values()) else None

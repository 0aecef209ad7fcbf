"""The changes that may reduce some harms: callers that retry, declared alternatives, and a user's times halved."""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple, get_args

import msgspec

from splitbrain.actors.alternatives import HALF, Alternative, Concern
from splitbrain.actors.service_caller import ServiceSettings
from splitbrain.actors.settings import Settings, Unit, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Workload
from splitbrain.experiments.harms.result import Result
from splitbrain.experiments.spec.models import ExperimentFile
from splitbrain.experiments.spec.overrides import SETTINGS
from splitbrain.experiments.spec.parts import ChosenSystem, settings_within, systems_of, workloads_of
from splitbrain.experiments.spec.problem import Path
from splitbrain.experiments.spec.setting_text import duration_text, unit_of, value_text
from splitbrain.experiments.store.harms import Cause, Outage
from splitbrain.experiments.workloads import WORKLOADS

ATTEMPTS = 3  # of a caller that retries; the first waits for a quarter of the timeout, and the second for half
RETRY_CONCERNS: tuple[Concern, ...] = (
    "failed",
    "silent_server",
    "no_leader",
    "no_server",
    "starting",
    "lost_messages",
    "error",
)


class SettingChange(NamedTuple):
    """Settings that are tried together."""

    values: Mapping[str, str]  # dotted path -> value as a file would write it
    concerns: tuple[Concern, ...] = ()
    service: str = ""  # "": the clients
    is_own_time: bool = False  # of a user's class, which declares nothing


def changes_for(file: ExperimentFile, result: Result) -> list[SettingChange]:
    """Those that concern a result's harms. First come those for the worst harm, its cause, and its service."""
    harms = [shown.harm for shown in result.worst_first]
    causes: list[Cause | Outage] = [*(harm.cause for harm in harms if harm.cause), *result.typical.outages]

    def relevance(change: SettingChange) -> tuple[int, ...]:
        concerned = [cause for cause in causes if cause.kind in change.concerns]
        is_there = any(cause.service in ("", change.service) or not change.service for cause in concerned)
        kinds = [harm.kind in change.concerns for harm in harms]
        return any(kinds[:1]) + is_there + bool(concerned), any(kinds)

    return sorted((one for one in all_changes(file) if any(relevance(one))), key=relevance, reverse=True)


def all_changes(file: ExperimentFile) -> list[SettingChange]:
    """Each differs from the file's values, but may be invalid together with them."""
    retries: dict[str, str] = {}
    for workload in workloads_of(file):
        retries |= _retry(
            workload.path if workload.name in WORKLOADS else (*workload.path, SETTINGS), workload.settings
        )
    changes = [SettingChange(retries, RETRY_CONCERNS)]
    for service, system in systems_of(file).items():
        changes += (one._replace(service=service) for one in _of_system(system))
    return [one for one in changes if one.values]


def _of_system(system: ChosenSystem) -> Iterator[SettingChange]:
    is_own = system.name not in SYSTEMS
    for field in _own_times(type(system.settings)) if is_own else ():
        yield SettingChange(_values(system.path, system.settings, {field: HALF}), get_args(Concern), is_own_time=True)
    for path, settings in settings_within(system.path, system.settings):
        for values, concerns in declared(type(settings)):
            yield SettingChange(_values(path, settings, values), concerns)
    if isinstance(system.settings, ServiceSettings) and (is_own or system.kind.needs_services(system.settings)):
        yield SettingChange(_retry(system.path, system.settings), RETRY_CONCERNS)


def declared(kind: type[Settings]) -> list[Alternative]:
    """The alternatives of a built-in settings class, or of those on which a user's class builds."""
    return [one for base in kind.__mro__ if _is_built_in(base) for one in vars(base).get("_alternatives", ())]


def _is_built_in(kind: type) -> bool:
    return kind.__module__.startswith("splitbrain.actors.")


def _own_times(kind: type[Settings]) -> list[str]:
    inherited = {name for base in kind.__mro__ if _is_built_in(base) for name in getattr(base, "__struct_fields__", ())}
    times = (one for one in msgspec.structs.fields(kind) if unit_of(one.type) in (Unit.DURATION, Unit.DURATION_RANGE))
    return [one.name for one in times if one.name not in inherited]


def _retry(path: Path, caller: Workload | ServiceSettings) -> dict[str, str]:
    """A caller that already retries does so sooner."""
    if caller.retry.attempts > 1:
        return _values((*path, "retry"), caller.retry, {"after_ns": HALF})
    after = duration_text(caller.timeout_ns // (ATTEMPTS + 1))
    return {_dotted(path, "retry"): f"{{attempts: {ATTEMPTS}, after: {after}}}"}


def _values(path: Path, settings: Settings, wanted: Mapping[str, str]) -> dict[str, str]:
    """Those that differ from the present ones, by dotted path."""
    types = {field.name: field.type for field in msgspec.structs.fields(settings)}
    values = {}
    for field, text in wanted.items():
        present = getattr(settings, field)
        value = value_text(_half(present), types[field]) if text == HALF else text
        if value != value_text(present, types[field]):
            values[_dotted(path, field)] = value
    return values


def _half(time_ns: Any) -> Any:
    """Of a time or a range. One that is not set stays so."""
    return tuple(map(_half, time_ns)) if isinstance(time_ns, tuple) else time_ns and time_ns // 2


def _dotted(path: Path, field: str) -> str:
    return ".".join(map(str, (*path, file_key(field))))

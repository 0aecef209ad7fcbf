"""Lists the changes of settings that may reduce some harms.

There are three kinds: callers retry, a built-in system takes an alternative value that its settings declare, and a time
in the settings of a user's class is halved. A change's concerns are the kinds of harms and causes that it may reduce.
"""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple, get_args

import msgspec

from splitbrain.actors.alternatives import HALF, Alternative, Concern
from splitbrain.actors.service_caller import ServiceSettings
from splitbrain.actors.settings import Settings, Unit, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Workload
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.overrides import SETTINGS
from splitbrain.experiments.define.spec.parts import ChosenSystem, settings_within, systems_of, workloads_of
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.define.spec.setting_text import duration_text, unit_of, value_text
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.store.harms import Cause, Outage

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
    is_own_time: bool = False  # whether it halves a time of a user's class, which declares no alternatives


def changes_for(file: ExperimentFile, cell: DesignCell) -> list[SettingChange]:
    """The changes that concern a result's harms. First come those for the worst harm, its cause, and its service."""
    harms = [topic_harms.harm for topic_harms in cell.worst_first]
    causes: list[Cause | Outage] = [harm.cause for harm in harms if harm.cause]
    causes += cell.typical.outages

    def relevance(change: SettingChange) -> tuple[int, bool]:
        """How many of three strong signs speak for a change, and, to break ties, whether it concerns any harm."""
        concerned_causes = [cause for cause in causes if cause.kind in change.concerns]
        strong_signs = (
            bool(harms) and harms[0].kind in change.concerns,
            bool(concerned_causes),
            any(not change.service or cause.service in ("", change.service) for cause in concerned_causes),
        )
        return strong_signs.count(True), any(harm.kind in change.concerns for harm in harms)

    relevant = [change for change in all_changes(file) if relevance(change) != (0, False)]
    return sorted(relevant, key=relevance, reverse=True)


def all_changes(file: ExperimentFile) -> list[SettingChange]:
    """All changes that differ from the file's values. Some may be invalid together with its other values."""
    retries: dict[str, str] = {}
    for workload in workloads_of(file):
        path = workload.path if workload.name in WORKLOADS else (*workload.path, SETTINGS)
        retries |= _retry(path, workload.settings)
    changes = [SettingChange(retries, RETRY_CONCERNS)]
    for service, system in systems_of(file).items():
        changes += (change._replace(service=service) for change in _of_system(system))
    return [change for change in changes if change.values]


def _of_system(system: ChosenSystem) -> Iterator[SettingChange]:
    """The changes of one service's system: a user's times halved, the declared alternatives, and retries of calls."""
    is_users_class = system.name not in SYSTEMS
    if is_users_class:
        all_concerns = get_args(Concern)  # nothing says what such a time is for
        for field in _own_times(type(system.settings)):
            yield SettingChange(_values(system.path, system.settings, {field: HALF}), all_concerns, is_own_time=True)
    for path, settings in settings_within(system.path, system.settings):
        for values, concerns in declared(type(settings)):
            yield SettingChange(_values(path, settings, values), concerns)
    if isinstance(system.settings, ServiceSettings) and (is_users_class or system.kind.needs_services(system.settings)):
        yield SettingChange(_retry(system.path, system.settings), RETRY_CONCERNS)


def declared(kind: type[Settings]) -> list[Alternative]:
    """The alternatives of a built-in settings class, or of those on which a user's class builds."""
    alternatives: list[Alternative] = []
    for base in _built_in_bases(kind):
        alternatives += vars(base).get("_alternatives", ())
    return alternatives


def _built_in_bases(kind: type) -> list[type]:
    """Those of a class and its base classes that come with splitbrain."""
    return [base for base in kind.__mro__ if base.__module__.startswith("splitbrain.actors.")]


def _own_times(kind: type[Settings]) -> list[str]:
    """The fields with a duration that a user's settings class adds to its built-in bases."""
    inherited = {name for base in _built_in_bases(kind) for name in getattr(base, "__struct_fields__", ())}
    names = []
    for field in msgspec.structs.fields(kind):
        if unit_of(field.type) in (Unit.DURATION, Unit.DURATION_RANGE) and field.name not in inherited:
            names.append(field.name)
    return names


def _retry(path: Path, caller: Workload | ServiceSettings) -> dict[str, str]:
    """The values that make a caller retry; or retry sooner, if it already does."""
    if caller.retry.attempts > 1:
        return _values((*path, "retry"), caller.retry, {"after_ns": HALF})
    after = duration_text(caller.timeout_ns // (ATTEMPTS + 1))
    return {_dotted(path, "retry"): f"{{attempts: {ATTEMPTS}, after: {after}}}"}


def _values(path: Path, settings: Settings, wanted: Mapping[str, str]) -> dict[str, str]:
    """The wanted values that differ from the present ones, by dotted path. HALF means half of the present value."""
    types = {field.name: field.type for field in msgspec.structs.fields(settings)}
    values = {}
    for field, text in wanted.items():
        present = getattr(settings, field)
        value = value_text(_half(present), types[field]) if text == HALF else text
        if value != value_text(present, types[field]):
            values[_dotted(path, field)] = value
    return values


def _half(time_ns: Any) -> Any:
    """Half of a time, or of both ends of a range. A time that is not set stays so."""
    if isinstance(time_ns, tuple):
        return tuple(map(_half, time_ns))
    return time_ns // 2 if time_ns else time_ns


def _dotted(path: Path, field: str) -> str:
    return ".".join(map(str, (*path, file_key(field))))

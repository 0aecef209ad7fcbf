"""Describes the user's classes for a run that lacks `classes.json`, without running the user's code.

It parses the run's copy of the user's files or, if it has none, the files that the plan names. Whatever the
source does not reveal is inferred from the plan's settings and the recorded events.
"""

import base64
import os
import re
import zlib
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.actors.client import client_of
from splitbrain.actors.message import Atom, Event
from splitbrain.actors.node import Actor
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import DurationNs, Settings, settings_from
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.schedule import every_step
from splitbrain.cluster.journal import FABRIC_EVENTS
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import COMPONENT_EVENTS, system_path
from splitbrain.experiments.define.plan.declared_values import UNREADABLE
from splitbrain.experiments.define.plan.stand_ins import Module, Program
from splitbrain.experiments.define.plan.stored import UserClasses
from splitbrain.experiments.define.plan.user_classes import described, user_class_paths
from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.stored_values import from_json
from splitbrain.experiments.results.store.event_rows import tag_of
from splitbrain.experiments.results.store.tables import EVENTS, UnreadableTable, rows_in
from splitbrain.experiments.results.store.user_code import OwnCode

MAX_TEXT = 1_000_000  # most bytes read from a source file outside the run, or from a decompressed one
COMPRESSED_SOURCE = re.compile(r'^CODE = """([^"]*)"""\nexec\(compile\(zlib', re.MULTILINE)  # of a mystery's servers
DEPTH = 6  # most nested tuples in a field of an event whose class is unknown


def derived(folder: Path, plan: Plan, code: OwnCode | None) -> UserClasses:
    """Describe the user-defined classes that a plan names, as `classes.json` would."""
    program = Program(lambda name: _module_text(name, plan, code))
    paths = dict.fromkeys(reference.rpartition(":")[0] for reference in user_class_paths(plan))
    modules = {path: Module(_file_text(path, code), "", program) for path in paths}
    classes: dict[str, Any] = {}
    for reference, base in user_class_paths(plan).items():
        path, _, name = reference.rpartition(":")
        with suppress(*UNREADABLE):
            if _fits(kind := modules[path].named(name), base, _settings_at(reference, plan)):
                classes[reference] = kind
        if reference not in classes:
            classes[reference], program.is_exact = _from_settings(reference, base, plan), False
    if systems := {reference: kind for reference, kind in classes.items() if issubclass(kind, Actor)}:
        kept = map(program.module, code.modules if code else ())
        completed = _with_recorded_events(systems, plan, folder, [*modules.values(), *filter(None, kept)])
        program.is_exact &= completed == systems
        classes |= completed
    try:
        description = described(plan, lambda reference, _: classes[reference])
    except UNREADABLE:  # the run still opens; only code that needs a class gets an error
        return UserClasses(declarations=(), names={}, services={}, is_exact=False)
    return msgspec.structs.replace(description, is_exact=program.is_exact)


def _file_text(path: str, code: OwnCode | None) -> str:
    copies = {} if code is None else dict(code.files)
    text = copies[path] if path in copies else _text_of(Path(path)) or ""
    if compressed := COMPRESSED_SOURCE.search(text):
        with suppress(ValueError, zlib.error):
            return zlib.decompressobj().decompress(base64.b64decode(compressed[1]), MAX_TEXT).decode()
    return text


def _module_text(name: str, plan: Plan, code: OwnCode | None) -> str | None:
    """The text of a module that the user's files import from their folders."""
    if code is not None:
        return code.modules[name].text if name in code.modules else None
    if name.partition(".")[0] in ("splitbrain", "actors", "chaos", "cluster", "experiments"):
        return None
    stems = (Path(reference).parent.joinpath(*name.split(".")) for reference in user_class_paths(plan))
    texts = (_text_of(Path(f"{stem}{end}")) for stem in stems for end in (".py", "/__init__.py"))
    return next((text for text in texts if text is not None), None)


def _text_of(path: Path) -> str | None:
    """The text of a regular Python file; None for anything else that a plan may name, such as a pipe or a device."""
    with suppress(OSError, ValueError):
        if os.path.realpath(path).endswith(".py") and path.is_file() and path.stat().st_size <= MAX_TEXT:
            return path.read_text("utf-8")
    return None


def _settings_at(reference: str, plan: Plan) -> list[dict[str, Any]]:
    """The settings of each use of a class."""
    uses = [part.system.settings for part in plan.parts if reference in (part.system.name, system_path(part.system))]
    uses += [part.settings for part in plan.workloads if part.name == reference]
    return uses + [step.settings for step in every_step(plan.chaos) if step.fault == reference]


def _fits(kind: Any, base: type, uses: list[dict[str, Any]]) -> bool:
    """Whether a stand-in class derives from `base`. Raises msgspec.ValidationError if it rejects the settings."""
    if not issubclass(kind, base):
        return False
    for settings in uses:
        settings_from(settings, kind.settings_type if base is Actor else kind)
    return True


def _from_settings(reference: str, base: Any, plan: Plan) -> type:
    """Build a stand-in class with the settings that the plan gives it."""
    name, uses = reference.rpartition(":")[2], _settings_at(reference, plan)
    values = {key: value for use in uses for key, value in use.items()}
    if base is not Actor:
        return _struct_for(name, base, values)
    systems = (part.system.name for part in plan.parts if system_path(part.system) == reference)
    if (system := next(systems, reference)) in SYSTEMS:  # a mutant
        return type(name, (SYSTEMS[system],), {})
    base = Service if {"timeout_ns", "retry_pause_ns"} <= values.keys() & ServiceSettings.__struct_fields__ else Actor
    return type(name, (base,), {"settings_type": _struct_for(f"{name}Settings", base.settings_type, values)})


def _struct_for(name: str, base: type[Settings], values: Mapping[str, Any]) -> type:
    added = {key: value for key, value in values.items() if key not in base.__struct_fields__ and key.isidentifier()}
    times = {key for key, value in added.items() if key.endswith("_ns") and type(value) is int}
    fields = [(key, DurationNs if key in times else _any_value(), None) for key in added]
    return msgspec.defstruct(name, fields, bases=(base,), frozen=True, kw_only=True)


def _any_value() -> Any:
    """A type that accepts any value, and decodes JSON arrays as tuples."""
    kind: Any = Any
    for _ in range(DEPTH):
        kind = Atom | dict[str, Any] | tuple[kind, ...]
    return kind


def _with_recorded_events(systems: dict[str, Any], plan: Plan, folder: Path, modules: list[Module]) -> dict[str, Any]:
    """Give the systems an event class for each recorded kind of event that they lack or can't decode."""
    names = (part.system.name for part in plan.parts if system_path(part.system) not in systems)
    built_in = [SYSTEMS[name] for name in names if name in SYSTEMS]
    kinds = (*built_in, *systems.values())
    events = (*(event for kind in kinds for event in (*kind.events, *client_of(kind).events)), *COMPONENT_EVENTS)
    declared = {tag_of(event): event for event in (*events, *FABRIC_EVENTS)}
    added = {}
    for tag, fields in _recorded(folder):
        if not _can_decode(declared.get(tag), fields):
            same = (*_events_named(tag, modules), _built_in_events().get(tag))
            fitting = next((candidate for candidate in same if _can_decode(candidate, fields)), None)
            added[tag] = fitting or _event_for(tag, fields)
    if not added:
        return systems
    completed = {}
    for reference, kind in systems.items():
        kept = [event for event in kind.events if tag_of(event) not in added]
        completed[reference] = type(kind.__name__, (kind,), {"events": (*kept, *added.values())})
    return completed


def _events_named(name: str, modules: Iterable[Module]) -> Iterator[type[Event]]:
    """The event classes of this name that the modules define."""
    for module in modules:
        with suppress(*UNREADABLE):
            if issubclass(kind := module.named(name), Event):
                yield kind


def _recorded(folder: Path) -> Iterator[tuple[str, dict[str, Any]]]:
    """Each kind of event in a run's table, with the fields of one example. Later readers report damage."""
    if not (folder / EVENTS).is_file():
        return
    query = f"SELECT kind, any_value(fields) FROM {parquet.FILE} GROUP BY kind ORDER BY kind"
    with suppress(UnreadableTable, ValueError):
        for tag, fields in list(rows_in(folder / EVENTS, query)):
            if isinstance(tag, str) and isinstance(values := from_json(fields or ""), dict):
                yield tag, values


def _can_decode(kind: type[Event] | None, fields: Mapping[str, Any]) -> bool:
    """Whether an event class can decode these fields. A built-in class may have renamed some since the run."""
    if kind is None:
        return False
    is_ours = kind.__module__.startswith(("splitbrain.actors", "splitbrain.cluster"))
    with suppress(msgspec.ValidationError, TypeError):
        msgspec.convert([tag_of(kind), *fields.values()], kind, str_keys=True)
        return len(fields) <= len(kind.__struct_fields__) and (is_ours or set(fields) <= set(kind.__struct_fields__))
    return False


def _event_for(tag: str, fields: Mapping[str, Any]) -> Any:
    typed = [(name, _any_value()) for name in fields if name.isidentifier()]
    return msgspec.defstruct(tag.rpartition(".")[2], typed, bases=(Event,), frozen=True, tag=tag)


@cache
def _built_in_events() -> dict[str, type[Event]]:
    return {tag_of(event): event for kind in SYSTEMS.values() for event in (*kind.events, *client_of(kind).events)}

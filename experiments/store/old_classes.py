"""Describes the user's classes of a run whose release did not, from its data and from Python text that is never run.

The text is the run's copy, or for the releases that kept none the file that the plan names. What the text does not
give is taken from the plan's settings and the recorded events.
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
from splitbrain.actors.settings import DurationNs, Settings
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.schedule import every_step
from splitbrain.cluster.journal import FABRIC_EVENTS
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.actors import PARTS_TELL, place_of_system
from splitbrain.experiments.plan.declared_values import UNREADABLE
from splitbrain.experiments.plan.own_classes import described, own_places
from splitbrain.experiments.plan.stand_ins import Module, Program
from splitbrain.experiments.plan.stored import OwnClasses
from splitbrain.experiments.recording import parquet
from splitbrain.experiments.recording.databases import connection_for
from splitbrain.experiments.recording.stored_values import from_json
from splitbrain.experiments.store.own_code import OwnCode
from splitbrain.experiments.store.tables import EVENTS

MAX_TEXT = 1_000_000  # bytes of a file that the run does not hold, or of an unpacked one
SEALED = re.compile(r'^CODE = """([^"]*)"""\nexec\(compile\(zlib', re.MULTILINE)  # the servers of a mystery
DEPTH = 6  # of tuples in the field of an event whose class is unknown


def derived(folder: Path, plan: Plan, code: OwnCode | None) -> OwnClasses:
    """What readers need of the classes that a plan names."""
    program = Program(lambda name: _module_text(name, plan, code))
    paths = dict.fromkeys(place.rpartition(":")[0] for place in own_places(plan))
    modules = {path: Module(_file_text(path, code), "", program) for path in paths}
    classes: dict[str, Any] = {}
    for place, base in own_places(plan).items():
        path, _, name = place.rpartition(":")
        with suppress(*UNREADABLE):
            if _fits(kind := modules[path].named(name), base, _settings_at(place, plan)):
                classes[place] = kind
        if place not in classes:
            classes[place], program.is_exact = _from_settings(place, base, plan), False
    if systems := {place: kind for place, kind in classes.items() if issubclass(kind, Actor)}:
        kept = map(program.module, code.modules if code else ())
        completed = _with_recorded_events(systems, plan, folder, [*modules.values(), *filter(None, kept)])
        program.is_exact &= completed == systems
        classes |= completed
    try:
        found = described(plan, lambda place, _: classes[place])
    except UNREADABLE:  # the run opens all the same; whoever needs a class gets an error
        return OwnClasses(declarations=(), names={}, services={}, is_exact=False)
    return msgspec.structs.replace(found, is_exact=program.is_exact)


def _file_text(path: str, code: OwnCode | None) -> str:
    kept = {} if code is None else dict(code.files)
    text = kept[path] if path in kept else _text_of(Path(path)) or ""
    if sealed := SEALED.search(text):
        with suppress(ValueError, zlib.error):
            return zlib.decompressobj().decompress(base64.b64decode(sealed[1]), MAX_TEXT).decode()
    return text


def _module_text(name: str, plan: Plan, code: OwnCode | None) -> str | None:
    """The text of a module that the user's files import from their folders."""
    if code is not None:
        return code.modules[name].text if name in code.modules else None
    if name.partition(".")[0] in ("splitbrain", "actors", "chaos", "cluster", "experiments"):
        return None
    stems = (Path(place).parent.joinpath(*name.split(".")) for place in own_places(plan))
    texts = (_text_of(Path(f"{stem}{end}")) for stem in stems for end in (".py", "/__init__.py"))
    return next((text for text in texts if text is not None), None)


def _text_of(path: Path) -> str | None:
    """The text of a Python file; None for all else that a plan may name, such as a pipe or a device."""
    with suppress(OSError, ValueError):
        if os.path.realpath(path).endswith(".py") and path.is_file() and path.stat().st_size <= MAX_TEXT:
            return path.read_text("utf-8")
    return None


def _settings_at(place: str, plan: Plan) -> list[dict[str, Any]]:
    """The settings of each use of a class."""
    found = [part.system.settings for part in plan.parts if place in (part.system.name, place_of_system(part.system))]
    found += [part.settings for part in plan.workloads if part.name == place]
    return found + [step.settings for step in every_step(plan.chaos) if step.fault == place]


def _fits(kind: Any, base: type, uses: list[dict[str, Any]]) -> bool:
    """Whether a stand-in is of the right kind. Raises msgspec.ValidationError if it doesn't take these settings."""
    if not issubclass(kind, base):
        return False
    msgspec.convert(uses, list.__class_getitem__(kind.settings_type if base is Actor else kind))
    return True


def _from_settings(place: str, base: Any, plan: Plan) -> type:
    """A class that has the settings which the plan gives it."""
    name, uses = place.rpartition(":")[2], _settings_at(place, plan)
    values = {key: value for use in uses for key, value in use.items()}
    if base is not Actor:
        return _struct_for(name, base, values)
    systems = (part.system.name for part in plan.parts if place_of_system(part.system) == place)
    if (system := next(systems, place)) in SYSTEMS:  # a mutant
        return type(name, (SYSTEMS[system],), {})
    base = Service if {"timeout_ns", "retry_pause_ns"} <= values.keys() & ServiceSettings.__struct_fields__ else Actor
    return type(name, (base,), {"settings_type": _struct_for(f"{name}Settings", base.settings_type, values)})


def _struct_for(name: str, base: type[Settings], values: Mapping[str, Any]) -> type:
    added = {key: value for key, value in values.items() if key not in base.__struct_fields__ and key.isidentifier()}
    times = {key for key, value in added.items() if key.endswith("_ns") and type(value) is int}
    fields = [(key, DurationNs if key in times else _any_value(), None) for key in added]
    return msgspec.defstruct(name, fields, bases=(base,), frozen=True, kw_only=True)


def _any_value() -> Any:
    """A type for all values, which makes tuples of JSON's arrays."""
    kind: Any = Any
    for _ in range(DEPTH):
        kind = Atom | dict[str, Any] | tuple[kind, ...]
    return kind


def _with_recorded_events(systems: dict[str, Any], plan: Plan, folder: Path, modules: list[Module]) -> dict[str, Any]:
    """The systems, with a class for each recorded kind of event that they lack or can't read."""
    names = (part.system.name for part in plan.parts if place_of_system(part.system) not in systems)
    built_in = [SYSTEMS[name] for name in names if name in SYSTEMS]
    kinds = (*built_in, *systems.values())
    events = (*(event for kind in kinds for event in (*kind.events, *client_of(kind).events)), *PARTS_TELL)
    known = {_tag(event): event for event in (*events, *FABRIC_EVENTS)}
    added = {}
    for tag, fields in _recorded(folder):
        if not _reads(known.get(tag), fields):
            same = (*_events_named(tag, modules), _built_in_events().get(tag))
            added[tag] = next((one for one in same if _reads(one, fields)), None) or _event_for(tag, fields)
    if not added:
        return systems
    kept = {place: [one for one in kind.events if _tag(one) not in added] for place, kind in systems.items()}
    return {
        place: type(kind.__name__, (kind,), {"events": (*kept[place], *added.values())})
        for place, kind in systems.items()
    }


def _events_named(name: str, modules: Iterable[Module]) -> Iterator[type[Event]]:
    """The classes of events that these files have under a name."""
    for module in modules:
        with suppress(*UNREADABLE):
            if issubclass(kind := module.named(name), Event):
                yield kind


def _recorded(folder: Path) -> Iterator[tuple[str, dict[str, Any]]]:
    """Each kind of event in a run's table, with the fields of one. Whoever reads the table reports damage."""
    import duckdb  # here: opening other runs needs none

    path = folder / EVENTS
    if not path.is_file():
        return
    with suppress(duckdb.Error, ValueError), connection_for(path) as connection:
        query = f"SELECT kind, any_value(fields) FROM {parquet.FILE} GROUP BY kind ORDER BY kind"
        for tag, fields in connection.execute(query, [parquet.exactly(path)]).fetchall():
            if isinstance(tag, str) and isinstance(values := from_json(fields or ""), dict):
                yield tag, values


def _reads(kind: type[Event] | None, fields: Mapping[str, Any]) -> bool:
    """Whether a class has these fields. One of splitbrain may have renamed some since."""
    if kind is None:
        return False
    is_ours = kind.__module__.startswith(("splitbrain.actors", "splitbrain.cluster"))
    with suppress(msgspec.ValidationError, TypeError):
        msgspec.convert([_tag(kind), *fields.values()], kind, str_keys=True)
        return len(fields) <= len(kind.__struct_fields__) and (is_ours or set(fields) <= set(kind.__struct_fields__))
    return False


def _event_for(tag: str, fields: Mapping[str, Any]) -> Any:
    typed = [(name, _any_value()) for name in fields if name.isidentifier()]
    return msgspec.defstruct(tag.rpartition(".")[2], typed, bases=(Event,), frozen=True, tag=tag)


@cache
def _built_in_events() -> dict[str, type[Event]]:
    return {_tag(event): event for kind in SYSTEMS.values() for event in (*kind.events, *client_of(kind).events)}


def _tag(kind: type[Event]) -> str:
    return str(kind.__struct_config__.tag)

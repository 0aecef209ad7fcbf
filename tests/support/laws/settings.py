"""Draws settings from their declarations, so that a new setting is crossed with the others without being listed."""

import types
import typing

import msgspec

from splitbrain.actors.settings import MS, Settings, Unit, file_key

FACTORS = (0.25, 0.5, 1, 2, 4)  # of a default
TIMES_NS = (5 * MS, 30 * MS, 100 * MS, 400 * MS, 2000 * MS)  # for a time without a default


def draw_settings(rng, kind, layout, *, given=None):
    """Settings of this class that it accepts for the layout.

    Switches and choices are drawn evenly. Any other field keeps its default in two draws of three.

    Args:
        given: field -> its value, or a function from `rng` and the fields before it to its value. It is for fields
            whose range depends on the layout or on other fields.
    """
    fields, given = msgspec.structs.fields(kind), given or {}
    for _ in range(10_000):
        values = {}
        for field in fields:
            if field.name in given:
                value = given[field.name]
                values[field.name] = value(rng, values) if callable(value) else value
            else:
                values[field.name] = _draw_field(rng, field, layout)
        settings = kind(**values)
        if not settings.problems() and not settings.misfits(len(layout.servers)):
            return settings
    raise AssertionError(f"no valid {kind.__name__} for {layout}")


def _draw_field(rng, field, layout):
    default = field.default_factory() if field.default is msgspec.NODEFAULT else field.default
    alternatives = _alternatives(field.type)
    choices = [choice for kind, _ in alternatives for choice in _choices(kind)]
    if all(_choices(kind) for kind, _ in alternatives):
        return rng.choice(choices)
    if isinstance(default, Settings):
        return draw_settings(rng, type(default), layout)
    if rng.random() < 2 / 3:
        return default
    kind, unit = rng.choice([(kind, unit) for kind, unit in alternatives if kind is not types.NoneType])
    return rng.choice(_choices(kind) or _values(rng, kind, unit, default, layout))


def _alternatives(annotation, unit=None):
    """The types of a union, each with its `Unit` or None."""
    origin, arguments = typing.get_origin(annotation), typing.get_args(annotation)
    if origin is typing.Annotated:
        return _alternatives(arguments[0], next((mark for mark in arguments if isinstance(mark, Unit)), unit))
    if origin is typing.Union:
        return [alternative for argument in arguments for alternative in _alternatives(argument, unit)]
    return [(annotation, unit)]


def _choices(kind):
    if typing.get_origin(kind) is typing.Literal:
        return typing.get_args(kind)
    return {bool: (False, True), types.NoneType: (None,)}.get(kind, ())


def _values(rng, kind, unit, default, layout):
    """Some values of a type. A text names a server or a region, and a mapping has an entry for each region."""
    scaled = [default * factor for factor in FACTORS] if default and isinstance(default, int | float) else []
    places = rng.choice([list(layout.servers), layout.regions])
    origin = typing.get_origin(kind) or kind
    if unit is Unit.MUTANT:
        return [None]
    if unit is Unit.DURATION_RANGE:
        return [tuple(int(end * factor) for end in default) for factor in FACTORS]
    if unit is Unit.DURATION:
        return [int(value) for value in scaled] or TIMES_NS
    if unit is Unit.SHARE:
        return [0.0, 0.01, 0.1, 0.3]
    if origin in (int, float):
        return [origin(value) for value in (1, 2, 3, *(scaled or (5, 50)))]
    if origin is str:
        return places
    if origin is tuple:
        return [tuple(rng.sample(places, rng.randint(1, min(2, len(places)))))]
    if origin is dict:
        return [{region: rng.randint(1, len(layout.servers_in(region))) for region in layout.regions}]
    raise NotImplementedError(f"add values of {kind} here")


def as_file(settings):
    """The keys of an experiment file for those settings that differ from their defaults, or would be derived."""
    return {
        file_key(field.name): _written(value, {unit for _, unit in _alternatives(field.type)})
        for field, value in zip(msgspec.structs.fields(settings), msgspec.structs.astuple(settings), strict=True)
        if value != field.default or field.name == "election_timeout_ns"
    }


def _written(value, units):
    if isinstance(value, Settings):
        return as_file(value)
    if value is None:
        return None
    if Unit.DURATION_RANGE in units:
        return "..".join(map(time_text, value))
    if Unit.DURATION in units:
        return time_text(value)
    if Unit.SHARE in units:
        return f"{100 * value:g}%"
    return list(value) if isinstance(value, tuple) else value


def time_text(time_ns):
    return f"{time_ns // MS}ms" if time_ns % MS == 0 else f"{time_ns}ns"

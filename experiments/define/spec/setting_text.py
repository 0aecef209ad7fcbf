"""Settings as a file would write them: the inverse of `quantities`, and the purpose of each setting.

A setting's purpose is the comment after its field, a docstring of one line below it, or else its entry in
`setting_purposes`. The generated documents and `explain` show it.
"""

import inspect
import linecache
import re
from decimal import Decimal
from functools import cache
from typing import Any

import msgspec

from splitbrain.actors.settings import Settings, Share, Unit, file_key
from splitbrain.cluster.models.distributions import LONGEST_NS, Distribution, RandomDurationNs

_SIZES = (("GiB", 1 << 30), ("GB", 10**9), ("MiB", 1 << 20), ("MB", 10**6), ("KiB", 1 << 10), ("kB", 10**3))
_TIMES = (("h", 3_600_000_000_000), ("min", 60_000_000_000), ("s", 10**9), ("ms", 10**6), ("us", 10**3))
_COMMENTED_FIELD = re.compile(r"^    (\w+): [^#\n]*#[ \t]*(.*)$", re.MULTILINE)
_DOCUMENTED_FIELD = re.compile(r'^    (\w+): .*\n    """(.+?)\.?"""$', re.MULTILINE)
_CAPITALISED_WORD = re.compile(r"^[A-Z](?=[a-z ])")
_BY_REGION = dict[str, Share] | None
_PLAIN = {int: "a whole number", float: "a number", bool: "true or false", str: "a string", Any: "any value"}
_REGION_MIX = "percentages by region such as {us-east-1: 80%, eu-west-1: 20%}"

TYPES: dict[str, str] = {
    "duration": Unit.DURATION.value,
    "duration range": Unit.DURATION_RANGE.value,
    "random duration": Unit.RANDOM_DURATION.value,
    "percentage": Unit.SHARE.value,
    "rate": Unit.RATE.value,
    "size": Unit.SIZE.value,
    "bandwidth": Unit.BANDWIDTH.value,
    "target": Unit.TARGET.value,
    "target pair": Unit.TARGET_PAIR.value,
    "target groups": Unit.TARGET_GROUPS.value,
    "function mix": Unit.MIX.value,
    "region mix": _REGION_MIX,
    "commands": Unit.COMMANDS.value,
    "variables": Unit.VARIABLES.value,
    "boolean": _PLAIN[bool],
}
"""The name of a type in the manual -> its description, as `allowed_values` and error messages word it."""
_TYPE_NAMES = {description: name for name, description in TYPES.items()} | {
    _PLAIN[int]: "integer",
    _PLAIN[float]: "number",
    _PLAIN[str]: "string",
    "a list of": "list of",
}
_DESCRIBED_TYPE = re.compile("|".join(map(re.escape, sorted(_TYPE_NAMES, key=len, reverse=True))))


def duration_text(value_ns: int) -> str:
    """A time as a file would write it, exactly."""
    for unit, size in _TIMES:
        if value_ns and value_ns % size == 0:
            return f"{value_ns // size}{unit}"
    return f"{value_ns}ns" if value_ns else "0s"


def written_time(time: RandomDurationNs) -> Any:
    """A fixed time or a distribution as the plain YAML value that a file would have."""
    if not isinstance(time, Distribution):
        return duration_text(time)
    written: dict[str, Any] = {}
    if time.parts:
        written[time.shape] = [{"share": f"{_decimal(part.share, 100)}%", **written_time(part)} for part in time.parts]
    elif not time.percentiles:
        written["distribution"] = time.shape
    if time.min_ns or time.is_range:
        written["min"] = duration_text(time.min_ns)
    if time.mean_ns is not None:
        written["mean"] = duration_text(time.mean_ns)
    if time.shape == "lognormal":
        written |= {"median": duration_text(time.median_ns), "sigma": time.sigma}
    if time.shape == "pareto":
        written["alpha"] = time.alpha
    written |= {f"p{percent:g}": duration_text(time_ns) for percent, time_ns in time.percentiles}
    if time.max_ns != LONGEST_NS or time.is_range:
        written["max"] = duration_text(time.max_ns)
    return written


def random_duration_text(time: RandomDurationNs) -> str:
    """`written_time` in one line. None of its words needs quotes."""
    return str(written_time(time)).replace("'", "")


def size_text(value: int) -> str:
    """A size as a file would write it, exactly."""
    for unit, size in _SIZES:
        if value and value % size == 0:
            return f"{value // size}{unit}"
    return f"{value}B"


def value_text(value: Any, annotation: Any) -> str:
    """A setting's value as a file would write it; "none" where it is left out."""
    unit = unit_of(annotation)
    if isinstance(value, Settings):
        types = {field.name: field.type for field in msgspec.structs.fields(type(value))}
        inside = (f"{file_key(name)}: {value_text(getattr(value, name), types[name])}" for name in types)
        return "{" + ", ".join(inside) + "}"
    if value is None or value in ((), ""):
        return "none"
    if annotation == _BY_REGION:
        unit = Unit.MIX
    match unit:
        case Unit.DURATION | Unit.RANDOM_DURATION:
            return random_duration_text(value)
        case Unit.DURATION_RANGE:
            return f"{duration_text(value[0])}..{duration_text(value[1])}"
        case Unit.RATE:
            return f"{_decimal(value)}/s"
        case Unit.SIZE:
            return size_text(value)
        case Unit.BANDWIDTH:
            return f"{size_text(int(value))}/s"
        case Unit.SHARE:
            return f"{_decimal(value, 100)}%"
        case Unit.MIX:
            return "{" + ", ".join(f"{name}: {_decimal(share, 100)}%" for name, share in value.items()) + "}"
        case Unit.TARGET:
            return _words(value)
        case Unit.TARGET_PAIR | Unit.TARGET_GROUPS:
            return f"[{', '.join(map(_words, value))}]"
        case _ if isinstance(value, tuple):
            return f"[{', '.join(map(str, value))}]"
        case _:
            return str(value).lower() if isinstance(value, bool) else str(value)


def _decimal(value: float, times: int = 1) -> str:
    """A number in decimal notation, with the fewest digits that identify the float."""
    digits = format(Decimal(repr(value)) * times, "f")
    return digits.rstrip("0").rstrip(".") if "." in digits else digits


def _words(target: tuple[str, ...]) -> str:
    return target[0] if len(target) == 1 else f"[{', '.join(target)}]"


def allowed_values(annotation: Any) -> str:
    """The allowed values of a type, in words."""
    unit = unit_of(annotation)
    if unit is not None:
        return unit.value
    if annotation == _BY_REGION:
        return _REGION_MIX
    parts = [part for part in getattr(annotation, "__args__", ()) if part not in (type(None), Ellipsis)]
    if annotation in _PLAIN:
        return _PLAIN[annotation]
    if parts and all(isinstance(part, str) for part in parts):
        return " or ".join(parts)
    if isinstance(annotation, type) and issubclass(annotation, Settings):
        return "{" + ", ".join(file_key(name) for name in annotation.__struct_fields__) + "}"
    if getattr(annotation, "__origin__", None) is dict:
        return f"{{NAME: {allowed_values(parts[1])}}}"
    inner = " or ".join(map(allowed_values, parts))
    if getattr(annotation, "__origin__", None) is not tuple:
        return inner
    return "a list of strings" if inner == _PLAIN[str] else f"a list of {inner}"


def type_name(allowed: str) -> str:
    """Shorten a result of `allowed_values` for a table: "a time such as 150ms or 2s" becomes "duration"."""
    return _DESCRIBED_TYPE.sub(lambda found: _TYPE_NAMES[found[0]], allowed)


def default_text(field: msgspec.structs.FieldInfo) -> str:
    """A setting's default as a file would write it."""
    if field.required:
        return "required"
    factory = field.default_factory
    value = field.default if factory is msgspec.NODEFAULT else factory()
    return value_text(value, field.type)


@cache
def purposes(kind: type[msgspec.Struct]) -> dict[str, str]:
    """Each field's purpose: its comment or docstring in its class or a base class, else from `setting_purposes`."""
    from splitbrain.experiments.define.spec.setting_purposes import purpose_of  # lazy: only for help and errors

    bases = [
        ancestor for ancestor in kind.__mro__ if ancestor is not msgspec.Struct and issubclass(ancestor, msgspec.Struct)
    ]
    names = [ancestor.__name__ for ancestor in bases]
    listed = {field: purpose_of(names, file_key(field)) for field in kind.__struct_fields__}
    by_field = {field: purpose for field, purpose in listed.items() if purpose}
    for base in reversed(bases):
        body = "".join(_classes_in(inspect.getfile(base)).get(base.__name__, ()))
        for field, sentence in _DOCUMENTED_FIELD.findall(body):
            by_field[field] = _CAPITALISED_WORD.sub(lambda letter: letter[0].lower(), sentence)
        by_field.update(_COMMENTED_FIELD.findall(body))
    return by_field


@cache
def _classes_in(path: str) -> dict[str, list[str]]:
    """Class -> the lines of its body, for all classes in a file. `inspect.getsource` would parse it once per class."""
    bodies: dict[str, list[str]] = {}
    body: list[str] = []
    for line in linecache.getlines(path):
        if line.startswith("class "):
            body = bodies.setdefault(re.split(r"\W", line[6:], maxsplit=1)[0], [])
        elif line[:1].isspace() or line[:1] == ")":
            body.append(line)
        elif line.strip():
            body = []
    return bodies


@cache
def units(kind: type[Settings]) -> dict[str, Unit | None]:
    """Key in a file -> its unit; None for plain numbers and words."""
    return {file_key(field.name): unit_of(field.type) for field in msgspec.structs.fields(kind)}


def unit_of(annotation: Any) -> Unit | None:
    """The unit marker of an annotation, which may be optional; None if it has none."""
    for mark in getattr(annotation, "__metadata__", ()):
        if isinstance(mark, Unit):
            return mark
    parts = [part for part in getattr(annotation, "__args__", ()) if part is not type(None)]
    return unit_of(parts[0]) if len(parts) == 1 and getattr(annotation, "__origin__", None) is not tuple else None

"""Models of the parts of a file: a class has an attribute for each key, whose type defines the allowed values.

    class CpuFile(FileModel):
        cores: int = key(default=1, ge=1, description="messages that a server works on at once")

All mistakes are found in one pass. A library for this would do more, and would take a small command half of its time
to import.
"""

import inspect
import types
from collections.abc import Callable, Mapping, Sequence
from itertools import islice
from typing import Annotated, Any, ClassVar, Literal, NamedTuple, Self, Union, get_args, get_origin, get_type_hints

import msgspec

from splitbrain.experiments.spec.kinds import (
    Anything,
    Kind,
    Limited,
    Limits,
    Maybe,
    Mistake,
    Named,
    OneOf,
    Parts,
    Plain,
    Schema,
    Several,
    Words,
)
from splitbrain.experiments.spec.messages import not_of, unknown_key
from splitbrain.experiments.spec.problem import Path

MAX_MISTAKES = 1_000  # per file, because finding a similar key for each unknown one is slow


class Unreadable(ValueError):
    """Values of a file that can't be read, each with its place and a message."""

    def __init__(self, mistakes: list[Mistake]) -> None:
        super().__init__("; ".join(mistake.message for mistake in mistakes[:10]))
        self.mistakes = mistakes


class Key(NamedTuple):
    """A key of a file."""

    default: Any = ...  # `...` if the key is required
    alias: str | None = None  # the file's key, if it differs from the attribute's name
    description: str | None = None
    written: Any = None  # the default as a file would write it, where that differs
    limits: Limits = Limits()

    @property
    def is_required(self) -> bool:
        """Whether a file must set the key."""
        return self.default is ...


def key(
    *,
    default: Any = ...,
    alias: str | None = None,
    description: str | None = None,
    written: Any = None,
    **limits: Any,
) -> Any:
    """A key, as the value of an attribute in a model's class. See `Key` and `Limits`."""
    return Key(default, alias, description, written, Limits(**limits))


class Field(NamedTuple):
    """A key with its place in a model."""

    name: str  # in the file
    key: Key
    annotation: Any
    kind: Kind


class Keys(NamedTuple):
    """The keys of a model, prepared for reading."""

    fields: Mapping[str, Field]  # by attribute
    by_name: Mapping[str, tuple[str, Kind]]  # name in the file -> attribute, kind
    required: Sequence[str]  # names in the file
    defaults: dict[str, Any]  # by attribute
    fresh: Mapping[str, Any]  # the mutable defaults, which each instance copies

    @classmethod
    def of(cls, fields: Mapping[str, Field]) -> "Keys":
        """Prepare a model's keys."""
        required = [field.name for field in fields.values() if field.key.is_required]
        defaults = {name: field.key.default for name, field in fields.items() if not field.key.is_required}
        fresh = {name: default for name, default in defaults.items() if type(default) in (list, dict)}
        by_name = {field.name: (attribute, field.kind) for attribute, field in fields.items()}
        return cls(fields, by_name, required, defaults, fresh)


_KEYS: "dict[type[FileModel], Keys]" = {}


class FileModel:
    """A part of a file. Unknown keys are errors, and no value is converted silently."""

    model_fields_set: frozenset[str]
    """Attributes that the file gives a value for."""
    added: ClassVar[Mapping[str, tuple[Any, Key]]] = {}
    """Attribute -> type and key, of a class that is made from tables."""

    def __init__(self, **values: Any) -> None:
        """Take values as `model_validate` reads them; all others have their defaults."""
        keys = _keys_of(type(self))
        attributes = keys.defaults.copy()  # a step has some 80 keys, and a copy is the fastest way to them
        for name, value in keys.fresh.items():
            attributes[name] = value.copy()
        attributes.update(values, model_fields_set=frozenset(values))
        object.__setattr__(self, "__dict__", attributes)

    def __setattr__(self, name: str, value: Any) -> None:
        raise AttributeError(f"{type(self).__name__} does not change; model_copy makes another one")

    def __repr__(self) -> str:
        given = (f"{name}={getattr(self, name)!r}" for name in fields_of(type(self)) if name in self.model_fields_set)
        return f"{type(self).__name__}({', '.join(given)})"

    @classmethod
    def model_validate(cls, value: Any) -> Self:
        """Read the values of a file. Raises Unreadable with all mistakes."""
        wrong: list[Mistake] = []
        found = cls.read(value, (), wrong)
        if found is None or wrong:
            raise Unreadable(wrong)
        return found

    @classmethod
    def read(cls, value: Any, path: Path, wrong: list[Mistake]) -> Self | None:
        """Read this part of a file, as `Kind.read` does."""
        if not isinstance(value, dict):
            wrong.append(Mistake(path, not_of(dict, value) + cls._as_mapping(value)))
            return None
        keys = _keys_of(cls)
        values = {}
        for name, inner in value.items():
            if name in keys.by_name:
                attribute, kind = keys.by_name[name]
                values[attribute] = kind.read(inner, (*path, name), wrong)
        for name in keys.required:
            if name not in value:
                wrong.append(Mistake((*path, name), f"the key {name!r} is missing"))
        if len(values) < len(value):
            unknown = (name for name in value if name not in keys.by_name)
            words = (Mistake((*path, name), unknown_key(str(name), keys.by_name, path)) for name in unknown)
            wrong += islice(words, max(0, MAX_MISTAKES - len(wrong)))
        return cls(**values)

    @classmethod
    def _as_mapping(cls, value: Any) -> str:
        """A hint for a scalar given in place of a mapping, as in `crash: n1`, if it fits the model's first key."""
        if isinstance(value, list) or value is None:
            return ""
        name, (_, kind) = next(iter(_keys_of(cls).by_name.items()), ("name", ("", Anything())))
        wrong: list[Mistake] = []
        kind.read(value, (), wrong)
        return "" if wrong or name == "name" else f"; write {{{name}: {value}}}"

    def model_copy(self, update: Mapping[str, Any]) -> Self:
        """A copy with some values replaced."""
        return type(self)(**{name: getattr(self, name) for name in self.model_fields_set} | dict(update))

    def model_dump(self, *, exclude_none: bool = False) -> dict[str, Any]:
        """Key -> value, including defaults, with nested models as mappings; optionally without None values."""
        found = {}
        for attribute, field in fields_of(type(self)).items():
            value = getattr(self, attribute)
            if value is not None or not exclude_none:
                inside = isinstance(value, FileModel)
                found[field.name] = value.model_dump(exclude_none=exclude_none) if inside else value
        return found

    @classmethod
    def model_json_schema(cls) -> Schema:
        """The JSON Schema of it, with those of all models inside."""
        parts: Parts = {}
        whole = _schema_of(cls, parts)
        written: dict[str, Schema] = {}
        while len(written) < len(parts):  # a part may add further parts
            written |= {name: _schema_of(model, parts) for model, name in list(parts.items()) if name not in written}
        return {"$defs": dict(sorted(written.items())), **whole}


class Part(Kind):
    """A mapping with the keys of a model, which is made when the first such value is read."""

    def __init__(self, model: Callable[[], type[FileModel]]) -> None:
        self.model = model

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        return self.model().read(value, path, wrong)

    def schema(self, parts: Parts) -> Schema:
        model = self.model()
        return {"$ref": f"#/$defs/{parts.setdefault(model, _free_name(model.__name__, parts))}"}


def _free_name(name: str, parts: Parts) -> str:
    """A name that no part has yet."""
    return name if name not in parts.values() else _free_name(f"{name}_", parts)


def create_model(
    name: str,
    added: Mapping[str, tuple[Any, Key]],
    *,
    base: type[FileModel] = FileModel,
    about: str | None = None,
) -> Any:
    """A model made from tables.

    Args:
        added: attribute -> type and key, beside or in place of those of `base`.
        about: what it is for, in documents.
    """
    return type(name, (base,), {"added": added, "__doc__": about})


def fields_of(model: type[FileModel]) -> Mapping[str, Field]:
    """Attribute -> its key, in the order of the class."""
    return _keys_of(model).fields


def _keys_of(model: type[FileModel]) -> Keys:
    """The keys of a model, built on first use."""
    if model not in _KEYS:
        types = get_type_hints(model, include_extras=True)
        declared = ((name, kind, getattr(model, name, None)) for name, kind in types.items())
        found = {name: (kind, key) for name, kind, key in declared if isinstance(key, Key)}
        for base in reversed(model.__mro__):
            found |= vars(base).get("added", {})
        _KEYS[model] = Keys.of({name: _field(name, *one) for name, one in found.items()})
    return _KEYS[model]


def _field(attribute: str, annotation: Any, declared: Key) -> Field:
    kind = kind_of(annotation)
    limited = Limited(kind, declared.limits) if any(limit is not None for limit in declared.limits) else kind
    return Field(declared.alias or attribute, declared, annotation, limited)


def kind_of(annotation: Any) -> Kind:
    """The `Kind` that reads a value of this type. Raises TypeError for a type that no file can hold."""
    origin, inner = get_origin(annotation), get_args(annotation)
    if origin is Annotated:
        marks = annotation.__metadata__
        kind = next((mark for mark in marks if isinstance(mark, Kind)), None) or kind_of(annotation.__origin__)
        bounds = [mark for mark in marks if isinstance(mark, msgspec.Meta)]
        least = max((mark.ge for mark in bounds if mark.ge is not None), default=None)
        most = min((mark.le for mark in bounds if mark.le is not None), default=None)
        return Limited(kind, Limits(ge=least, le=most)) if bounds else kind
    if origin in (Union, types.UnionType):
        kinds = [kind_of(part) for part in inner if part is not type(None)]
        one = kinds[0] if len(kinds) == 1 else _number_or_word(*kinds)
        return Maybe(one) if len(kinds) < len(inner) else one
    if origin is Literal:
        return Words(inner)
    if origin is list:
        return Several(kind_of(inner[0]))
    if origin is dict:
        return Named(kind_of(inner[1]))
    if annotation in Plain.SCHEMAS:
        return Plain(annotation)
    if isinstance(annotation, type) and issubclass(annotation, FileModel):
        return Part(lambda: annotation)
    if annotation is Any:
        return Anything()
    raise TypeError(f"a value of type {annotation} can't be read from a file; give it a unit marker")


def _number_or_word(one: Kind, other: Kind) -> Kind:
    """Either of two, such as int | Literal["all"], in any order."""
    number, word = (other, one) if one.schema({}).get("type") == "string" else (one, other)
    return OneOf(lambda value: not isinstance(value, str) or (len(value) > 19 and value.isdecimal()), number, word)


def _schema_of(model: type[FileModel], parts: Parts) -> Schema:
    """The JSON Schema of a model's keys."""
    fields = fields_of(model).values()
    found: Schema = {"title": model.__name__, "type": "object", "additionalProperties": False}
    if model.__doc__:
        found["description"] = inspect.cleandoc(model.__doc__)
    found["properties"] = {field.name: field.kind.schema(parts) | _about(field.key) for field in fields}
    required = [field.name for field in fields if field.key.is_required]
    return found | ({"required": required} if required else {})


def _about(declared: Key) -> Schema:
    """A key's default and description, for the schema."""
    default = declared.default if declared.written is None else declared.written
    about: Schema = {} if declared.is_required or isinstance(default, FileModel) else {"default": default}
    return about | ({"description": declared.description} if declared.description else {})

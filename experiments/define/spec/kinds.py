"""The kinds of values in a file. Each kind reads a value or reports what is wrong with it, and has a JSON Schema."""

import re
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from decimal import Decimal
from typing import Any, NamedTuple, TypeAlias

from splitbrain.experiments.define.spec.messages import cut, not_of, shown
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.text.near_words import same_or_mistyped

MAX_FLOAT = sys.float_info.max
_NUMERAL = re.compile(r"[-+]?(?:(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?:[eE][-+]?[0-9]+)?|inf|nan)")

Schema: TypeAlias = dict[str, Any]
Parts: TypeAlias = dict[Any, str]
"""Models that a schema refers to -> their names in it."""


class Mistake(NamedTuple):
    """A value that can't be read."""

    path: Path
    message: str
    guesses: tuple[Any, ...] = ()  # values that may have been meant, the likeliest first
    known: Mapping[str, Kind] = {}  # for an unknown key: those of its mapping
    lists_choices: bool = False


class WrongKey(ValueError):
    """A function that parses a whole mapping has found a mistake in the value of this key."""

    def __init__(self, key: str, message: str) -> None:
        super().__init__(message)
        self.key = key


class Kind:
    """A kind of value."""

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        """Return the parsed value. On an error, append it to `wrong`; the result is then meaningless."""
        raise NotImplementedError

    def schema(self, parts: Parts) -> Schema:
        """The JSON Schema of this kind; the models that it refers to are added to `parts`."""
        raise NotImplementedError


class Anything(Kind):
    """Any value; it is checked elsewhere."""

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        return value

    def schema(self, parts: Parts) -> Schema:
        return {}


class Plain(Kind):
    """A YAML boolean, number or string. The only conversion is from int to float."""

    SCHEMAS: Mapping[type, str] = {bool: "boolean", int: "integer", float: "number", str: "string"}

    def __init__(self, kind: type) -> None:
        self.kind = kind

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        if type(value) is self.kind:
            return value
        if self.kind is float and type(value) is int and abs(value) <= MAX_FLOAT:
            return float(value)
        wrong.append(Mistake(path, not_of(self.kind, value)))

    def schema(self, parts: Parts) -> Schema:
        return {"type": self.SCHEMAS[self.kind]}


class Words(Kind):
    """One of a few words, numbers or booleans."""

    def __init__(self, words: Sequence[str | int]) -> None:
        self.words = words

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        if not any(type(value) is type(word) and value == word for word in self.words):  # 1 is neither 1.0 nor true
            listed = ", ".join(word if isinstance(word, str) else shown(word) for word in self.words)
            wrong.append(
                Mistake(path, f"{shown(value)} is not one of {listed}", self._guesses(value), lists_choices=True)
            )
        return value

    def _guesses(self, value: Any) -> tuple[str | int, ...]:
        if isinstance(value, bool) and "none" in self.words:
            return tuple(word for word in self.words if (word != "none") is value)
        return tuple(same_or_mistyped(value, list(map(str, self.words)))) if isinstance(value, str) else ()

    def schema(self, parts: Parts) -> Schema:
        types = {Plain.SCHEMAS[type(word)] for word in self.words}
        return ({"type": types.pop()} if len(types) == 1 else {}) | {"enum": list(self.words)}


class Text(Kind):
    """A value that a function parses; the function's ValueError becomes the error message."""

    def __init__(self, function: Callable[[Any], Any], schema: Schema) -> None:
        self.function = function
        self.written = schema

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        try:
            return self.function(value)
        except WrongKey as error:
            wrong.append(Mistake((*path, error.key), str(error)))
        except ValueError as error:
            wrong.append(Mistake(path, str(error)))

    def schema(self, parts: Parts) -> Schema:
        return dict(self.written)


class Maybe(Kind):
    """An optional value."""

    def __init__(self, inner: Kind) -> None:
        self.inner = inner

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        return None if value is None else self.inner.read(value, path, wrong)

    def schema(self, parts: Parts) -> Schema:
        return {"anyOf": [self.inner.schema(parts), {"type": "null"}]}


class ListOf(Kind):
    """A list whose items are of one kind."""

    def __init__(self, item: Kind) -> None:
        self.item = item

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        if not isinstance(value, list):
            guesses = ([value],) if isinstance(value, str | int | float) and value != "" else ()
            wrong.append(Mistake(path, not_of(list, value), guesses))
            return []
        return [self.item.read(item, (*path, index), wrong) for index, item in enumerate(value)]

    def schema(self, parts: Parts) -> Schema:
        return {"type": "array", "items": self.item.schema(parts)}


class MappingOf(Kind):
    """A mapping from any names to values of one kind."""

    def __init__(self, value: Kind) -> None:
        self.value = value

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        if not isinstance(value, dict):
            wrong.append(Mistake(path, not_of(dict, value)))
            return {}
        return {name: self.value.read(inner, (*path, name), wrong) for name, inner in value.items()}

    def schema(self, parts: Parts) -> Schema:
        return {"type": "object", "additionalProperties": self.value.schema(parts) or True}


class Limits(NamedTuple):
    """How large a number may be, how many entries a list or mapping may have, and what a name looks like."""

    ge: float | None = None
    le: float | None = None
    min_length: int | None = None
    max_length: int | None = None
    pattern: str | None = None

    def out_of_range(self, written: Any) -> str | None:
        """The message for a number beyond `ge` or `le`, also if it is written as 1e30 or has too many digits."""
        is_text = isinstance(written, str) and _NUMERAL.fullmatch(written) is not None
        if not (is_text or type(written) in (int, float)):
            return None
        number = Decimal(written) if is_text and written.isdecimal() else float(written) if is_text else written
        if self.ge is not None and number < self.ge:
            return f"{cut(written)} is too small; the limit is {self.ge:,}, so write that or more"
        if self.le is not None and number > self.le:
            return f"{cut(written)} is too large; the limit is {self.le:,}, so write that or less"
        if number != number and self.le is not None:
            return f"{cut(written)} is not a number; write one up to {self.le:,}"
        return None

    def broken_by(self, value: Any) -> Iterator[str]:
        """A message for each limit that a parsed value violates."""
        if (message := self.out_of_range(value)) is not None:
            yield message
        if self.min_length is not None and len(value) < self.min_length:
            yield f"{len(value):,} entries; it takes {self.min_length:,} or more"
        if self.max_length is not None and len(value) > self.max_length:
            yield f"{len(value):,} entries; {self.max_length:,} are allowed"
        if self.pattern is not None and not re.fullmatch(self.pattern, value):
            yield f"{shown(value)} is not a name; use a to z, A to Z, digits, dots and dashes, 80 at most"


class Limited(Kind):
    """A value within limits, or None if the inner kind allows that."""

    LIMITS = {"ge": "minimum", "le": "maximum", "pattern": "pattern"}
    LENGTHS = {
        "array": {"min_length": "minItems", "max_length": "maxItems"},
        "object": {"min_length": "minProperties", "max_length": "maxProperties"},
    }

    def __init__(self, inner: Kind, limits: Limits) -> None:
        self.inner = inner
        self.limits = limits

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        if (message := self.limits.out_of_range(value)) is not None:
            wrong.append(Mistake(path, message))
            return None
        before = len(wrong)
        parsed = self.inner.read(value, path, wrong)
        if parsed is not None and len(wrong) == before:
            wrong.extend(Mistake(path, message) for message in self.limits.broken_by(parsed))
        return parsed

    def schema(self, parts: Parts) -> Schema:
        schema = self.inner.schema(parts)
        limited = schema["anyOf"][0] if isinstance(self.inner, Maybe) else schema
        names = self.LIMITS | self.LENGTHS.get(limited.get("type", ""), {})
        limited |= {names[name]: limit for name, limit in self.limits._asdict().items() if limit is not None}
        return schema


class Prepared(Kind):
    """A value with a short form, which a function expands before it is read."""

    def __init__(self, prepare: Callable[[Any], Any], inner: Kind) -> None:
        self.prepare = prepare
        self.inner = inner

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        return self.inner.read(self.prepare(value), path, wrong)

    def schema(self, parts: Parts) -> Schema:
        return self.inner.schema(parts)


class OneOf(Kind):
    """A value of the first or the second kind, as `is_first` decides."""

    def __init__(self, is_first: Callable[[Any], bool], first: Kind, second: Kind) -> None:
        self.is_first = is_first
        self.both = first, second

    def read(self, value: Any, path: Path, wrong: list[Mistake]) -> Any:
        return self.both[not self.is_first(value)].read(value, path, wrong)

    def schema(self, parts: Parts) -> Schema:
        return {"oneOf": [kind.schema(parts) for kind in self.both]}

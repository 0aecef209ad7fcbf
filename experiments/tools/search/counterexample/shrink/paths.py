"""Documents as plain values: read, replace or remove the value at a path."""

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, TypeAlias

Document: TypeAlias = dict[str, Any]
"""An experiment file as YAML reads it."""
Path: TypeAlias = tuple[str | int, ...]


def plain(value: Any) -> Any:
    """A deep copy of a value that consists only of dicts, lists and scalars."""
    if isinstance(value, Mapping):
        return {str(key): plain(inner) for key, inner in value.items()}
    if isinstance(value, list | tuple):
        return [plain(inner) for inner in value]
    return value


def at(document: Any, path: Path, default: Any = None) -> Any:
    """The value at a path; the default if there is none."""
    for part in path:
        has_key = isinstance(document, dict) and part in document
        if not has_key and not (isinstance(document, list) and isinstance(part, int) and part < len(document)):
            return default
        document = document[part]
    return document


def replaced(document: Any, path: Path, value: Any) -> Any:
    """A copy of the document with a new value at a path. Parts outside the path are shared."""
    if not path:
        return value
    if isinstance(document, list):
        copied: Any = list(document)
    else:
        copied = dict(document or {})
    inner = at(document, path[:1])
    copied[path[0]] = replaced(inner, path[1:], value)
    return copied


def without(document: Any, path: Path) -> Any:
    """A copy of the document without the value at a path."""
    parent = at(document, path[:-1])
    if isinstance(parent, list):
        rest: Any = [item for index, item in enumerate(parent) if index != path[-1]]
    else:
        rest = {key: item for key, item in parent.items() if key != path[-1]}
    return replaced(document, path[:-1], rest)


def leaves(value: Any, path: Path = ()) -> Iterator[tuple[Path, Any]]:
    """All scalars of a document with their paths, in order."""
    if isinstance(value, dict | list):
        keys: Sequence[Any] = list(value) if isinstance(value, dict) else range(len(value))
        for key in keys:
            yield from leaves(value[key], (*path, key))
    else:
        yield path, value


def text(document: Document) -> str:
    """A document as canonical JSON, for comparisons and cache keys."""
    return json.dumps(document, sort_keys=True)

"""Reads classes and functions whose annotations may name what only a type checker imports."""

import inspect
from annotationlib import Format, get_annotations
from collections.abc import Callable
from functools import cache, lru_cache
from typing import Any

import msgspec


def declares(kind: type, field: str) -> bool:
    """Whether this class itself, and not only a base, has an annotation for the field."""
    return field in get_annotations(kind, format=Format.FORWARDREF)


@lru_cache(maxsize=2048)  # each step of a schedule has some 80 keys
def declaring_class(kind: type, field: str) -> type:
    """The first of a class and its bases that declares a field; the class itself if none does."""
    return next((base for base in kind.__mro__ if declares(base, field)), kind)


@cache  # too slow to repeat for every step of a schedule
def field_types(kind: type[msgspec.Struct]) -> dict[str, Any]:
    """Each field of a struct with its type. Unlike the others here, it must evaluate the annotations."""
    return {field.name: field.type for field in msgspec.structs.fields(kind)}


def signature_of(function: Callable[..., Any], *, follow_wrapped: bool = True) -> inspect.Signature:
    """As `inspect.signature`, which raises NameError if an annotation can't be evaluated."""
    return inspect.signature(function, follow_wrapped=follow_wrapped, annotation_format=Format.FORWARDREF)

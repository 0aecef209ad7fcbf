"""Access to Ray's private names, any of which another version of Ray may lack."""

from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from typing import Any


def private(path: str) -> Any:
    """A module of `ray._private`, or a name in it as `module.name`. None if this Ray does not have it."""
    module, _, name = path.partition(".")
    try:
        imported = import_module(f"ray._private.{module}")
    except ImportError:
        return None
    return getattr(imported, name, None) if name else imported


@contextmanager
def replaced(owner: object, name: str, value: Any) -> Iterator[bool]:
    """Replace an attribute for the duration of the context. Yields False, and does nothing, if it does not exist."""
    if not hasattr(owner, name):
        yield False
        return
    before = getattr(owner, name)
    setattr(owner, name, value)
    try:
        yield True
    finally:
        setattr(owner, name, before)

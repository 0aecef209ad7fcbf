"""Follows a service that was renamed in the hunted file, since a counterexample's steps name its servers."""

import re
from collections.abc import Mapping
from typing import Any

NOT_NODES = ("deliver", "drop", "timer", "request", "function", "key", "value", "use")
"""The keys of steps whose text may equal a service's name by chance."""


def new_names(then: Mapping[str, Any], now: Mapping[str, Any]) -> dict[str, str]:
    """Old name -> new name, for two values of `services`. A new service must be the same, or be the only change."""
    gone, added = [name for name in then if name not in now], [name for name in now if name not in then]
    if len(gone) == len(added) == 1:
        return {gone[0]: added[0]}
    names: dict[str, str] = {}
    for old in gone:
        if same := [new for new in added if now[new] == then[old] and new not in names.values()]:
            names[old] = same[0]
    return names


def with_names(document: Mapping[str, Any], names: Mapping[str, str], *, now: Mapping[str, Any]) -> dict[str, Any]:
    """A document with new names in its services and steps, and in the checks that have them in the design `now`."""
    changed = dict(document)
    if not names:
        return changed
    for key, value in document.items():
        if key == "services":
            changed[key] = {names.get(name, name): service for name, service in value.items()}
        elif key in ("order", "chaos"):
            changed[key] = _renamed(value, names)
        elif key in ("check", "expect"):
            entries = now.get(key) or ()
            changed[key] = [new if (new := _renamed(old, names)) in entries else old for old in value or ()]
    return changed


def _renamed(value: Any, names: Mapping[str, str]) -> Any:
    if isinstance(value, dict):
        kept = {key for key in NOT_NODES if not isinstance(value.get(key), dict)}
        return {key: item if key in kept else _renamed(item, names) for key, item in value.items()}
    if isinstance(value, list):
        return [_renamed(item, names) for item in value]
    if isinstance(value, str):
        service = "|".join(map(re.escape, names))
        return re.sub(rf"(?<![\w-])({service})(?=\d*(?![\w-]|\.py))", lambda match: names[match[1]], value)
    return value

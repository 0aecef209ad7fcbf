"""The paths in a plan that is saved as a finding, where they are relative to its folder."""

import re
from collections.abc import Callable
from typing import Any

from splitbrain.experiments.define.spec.relative_paths import FOLDER, WHOLE, map_words

PYTHON_FILE = re.compile(r"(.+\.py):\w+", re.DOTALL)


def map_plan_paths(value: Any, change: Callable[[str], str], key: str = "") -> Any:
    """A plan as plain data, with `change` applied to each text that may be a path."""
    match value:
        case {"name": "program", "settings": {"command": str(command)} as settings}:
            return {**value, "settings": {**settings, "command": map_words(command, change)}}
        case dict():
            return {name: map_plan_paths(inner, change, name) for name, inner in value.items()}
        case list() | tuple():
            return [map_plan_paths(inner, change, key) for inner in value]
        case str() if file := PYTHON_FILE.fullmatch(value):
            return change(file[1]) + value.removeprefix(file[1])
        case str() if key in (*WHOLE, FOLDER):
            return change(value)
    return value

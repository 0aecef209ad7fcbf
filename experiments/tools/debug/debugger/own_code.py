"""The user's Python files that a session has loaded. Those on disk may have changed or gone since."""

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

from splitbrain.cluster.user_class import Source, text_in
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.define import plan as plans
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.file_paths import PYTHON_FILE
from splitbrain.experiments.results.store.user_code import loaded_code


def changed_files(plan: Plan) -> list[str]:
    """The loaded files of a plan that are gone, or have another text now."""
    return [path for path, text in _sources(plan) if text_in(path) != text]


def write_copies(plan: Plan, folder: Path) -> dict[str, str]:
    """Write all loaded files of a plan into a folder. Returns the path of each copy by that of its original."""
    sources, copies = _sources(plan), {}
    root = os.path.commonpath([os.path.dirname(os.path.abspath(path)) for path, _ in sources])
    for path, text in sources:
        copy = folder / os.path.relpath(path, root)
        copy.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(copy, text.encode())
        copies[path] = str(copy.absolute())
    return copies


def with_paths(value: Any, path_of: Callable[[str], str | None]) -> Any:
    """Plain data with another file in each `path/to/file.py:Name` for which `path_of` has one."""
    if isinstance(value, dict):
        return {key: with_paths(item, path_of) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [with_paths(item, path_of) for item in value]
    if isinstance(value, str) and (place := PYTHON_FILE.fullmatch(value)):
        return (path_of(place[1]) or place[1]) + value.removeprefix(place[1])
    return value


def _sources(plan: Plan) -> list[Source]:
    code = loaded_code(plans.encode(plan))
    return list(dict.fromkeys((*code.files, *code.modules.values())))

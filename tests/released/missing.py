"""Print what a program would miss that was written against a release: python missing.py RELEASE/names.txt ..."""

import inspect
import re
import sys
import warnings
from functools import cache
from importlib import import_module
from pathlib import Path

import splitbrain  # noqa: F401  (from here on the old import names work)


def offered(names: Path) -> dict[str, list[str]]:
    """Module -> the names that it had."""
    found: dict[str, list[str]] = {}
    module = ""
    for line in names.read_text().splitlines():
        if line.startswith(" "):
            found[module].append(line.strip())
        else:
            module = line
            found[module] = []
    return found


@cache  # many names are in several releases
def missing(module: str, name: str) -> str | None:
    """What a program would miss that uses this name; None if nothing."""
    path, called, parameters = re.fullmatch(r"([\w.]+)(\()?([^)]*)\)?", name).groups()
    found = import_module(module)
    for part in path.split("."):
        if isinstance(found, type) and part in getattr(found, "__annotations__", {}):
            return None  # a field without a default
        if not hasattr(found, part):
            return f"{module}:{name}"
        found = getattr(found, part)
    if called and callable(found) and not isinstance(found, type):
        now = inspect.signature(found).parameters.values()
        if any(one.kind is one.VAR_KEYWORD for one in now):
            return None
        gone = set(filter(None, parameters.split(", "))) - {one.name for one in now}
        if gone:
            return f"{module}:{path} without {', '.join(sorted(gone))}"
    return None


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    for path in map(Path, sys.argv[1:]):
        for module, names in offered(path).items():
            for name in names:
                if lost := missing(module, name):
                    print(path.parent.name, lost)

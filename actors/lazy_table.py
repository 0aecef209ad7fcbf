"""A table whose rows are imported on first access.

Every command knows the names of all systems, faults and checkers, but needs only three or four of them. Importing them
all takes longer than most commands do.
"""

from collections.abc import Iterator, Mapping, MutableMapping
from importlib import import_module
from typing import TypeVar

T = TypeVar("T")


class LazyTable(MutableMapping[str, T]):
    """Name -> object, imported from its `module:object` path."""

    def __init__(self, package: str, places: Mapping[str, str]) -> None:
        """Create the table without importing anything.

        Args:
            package: the package that holds all of the modules.
            places: name -> the path of its object in the package, as `module:object`.
        """
        self._package = package
        self._places = dict(places)
        self._loaded: dict[str, T] = {}

    def __getitem__(self, name: str) -> T:
        if name not in self._loaded:
            module, _, attribute = self._places[name].partition(":")
            self._loaded[name] = getattr(import_module(f"{self._package}.{module}"), attribute)
        return self._loaded[name]

    def __setitem__(self, name: str, row: T) -> None:
        self._places.setdefault(name, "")
        self._loaded[name] = row

    def __delitem__(self, name: str) -> None:
        del self._places[name]
        self._loaded.pop(name, None)

    def __contains__(self, name: object) -> bool:
        return name in self._places

    def __iter__(self) -> Iterator[str]:
        return iter(self._places)

    def __len__(self) -> int:
        return len(self._places)

    def __repr__(self) -> str:
        return f"<table of {', '.join(self)}>"

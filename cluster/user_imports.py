"""Keeps the folders and modules of a user's files out of the imports of the program that calls the library.

A user's file may import modules from its folder, also in a handler, so `load_source` adds that folder to `sys.path`.
Left there, it would change what the calling program imports, and a second experiment would get the first one's
`helper.py` in place of its own.

Removed modules are restored when their files are loaded again unchanged, so that two calls return the same classes.
"""

import os
import sys
import threading
from functools import partial
from importlib.util import find_spec
from types import ModuleType

from splitbrain.cluster.user_class import Source, added_folders, in_use, suspended, text_in
from splitbrain.cluster.user_modules import SentModules, finders_of_copies, source_of

_TURN = threading.RLock()
"""Held inside every context. The user's classes, their modules and their stored copies belong to the whole process."""


class _Before:
    """The import state when the first of the open contexts was entered."""

    open_contexts = calls = 0
    path: list[str] = []
    meta_path: list[object] = []
    modules: set[str] = set()


class UserImports:
    """A context that undoes the changes to the import system from loading users' files inside it.

    Entering the same object again first restores them. Contexts may nest, and the outermost one cleans up.
    Those of several threads take turns.
    """

    def __init__(self) -> None:
        self._folders: list[str] = []
        self._modules: dict[str, ModuleType] = {}
        self._files: set[ModuleType] = set()

    def __enter__(self) -> None:
        _TURN.acquire()
        if not _Before.open_contexts:
            _Before.path, _Before.meta_path, _Before.modules = list(sys.path), list(sys.meta_path), set(sys.modules)
            _Before.calls += 1
            in_use.clear()
        _Before.open_contexts += 1
        sys.path.extend(folder for folder in self._folders if folder not in sys.path)
        for name, module in self._modules.items():
            sys.modules.setdefault(name, module)
        for file in self._files:
            sys.modules[file.__name__] = file
            suspended.pop(file, None)
            in_use.add(file)

    def __exit__(self, *_: object) -> None:
        try:
            _Before.open_contexts -= 1
            if not _Before.open_contexts:
                self._undo()
        finally:
            _TURN.release()

    def _undo(self) -> None:
        self._folders = [folder for folder in sys.path if folder in added_folders and folder not in _Before.path]
        for folder in self._folders:
            sys.path.remove(folder)
        for finder in finders_of_copies():
            if finder not in _Before.meta_path:
                sys.meta_path.remove(finder)
        self._modules = _take_modules(sys.modules.keys() - _Before.modules, self._folders)
        self._files = {file for file in in_use if self._modules and sys.modules.get(file.__name__) is file}
        sources = [source for name, module in self._modules.items() if (source := source_of(name, module))]
        suspended.update(dict.fromkeys(self._files, partial(_restore, self._modules, sources)))


def library_calls() -> int:
    """The number of outermost contexts so far. While it stays the same, the user's files count as unchanged."""
    return _Before.calls


def _restore(modules: dict[str, ModuleType], sources: list[Source]) -> bool:
    """Put removed modules back if importing them now would execute the same code. Returns whether it did."""
    is_unchanged = all(text_in(source.path) == source.text for source in sources)
    if not is_unchanged or not all(_would_import(name, module) for name, module in modules.items() if "." not in name):
        return False
    sys.modules.update(modules)
    return True


def _would_import(name: str, module: ModuleType) -> bool:
    """Whether `import name` gives this module, or loads the same file."""
    return sys.modules[name] is module if name in sys.modules else find_spec(name) == module.__spec__


def _take_modules(new: set[str], folders: list[str]) -> dict[str, ModuleType]:
    """Remove the new modules that came from these folders or from a run's copies, and return them."""
    packages = {name for name in new if "." not in name and _is_from(sys.modules[name], folders)}
    return {name: sys.modules.pop(name) for name in new if name.partition(".")[0] in packages}


def _is_from(module: object, folders: list[str]) -> bool:
    """Whether a top-level module lies in one of these folders, or is a run's copy."""
    spec = getattr(module, "__spec__", None)
    if spec is None:
        return False
    locations = spec.submodule_search_locations or [spec.origin or ""]
    return isinstance(spec.loader, SentModules) or any(os.path.dirname(path) in folders for path in locations)

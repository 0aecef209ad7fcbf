"""Keeps the folders and modules of a user's files out of the imports of the program that calls the library.

A user's file may import modules from its folder, also in a handler, so `load_source` adds that folder to `sys.path`.
Left there, it would change what the calling program imports, and a second experiment would get the first one's
`helper.py` in place of its own.
"""

import os
import sys
import threading
from types import ModuleType

from splitbrain.cluster.user_class import PREFIX, added_folders
from splitbrain.cluster.user_modules import SentModules, finders_of_copies


class _Before:
    """The import state when the first of the open contexts was entered."""

    lock = threading.Lock()
    open_contexts = 0
    path: list[str] = []
    meta_path: list[object] = []
    modules: set[str] = set()


class UserImports:
    """A context that undoes the changes to the import system from loading users' files inside it.

    Entering the same object again first restores them. Contexts may overlap, also in threads: the last one cleans up.
    """

    def __init__(self) -> None:
        self._folders: list[str] = []
        self._modules: dict[str, ModuleType] = {}

    def __enter__(self) -> None:
        with _Before.lock:
            if not _Before.open_contexts:
                _Before.path, _Before.meta_path, _Before.modules = list(sys.path), list(sys.meta_path), set(sys.modules)
            _Before.open_contexts += 1
            sys.path.extend(folder for folder in self._folders if folder not in sys.path)
            for name, module in self._modules.items():
                sys.modules.setdefault(name, module)

    def __exit__(self, *_: object) -> None:
        with _Before.lock:
            _Before.open_contexts -= 1
            if _Before.open_contexts:
                return
            self._folders = [folder for folder in sys.path if folder in added_folders and folder not in _Before.path]
            for folder in self._folders:
                sys.path.remove(folder)
            for finder in finders_of_copies():
                if finder not in _Before.meta_path:
                    sys.meta_path.remove(finder)
            self._modules = _take_modules(sys.modules.keys() - _Before.modules, self._folders)


def _take_modules(new: set[str], folders: list[str]) -> dict[str, ModuleType]:
    """Remove the new modules that came from these folders or from a run's copies, and return them."""
    packages = {name for name in new if "." not in name and _is_from(sys.modules[name], folders)}
    if not packages:
        return {}
    # The user's files refer to these modules, so the next call has to load the files again too.
    names = [name for name in new if name.partition(".")[0] in packages or name.startswith(PREFIX)]
    return {name: sys.modules.pop(name) for name in names}


def _is_from(module: object, folders: list[str]) -> bool:
    """Whether a top-level module lies in one of these folders, or is a run's copy."""
    spec = getattr(module, "__spec__", None)
    if spec is None:
        return False
    locations = spec.submodule_search_locations or [spec.origin or ""]
    return isinstance(spec.loader, SentModules) or any(os.path.dirname(path) in folders for path in locations)

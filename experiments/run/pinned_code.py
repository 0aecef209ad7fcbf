"""Keeps the user's Python files of a simulation as they were at its start, through all later calls."""

import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from types import ModuleType

import msgspec

from splitbrain.cluster.user_class import PREFIX, Source
from splitbrain.cluster.user_imports import UserImports
from splitbrain.cluster.user_modules import in_place_of_files
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.store.user_code import OwnCode, code_of


class PinnedCode:
    """A simulation outlives the call that made it. Meanwhile its files may be edited, or loaded in another version."""

    def __init__(self) -> None:
        self._imports = UserImports()
        self._files: dict[str, Source] = {}
        self._sources: dict[str, Source] = {}  # of the modules that the files import, by name
        self._modules: dict[str, ModuleType] = {}  # loaded from both
        self._has_copies = False

    def use_copies(self, modules: dict[str, Source]) -> None:
        """Import these modules from the copies of a stored run, also those that only a handler imports."""
        self._sources |= modules
        self._has_copies = bool(modules)

    def pin(self, plan: Plan) -> None:
        """Keep the files that a plan names, as they are loaded now. Call it inside `loading`."""
        if (encoded := code_of(msgspec.json.encode(plan))) is None:
            return
        code = msgspec.json.decode(encoded, type=OwnCode)
        self._files |= {source.path: source for source in code.files}
        self._sources = code.modules | self._sources
        for name, module in list(sys.modules.items()):
            if name in self._sources or (name.startswith(PREFIX) and vars(module).get("__source__") in code.files):
                self._modules[name] = module

    @contextmanager
    def loading(self) -> Iterator[None]:
        """A context in which loading a class of the plan gives the pinned version."""
        with self._imports, in_place_of_files(list(self._files.values()), self._sources):
            sys.modules.update(self._modules)
            yield

    def running(self) -> AbstractContextManager[None]:
        """A context in which handlers can import the modules next to their files. Cheaper than `loading`."""
        return self.loading() if self._has_copies else self._imports if self._files else nullcontext()

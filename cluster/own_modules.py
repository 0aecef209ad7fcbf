"""Modules that a file of the user's own has imported from its folder, for processes that can't read that folder."""

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from importlib.abc import InspectLoader, MetaPathFinder
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_loader
from pathlib import Path
from types import CodeType, ModuleType

from splitbrain.cluster.own_class import Source, loaded_sources, text_in, with_texts

PACKAGE = "__init__.py"

_first_seen: dict[str, tuple[object, Source]] = {}  # a module's name -> its spec, which a reload replaces, and its file


def imported_beside() -> dict[str, Source]:
    """Name -> file, for all modules that were imported from the folders of the user's own files, here or elsewhere."""
    folders = {os.path.dirname(source.path) for source in loaded_sources()}
    found = {}
    for name, module in list(sys.modules.items()):
        if isinstance(loader := getattr(module, "__loader__", None), SentModules) and name in loader.sources:
            found[name] = loader.sources[name]
        file, way = getattr(module, "__file__", None), os.sep + name.replace(".", os.sep)
        if not isinstance(file, str) or name.partition(".")[0] == "splitbrain":
            continue
        ends = (end for end in (f"{way}.py", f"{way}{os.sep}{PACKAGE}") if file.endswith(end))
        is_beside = any(os.path.normpath(file.removesuffix(end) or os.sep) in folders for end in ends)
        if is_beside and (source := _source_of(name, module)) is not None:
            found[name] = source
    return found


def _source_of(name: str, module: ModuleType) -> Source | None:
    """An imported module's file as it was when first asked for: a later edit does not change the module."""
    if isinstance(loader := getattr(module, "__loader__", None), SentModules):
        return loader.sources.get(name)
    spec, file = getattr(module, "__spec__", None), getattr(module, "__file__", None) or ""
    if name not in _first_seen or _first_seen[name][0] is not spec:
        if (text := text_in(file)) is None:
            return None
        _first_seen[name] = spec, Source(file, text)
    return _first_seen[name][1]


def is_imported_from(name: str, source: Source) -> bool:
    """Whether importing a module gives this text: as this process has it already, else as its file is now."""
    module = sys.modules.get(name)
    return text_in(source.path) == source.text if module is None else _source_of(name, module) == source


class SentModules(MetaPathFinder, InspectLoader):
    """Finds modules whose texts it was given."""

    def __init__(self) -> None:
        self.sources: dict[str, Source] = {}

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        return spec_from_loader(fullname, self) if fullname in self.sources else None

    def is_package(self, fullname: str) -> bool:
        return Path(self.sources[fullname].path).name == PACKAGE

    def get_source(self, fullname: str) -> str:
        return self.sources[fullname].text

    def get_code(self, fullname: str) -> CodeType:
        """See `importlib.abc.InspectLoader.get_code`: tracebacks name the file."""
        return self.source_to_code(self.get_source(fullname), self.sources[fullname].path)


_SENT, _COPIES = SentModules(), SentModules()


def take_in_modules(sources: dict[str, Source]) -> None:
    """Import these modules, which another process has sent, before local ones of the same names."""
    _SENT.sources.update(sources)
    if _SENT not in sys.meta_path:
        sys.meta_path.insert(0, _SENT)


@contextmanager
def in_place_of_files(files: Sequence[Source], modules: dict[str, Source]) -> Iterator[None]:
    """Inside this, classes are loaded and modules are imported from these texts, whatever is at their paths.

    If there are any modules, what this process has loaded of them and of the files is set aside meanwhile.
    """
    paths, finder = {source.path for source in files}, SentModules()
    finder.sources.update(modules)

    def unload() -> dict[str, ModuleType]:
        loaded = list(sys.modules.items()) if modules else []
        names = [name for name, one in loaded if name in modules or _path_of(one) in paths]
        return {name: sys.modules.pop(name) for name in names}

    aside = unload()
    sys.meta_path.insert(0, finder)
    try:
        with with_texts(files):
            yield
    finally:
        sys.meta_path.remove(finder)
        unload()
        sys.modules.update(aside)


def _path_of(module: object) -> str | None:
    """The path of a file of the user's own, given its module."""
    source = getattr(module, "__dict__", {}).get("__source__")
    return source.path if isinstance(source, Source) else None


def keep_modules(sources: dict[str, Source]) -> None:
    """Import these modules, which a run has kept, where there are none of these names."""
    _COPIES.sources.update(sources)
    if _COPIES not in sys.meta_path:
        sys.meta_path.append(_COPIES)


def finders_of_copies() -> list[SentModules]:
    """The finders that `keep_modules` has added to `sys.meta_path`."""
    return [_COPIES] if _COPIES in sys.meta_path else []

"""A class of the user's own, from a file outside the tree: `path/to/file.py:ClassName`.

Its module is named after the file's path and text: an edited file is loaded again, and two files of the same name
don't clash. Another process needs the module before it can unpickle such a class; see `live/payload.py`.
It uses the file as it was sent, whatever is at the same path on its own machine.
"""

import linecache
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from traceback import FrameSummary, extract_tb
from types import ModuleType
from typing import NamedTuple, TypeVar
from zlib import crc32

from splitbrain.actors.message import Event, Message
from splitbrain.actors.node import Actor
from splitbrain.actors.service import Service
from splitbrain.actors.service_engine import Misuse
from splitbrain.actors.settings import Settings
from splitbrain.actors.unchanging import changing, changing_value
from splitbrain.actors.workload import Workload
from splitbrain.cluster.own_mistakes import mistakes
from splitbrain.lazy_exports import public_name

Kind = TypeVar("Kind")

PREFIX = "own_"
PASSED_ON = (Message, Event, Settings)


class NoSuchClass(ValueError):
    """A place without a class. The message has the reason."""


class Source(NamedTuple):
    """A file as it was loaded."""

    path: str
    text: str


added_folders: set[str] = set()  # those that `load_source` has added to `sys.path`
_sent: dict[str, str] = {}  # files that another process sent, or that a repeated run kept: path -> text
_copies: dict[str, str] = {}  # files that runs have kept: path -> text, for when there is no file any more
_announcers: list[Callable[[str], None]] = []  # each gets the path of a file before a class is loaded from it


def load_class(place: str) -> type:
    """The class at `path/to/file.py:ClassName`. Raises NoSuchClass, also if its messages can change."""
    path_text, _, name = place.rpartition(":")
    if not path_text.endswith(".py") or not name.isidentifier():
        raise NoSuchClass(f"{place!r} is no place; write path/to/file.py:ClassName")
    try:
        path = _path_of(path_text)
        text = _text_at(path)
        if text is None:
            raise NoSuchClass(f"there is no file {path}")
    except (OSError, UnicodeDecodeError, ValueError, RuntimeError) as error:
        if isinstance(error, NoSuchClass):
            raise
        raise NoSuchClass(f"{path_text} can't be read: {getattr(error, 'strerror', None) or error}") from error
    for announce in _announcers:
        announce(str(path))
    module = load_source(Source(str(path), text))
    found = getattr(module, name, None)
    if not isinstance(found, type):
        there = [key for key, value in vars(module).items() if getattr(value, "__module__", None) == module.__name__]
        raise NoSuchClass(f"{path} has no class {name}; it has {', '.join(there) or 'none'}")
    _check(found, module)
    return found


def _path_of(named: str) -> Path:
    """The file that a name means. A relative one, as in a run's experiment file, means a sent file that ends so."""
    return Path(named if named in _sent else file_ending_in(named, _sent) or Path(named).resolve())


def file_ending_in(named: str, paths: Iterable[str]) -> str | None:
    """The one among some paths that a name stands for, from whichever folder; None if there is not exactly one."""
    end = tuple(part for part in Path(named).parts if part != "..")
    found = [path for path in paths if Path(path).parts[-len(end) :] == end]
    return found[0] if len(found) == 1 else None


def text_in(path: str) -> str | None:
    """The text of the file at a path now; None if there is none that can be read."""
    try:
        return Path(path).read_text("utf-8") if Path(path).is_file() else None
    except (OSError, ValueError):
        return None


@contextmanager
def announcing(announce: Callable[[str], None]) -> Iterator[None]:
    """Inside this, `announce` gets the path of a file before a class is loaded from it."""
    _announcers.append(announce)
    try:
        yield
    finally:
        _announcers.remove(announce)


@contextmanager
def with_texts(sources: Iterable[Source]) -> Iterator[None]:
    """Inside this, classes are loaded from these texts, whatever is at their paths."""
    before = dict(_sent)
    for source in sources:
        _replace_file(source)
    try:
        yield
    finally:
        for path in _sent:
            linecache.cache.pop(path, None)
        _sent.clear()
        _sent.update(before)


def _text_at(path: Path) -> str | None:
    """A file's text: as it was sent, else as it is, else as a run has kept it."""
    if str(path) in _sent:
        return _sent[str(path)]
    return path.read_text("utf-8") if path.is_file() else _copies.get(str(path))


def is_current(source: Source) -> bool:
    """Whether this is the text that `load_class` would load now."""
    try:
        return source.text == _text_at(Path(source.path))
    except (OSError, UnicodeDecodeError):
        return False


@cache
def _check(kind: type, module: ModuleType) -> None:
    """Raise NoSuchClass for a mistake in a class or its file. Once is enough: another text is another module."""
    path, text = module.__source__
    if problem := next(_changing(kind, module), None):
        raise NoSuchClass(f"{path}: {problem}")
    for line, problem in mistakes(text, module) if issubclass(kind, Service) else ():
        raise NoSuchClass(f"{path}:{line}: {problem}")


def load_subclass(place: str, base: type[Kind]) -> type[Kind]:
    """The same, of a class that is to be of a certain kind."""
    found = load_class(place)
    if not issubclass(found, base):
        raise NoSuchClass(f"{place}: {found.__name__} is no {public_name(base)}")
    return found


def _changing(kind: type, module: ModuleType) -> Iterator[str]:
    """The fields that can change, of all messages and log entries of a class or its file."""
    passed = [one for one in vars(module).values() if isinstance(one, type) and issubclass(one, PASSED_ON)]
    passed = [one for one in passed if not issubclass(one, Workload)]  # no server gets one, and its mix is a dict
    if issubclass(kind, Actor):
        passed += [*kind.handlers, *kind.events, kind.settings_type]
    for one in dict.fromkeys(passed):
        yield from changing(one)
    if issubclass(kind, Actor):
        for name, item in kind.logs.items():
            yield from changing_value(item, f'logs["{name}"]')


def take_in(source: Source) -> None:
    """Load a file that another process has sent."""
    _replace_file(source)
    load_source(source)


def _replace_file(source: Source) -> None:
    _sent[source.path] = source.text
    lines = source.text.splitlines(keepends=True)
    linecache.cache[source.path] = (len(source.text), None, lines, source.path)  # for tracebacks, which show its lines


def keep_copy(source: Source) -> None:
    """Keep a file's text, for when the file is gone."""
    _copies[source.path] = source.text


def load_source(source: Source) -> ModuleType:
    """Load a file's text as a module, once in a process. It can import from its own and from the current folder."""
    path = Path(source.path)
    name = f"{PREFIX}{path.stem}_{crc32(repr(source).encode()):08x}"
    for folder in map(str, (path.parent, Path.cwd())):  # also for a loaded file: its handlers may import
        if folder not in sys.path:
            sys.path.append(folder)
            added_folders.add(folder)
    if name in sys.modules:
        return sys.modules[name]
    module = ModuleType(name)
    module.__dict__.update(__file__=source.path, __source__=source)
    sys.modules[name] = module
    try:
        exec(compile(source.text, source.path, "exec"), module.__dict__)
    except (Exception, SystemExit) as error:  # show the user every error of the file
        del sys.modules[name]
        lines = [frame.lineno for frame in extract_tb(error.__traceback__) if frame.filename == source.path]
        where = f"{path}:{lines[-1]}" if lines else path
        raise NoSuchClass(f"{where} can't be loaded: {type(error).__name__}: {error}") from error
    return module


def loaded_sources() -> tuple[Source, ...]:
    """All files that this process has loaded by `load_source`."""
    own = [module for name, module in sys.modules.items() if name.startswith(PREFIX)]
    found = (getattr(module, "__source__", None) for module in own)
    return tuple(source for source in found if isinstance(source, Source))


def frame_in_own(error: BaseException) -> FrameSummary | None:
    """The frame of the user's own file in which an error was raised; None if it was in splitbrain's code."""
    own = {source.path for source in loaded_sources()}
    if isinstance(error, Misuse) and error.place[0] in own:
        return FrameSummary(*error.place)
    return next((frame for frame in reversed(extract_tb(error.__traceback__)) if frame.filename in own), None)


def place_of(kind: type) -> str | None:
    """The place from which a class was loaded; None if it is no class of the user's own."""
    source = getattr(sys.modules.get(kind.__module__), "__source__", None)
    return f"{source.path}:{kind.__name__}" if isinstance(source, Source) else None


def written_at(kind: type) -> tuple[str, str]:
    """The file and the name of a class, by which one is known again that was loaded under two names."""
    return getattr(sys.modules[kind.__module__], "__file__", None) or kind.__module__, kind.__qualname__


def short_name(name: str) -> str:
    """A system's or a fault's name for people: for a user's own class without its file."""
    return name.rpartition(":")[2]

"""Loads a user-defined class from a file, given as `path/to/file.py:ClassName`.

Its module is named after the file's path and text, so an edited file is loaded again, and two files of the same name
don't clash. Another process needs the module before it can unpickle such a class; see `ray_fabric/payload.py`. That
process uses the text that it was sent, even if its machine has another file at the same path.
"""

import linecache
import sys
import threading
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
from splitbrain.cluster.source_imports import import_from_source
from splitbrain.cluster.user_mistakes import mistakes
from splitbrain.lazy_exports import public_name

Kind = TypeVar("Kind")

PREFIX = "own_"
PASSED_ON = (Message, Event, Settings)


class NoSuchClass(ValueError):
    """A `path/to/file.py:ClassName` does not lead to a usable class. The message has the reason."""


class Source(NamedTuple):
    """A file as it was loaded."""

    path: str
    text: str


added_folders: set[str] = set()  # the folders that `load_source` has added to `sys.path`
in_use: set[ModuleType] = set()  # the files that `load_source` has returned since `UserImports` last cleaned up
# Loaded files whose imports `UserImports` has removed -> a function that restores these, or returns False if it can't.
suspended: dict[ModuleType, Callable[[], bool]] = {}
_sent: dict[str, str] = {}  # path -> text of files that another process sent, or that a replayed run stored
_copies: dict[str, str] = {}  # path -> text of files stored with runs, used if the original is gone
local_copies: dict[str, str] = {}  # a folder or file that another machine has sent -> its copy on this one
_announcers: list[Callable[[str], None]] = []  # each gets the path of a file before a class is loaded from it
_loading = threading.RLock()  # a module is in `sys.modules` while it is executed, and no other thread may use it yet


def local_path(path: str) -> str:
    """Where this process finds a path of the machine that has read the experiment: in a copy, if it was sent."""
    copy = _moved(path, local_copies.items())
    return copy if copy != path and Path(copy).exists() else path


def original_path(path: str) -> str:
    """The inverse of `local_path`, for what is stored or shown."""
    return _moved(path, ((copy, place) for place, copy in local_copies.items()))


def _moved(path: str, moves: Iterable[tuple[str, str]]) -> str:
    return next((new + path.removeprefix(old) for old, new in moves if f"{path}/".startswith(f"{old}/")), path)


def load_class(place: str) -> type:
    """Load the class at `path/to/file.py:ClassName`. Raises NoSuchClass, also if its messages are mutable."""
    module, name = load_module(place, "ClassName"), place.rpartition(":")[2]
    loaded = getattr(module, name, None)
    if not isinstance(loaded, type):
        defined = [key for key, value in vars(module).items() if getattr(value, "__module__", None) == module.__name__]
        raise NoSuchClass(f"{module.__source__.path} has no class {name}; it has {', '.join(defined) or 'none'}")
    _check(loaded, module)
    return loaded


def load_module(place: str, what: str) -> ModuleType:
    """Load the file of `path/to/file.py:NAME`. Raises NoSuchClass, whose message may show `what` for the name."""
    path_text, _, name = place.rpartition(":")
    if not path_text.endswith(".py") or not name.isidentifier():
        raise NoSuchClass(f"{place!r} does not name a class; write path/to/file.py:{what}")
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
    return load_source(Source(str(path), text))


def _path_of(named: str) -> Path:
    """Resolve a file name. A relative one, as in a run's experiment file, may match the end of a sent file's path."""
    return Path(named if named in _sent else file_ending_in(named, _sent) or original_path(str(Path(named).resolve())))


def file_ending_in(named: str, paths: Iterable[str]) -> str | None:
    """The path among `paths` that ends in the relative path `named`; None unless there is exactly one."""
    end = tuple(part for part in Path(named).parts if part != "..")
    matches = [path for path in paths if Path(path).parts[-len(end) :] == end]
    return matches[0] if len(matches) == 1 else None


def text_in(path: str) -> str | None:
    """The current text of a file; None if it is missing or unreadable."""
    try:
        return Path(path).read_text("utf-8") if Path(path).is_file() else None
    except OSError, ValueError:
        return None


@contextmanager
def announcing(announce: Callable[[str], None]) -> Iterator[None]:
    """Within this context, `announce` is called with the path of a file before a class is loaded from it."""
    _announcers.append(announce)
    try:
        yield
    finally:
        _announcers.remove(announce)


@contextmanager
def with_texts(sources: Iterable[Source]) -> Iterator[None]:
    """Within this context, classes are loaded from these sources instead of the files at their paths."""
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
    """A file's text: the one that was sent, else the one on disk, else the copy stored with a run."""
    if str(path) in _sent:
        return _sent[str(path)]
    file = Path(local_path(str(path)))
    return file.read_text("utf-8") if file.is_file() else _copies.get(str(path))


def is_current(source: Source) -> bool:
    """Whether this is the text that `load_class` would load now."""
    try:
        return source.text == _text_at(Path(source.path))
    except OSError, UnicodeDecodeError:
        return False


@cache
def _check(kind: type, module: ModuleType) -> None:
    """Raise NoSuchClass for a mistake in a class or its file. Cached, because an edited file is a new module."""
    path, text = module.__source__
    if problem := next(_changing(kind, module), None):
        raise NoSuchClass(f"{path}: {problem}")
    for line, problem in mistakes(text, module) if issubclass(kind, Service) else ():
        raise NoSuchClass(f"{path}:{line}: {problem}")


def load_subclass(place: str, base: type[Kind]) -> type[Kind]:
    """Like `load_class`, but also raises NoSuchClass if the class is not a subclass of `base`."""
    loaded = load_class(place)
    if not issubclass(loaded, base):
        raise NoSuchClass(f"{place}: {loaded.__name__} is no {public_name(base)}")
    return loaded


def _changing(kind: type, module: ModuleType) -> Iterator[str]:
    """Yield an error for each mutable field in the messages, events, settings and log items of a class or its file."""
    passed = [
        value_type
        for value_type in vars(module).values()
        if isinstance(value_type, type) and issubclass(value_type, PASSED_ON)
    ]
    # Servers get no workload, so it may have a dict such as its mix.
    passed = [value_type for value_type in passed if not issubclass(value_type, Workload)]
    if issubclass(kind, Actor):
        passed += [*kind.handlers, *kind.events, kind.settings_type]
    for value_type in dict.fromkeys(passed):
        yield from changing(value_type)
    if issubclass(kind, Actor):
        for name, item in kind.logs.items():
            yield from changing_value(item, f'logs["{name}"]')


def load_sent_source(source: Source) -> None:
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
    for folder in (local_path(str(path.parent)), str(Path.cwd())):  # also for a loaded file: its handlers may import
        import_from_source(folder)
        if folder not in sys.path:
            sys.path.append(folder)
            added_folders.add(folder)
    with _loading:
        module = sys.modules.get(name)
        if module is None or (module in suspended and not suspended.pop(module)()):
            module = _execute(source, name)
    in_use.add(module)
    return module


def _execute(source: Source, name: str) -> ModuleType:
    from splitbrain.cluster.sim.interrupts import watched  # lazy: only a user's file needs it

    module = ModuleType(name)
    module.__dict__.update(__file__=local_path(source.path), __source__=source)
    sys.modules[name] = module
    try:
        with watched():
            exec(compile(source.text, source.path, "exec"), module.__dict__)
    except KeyboardInterrupt:
        del sys.modules[name]
        raise
    except (Exception, SystemExit) as error:  # show the user every error of the file
        del sys.modules[name]
        lines = [frame.lineno for frame in extract_tb(error.__traceback__) if frame.filename == source.path]
        where = f"{source.path}:{lines[-1]}" if lines else source.path
        raise NoSuchClass(f"{where} can't be loaded: {type(error).__name__}: {error}") from error
    return module


def loaded_sources() -> tuple[Source, ...]:
    """All files that this process has loaded by `load_source`, except the suspended ones."""
    loaded = sys.modules.copy()  # another thread may be importing
    modules = [module for name, module in loaded.items() if name.startswith(PREFIX) and module not in suspended]
    sources = (getattr(module, "__source__", None) for module in modules)
    return tuple(source for source in sources if isinstance(source, Source))


def user_frame(error: BaseException) -> FrameSummary | None:
    """The innermost frame of an error's traceback that is in a user's file; None if there is none."""
    user_paths = {source.path for source in loaded_sources()}
    if isinstance(error, Misuse) and error.place[0] in user_paths:
        return FrameSummary(*error.place)
    return next((frame for frame in reversed(extract_tb(error.__traceback__)) if frame.filename in user_paths), None)


def place_of(kind: type) -> str | None:
    """The `path/to/file.py:ClassName` from which a class was loaded; None if it was not loaded from a user's file."""
    source = getattr(sys.modules.get(kind.__module__), "__source__", None)
    return f"{source.path}:{kind.__name__}" if isinstance(source, Source) else None


def written_at(kind: type) -> tuple[str, str]:
    """The file and the name of a class, which identify it even if its module was loaded under two names."""
    return original_path(getattr(sys.modules[kind.__module__], "__file__", None) or kind.__module__), kind.__qualname__


def short_name(name: str) -> str:
    """The display name of a system or fault: for a user-defined one, the class name without the path."""
    return name.rpartition(":")[2]

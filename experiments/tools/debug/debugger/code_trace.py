"""Records which lines of a system's code a handler runs, and groups them by function."""

import ast
import linecache
import sys
import sysconfig
from collections.abc import Callable, Iterable
from pathlib import Path
from textwrap import dedent
from types import FrameType
from typing import Any, NamedTuple, TypeAlias

from splitbrain.cluster.engine import invariant_checker
from splitbrain.cluster.user_class import loaded_sources
from splitbrain.experiments.text.short_path import near

PACKAGE = f"{Path(__file__).parents[4]}/"
SYSTEMS = ("actors/protocols/", "actors/services/", "actors/state/", "benchmarks/")
MUTANTS = "chaos/zoo/"
LIBRARIES = ("<", *(sysconfig.get_path(name) for name in ("stdlib", "purelib", "platlib")))
LINES_PER_FILE = 1 << 24  # a line is one number: its file's index times this, plus its number in the file

Tracer: TypeAlias = Callable[[FrameType, str, Any], Any]


class Function(NamedTuple):
    """The source of a function."""

    file: str
    name: str
    first_line: int
    text: str


class CodeTrace:
    """Traces handlers, one at a time."""

    def __init__(self, *, shows_mutants: bool) -> None:
        self._sources = dict(loaded_sources())
        self._folders = (*SYSTEMS, MUTANTS) if shows_mutants else SYSTEMS
        self._files: list[str] = []
        self._tracers: dict[str, Tracer | None] = {invariant_checker.__file__: self._checks_begin}
        self._lines: dict[int, None] = {}  # in the order in which they first ran
        self._before_checks: int | None = None  # how many of them ran before the invariants were checked
        self._raised: tuple[object, int] = None, 0  # the last exception, and its innermost line
        self._paths: dict[tuple[int, ...], tuple[int, ...]] = {}  # most steps repeat one of a few
        self._functions: dict[int, dict[int, Function]] = {}  # by file and line
        self._outer = sys.gettrace()

    def begin(self) -> None:
        """Trace the functions that are called from now on."""
        self._lines.clear()
        self._before_checks, self._raised = None, (None, 0)
        sys.settrace(self._on_call)

    def end(self, *, has_failed: bool) -> tuple[tuple[int, ...], int]:
        """The lines that ran, and the one that raised, or 0. The lines of invariants count only after a failure."""
        sys.settrace(self._outer)
        lines = tuple(self._lines)[: None if has_failed else self._before_checks]
        return self._paths.setdefault(lines, lines), self._raised[1] if has_failed else 0

    def by_function(self, lines: Iterable[int]) -> dict[Function, list[int]]:
        """The functions that these lines belong to, each with their numbers in its file."""
        found: dict[Function, list[int]] = {}
        for file, number in (divmod(line, LINES_PER_FILE) for line in lines):
            if file not in self._functions:
                path = self._files[file]
                self._functions[file] = _functions(path, self._sources.get(path) or "".join(linecache.getlines(path)))
            if function := self._functions[file].get(number):
                found.setdefault(function, []).append(number)
        return found

    def _on_call(self, frame: FrameType, _event: str, _argument: Any) -> Tracer | None:
        try:
            return self._tracers[frame.f_code.co_filename]
        except KeyError:
            path = frame.f_code.co_filename
            return self._tracers.setdefault(path, self._tracer_of(path) if self._is_shown(path) else None)

    def _is_shown(self, path: str) -> bool:
        if path in self._sources:
            return True
        if path.startswith(PACKAGE):
            return path.removeprefix(PACKAGE).startswith(self._folders)
        return not path.startswith(LIBRARIES)

    def _tracer_of(self, path: str) -> Tracer:
        lines, base = self._lines, len(self._files) * LINES_PER_FILE
        self._files.append(path)

        def trace(frame: FrameType, event: str, argument: Any) -> Tracer:
            if event == "line":
                lines[base + frame.f_lineno] = None
            elif event == "exception" and argument[1] is not self._raised[0] and argument[0] is not GeneratorExit:
                lines[base + frame.f_lineno] = None  # an `await` that resumes has no other event
                if argument[0] is not StopIteration:
                    self._raised = argument[1], base + frame.f_lineno
            return trace

        return trace

    def _checks_begin(self, frame: FrameType, _event: str, _argument: Any) -> None:
        frame.f_trace_lines = False
        if self._before_checks is None:
            self._before_checks, self._raised = len(self._lines), (None, 0)


def _functions(path: str, text: str) -> dict[int, Function]:
    """The outermost function around each line of a file."""
    try:
        tree = ast.parse(text)
    except SyntaxError:  # it has changed since it was imported
        return {}
    file = path.removeprefix(PACKAGE) if path.startswith(PACKAGE) else near(Path(path))
    lines, found = text.split("\n"), dict[int, Function]()
    for node in ast.walk(tree):  # outer nodes come first
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda) and node.lineno not in found:
            first, last = node.lineno, node.end_lineno or node.lineno
            function = Function(
                file, getattr(node, "name", "lambda"), first, dedent("\n".join(lines[first - 1 : last]))
            )
            found |= dict.fromkeys(range(first, last + 1), function)
    return found

"""Notes which branches of a user's code run, at a cost of one call for each.

A tracing function would make all code slower, not only the user's. So each function of the user's modules
is compiled again with a probe at the start of every block, and has that code for the length of a `with` block.
"""

import ast
import linecache
import sys
import warnings
from collections.abc import Iterable, Iterator
from functools import lru_cache
from types import CodeType, FunctionType
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.invariant_results import INVARIANTS
from splitbrain.actors.node import Actor

PROBE = "__splitbrain_probe__"
BLOCKS = ("body", "orelse", "finalbody")
PER_FILE = 1 << 20  # the probes of each file have their own range of numbers
GENERATED = "<string>"  # the file of methods that a dataclass gets

Place: TypeAlias = tuple[str, int]
"""The name and the first line of a function."""


class Block(NamedTuple):
    """Statements that run together."""

    file: str
    first_line: int
    last_line: int
    function: str  # its qualified name
    entry: int  # the number of that function's first probe


class _Probed(NamedTuple):
    """A file's functions with both versions of their code, and its blocks by the numbers of their probes."""

    functions: list[tuple[FunctionType, CodeType, CodeType]]
    blocks: dict[int, Block]
    entries: dict[FunctionType, int]  # the number of each function's first probe
    sends_unsaved: bool = True  # whether it may let a message pass the barrier


class Probes:
    """The probes of the modules that define some classes of actors. Built-in classes get none."""

    def __init__(self, kinds: Iterable[type[Actor]]) -> None:
        bases = (base for kind in kinds for base in kind.__mro__ if issubclass(base, Actor) and is_users(base))
        self._modules = list(filter(None, map(sys.modules.get, dict.fromkeys(base.__module__ for base in bases))))
        by_file: dict[str, dict[FunctionType, CodeType]] = {}
        for names in map(vars, self._modules):
            for function in _functions(names.values(), set()):
                if function.__globals__ is names and function.__code__.co_filename != GENERATED:
                    by_file.setdefault(function.__code__.co_filename, {})[function] = function.__code__
        files = [_probed(file, tuple(by_file[file].items()), index) for index, file in enumerate(by_file)]
        self._functions = [versions for probed in files for versions in probed.functions]
        self.blocks = {number: block for probed in files for number, block in probed.blocks.items()}
        self.entries = {function: number for probed in files for function, number in probed.entries.items()}
        self.sends_unsaved = not files or any(probed.sends_unsaved for probed in files)
        self.passed: set[int] = set()  # the probes that have run; the caller clears it

    def __enter__(self) -> Probes:
        for module in self._modules:
            vars(module)[PROBE] = self.passed.add
        for function, _plain, probed in self._functions:
            function.__code__ = probed
        return self

    def __exit__(self, *_: object) -> None:
        for function, plain, _probed_code in self._functions:
            function.__code__ = plain
        for module in self._modules:
            vars(module)[PROBE] = bool  # a suspended coroutine may still run its probed code


def is_users(kind: type) -> bool:
    """Whether a class is not built in. The benchmarks' protocols stand for a user's."""
    return not kind.__module__.startswith("splitbrain.") or kind.__module__.startswith("splitbrain.benchmarks.")


@lru_cache(maxsize=32)
def _probed(file: str, functions: tuple[tuple[FunctionType, CodeType], ...], index: int) -> _Probed:
    """Compile a file with probes. A function whose code is not that of the file is left alone."""
    linecache.checkcache(file)  # it may have changed since an earlier hunt
    try:
        with warnings.catch_warnings(action="ignore"):  # the user has seen them
            tree = ast.parse("".join(linecache.getlines(file)))
            plain = _codes(compile(tree, file, "exec", dont_inherit=True))
            blocks, entries = _probe_functions(tree, plain, index * PER_FILE)
            probed = _codes(compile(ast.fix_missing_locations(tree), file, "exec", dont_inherit=True))
    except SyntaxError, ValueError:
        return _Probed([], {}, {})
    kept = {function: code for function, code in functions if plain.get(_place(code)) == code}
    return _Probed(
        [(function, code, probed[_place(code)]) for function, code in kept.items()],
        blocks,
        {function: entries[_place(code)] for function, code in kept.items() if _place(code) in entries},
        not kept or any("send_unsaved" in code.co_names for code in plain.values()),
    )


def _probe_functions(
    tree: ast.AST, codes: dict[Place, CodeType], first_number: int
) -> tuple[dict[int, Block], dict[Place, int]]:
    """Put probes into all functions of a file. Returns their blocks, and the first probe of each that has one."""
    blocks: dict[int, Block] = {}
    entries = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and node.name not in INVARIANTS:
            place, entry = (node.name, min(part.lineno for part in (node, *node.decorator_list))), len(blocks)
            if (code := codes.get(place)) is not None:
                of_function = Block(code.co_filename, 0, 0, code.co_qualname, first_number + entry)
                _add_probes(node, of_function, blocks, first_number)
            if len(blocks) > entry:
                entries[place] = first_number + entry
    return blocks, entries


def _add_probes(parent: ast.AST, of_function: Block, blocks: dict[int, Block], first_number: int) -> None:
    """Put a probe at the start of each block in a statement, and after each statement that has blocks."""
    for clause in (*getattr(parent, "handlers", ()), *getattr(parent, "cases", ())):
        _add_probes(clause, of_function, blocks, first_number)
    for field in BLOCKS:
        statements: list[ast.stmt] = getattr(parent, field, [])
        probed: list[ast.stmt] = []
        number = None
        for statement in statements:
            if isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant):
                probed.append(statement)  # a docstring must stay first
                continue
            if number is None:
                number = first_number + len(blocks)
                blocks[number] = of_function._replace(first_line=statement.lineno)
                call = ast.Call(ast.Name(PROBE, ast.Load()), [ast.Constant(number)], [])
                probed.append(ast.copy_location(ast.Expr(call), statement))
            probed.append(statement)
            has_blocks = hasattr(statement, "body") or isinstance(statement, ast.Match)
            last_line = statement.lineno if has_blocks else statement.end_lineno or statement.lineno
            blocks[number] = blocks[number]._replace(last_line=last_line)
            if has_blocks:
                number = None
                if not isinstance(statement, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
                    _add_probes(statement, of_function, blocks, first_number)
        statements[:] = probed


def _functions(values: Iterable[Any], seen: set[type]) -> Iterator[FunctionType]:
    """The functions among these values, and the methods of the classes among them."""
    for value in list(values):
        if isinstance(value, FunctionType):
            yield value
            yield from _functions([getattr(value, "__wrapped__", None)], seen)
        elif isinstance(value, staticmethod | classmethod):
            yield from _functions([value.__func__], seen)
        elif isinstance(value, property):
            yield from _functions([value.fget, value.fset], seen)
        elif isinstance(value, type) and value not in seen:
            seen.add(value)
            yield from _functions(vars(value).values(), seen)


def _codes(code: CodeType) -> dict[Place, CodeType]:
    """All code inside a module's or a class's, by `_place`."""
    inner = [constant for constant in code.co_consts if isinstance(constant, CodeType)]
    return {place: found for one in inner for place, found in ({_place(one): one} | _codes(one)).items()}


def _place(code: CodeType) -> Place:
    return code.co_name, code.co_firstlineno

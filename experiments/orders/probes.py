"""Notes which branches of a user's code run, at a cost of one call for each.

A tracing function would make all code several times slower before Python 3.12. So each function of the user's modules
is compiled again with a probe at the start of every block, and has that code for the length of a `with` block.
"""

import ast
import linecache
import sys
from collections.abc import Iterable, Iterator
from functools import lru_cache
from types import CodeType, FunctionType, ModuleType
from typing import Any, NamedTuple

from splitbrain.actors.node import Actor

PROBE = "__splitbrain_probe__"
INVARIANTS = ("check", "check_with_peers", "grows")  # they run after every handler, and are no part of it
BLOCKS = ("body", "orelse", "finalbody")
PER_MODULE = 1 << 20  # the probes of each module have their own range of numbers


class Block(NamedTuple):
    """Statements that run together."""

    file: str
    first_line: int
    last_line: int
    function: str  # its qualified name


class _Probed(NamedTuple):
    """A module's functions with both versions of their code, and their blocks by the numbers of their probes."""

    functions: list[tuple[FunctionType, CodeType, CodeType]]
    blocks: dict[int, Block]
    sends_unsaved: bool = True  # whether it may let a message pass the barrier


class Probes:
    """The probes of the modules that define some classes of actors. Built-in classes get none."""

    def __init__(self, kinds: Iterable[type[Actor]]) -> None:
        bases = (base for kind in kinds for base in kind.__mro__ if issubclass(base, Actor) and is_users(base))
        users = map(sys.modules.get, dict.fromkeys(base.__module__ for base in bases))
        self._modules = {module: _probed(module, index) for index, module in enumerate(filter(None, users))}
        self.blocks = {number: block for probed in self._modules.values() for number, block in probed.blocks.items()}
        self.sends_unsaved = not self._modules or any(probed.sends_unsaved for probed in self._modules.values())
        self.passed: list[int] = []  # the probes that have run, in order; the caller clears it

    def __enter__(self) -> "Probes":
        for module, probed in self._modules.items():
            vars(module)[PROBE] = self.passed.append
            for function, _, code in probed.functions:
                function.__code__ = code
        return self

    def __exit__(self, *_: object) -> None:
        for module, probed in self._modules.items():
            vars(module)[PROBE] = bool  # a suspended coroutine may still run its probed code
            for function, code, _ in probed.functions:
                function.__code__ = code


def is_users(kind: type) -> bool:
    """Whether a class is not built in. The benchmarks' protocols stand for a user's."""
    return not kind.__module__.startswith("splitbrain.") or kind.__module__.startswith("splitbrain.benchmarks.")


@lru_cache(maxsize=32)
def _probed(module: ModuleType, index: int) -> _Probed:
    """Compile a module with probes. A function whose code is not that of the source file is left alone."""
    names = vars(module)
    functions = [function for function in _functions(names.values(), set()) if function.__globals__ is names]
    file = next((function.__code__.co_filename for function in functions), "")
    try:
        tree = ast.parse("".join(linecache.getlines(file)))
        plain = _codes(compile(tree, file, "exec", dont_inherit=True))
    except (SyntaxError, ValueError):
        return _Probed([], {})
    kept = {_place(f.__code__): f for f in functions if plain.get(_place(f.__code__)) == f.__code__}
    blocks: dict[int, Block] = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and node.name not in INVARIANTS:
            first_line = min(part.lineno for part in (node, *node.decorator_list))
            if (function := kept.get((node.name, first_line))) is not None:
                _add_probes(node, Block(file, 0, 0, function.__qualname__), blocks, index * PER_MODULE)
    probed = _codes(compile(ast.fix_missing_locations(tree), file, "exec", dont_inherit=True))
    codes = [(function, function.__code__, probed[place]) for place, function in kept.items()]
    return _Probed(codes, blocks, any("send_unsaved" in code.co_names for code in plain.values()))


def _add_probes(parent: ast.AST, of_function: Block, blocks: dict[int, Block], first_number: int) -> None:
    """Put a probe at the start of each block in a statement, and after each statement that has blocks."""
    for clause in (*getattr(parent, "handlers", ()), *getattr(parent, "cases", ())):
        _add_probes(clause, of_function, blocks, first_number)
    for field in BLOCKS:
        statements: list[ast.stmt] = getattr(parent, field, [])
        probed, number = [], None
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
                if not isinstance(statement, ast.ClassDef):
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


def _codes(code: CodeType) -> dict[tuple[str, int], CodeType]:
    """All code inside a module's or a class's, by `_place`."""
    inner = [constant for constant in code.co_consts if isinstance(constant, CodeType)]
    return {place: found for one in inner for place, found in ({_place(one): one} | _codes(one)).items()}


def _place(code: CodeType) -> tuple[str, int]:
    return code.co_name, code.co_firstlineno

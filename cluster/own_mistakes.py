"""Finds mistakes in a file of services that Python accepts, and that would cause confusing errors later.

They are found by reading the file: a flow that never runs raises no error, results of `hash` differ between processes,
and only a real disk needs the type of what a log holds.
"""

import ast
from collections.abc import Iterator
from inspect import iscoroutinefunction
from types import ModuleType

HASH = "hash(...) of a text differs from process to process; use splitbrain.nodes.hash_of"


def mistakes(text: str, module: ModuleType) -> Iterator[tuple[int, str]]:
    """Each mistake with its line."""
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.ClassDef):
            kind = getattr(module, node.name, None)
            waiting = {name for name in dir(kind) if iscoroutinefunction(getattr(kind, name, None))}
            yield from _dropped(node, waiting)
            if isinstance(kind, type):
                yield from _undeclared(node, {log for one in _heirs(kind, module) for log in getattr(one, "logs", ())})
        elif isinstance(node, ast.Call) and _is_hash(node.func) and not hasattr(module, "hash"):
            yield node.lineno, HASH


def _is_hash(called: ast.expr) -> bool:
    return isinstance(called, ast.Name) and called.id == "hash"


def _dropped(kind: ast.ClassDef, waiting: set[str]) -> Iterator[tuple[int, str]]:
    """Calls of a class's own `async def`s without an await, a spawn or an assignment."""
    for node in ast.walk(kind):
        if not isinstance(node, ast.Expr) or not isinstance(node.value, ast.Call):
            continue
        called = node.value.func
        if not isinstance(called, ast.Attribute) or not isinstance(called.value, ast.Name):
            continue
        if called.value.id == "self" and called.attr in waiting:
            name = f"self.{called.attr}(...)"
            yield node.lineno, f"nothing of {name} runs: write `await {name}`, or `self.spawn({name})`"


def _heirs(kind: type, module: ModuleType) -> Iterator[type]:
    """A class, and those of its module that inherit from it."""
    return (one for one in vars(module).values() if isinstance(one, type) and issubclass(one, kind))


def _undeclared(kind: ast.ClassDef, logs: set[str]) -> Iterator[tuple[int, str]]:
    """Calls of `self.node.append` for a log that `logs` does not name."""
    for node in ast.walk(kind):
        match node:
            case ast.Call(
                func=ast.Attribute(value=ast.Attribute(value=ast.Name(id="self"), attr="node"), attr="append"),
                args=[ast.Constant(value=str(log)), *_],
            ) if log not in logs:
                declared = f'logs = {{"{log}": tuple[str, int]}}'
                yield node.lineno, f"the class does not say what its log {log!r} holds: write {declared}, or what it is"

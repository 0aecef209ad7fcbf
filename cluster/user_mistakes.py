"""Finds mistakes in a file of services that Python accepts, and that would cause confusing errors later.

They are found by reading the file: a flow that never runs raises no error, results of `hash` differ between processes,
and only a real disk needs the type of what a log holds.
"""

import ast
from collections.abc import Iterator
from inspect import iscoroutinefunction
from types import ModuleType

HASH = "hash(...) of a string differs from process to process; use splitbrain.nodes.hash_of"


def mistakes(text: str, module: ModuleType) -> Iterator[tuple[int, str]]:
    """Yield (line, message) for each mistake in a module's source text."""
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.ClassDef):
            kind = getattr(module, node.name, None)
            async_methods = {name for name in dir(kind) if iscoroutinefunction(getattr(kind, name, None))}
            yield from _unawaited_calls(node, async_methods)
            if isinstance(kind, type):
                yield from _undeclared_logs(
                    node, {log for subclass in _subclasses(kind, module) for log in getattr(subclass, "logs", ())}
                )
        elif isinstance(node, ast.Call) and _is_hash(node.func) and not hasattr(module, "hash"):
            yield node.lineno, HASH


def _is_hash(called: ast.expr) -> bool:
    return isinstance(called, ast.Name) and called.id == "hash"


def _unawaited_calls(kind: ast.ClassDef, waiting: set[str]) -> Iterator[tuple[int, str]]:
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


def _subclasses(kind: type, module: ModuleType) -> Iterator[type]:
    """A class, and its subclasses in the same module."""
    return (member for member in vars(module).values() if isinstance(member, type) and issubclass(member, kind))


def _undeclared_logs(kind: ast.ClassDef, logs: set[str]) -> Iterator[tuple[int, str]]:
    """Calls of `self.node.append` for a log that `logs` does not name."""
    for node in ast.walk(kind):
        match node:
            case ast.Call(
                func=ast.Attribute(value=ast.Attribute(value=ast.Name(id="self"), attr="node"), attr="append"),
                args=[ast.Constant(value=str(log)), *_],
            ) if log not in logs:
                declared = f'logs = {{"{log}": tuple[str, int]}}'
                yield node.lineno, f"the class does not say what its log {log!r} holds: write {declared}, or what it is"

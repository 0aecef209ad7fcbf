"""Finds the values that a failed assertion has compared, by evaluating its parts again in its frame.

That runs the user's code, so it is done only in the run that is made for a story, at the story's last step.
"""

import ast
import linecache
import sys
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from traceback import walk_tb
from types import FrameType, ModuleType
from typing import Any, NamedTuple

from splitbrain.actors.invariant_results import check_invariant
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.experiments.tools.search.counterexample.state_changes import MOST_ITEMS, copy_of

CONSUMING = frozenset(("next", "pop", "popleft", "popitem", "heappop"))  # a second call gives another value


class Operand(NamedTuple):
    """A part of a condition, with a copy of its value."""

    source: str
    value: Any
    equal: int | None = None  # of two compared containers: the items that are left out because both have them
    attribute: tuple[NodeId, str] | None = None  # the actor's attribute that it is, or is a part of
    is_entry: bool = False  # whether it differs from another value, and may be an item of a log
    function: str = ""  # that the condition has called, if the source is there


class Assertion(NamedTuple):
    """A condition that did not hold."""

    source: str
    nodes: dict[str, NodeId]  # its expressions that are actors
    operands: list[Operand]

    def first_differences(self) -> list[Any]:
        """The items at which the compared sequences begin to differ, or that were compared one by one."""
        rests = (operand.value for operand in self.operands if operand.equal is not None)
        entries = [operand.value for operand in self.operands if operand.is_entry]
        return [rest[0] for rest in rests if isinstance(rest, list) and rest] + entries


def assertion_of(error: BaseException | None) -> Assertion | None:
    """The `assert`, or the `if` around the `raise`, behind an error; None without source, or if it holds now."""
    if not isinstance(error, AssertionError):
        return None
    *_, (frame, line) = walk_tb(error.__traceback__)
    with suppress(Exception):  # the user's expression may raise anything
        condition, scope = _condition_at(frame, line), frame.f_globals | frame.f_locals
        if condition is None or frame.f_globals is check_invariant.__globals__:
            return None
        if _is_repeatable(condition) and not _value(condition, scope):
            operands: dict[tuple[str, str], Operand] = {}
            for operand in _operands(condition, scope):
                operands.setdefault((operand.function, operand.source), operand)
            parts = ((part, _node_of(part, scope)) for part in ast.walk(condition))
            nodes = {ast.unparse(part): node for part, node in parts if node is not None}
            return Assertion(ast.unparse(condition), nodes, list(operands.values()))
    return None


def _condition_at(frame: FrameType, line: int) -> ast.expr | None:
    """What has decided that a frame raises or returns at this line."""
    for statement in ast.walk(ast.parse("".join(linecache.getlines(frame.f_code.co_filename, frame.f_globals)))):
        match statement:
            case ast.Assert(test) | ast.Return(ast.expr() as test) if (
                statement.lineno <= line <= (statement.end_lineno or 0)
            ):
                return test
            case ast.If(test, [*_, last]) if last.lineno == line and _is_unconditional(last):
                return ast.UnaryOp(ast.Not(), test)
    return None


def _is_unconditional(statement: ast.stmt) -> bool:
    match statement:
        case ast.Raise() | ast.Assert(ast.Constant()) | ast.Return(ast.Constant()):
            return True
    return False


def _is_repeatable(condition: ast.expr) -> bool:
    return CONSUMING.isdisjoint(getattr(part, "id", getattr(part, "attr", "")) for part in ast.walk(condition))


def _node_of(part: ast.AST, scope: dict[str, Any]) -> NodeId | None:
    """The node of an expression that is an actor, such as `peers[leader]`."""
    with suppress(Exception):  # a part that the condition did not evaluate
        if isinstance(part, ast.Name | ast.Subscript) and isinstance(actor := _value(part, scope), Actor):
            return actor.node.id
    return None


def _attribute_of(part: ast.expr, scope: dict[str, Any]) -> tuple[NodeId, str] | None:
    while isinstance(part, ast.Attribute | ast.Subscript):
        if isinstance(part, ast.Attribute) and (node := _node_of(part.value, scope)) is not None:
            return node, part.attr
        part = part.value
    return None


def _value(part: ast.expr, scope: dict[str, Any]) -> Any:
    return eval(f"({ast.unparse(part)})", scope)


def _operands(part: ast.expr, scope: dict[str, Any]) -> Iterator[Operand]:
    """The values that have decided a condition. The variables of `all` and `any` are added to `scope`."""
    match part:
        case ast.UnaryOp(ast.Not(), operand):
            yield from _operands(operand, scope)
        case ast.BoolOp(operator, terms):
            deciding = next((term for term in terms if bool(_value(term, scope)) == isinstance(operator, ast.Or)), None)
            for term in terms if deciding is None else [deciding]:
                yield from _operands(term, scope)
        case ast.Call(ast.Name("all" | "any" as function), [ast.GeneratorExp(term, loops) | ast.ListComp(term, loops)]):
            clauses = f"{''.join(map(ast.unparse, loops))} if bool({ast.unparse(term)}) == {function == 'any'}"
            variables = eval(f"next((dict(locals()) {clauses}), {{}})", scope)  # of the item that decides
            scope |= variables
            yield from _operands(term, scope) if variables else _values(loops[0].iter, scope)
        case ast.Compare(left, operators, others):
            if isinstance(operators[0], ast.Eq | ast.NotEq):
                yield from _entries([left, others[0]], scope)
                yield from _differences([left, others[0]], scope)
            for side in (left, *others):
                yield from _values(side, scope)
        case ast.Call():
            yield from _values(part, scope)
            with suppress(Exception):  # a function without source
                yield from _operands_inside(part, scope)
        case _:
            yield from _values(part, scope)


def _operands_inside(call: ast.Call, scope: dict[str, Any]) -> Iterator[Operand]:
    """The values that have decided what a function returns. It is called again, and its frame is kept."""
    code, callers_trace = _value(call.func, scope).__code__, sys.gettrace()
    frames = []

    def keep_frame(frame: FrameType, *_: Any) -> None:
        if frame.f_code is code:
            frames.append(frame)

    sys.settrace(keep_frame)
    try:
        _value(call, scope)
    finally:
        sys.settrace(callers_trace)
    frame = frames[0]
    if (condition := _condition_at(frame, frame.f_lineno)) is not None and _is_repeatable(condition):
        for operand in _operands(condition, frame.f_globals | frame.f_locals):
            yield operand._replace(function=operand.function or code.co_name)


def _values(part: ast.AST, scope: dict[str, Any]) -> Iterator[Operand]:
    """The value of an expression, and those of its arguments, indexes and terms."""
    if isinstance(part, ast.expr) and not isinstance(part, ast.Constant | ast.Slice | ast.Tuple | ast.GeneratorExp):
        with suppress(Exception):  # a part that the condition did not evaluate
            value = _value(part, scope)
            if _is_data(value) and repr(value) != ast.unparse(part):
                yield Operand(ast.unparse(part), copy_of(value), attribute=_attribute_of(part, scope))
    inner: list[Any] = []
    match part:
        case ast.Call():
            inner = part.args
        case ast.Subscript():
            inner = [part.slice]
        case ast.Slice():
            inner = [bound for bound in ast.iter_child_nodes(part) if not isinstance(bound, ast.Call)]
        case ast.BinOp() | ast.Tuple():
            inner = list(ast.iter_child_nodes(part))
    for child in inner:
        yield from _values(child, scope)


def _is_data(value: Any) -> bool:
    items = value.values() if isinstance(value, dict) else [value]
    return not any(callable(item) or isinstance(item, Actor | ModuleType | Iterator) for item in items)


def _entries(sides: list[ast.expr], scope: dict[str, Any]) -> Iterator[Operand]:
    """Two unequal values, if one may be an item of a log."""
    left, right = values = [_value(side, scope) for side in sides]
    if any(_may_be_entry(side, scope) for side in sides) and left != right:
        for side, value in zip(sides, values, strict=True):
            if _is_data(value) and not isinstance(side, ast.Constant):
                yield Operand(ast.unparse(side), copy_of(value), attribute=_attribute_of(side, scope), is_entry=True)


def _may_be_entry(part: ast.expr, scope: dict[str, Any]) -> bool:
    """A number counts only if it is taken from a list, since a term or an index may equal an entry by chance."""
    match part, _value(part, scope):
        case _, list() | deque() | dict() | set() | frozenset() | None:
            return False
        case ast.Subscript(container), _:
            return isinstance(_value(container, scope), list | deque)
        case ast.Name(), tuple() as fields:
            return len(set(map(type, fields))) > 1  # the items of a whole log have one type
        case ast.Name(), value:
            return not isinstance(value, int)
    return False


def _differences(sides: list[ast.expr], scope: dict[str, Any]) -> Iterator[Operand]:
    """Two sequences from where they differ, or two dicts without their equal items. Nothing for other values."""
    left, right = values = [_value(side, scope) for side in sides]
    rests: list[Any]
    if any(isinstance(side, ast.Tuple) for side in sides) or hasattr(left, "_fields"):
        return
    if all(isinstance(value, list | tuple | deque) for value in values):
        differing = (index for index, (one, other) in enumerate(zip(left, right, strict=False)) if one != other)
        equal = next(differing, min(len(left), len(right)))
        rests = [list(value)[equal : equal + MOST_ITEMS] for value in values]
    elif all(isinstance(value, dict) for value in values):
        same = {key for key in left if key in right and left[key] == right[key]}
        equal, rests = len(same), [{key: value[key] for key in value if key not in same} for value in values]
    else:
        return
    if not any(rests):
        return
    for side, rest in zip(sides, rests, strict=True):
        yield Operand(ast.unparse(side), copy_of(rest), equal)

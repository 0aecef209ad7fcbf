"""Describes a node's state after a step, and what the step changed in it."""

from collections.abc import Iterator, Mapping
from typing import Any

from splitbrain.experiments.tools.debug.debugger.value_text import Field, ValueText, cut
from splitbrain.experiments.tools.search.counterexample.state_changes import (
    Attribute,
    Attributes,
    Change,
    Long,
    differences,
)
from splitbrain.experiments.tools.search.counterexample.value_words import part_hints

MOST_CHANGES = 60  # of a step
LONGEST_CHANGE = 600  # characters of a value

State = Mapping[str, Any]


class StateView:
    """Describes the states of one node."""

    def __init__(self, text: ValueText, hints: Mapping[str, Any]) -> None:
        self._text, self._hints = text, hints
        self._last: dict[str, tuple[Any, Field]] = {}  # neighbouring steps share most values, such as a long log

    def fields(self, state: State) -> list[Field]:
        """All attributes, the declared ones first."""
        values = dict(_flat({name: state[name] for name in (*self._hints, *state) if name in state}))
        for name, value in values.items():
            if name not in self._last or self._last[name][0] is not value:
                self._last[name] = value, self._text.whole(name, value, self._hints.get(name))
        return [self._last[name][1] for name in values]

    def changes(self, before: State, after: State) -> list[dict[str, str | None]]:
        """Each change with its `path`, and the values that went (`before`) and came (`after`)."""
        changes = differences(Attributes(before), Attributes(after), of_long=True)
        described = [self._described(part) for change in changes[:MOST_CHANGES] for part in _narrowed(change)]
        more = len(changes) - MOST_CHANGES
        return [*described, {"path": f"and {more:,} more changes"}] if more > 0 else described

    def _described(self, change: Change) -> dict[str, str | None]:
        path = str(change.path[0])
        hint = self._hints.get(path)
        for part in change.path[1:]:
            if isinstance(part, Attribute):
                path, hint = f"{path}.{part}", None
            elif isinstance(part, slice):
                path = f"{path}[{part.start}:{part.stop}]"
            else:
                key_hint, hint = part_hints(hint)
                path = f"{path}[{self._text.value(part, key_hint)}]"
        name = str(change.path[-1])
        before, after = (cut(self._text.named(name, item, hint), LONGEST_CHANGE) for item in change[2:])
        return {
            "path": cut(path),
            "before": None if change.kind in ("put", "add") else before,
            "after": None if change.kind in ("delete", "remove") else after,
        }


def _flat(state: State, prefix: str = "") -> Iterator[tuple[str, Any]]:
    """Attributes by name, with those of inner objects in their place: `log.entries`."""
    for name, value in state.items():
        if isinstance(value, Attributes) and value:
            yield from _flat(value, f"{prefix}{name}.")
        else:
            yield prefix + name, value


def _narrowed(change: Change) -> Iterator[Change]:
    """A change without the items of a list that stayed; of a `Long` list also the items that were appended."""
    path, kind, before, after = change
    if kind == "set" and isinstance(before, list) and isinstance(after, list):
        start = _common(before, after)
        end = _common(before[start:][::-1], after[start:][::-1])
        if start + end == len(after):
            kind = "remove"
        elif start or end:
            path = (*path, slice(start, len(before) - end))
        yield Change(path, kind, before[start : len(before) - end], after[start : len(after) - end])
        return
    yield change
    if isinstance(before, Long) and isinstance(after, Long) and isinstance(after.last, list):
        added = after.length - before.length
        if 0 < added < len(after.last) and before.last[added:] == after.last[:-added]:
            yield Change(path, "add", None, after.last[-added:])


def _common(one: list[Any], other: list[Any]) -> int:
    """The length of the common beginning of two lists."""
    differing = (index for index, (left, right) in enumerate(zip(one, other, strict=False)) if left != right)
    return next(differing, min(len(one), len(other)))

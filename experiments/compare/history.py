"""What changed between two groups of one experiment: its variants, settings, seeds and code."""

from collections.abc import Iterator, Sequence
from functools import cache, partial
from pathlib import Path
from typing import Any, Literal, NamedTuple

from splitbrain.experiments.compare.comparison import Difference
from splitbrain.experiments.compare.parameters import NO_SETTINGS, differences
from splitbrain.experiments.compare.words import seeds_text, value_text
from splitbrain.experiments.plan.plan import last_word
from splitbrain.experiments.printable import printable
from splitbrain.experiments.store import StoreError, open_run
from splitbrain.experiments.store.index import Entry
from splitbrain.experiments.store.input_files import differing
from splitbrain.experiments.store.inputs import kept_inputs

LONGEST_VALUE = 24  # characters; of a longer one, a text only says that it changed


class GroupChange(NamedTuple):
    """One difference from the previous group."""

    kind: Literal["setting", "axis", "code", "file", "seeds", "results", "unreadable"]
    name: str = ""  # a setting's dotted path, an axis of the grid, or a file
    before: Any = None
    after: Any = None

    def text(self) -> str:
        """A few words, such as "fsync 1ms → 7ms"."""
        if self.kind == "seeds":
            return seeds_text(self.after)
        if self.kind in ("results", "unreadable"):
            return "other results from the same settings" if self.kind == "results" else "a plan can't be read"
        if self.kind == "code":
            return f"code of {self.name}"
        if self.kind == "file":
            return f"file {self.name}"
        name = self.name if self.name.startswith("chaos.") else last_word(self.name)
        if self.kind == "axis":
            added, removed = _lacking(self.after, self.before), _lacking(self.before, self.after)
            lists = (("with", added), ("without", removed))
            return ", ".join(
                f"{word} {name} {_short(values) or f'({len(values)})'}" for word, values in lists if values
            )
        before, after = _short(self.before), _short(self.after)
        return f"{name} {before} → {after}" if before and after else name


class History:
    """Compares the groups of a store. It reads one plan for all runs with the same settings."""

    def __init__(self, store: Path, stored: Sequence[Entry]) -> None:
        folders = {entry.settings: store / entry.folder for entry in stored}
        self._differences = cache(partial(_differences, folders))
        self._inputs = partial(kept_inputs, store)

    def changes(self, before: Sequence[Entry], after: Sequence[Entry]) -> list[GroupChange]:
        """What differs between the readable runs of two groups."""
        old, new = ({_point(entry): entry for entry in group} for group in (before, after))
        pairs = [(old[point], new[point]) for point in new if point in old]
        if not pairs and len(old) == len(new) == 1:
            pairs = [(before[0], after[0])]
        changes = [*_code(before, after), *_axes(before, after), *self._settings(pairs)]
        files = [file for file in self._files(before, after) if file.name not in {change.name for change in changes}]
        # A new file is often a report, and a YAML file an experiment: they are named only for lack of another cause.
        changes += [file for file in files if file.before and file.after and not file.name.endswith((".yaml", ".yml"))]
        if not changes and _has_other_results(before, after):
            changes += files or [GroupChange("results")]
        seeds = [sorted({entry.seed for entry in group}) for group in (before, after)]
        return changes if seeds[0] == seeds[1] else [*changes, GroupChange("seeds", "seed", *seeds)]

    def _files(self, before: Sequence[Entry], after: Sequence[Entry]) -> Iterator[GroupChange]:
        """The input files that differ, if both groups have recorded theirs."""
        if (old := self._inputs(before[0].group)) and (new := self._inputs(after[0].group)):
            for path in differing(old, new):
                yield GroupChange("file", printable(new.name_of(path)), old.hashes.get(path), new.hashes.get(path))

    def _settings(self, pairs: Sequence[tuple[Entry, Entry]]) -> list[GroupChange]:
        """Each changed setting once. Those of faults come last, since one new step has many."""
        by_path: dict[str, GroupChange] = {}
        try:
            for old, new in pairs:
                for found in self._differences(old.settings, new.settings):
                    by_path.setdefault(found.path, GroupChange("setting", found.path, *found.values.values()))
        except StoreError:
            return [GroupChange("unreadable")]
        return sorted(by_path.values(), key=lambda change: (change.name.startswith("chaos."), "." not in change.name))


def _differences(folders: dict[str, Path], before: str, after: str) -> list[Difference]:
    """The differences between two hashes of settings."""
    if before == after:
        return []
    found = differences({"a": [open_run(folders[before])], "b": [open_run(folders[after])]})
    return [one for one in found if one.kind == "parameter" and one.path not in NO_SETTINGS]


def _coordinates(entry: Entry) -> dict[str, Any]:
    return ({"variant": entry.variant} if entry.variant else {}) | entry.matrix


def _point(entry: Entry) -> str:
    return repr(sorted(_coordinates(entry).items()))


def _axes(before: Sequence[Entry], after: Sequence[Entry]) -> Iterator[GroupChange]:
    old, new = _values_by_axis(before), _values_by_axis(after)
    for axis in old | new:
        if old.get(axis) != new.get(axis):
            yield GroupChange("axis", axis, *(list(values.get(axis, {}).values()) for values in (old, new)))


def _values_by_axis(group: Sequence[Entry]) -> dict[str, dict[str, Any]]:
    axes: dict[str, dict[str, Any]] = {}
    for entry in group:
        for axis, value in _coordinates(entry).items():
            axes.setdefault(axis, {})[repr(value)] = value
    return axes


def _code(before: Sequence[Entry], after: Sequence[Entry]) -> Iterator[GroupChange]:
    old, new = ({name: text for entry in group for name, text in entry.code.items()} for group in (before, after))
    yield from (
        GroupChange("code", name, old[name], new[name]) for name in new if old.get(name, new[name]) != new[name]
    )
    if before[0].release != after[0].release:
        yield GroupChange("code", "splitbrain", before[0].release[0], after[0].release[0])


def _has_other_results(before: Sequence[Entry], after: Sequence[Entry]) -> bool:
    old, new = (
        {(_point(entry), entry.seed): entry.digest for entry in group if entry.state == "complete"}
        for group in (before, after)
    )
    return any(old.get(run, digest) != digest for run, digest in new.items())


def _lacking(values: Sequence[Any], others: Sequence[Any]) -> list[Any]:
    return [value for value in values if value not in others]


def _short(value: Any) -> str:
    """A value as text; empty if it is nested or long."""
    is_nested = any(isinstance(one, dict | list) for one in (value if isinstance(value, list | tuple) else [value]))
    text = value_text("", value)
    return "" if is_nested or len(text) > LONGEST_VALUE else text

"""Reads the key `scenarios`, and the files of scenarios that it extends."""

from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from splitbrain.experiments.define.scenario import MAX_PLACES, OWN
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Tree, read_tree
from splitbrain.experiments.define.spec.overrides import EXTENDS, SCENARIOS
from splitbrain.experiments.define.spec.points import BUILT_IN, has_scenarios, override_problems
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.relative_paths import file_in, resolve_paths
from splitbrain.experiments.define.spec.short_forms import expanded
from splitbrain.experiments.text.near_words import did_you_mean

WAIT = "longest_wait"
FORMS = "write common, thorough, a file, or names with their steps, such as down: [{at: 5s, crash: {nodes: random}}]"


class Row(NamedTuple):
    """A scenario as it is written."""

    name: str
    title: str
    tree: Tree  # a mapping without `title`, with dotted paths expanded; a list of steps is under `chaos`


def rows_of(tree: Tree) -> list[Row]:
    """The scenarios of a file: those that it extends, and then its own. Raises InvalidFile."""
    rows = [
        Row(name, over.plain().get("title", name), overrides.without(over, ("title",)))
        for name, over in _extended(tree, ()).items()
    ]
    if not rows:
        raise InvalidFile([tree.problem((SCENARIOS,), f"there is no scenario; {FORMS}")])
    return rows


def entries_of(tree: Tree) -> dict[str, Tree]:
    """The entries under a file's `scenarios`; a lone name stands for `extends`. Raises InvalidFile."""
    assert isinstance(tree.value, dict)
    given = tree.value[SCENARIOS]
    if not isinstance(given.value, dict | str):
        raise InvalidFile([tree.problem((SCENARIOS,), FORMS)])
    return dict(given.value) if isinstance(given.value, dict) else {EXTENDS: given}


def longest_wait_ns(tree: Tree) -> int | None:
    """The wait by which a file asks to size its scenarios, if any. Raises InvalidFile."""
    if (text := entries_of(tree).get(WAIT, overrides.NOTHING).plain()) is None:
        return None
    try:
        wait_ns = duration_ns(text)
    except ValueError as error:
        raise InvalidFile([tree.problem((SCENARIOS, WAIT), str(error))]) from error
    if wait_ns <= 0:
        raise InvalidFile([tree.problem((SCENARIOS, WAIT), "write a time above 0s, such as 30s")])
    return wait_ns


def max_places(tree: Tree) -> int | None:
    """At how many places a file asks to try each scenario; None for all. Raises InvalidFile."""
    limit = entries_of(tree).get(MAX_PLACES, overrides.NOTHING).plain()
    if isinstance(limit, list | dict):  # a scenario of that name
        return None
    if limit is None or (type(limit) is int and limit > 0):
        return limit
    raise InvalidFile([tree.problem((SCENARIOS, MAX_PLACES), "write a whole number above 0, or null for all targets")])


def _extended(tree: Tree, above: tuple[Path, ...]) -> dict[str, Tree]:
    entries = entries_of(tree)
    for option in (WAIT, MAX_PLACES) if max_places(tree) else (WAIT,):
        if entries.pop(option, None) and above:
            raise InvalidFile([tree.problem((SCENARIOS, option), "it describes the designs; write it in their file")])
    rows = _base(entries.pop(EXTENDS), above) if EXTENDS in entries else {}
    if problems := [problem for name, entry in entries.items() for problem in _problems(tree, name, entry)]:
        raise InvalidFile(problems)
    known = [*rows, *(name for name, entry in entries.items() if entry.value is not None)]
    for name, entry in entries.items():
        if isinstance(entry.value, list):
            rows[name] = overrides.at_path("chaos", entry, entry.mark)
        elif entry.value is not None:
            base, changes = rows.get(name, overrides.NOTHING), overrides.unfolded_paths(entry)
            if name in rows and "chaos" in changes.keys:  # the inherited title describes other faults
                base = overrides.without(base, ("title",))
            rows[name] = overrides.combined(base, changes)
        elif rows.pop(name, None) is None and name not in (OWN, MAX_PLACES) and not entry.has_replaced:
            message = f"there is no scenario {name!r} to leave out; {did_you_mean(name, known)}"
            raise InvalidFile([tree.problem((SCENARIOS, name), message)])
    return rows


def _base(name: Tree, above: tuple[Path, ...]) -> dict[str, Tree]:
    """The rows of the built-in scenarios, or of another file."""
    if name.value is None:
        return {}
    path = BUILT_IN.get(str(name.value)) or file_in(Path(), str(name.value))
    if path is None:
        message = f"there is no file {name.value!r}; {FORMS}" if isinstance(name.value, str) else FORMS
    elif path.resolve() in above:
        message = f"the scenarios of {path.name} extend themselves"
    elif has_scenarios(base := resolve_paths(read_tree(path), path.parent)):
        return _extended(expanded(base), (*above, path.resolve()))
    else:
        message = f"{path.name} has no key `scenarios`; write its scenarios under that key"
    raise InvalidFile([Problem(name.mark.file, name.mark.line, SCENARIOS, message)])


def _problems(tree: Tree, name: str, entry: Tree) -> Iterator[Problem]:
    here = (SCENARIOS, name)
    if entry.is_blank or not isinstance(entry.value, list | dict | None):
        yield tree.problem(here, "a scenario is a list of steps, or a mapping of the values that it sets; [] for none")
    keys = dict(entry.value) if isinstance(entry.value, dict) else {}
    if keys.pop("expect", None):
        yield tree.problem((*here, "expect"), f'write it in the file\'s expect: "under {name}: downtime_ms <= 5s"')
    if "title" in keys and not (isinstance(title := keys["title"].value, str) and title and title.isprintable()):
        yield tree.problem((*here, "title"), "a title is a few words in one line, such as: region down")
    yield from override_problems(tree, here, keys)

"""Overrides of a file's tree: dotted paths from the command line, variants, and whole files.

Mappings merge, lists and scalars replace, and a choice (`system`) is replaced whole when its name changes. `nodes` and
`regions` replace one another, and so do distributions of different forms. `{$replace: {...}}` replaces any mapping, and
null removes an entry from a mapping of names, such as a region, or an inherited workload.
"""

import math
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Any, TypeAlias

from splitbrain.experiments.define.spec.distributions import form_of
from splitbrain.experiments.define.spec.document import BLANK, MAX_DEPTH, Mark, Tree, composed, items_as_written, parse
from splitbrain.experiments.define.spec.problem import InvalidFile, Path, Problem, dotted_path, path_text
from splitbrain.experiments.define.spec.quantities import share
from splitbrain.experiments.define.spec.short_forms import REPLACE as REPLACE
from splitbrain.experiments.define.spec.short_forms import expanded, names_a_workload
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.text.near_words import did_you_mean

CHOICES = ("system",)  # keys whose mapping names one thing
SETTINGS = "with"  # the key for the settings of a user-defined class
BESIDE = {SETTINGS, "mutant"}  # overriding only these keys keeps the chosen system
EITHER = {"nodes": "regions", "regions": "nodes"}  # two ways to place servers; setting one removes the other
WHOLE = ("client_regions",)  # shares that add up to 100% replace those before, which may name other regions
TIMES = ("latency", "one_way", "fsync", "time")  # keys that may have a distribution
VARIABLES = "variables"  # a mapping also merges into a list of NAME=value
COMMAND_LINE = "--set"
VARIANTS, SCENARIOS, EXTENDS = "variants", "scenarios", "extends"
LAYOUTS = ("regions", "n")  # servers or replicas by region
SHARES = ("client_regions", "mix")
ENTRIES = (*LAYOUTS, *SHARES, "services", "latency", "env", "metrics", "matrix", "vary", "given", "sums")
"""Keys of mappings of names. Elsewhere null is a value, which for many settings differs from the default."""
NAMES_SHOWN = 5
NOTHING = Tree(Mark("", 0), None)

Keys: TypeAlias = tuple[str, ...]


def merged(base: Tree, over: Tree) -> Tree:
    """Merge `over` into `base` and return a new tree; neither is changed."""
    from splitbrain.experiments.define.spec.removed_workloads import (
        without_removed_workloads,  # lazy: only for overrides
    )

    return without_removed_workloads(_merged(base, over, ()))


def combined(first: Tree, second: Tree) -> Tree:
    """Two overrides as one."""
    return _merged(first, second, (VARIANTS, ""))


def _merged(base: Tree, over: Tree, path: Keys) -> Tree:
    """Merge the values at a path. Inside a variant both are overrides, so `$replace` and null stay for later."""
    if (
        isinstance(base.value, list)
        and isinstance(over.value, dict)
        and _are_indexes(items_as_written(base), over.value)
    ):
        items = items_as_written(base)
        for index, tree in over.value.items():
            if not items[int(index)].has_replaced:
                items[int(index)] = _merged(items[int(index)], tree, (*path, index))
        return Tree(base.mark, items)
    if _is_removal(over, path) and base is not NOTHING:
        return Tree(over.mark, None, has_replaced=True)
    if not isinstance(over.value, dict):
        return over
    if path == (SCENARIOS,) and isinstance(base.value, str):
        base = at_path(EXTENDS, base, base.mark)
    if path[:-1] == (SCENARIOS,) and isinstance(base.value, list):
        base = at_path("chaos", base, base.mark)
    if path[-1:] == (VARIABLES,) and SETTINGS not in path and isinstance(base.value, list):
        pairs = ((item.mark, *str(item.value).partition("=")) for item in base.value)
        base = Tree(base.mark, {name: Tree(mark, value) for mark, name, _, value in pairs})
    if path and (whole := replacement(over)) is not None:
        return over if _is_in_variant(path) else _merged(NOTHING, whole, path)
    if path and (whole := replacement(base)) is not None:
        return Tree(base.mark, {REPLACE: _merged(whole, over, path)}, base.keys)
    if isinstance(base.value, str) and base.value in over.value and names_a_workload(path):
        base = at_path(base.value, Tree(over.mark, {}), over.mark)
    if not isinstance(base.value, dict) or _replaces(path, base, over):
        base = Tree(over.mark, {}, is_dotted=over.is_dotted)
    return _merged_mappings(base, over, path)


def _is_removal(over: Tree, path: Keys) -> bool:
    """Whether it is a written null in the place of a scenario or a workload."""
    return over.value is None and not over.is_blank and (path[:-1] == (SCENARIOS,) or names_a_workload(path[:-1]))


def _merged_mappings(base: Tree, over: Tree, path: Keys) -> Tree:
    value, keys, removed = dict(children(base)), dict(base.keys), []
    for key, tree in children(over).items():
        if EITHER.get(key) not in children(over):
            value.pop(EITHER.get(key, ""), None)
        if tree.value is None and not tree.is_forgotten and _has_entries(path):
            value.pop(key, None)
            removed.append(key)
        elif key in base.keys and _is_removal(tree, (*path, key)):  # also if it was removed before
            value[key] = Tree(tree.mark, None, has_replaced=True)
        else:
            value[key] = _merged(value.get(key, NOTHING), tree, (*path, key))
        keys[key] = over.keys.get(key, tree.mark)
    result = Tree(base.mark, value, keys, is_dotted=base.is_dotted and over.is_dotted)
    if absent := [key for key in removed if key not in base.keys]:  # `keys` also has those that were removed earlier
        hint = did_you_mean(absent[0], list(value)) if value else "write the whole mapping"
        result.warning = over.mark, f"there is no {absent[0]!r} to remove; {hint}"
    elif (_has_entries(path) or _has_percentiles(path, over)) and not removed:
        result.warning = base.warning if over.is_dotted else _leftovers(over, result, path)
    return result


def replacement(tree: Tree) -> Tree | None:
    """The value inside `{$replace: ...}`; None for any other tree."""
    return tree.value.get(REPLACE) if isinstance(tree.value, dict) and len(tree.value) == 1 else None


def _is_in_variant(path: Keys) -> bool:
    return path[0] in (VARIANTS, SCENARIOS) and len(path) > 2


def _has_entries(path: Keys) -> bool:
    """Whether the mapping at a path has names that the user chooses, instead of settings."""
    if not path or path[0] in (VARIANTS, SCENARIOS) or path[:-1] == ("services",):
        return False
    if SETTINGS in path:
        return path[-1] in SHARES
    return path[-1] in ENTRIES or path[:-1] == ("cluster", "latency")


def _has_percentiles(path: Keys, tree: Tree) -> bool:
    is_time = bool(path) and path[-1] in TIMES and not _is_in_variant(path)
    return is_time and form_of(tree.plain()) == "percentiles"


def _leftovers(over: Tree, result: Tree, path: Keys) -> tuple[Mark, str] | None:
    """A warning if a layout or a distribution that reads as complete has kept entries of the one before."""
    if path[-1] not in LAYOUTS and not _has_percentiles(path, over) and (path[-1] not in SHARES or _adds_up(result)):
        return None
    kept = [key for key, tree in children(result).items() if key not in children(over) and tree.value != 0]
    if not kept:
        return None
    names = ", ".join(kept[:NAMES_SHOWN]) + (", ..." if len(kept) > NAMES_SHOWN else "")
    remedy = f"to drop the rest, write {path[-1]}: {{{REPLACE}: {{...}}}}; to keep it, list it too"
    return over.mark, f"mappings merge, so this keeps {names}; {remedy}"


def merge_warnings(tree: Tree, path: Path = ()) -> Iterator[Problem]:
    """The warnings on the overrides that have made a tree, each at the line of its override."""
    if tree.warning is not None:
        mark, message = tree.warning
        yield Problem(mark.file, mark.line, path_text(path), message, Warn.OVERRIDE.label)
    for key, inner in children(tree).items():
        if isinstance(inner.value, dict | list):
            yield from merge_warnings(inner, (*path, int(key) if isinstance(tree.value, list) else key))


def _replaces(path: Keys, base: Tree, over: Tree) -> bool:
    """Whether a key's mapping replaces the one before, because the two would make no sense together."""
    key = path[-1] if path else ""
    if key in CHOICES:
        named = children(over).keys() - BESIDE
        return bool(named) and named.isdisjoint(children(base))
    if key in TIMES:
        return form_of(over.plain()) not in (None, form_of(base.plain()))
    return key in WHOLE and _adds_up(over)


def _adds_up(shares: Tree) -> bool:
    try:
        return math.isclose(sum(share(part.value) for part in children(shares).values()), 1)
    except ValueError:
        return False


def _are_indexes(items: list[Tree], over: dict[str, Tree]) -> bool:
    """Whether all keys are indexes into the list, as in chaos.0.for."""
    return bool(over) and all(key.isdecimal() and len(key) < 19 and int(key) < len(items) for key in over)


def survives(over: Tree, result: Tree) -> bool:
    """Whether some value of an override is in a tree into which it, and perhaps later overrides, were merged."""
    over = replacement(over) or over
    given, found = children(over), children(result)
    if given:
        return any(survives(inner, found[key]) if key in found else inner.value is None for key, inner in given.items())
    if isinstance(result.value, dict) and not isinstance(over.value, list):
        return over.value == {} or over.value in list(result.value)  # a name, such as raft, may have got settings
    return over.value == result.value


def value_at(tree: Tree, path: str) -> Tree:
    """The value at a dotted path, or NOTHING."""
    for key in path.split("."):
        tree = children(tree).get(key, NOTHING)
    return tree


def children(tree: Tree) -> dict[str, Tree]:
    """The values of a mapping or a list, by the keys that a dotted path has for them."""
    if isinstance(tree.value, list):
        return {str(index): item for index, item in enumerate(items_as_written(tree))}
    return tree.value if isinstance(tree.value, dict) else {}


def without(tree: Tree, names: Iterable[str]) -> Tree:
    """A mapping without some of its keys."""
    assert isinstance(tree.value, dict)
    removed = set(names)
    value = {key: inner for key, inner in tree.value.items() if key not in removed}
    return Tree(tree.mark, value, {key: mark for key, mark in tree.keys.items() if key in value})


def unfolded_paths(tree: Tree) -> Tree:
    """Expand a variant, whose keys may be dotted paths (`system.raft.pre_vote`), into nested mappings."""
    assert isinstance(tree.value, dict)
    nested = Tree(tree.mark, {})
    for key, inner in tree.value.items():
        nested = combined(nested, at_path(key, inner, tree.keys.get(key, inner.mark)))
    return nested


def is_path(path: str) -> bool:
    """Whether a text is keys joined by dots, at most MAX_DEPTH of them."""
    parts = dotted_path(path).split(".")
    return all(parts) and len(parts) <= MAX_DEPTH


def at_path(path: str, value: Tree, mark: Mark) -> Tree:
    """A tree that holds nothing but this value at a dotted path."""
    for part in reversed(dotted_path(path).split(".")):
        value = Tree(mark, {part: value}, {part: mark}, is_dotted=True)
    return value


def assigned(path: str, text: str) -> Tree:
    """The tree for `--set path=text`. Raises InvalidFile if the text is not a YAML value."""
    value = value_of(path, text)
    return expanded(at_path(composed(path), value, value.mark), is_override=True)


def option_of(path: str, text: str) -> str:
    """The place of a command-line value, as errors name it."""
    return f"{COMMAND_LINE} {path}={text}"


def value_of(path: str, text: str) -> Tree:
    """The value alone of `--set path=text`. Raises InvalidFile."""
    where = option_of(path, text)
    path = composed(path)
    if not is_path(path):
        raise InvalidFile([Problem(where, 0, path, "a path is keys joined by dots, such as system.raft.heartbeat")])
    if "\n" in text:
        raise InvalidFile([Problem(where, 0, path, "write the value in one line")])
    try:
        value = parse(f"value: {text}", where).value
    except InvalidFile as error:
        raise InvalidFile(Problem(where, 0, path, problem.message) for problem in error.problems) from error
    assert isinstance(value, dict)
    if value["value"].is_blank:
        raise InvalidFile([Problem(where, 0, path, BLANK)])
    return _marked(value["value"], Mark(where, 0))


def _marked(tree: Tree, mark: Mark) -> Tree:
    """A copy of the tree with every position set to `mark`."""
    value: Any = tree.value
    if isinstance(value, dict):
        value = {key: _marked(inner, mark) for key, inner in value.items()}
        return Tree(mark, value, dict.fromkeys(value, mark))
    if isinstance(value, list):
        return Tree(mark, [_marked(inner, mark) for inner in value])
    return replace(tree, mark=mark)

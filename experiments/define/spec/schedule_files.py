"""Reads the file in `chaos: schedule.yaml`. Its steps become part of the experiment, and so of each plan."""

import json
from collections.abc import Iterator
from pathlib import Path

import yaml

from splitbrain.experiments.define.spec.document import Mark, Tree, parse, text_of
from splitbrain.experiments.define.spec.overrides import without
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem
from splitbrain.experiments.define.spec.relative_paths import file_in, resolve_paths
from splitbrain.experiments.define.spec.short_forms import REPLACE, Keys, below, names_a_schedule

LABELS = ("name", "description")


def read_schedule(name: Tree) -> Tree:
    """What a file has under `chaos`, or else all of it. Raises InvalidFile."""
    path = file_in(Path(), str(name.value))
    if path is None:
        raise InvalidFile([Problem(*name.mark, "chaos", f"there is no file {name.value!r}")])
    tree = parse(text_of(path), str(path), may_be_list=True)
    if isinstance(tree.value, dict):
        if tree.value.keys() <= set(LABELS):
            message = f"{path.name} has no faults; list its steps under `chaos`, or write chaos: [] for none"
            raise InvalidFile([Problem(*name.mark, "chaos", message)])
        tree = tree.value.get("chaos") or without(tree, LABELS)
    inner = tree
    while isinstance(inner.value, dict) and REPLACE in inner.value:
        inner = inner.value[REPLACE]
    if names_a_schedule(inner.value):
        raise InvalidFile([Problem(*name.mark, "chaos", f"{path.name} only names {inner.value}; name that file here")])
    return resolve_paths(tree, path.parent)


def with_schedules(text: str, folder: Path) -> str:
    """A valid experiment's text with steps in place of each schedule's file, for a run's copy. Raises InvalidFile."""
    names = set(_schedule_names(yaml.compose(text.replace("\u00a0", " "), yaml.SafeLoader)))
    for name in sorted(names, key=lambda node: -node.start_mark.index):
        steps = read_schedule(resolve_paths(Tree(Mark("", 0), name.value), folder, place=("chaos",))).plain()
        start, end = name.start_mark.index, name.end_mark.index
        anchor = f"{text[start:end].split()[0]} " if text[start] == "&" else ""
        text = text[:start] + anchor + json.dumps(steps, ensure_ascii=False) + text[end:]
    return text


def _schedule_names(node: yaml.Node | None, place: Keys = ()) -> Iterator[yaml.Node]:
    if isinstance(node, yaml.MappingNode):
        for name, inner in node.value:
            yield from _schedule_names(inner, place if name.value == "<<" else below(place, name.value))
    elif isinstance(node, yaml.SequenceNode):
        for index, inner in enumerate(node.value):
            yield from _schedule_names(inner, below(place, index))
    elif node and names_a_schedule(node.value, place):
        yield node

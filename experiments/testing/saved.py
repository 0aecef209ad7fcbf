"""Counterexamples that are kept beside their test, with relative paths, so that they can be committed.

A counterexample is a whole experiment. If a design is fixed by a setting in the hunted file, its copy of the old
setting would fail for ever. So its last line records what was hunted, and later changes are carried over to it.
"""

import json
import os
import shlex
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.counterexample.file import finding_yaml
from splitbrain.experiments.decoding import decode_json
from splitbrain.experiments.exporters.files import writing
from splitbrain.experiments.hunt.search import HuntTarget
from splitbrain.experiments.spec import InvalidFile, Problem
from splitbrain.experiments.spec.document import text_of, tree_of
from splitbrain.experiments.spec.implied_defaults import read_experiment
from splitbrain.experiments.spec.relative_paths import resolve_paths

Document = dict[str, Any]

HUNTED = "# hunted: "
OF_ONE_RUN = ("name", "description", "seed", "repeat", "duration", "warm_up", "chaos", "hunt", "claim")
"""The keys of a hunted file that a counterexample does not follow."""
CRITERIA = ("check", "expect")
"""It loses the entries that the hunted file loses, but gains none: a shrunk run may be too short for them."""


class Hunted(msgspec.Struct, frozen=True):
    """The experiment in which a counterexample was found."""

    name: str
    variant: str | None
    design: Document  # its keys, except `OF_ONE_RUN`


def hunted_in(target: HuntTarget, variant: str | None) -> Hunted | None:
    """What a hunt searches in this variant; None if it does not search it."""
    base = next((space.base for space in target.swarm.spaces if space.variant == variant), None)
    if base is None:
        return None
    design = _without(base, OF_ONE_RUN)
    return Hunted(target.name, variant, _absolute(msgspec.json.decode(msgspec.json.encode(design)), Path()))


class Saved(NamedTuple):
    """A counterexample's file. In memory its paths are absolute."""

    path: Path
    head: str  # the comments
    document: Document
    hunted: Hunted | None  # None: the plugin has not written it

    @classmethod
    def read(cls, path: Path) -> "Saved":
        """Raises InvalidFile."""
        lines, document, hunted = text_of(path).splitlines(keepends=True), read_experiment(path).plain(), None
        head = lines[: next((index for index, line in enumerate(lines) if not line.startswith("#")), 0)]
        for number, line in enumerate(lines, start=1):
            if line.startswith(HUNTED):
                try:
                    hunted = decode_json(line.removeprefix(HUNTED).encode(), Hunted)
                except ValueError as error:
                    raise InvalidFile([Problem(str(path), number, "", f"{error}; delete this line")]) from None
                hunted = msgspec.structs.replace(hunted, design=_absolute(hunted.design, path.parent))
        return cls(path, "".join(head), _absolute(document, path.parent), hunted)

    def write(self, project: Sequence[Path]) -> None:
        """Write it, with relative paths for the files inside these folders. Raises BadRequest."""
        folder, head, tail = self.path.parent, self.head, ""
        with writing(self.path):
            folder.mkdir(parents=True, exist_ok=True)
            for root in sorted(project, key=lambda root: len(root.parts)):  # a reason may name a file
                head = head.replace(f"{root}{os.sep}", "")
            if self.hunted is not None:
                hunted = msgspec.structs.replace(self.hunted, design=_relative(self.hunted.design, folder, project))
                tail = f"{HUNTED}{_ascii_json(hunted)}\n"
            write_atomically(
                self.path, (head + finding_yaml(_relative(self.document, folder, project)) + tail).encode()
            )

    def following(self, target: HuntTarget) -> "Saved | None":
        """It, with what has changed in the hunted file since; None if it belongs to another hunt."""
        if self.hunted is None:
            return self
        now = hunted_in(target, self.hunted.variant)
        if now is None or now.name != self.hunted.name:
            return None
        then = self.hunted.design
        document = carried_over(self.document, then=_without(then, CRITERIA), now=_without(now.design, CRITERIA))
        for key in CRITERIA:
            removed = [entry for entry in then.get(key) or () if entry not in (now.design.get(key) or ())]
            if removed and key in document:
                document[key] = [entry for entry in document[key] if entry not in removed]
        return self._replace(document=document, hunted=now)


def carried_over(document: Mapping[str, Any], *, then: Mapping[str, Any], now: Mapping[str, Any]) -> Document:
    """A three-way merge: the document with the changes from `then` to `now`, which win over its own."""
    merged = {key: value for key, value in document.items() if key in now or key not in then}
    for key, new in now.items():
        if key in then and then[key] == new:
            continue
        old, own = then.get(key, {}), document.get(key, then.get(key, {}))
        is_nested = all(isinstance(value, dict) for value in (own, old, new))
        merged[key] = carried_over(own, then=old, now=new) if is_nested else new
    return merged


def _without(document: Document, keys: Sequence[str]) -> Document:
    return {key: value for key, value in document.items() if key not in keys}


def _ascii_json(hunted: Hunted) -> str:
    """YAML refuses some characters even in a comment, and takes others for the end of a line."""
    return json.dumps(msgspec.to_builtins(hunted))


def _absolute(document: Document, folder: Path) -> Document:
    resolved: Document = resolve_paths(tree_of(document, "<counterexample>"), folder).plain()
    return resolved


def _relative(document: Document, folder: Path, project: Sequence[Path]) -> Document:
    """The inverse of `_absolute`. Texts that only look like paths stay, since reading would not restore them."""

    def word(text: str) -> str:
        is_inside = any(Path(text).is_relative_to(root) for root in project)
        return os.path.relpath(text, folder.resolve()) if is_inside else text

    def guessed(value: Any, key: str = "") -> Any:
        if isinstance(value, dict):
            return {name: guessed(inner, name) for name, inner in value.items()}
        if isinstance(value, list):
            return [guessed(inner, key) for inner in value]
        if not isinstance(value, str):
            return value
        with suppress(ValueError):
            return shlex.join(map(word, shlex.split(value))) if key == "command" else word(value)
        return value

    def confirmed(value: Any, guess: Any, restored: Any) -> Any:
        if isinstance(value, dict):
            return dict(zip(value, map(confirmed, value.values(), guess.values(), restored.values()), strict=True))
        if isinstance(value, list):
            return list(map(confirmed, value, guess, restored))
        return guess if restored != guess else value

    guess = guessed(document)
    relative: Document = confirmed(document, guess, _absolute(guess, folder.resolve()))
    return relative

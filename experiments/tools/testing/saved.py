"""Counterexamples that are kept beside their test, with relative paths, so that they can be committed.

A counterexample is a whole experiment. If a design is fixed by a setting in the hunted file, its copy of the old
setting would fail for ever. So its header records what was hunted, and later changes are carried over to it.
"""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from splitbrain.experiments.define.spec import InvalidFile, Problem
from splitbrain.experiments.define.spec.document import text_of
from splitbrain.experiments.define.spec.finding_header import Header, header_of
from splitbrain.experiments.define.spec.paper_defaults import with_paper_defaults
from splitbrain.experiments.define.spec.products import pasted
from splitbrain.experiments.define.spec.stored_files import read_experiment
from splitbrain.experiments.text.decoding import decode_json
from splitbrain.experiments.tools.search.counterexample.finding import (
    made_absolute,
    made_relative,
    write_finding,
)
from splitbrain.experiments.tools.search.hunt.target import HuntTarget
from splitbrain.experiments.tools.testing.renames import new_names, with_names
from splitbrain.experiments.views.exporters.files import writing

Document = dict[str, Any]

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
    design = _without(pasted(base), OF_ONE_RUN)
    return Hunted(target.name, variant, made_absolute(msgspec.json.decode(msgspec.json.encode(design)), Path()))


class Saved(NamedTuple):
    """A counterexample's file. In memory its paths are absolute."""

    path: Path
    header: Header
    document: Document
    hunted: Hunted | None  # None: the plugin has not written it

    @classmethod
    def read(cls, path: Path) -> Saved:
        """Raises InvalidFile."""
        text, document, hunted = text_of(path), read_experiment(path).plain(), None
        header, folder = header_of(text) or Header(), path.parent.resolve()
        if header.hunted:
            try:
                hunted = decode_json(header.hunted.encode(), Hunted)
            except ValueError as error:
                line = text.count("\n", 0, text.rfind("# hunted:")) + 1
                raise InvalidFile([Problem(str(path), line, "", f"{error}; delete this line")]) from None
            hunted = replace(hunted, design=made_absolute(hunted.design, folder))
        return cls(path, header, with_paper_defaults(made_absolute(document, folder)), hunted)

    def write(self, project: Sequence[Path]) -> None:
        """Write it, with relative paths for the files inside these folders. Raises BadRequest."""
        header = self.header
        if self.hunted is not None:
            design = made_relative(self.hunted.design, self.path.parent, project)
            header = replace(header, hunted=_ascii_json(replace(self.hunted, design=design)))
        with writing(self.path):
            write_finding(self.path, header, self.document, project=project)

    def following(self, target: HuntTarget) -> Saved | None:
        """It, with what has changed in the hunted file since; None if it belongs to another hunt."""
        if self.hunted is None:
            return self
        now = hunted_in(target, self.hunted.variant)
        if now is None or now.name != self.hunted.name:
            return None
        services = now.design.get("services") or {}
        names = new_names(self.hunted.design.get("services") or {}, services)
        then, document = (with_names(old, names, now=now.design) for old in (self.hunted.design, self.document))
        document = carried_over(document, then=_without(then, CRITERIA), now=_without(now.design, CRITERIA))
        if own := document.get("services"):  # their order matters, because clients call the first
            document["services"] = {name: own[name] for name in services | own if name in own}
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

"""Builds candidates with fewer and simpler steps. The caller tests whether they still fail."""

import re
from collections.abc import Iterator, Mapping
from typing import Any

from splitbrain.experiments.define.spec.quantities import duration_range_ns
from splitbrain.experiments.define.spec.schedule import STEP_KEYS
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.counterexample.document_services import (
    DocumentService,
    server_names,
    services_in,
)
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, at, leaves, replaced, without

_SERVER = re.compile(r"n(0|[1-9]\d*)")
WHEN = frozenset(("at", "for", "name", *(key.removesuffix("_") for key in STEP_KEYS)))
"""Keys of a step that are not its fault."""


def fault_of(step: dict[str, Any]) -> str | None:
    """The key of a step's fault; None for a block or a wait."""
    return next((key for key in step if key not in WHEN), None)


def begins_ns(step: dict[str, Any]) -> int:
    """A step's earliest start; 0 if it has none."""
    return duration_range_ns(step.get("at") or step.get("start") or "0s")[0]


def ending_at(document: Document, end_ns: int) -> Document:
    """The same run, ended at this time: later steps are removed, and longer ones last until the end."""
    steps = []
    for step in document.get("chaos") or []:
        if begins_ns(step) >= end_ns:
            continue
        if "for" in step and begins_ns(step) + duration_range_ns(step["for"])[0] >= end_ns:
            step = {key: value for key, value in step.items() if key != "for"}
        steps.append(step)
    shorter = {**document, "duration": duration_text(end_ns)}
    if "chaos" in document:
        shorter["chaos"] = steps
    return shorter


def simpler_steps(steps: list[dict[str, Any]]) -> Iterator[list[dict[str, Any]]]:
    """Candidate schedules with fewer nodes in one target, or without one setting of a step."""
    for index, step in enumerate(steps):
        targets = [path for path, value in leaves(step) if isinstance(path[-1], int) and isinstance(value, str)]
        several = [path for path in targets if len(at(step, path[:-1])) > 1]
        for path in several:
            yield replaced(steps, (index, *path[:-1]), [at(step, path)])
        for path in several:
            yield without(steps, (index, *path))
    for index, step in enumerate(steps):
        name = fault_of(step)
        settings = step.get(name) if name else None
        if isinstance(settings, dict):
            for key in settings:
                yield without(steps, (index, str(name), key))
        for key in step:
            if key in WHEN and key != "at":
                yield without(steps, (index, key))


def node_count(document: Document) -> int:
    """How many servers there are."""
    return len(server_names(document))


def with_nodes(document: Document, count: int) -> Iterator[Document]:
    """Candidates with `count` servers: the first of those that faults name, renumbered; then simply the first ones."""
    named = sorted({int(name[1]) for name in _servers(document.get("chaos") or [])})
    numbers = next(services_in(document)).numbers
    others = [number for number in numbers if number not in named]
    for order in ([*named, *others], sorted([*named, *others])):
        names: dict[str, str | None] = {f"n{number}": None for number in order[count:]}
        names |= {f"n{number}": f"n{new_number}" for new_number, number in enumerate(order[:count], numbers.start)}
        yield _with_names({**document, "cluster": _cluster_of(document["cluster"], count)}, names)


def with_servers(document: Document, party: DocumentService, count: int) -> Document:
    """The document with only the first `count` servers of a service, and without faults that hit only removed ones."""
    smaller: Document = replaced(document, (*party.path, "nodes"), count)
    if at(smaller, (*party.path, "regions")) is not None:
        smaller = without(smaller, (*party.path, "regions"))
    return _with_names(smaller, {f"{party.name}{number}": None for number in range(count + 1, party.servers + 1)})


def _with_names(document: Document, names: Mapping[str, str | None]) -> Document:
    """The document with new names for servers in its steps, without those whose name is None."""
    if "chaos" not in document:
        return document
    steps = (_renamed(step, names) for step in document["chaos"] or [])
    return {**document, "chaos": [step for step in steps if step is not None]}


def _cluster_of(cluster: dict[str, Any], count: int) -> dict[str, Any]:
    if cluster.get("nodes"):
        return {**cluster, "nodes": count}
    regions: dict[str, int] = {}
    left = count
    for region, servers in cluster["regions"].items():
        if left > 0:
            regions[region] = min(left, servers)
            left -= servers
    return {**cluster, "regions": regions}


def _servers(value: Any) -> Iterator[re.Match[str]]:
    """The names of servers in some steps."""
    for path, leaf in leaves(value):
        if path[-1] != "name" and isinstance(leaf, str) and (name := _SERVER.fullmatch(leaf)):
            yield name


def _renamed(step: Any, names: Mapping[str, str | None]) -> Any:
    """A step with its servers renamed; None if all servers of one of its targets are removed."""
    if isinstance(step, dict):
        renamed = {key: _renamed(inner, names) for key, inner in step.items()}
        gone = any(inner is None and step[key] is not None for key, inner in renamed.items())
        return None if gone else renamed
    if isinstance(step, list):
        items = [_renamed(inner, names) for inner in step]
        left = [item for item in items if item is not None]
        return left if left or not step else None
    return names.get(step, step) if isinstance(step, str) else step

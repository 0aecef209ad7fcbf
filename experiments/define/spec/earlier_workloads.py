"""Keeps the overrides working that name the workload which `raft-vs-dynamo` had in release 0.10.

It had `register`, and now has `set`. Mappings merge, so `workload.register.rate` would add a second workload.
"""

from collections.abc import Iterable, Iterator
from itertools import pairwise
from pathlib import Path

from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Tree, tree_of

EXPERIMENT = "raft-vs-dynamo"
WORKLOAD = {"set": {"rate": "60/s", "keys": 8, "mix": {"add": "50%", "read": "50%"}}}
EARLIER_WORKLOAD = {"register": {"rate": "60/s"}}
EXPECTATION = "dynamo.latency_p50_ms[op=add] < raft.latency_p50_ms[op=add]"
EARLIER_EXPECTATION = "dynamo.latency_p50_ms < raft.latency_p50_ms"


def base_for(tree: Tree, overs: Iterable[Tree]) -> Tree:
    """The tree to merge overrides into: with the earlier workload if they name that one, and not today's."""
    if not _has_built_in_workload(tree):
        return tree
    named = {name for over in overs for path in _paths(over) for key, name in pairwise(path) if key == "workload"}
    if named.isdisjoint(EARLIER_WORKLOAD) or not named.isdisjoint(WORKLOAD):
        return tree
    earlier: dict[str, object] = {"workload": {overrides.REPLACE: EARLIER_WORKLOAD}}
    if isinstance(lines := tree.plain().get("expect"), list) and EXPECTATION in lines:
        earlier["expect"] = {str(lines.index(EXPECTATION)): EARLIER_EXPECTATION}
    return overrides.merged(tree, tree_of(earlier, tree.mark.file))


def _has_built_in_workload(tree: Tree) -> bool:
    """Whether it is the experiment, a run's copy of it, or a file that extends it, with the workload unchanged."""
    if not isinstance(tree.value, dict) or (workload := tree.value.get("workload")) is None:
        return False
    name = tree.value.get("name", overrides.NOTHING).value
    return workload.plain() == WORKLOAD and EXPERIMENT in (name, Path(workload.mark.file).stem)


def _paths(tree: Tree, above: overrides.Keys = ()) -> Iterator[overrides.Keys]:
    """The keys that lead to each value, also through the dotted keys of variants and of a matrix."""
    yield above
    if isinstance(tree.value, dict):
        for key, inner in tree.value.items():
            yield from _paths(inner, (*above, *key.split(".")))

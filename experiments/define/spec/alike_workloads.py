"""Gives the designs of a file the same users and the same number of keys, unless the file names others.

Both defaults follow from a design's servers. A design could otherwise win a comparison by having an easier workload.
"""

import dataclasses
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple, TypeAlias

from splitbrain.cluster.models.latency import Profile
from splitbrain.experiments.define.spec.client_pools import given_regions, is_inherited
from splitbrain.experiments.define.spec.document import Tree, tree_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.parts import NamedWorkload, placed, profile_in, regions_of, workloads_of
from splitbrain.experiments.define.spec.placement_checks import why_no_clients
from splitbrain.experiments.define.spec.points import Combination
from splitbrain.experiments.define.spec.problem import Path
from splitbrain.experiments.define.spec.workload_defaults import built_in_keys, most_keys

READ = ("name", "duration", "cluster", "system", "services", "workload", "order", "order_after")
"""The keys of a file that decide its workloads."""


class Use(NamedTuple):
    """A workload in one design."""

    design: int  # its index
    workload: NamedWorkload
    regions: tuple[str, ...]  # those with servers
    profile: Profile
    servers: int  # of the service that it calls


Change: TypeAlias = tuple[Use, str, Any]
"""A workload, one of its keys, and the value that it gets."""


def with_alike_workloads(designs: Iterable[Combination]) -> list[Combination]:
    """The designs, with `client_regions` and `keys` written out wherever their defaults would differ."""
    alike = list(designs)
    by_name: dict[str, list[Use]] = {}
    by_kind: dict[tuple[str, str], list[Use]] = {}
    for index, design in enumerate(alike):
        for use in _uses(index, design.tree):
            by_name.setdefault(use.workload.called, []).append(use)
            by_kind.setdefault((use.workload.called, use.workload.name), []).append(use)
    changes: list[Change] = []
    for uses in by_name.values():
        changes += _same_users(uses)
    for uses in by_kind.values():
        changes += _same_keys(uses)
    for use, key, value in changes:
        design = alike[use.design]
        alike[use.design] = design._replace(tree=_with_value(design.tree, (*use.workload.path, key), value))
    return alike


def _uses(index: int, design: Tree) -> list[Use]:
    """The workloads of a design; none if it is invalid, which its validation reports."""
    assert isinstance(design.value, dict)
    written = {key: inner.plain() for key, inner in design.value.items() if key in READ}
    try:
        file = file_model().model_validate({"duration": "1s"} | written)  # scenarios may set the duration
        workloads, profile, services = workloads_of(file), profile_in(file), placed(file)
    except ValueError:
        return []
    if profile is None or not (regions := tuple(dict.fromkeys(regions_of(file)))):
        return []
    uses = []
    for workload in workloads:
        servers = services.get(workload.service or next(iter(services)), ())
        uses.append(Use(index, workload, regions, profile, len(servers)))
    return uses


def _same_users(uses: Sequence[Use]) -> Iterator[Change]:
    """Put the users where the first design has its servers, of those designs whose regions the latency profile has."""
    earlier: dict[tuple[str, ...], None] = {}
    for use in uses:
        workload = use.workload
        if given_regions(workload.settings) or not is_inherited(workload.settings, "client_regions"):
            continue
        if workload.kind.is_manual:
            continue
        first = next((regions for regions in earlier if _may_have_users(use, regions)), use.regions)
        earlier[first] = None
        if set(workload.shares(first)) != set(workload.shares(use.regions)):
            yield use, "client_regions", list(workload.shares(first))


def _may_have_users(use: Use, regions: Sequence[str]) -> bool:
    return not any(why_no_clients(region, use.profile, use.regions) for region in regions)


def _same_keys(uses: Sequence[Use]) -> Iterator[Change]:
    """Give all designs the keys of the one that needs most, as far as the final reads of each allow."""
    defaults = [(use, built_in_keys(use.workload.settings)) for use in uses if "keys" not in use.workload.given]
    if len({keys for _, keys in defaults}) < 2:
        return
    most = min(most_keys(use.servers) for use, _ in defaults)
    common = min(max(keys for _, keys in defaults), most)
    for use, keys in defaults:
        if keys != common:
            yield use, "keys", common


def _with_value(tree: Tree, path: Path, value: Any) -> Tree:
    """A tree with a value at a path into a workload, which may be written in a short form."""
    if not path:
        return tree_of(value, tree.mark.file)
    key, rest = path[0], path[1:]
    if isinstance(tree.value, list):
        items = list(tree.value)
        items[int(key)] = _with_value(items[int(key)], rest, value)
        return dataclasses.replace(tree, value=items)
    if isinstance(tree.value, dict):
        inner = dict(tree.value)
    elif isinstance(tree.value, str) and ":" in tree.value:  # a user's class
        inner = {"use": tree}
    else:  # only the workload's name, or no settings
        inner = {}
    inner[str(key)] = _with_value(inner.get(str(key), Tree(tree.mark, None)), rest, value)
    return dataclasses.replace(tree, value=inner, keys={str(key): tree.mark} | tree.keys, is_blank=False)

"""Checks the placement of servers and clients: how many, in which regions, and the names of services."""

import re
from collections.abc import Collection, Iterator
from difflib import get_close_matches

from splitbrain.chaos.targets import TARGET_WORDS
from splitbrain.cluster.models.latency import Profile, profile_names, zones_among
from splitbrain.experiments.define.spec.client_pools import given_regions
from splitbrain.experiments.define.spec.latency import WRITTEN
from splitbrain.experiments.define.spec.models import MAX_NODES, ClusterFile, ExperimentFile, ServiceFile
from splitbrain.experiments.define.spec.parts import (
    NamedWorkload,
    WrongSettings,
    latency_of,
    profile_in,
    regions_of,
    server_count,
    workloads_of,
)
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.text.near_words import did_you_mean

MAX_SERVICES = 200
_MOST_COMPARED = 100_000  # pairs of names, in the search for a misspelt region
SERVICE = re.compile(r"[a-z](?:[a-z0-9_-]{0,38}[a-z_-])?")
RESERVED = frozenset(word for words in (*TARGET_WORDS, "not each of c") for word in words.split())
"""Words used in targets and conditions, and the prefix of client nodes; no service may have such a name."""


def check_placement(file: ExperimentFile) -> Iterator[Finding]:
    """All errors in the placement of servers and clients."""
    if file.services is None:
        errors = tuple(_counts(("cluster",), file.cluster))
    else:
        errors = (*_names(file), *_misplaced_keys(file), *_counts_of_services(file))
    yield from errors
    profile = profile_in(file)
    if profile is None:
        name = str(latency_of(file))
        yield ("cluster", "latency"), f"there is no latency profile {name!r}; {did_you_mean(name, profile_names())}"
    elif not errors:
        try:
            workloads = workloads_of(file)
        except WrongSettings:  # `check_file` reports it
            workloads = []
        with_clients = {region for workload in workloads for region in given_regions(workload.settings)}
        yield from _regions(file, profile, set(map(profile.region_of, with_clients)))
        for workload in workloads:
            yield from _clients(workload, profile, dict.fromkeys(regions_of(file)))


def _counts_of_services(file: ExperimentFile) -> Iterator[Finding]:
    for name, service in file.services.items():
        if service.nodes is not None or service.regions is not None:
            yield from _counts(("services", name), service)
    if server_count(file) > MAX_NODES:
        yield ("services",), f"{server_count(file):,} servers; there must be from 1 to {MAX_NODES:,} servers in all"


def _counts(here: Path, part: ClusterFile | ServiceFile) -> Iterator[Finding]:
    """Check the number of servers, in all and in each region."""
    regions = part.regions or {}
    if len(regions) > MAX_NODES:
        yield (*here, "regions"), f"{len(regions):,} regions; there are at most {MAX_NODES:,} servers"
        return
    if (part.nodes is None) == (part.regions is None):
        both = "; leave one out" if part.nodes is not None else ""
        yield here, f"say either nodes: 5, or regions: {{us-east-1: 3, eu-west-1: 2}}{both}"
        return
    wrong = {region: count for region, count in regions.items() if not 1 <= count <= MAX_NODES}
    for region, count in wrong.items():
        message = f"{count} servers; a region has from 1 to {MAX_NODES:,}"
        if count == 0:
            message += f". For clients without servers, leave it out and give the workload client_regions: {region}"
            message += f". To remove it in a variant, write {region}: null"
        yield (*here, "regions", region), message
    if part.regions is not None and not wrong and not 1 <= sum(regions.values()) <= MAX_NODES:
        yield (
            (*here, "regions"),
            f"{sum(regions.values()):,} servers; there must be from 1 to {MAX_NODES:,} servers in all",
        )


def _names(file: ExperimentFile) -> Iterator[Finding]:
    """Check that the services' names are valid, and are not words of targets or names of regions."""
    if not 1 <= len(file.services) <= MAX_SERVICES:
        yield ("services",), f"there are from 1 to {MAX_SERVICES} services, such as web: {{use: shop.py:Web}}"
    profile = profile_in(file)
    zones = zones_among(regions_of(file), latency_of(file))
    for name in file.services:
        here: Path = ("services", name)
        if name in RESERVED:
            yield here, f"{name!r} means something else among targets; rename the service"
        elif profile is not None and (name in profile.regions or name in zones):
            yield here, f"{name!r} is a region; rename the service"
        elif not SERVICE.fullmatch(name):
            yield (
                here,
                (f"{name!r} can't name a service: use lower-case letters, digits and dashes, a letter at both ends"),
            )


def _misplaced_keys(file: ExperimentFile) -> Iterator[Finding]:
    """Find keys under `cluster` that a file with services must set for each service."""
    for key in ("nodes", "regions"):
        if getattr(file.cluster, key) is not None:
            yield ("cluster", key), f"each service says where its servers are: write {key} there"


def _misspelt(profile: Profile, used: Collection[str]) -> dict[str, str]:
    """Map each unused region in user-given round trips that looks like a typo to the region that was meant.

    A matrix may hold more regions than a file uses, with names as similar as us-east-1 and us-east-2. But it has trips
    between those, and none from a region to a misspelling of its name.
    """
    if len(profile.regions) * len(used) > _MOST_COMPARED:
        return {}
    meant = {}
    for region in profile.rtt_ms:
        unconnected = [other for other in used if other not in profile.rtt_ms[region]]
        if region not in used and (near := get_close_matches(region, unconnected, n=1)):
            meant[region] = near[0]
    return meant


def _regions(file: ExperimentFile, profile: Profile, with_clients: Collection[str]) -> Iterator[Finding]:
    """Check that the latency profile has the file's regions, and trips between them."""
    parts: dict[Path, ClusterFile | ServiceFile] = {("cluster",): file.cluster}
    if file.services is not None:
        parts = {("services", name): service for name, service in file.services.items()}
    paths = {region: (*path, "regions", region) for path, part in parts.items() for region in part.regions or ()}
    for path, part in parts.items():
        if part.regions is None and len(profile.regions) > 1:
            example = f"such as regions: {{{profile.regions[0]}: {part.nodes or 1}}}"
            message = (
                f"the profile {profile.name} has {len(profile.regions)} regions; say where the nodes are, {example}"
            )
            yield (*path, "nodes"), message
    misspelt = _misspelt(profile, dict.fromkeys(map(profile.region_of, paths))) if profile.name == WRITTEN else {}
    misspelt = {region: meant for region, meant in misspelt.items() if region not in with_clients}
    for region, meant in misspelt.items():
        yield ("cluster", "latency"), f"the round trips name {region!r}, where no server is; did you mean {meant}?"
    for region, region_path in paths.items():
        if not profile.has(region) and region not in misspelt.values():
            hint = did_you_mean(region, profile.regions)
            yield region_path, f"the profile {profile.name} has no region {region!r}; {hint}"
    present = [region for region in paths if profile.has(region)]
    for source in present:
        for target in present:
            if not profile.has_trip(source, target):
                yield paths[target], f"the profile {profile.name} has no trip from {source} to {target}"


def _clients(workload: NamedWorkload, profile: Profile, server_regions: Collection[str]) -> Iterator[Finding]:
    """Check that each of `client_regions` has a client, and trips to and from all servers."""
    regions, clients = given_regions(workload.settings), workload.settings.clients
    if 0 < clients < len(regions) and not workload.is_sized:
        yield (*workload.path, "clients"), f"each of client_regions needs a client; write {len(regions)} or more"
    for region in regions:
        if message := why_no_clients(region, profile, server_regions):
            yield (*workload.path, "client_regions"), message


def why_no_clients(region: str, profile: Profile, server_regions: Collection[str]) -> str | None:
    """Why clients can't be in a region; None if they can."""
    if not profile.has(region):
        hint = did_you_mean(region, profile.regions)
        if len(profile.regions) == 1:
            hint = "put the servers in regions too, such as regions: {us-east-1: 3}, with a latency that has both"
        return f"the profile {profile.name} has no region {region!r}; {hint}"
    for other in filter(profile.has, server_regions):
        if not (profile.has_trip(region, other) and profile.has_trip(other, region)):
            return f"the profile {profile.name} has no round trip between {region} and {other}; add it to the latency"
    return None

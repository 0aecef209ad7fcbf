"""Derives the election timeout that a file leaves unset from the slowest round trip between the servers.

The factor is CockroachDB's. etcd's tuning guide asks for ten round trips, but each failover then takes twice as long.
"""

import math
from collections import Counter
from collections.abc import Collection, Iterable
from functools import cache
from typing import get_args

from msgspec.structs import replace

from splitbrain.actors.annotations import declaring_class, field_types
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import MS, Settings
from splitbrain.cluster.models.latency import Profile, UnknownProfile, profile_of
from splitbrain.experiments.define.spec.file_model import FileModel

ROUND_TRIPS = 5
ROUNDED_TO_NS = 50 * MS


def slowest_round_trip_ns(places: Iterable[str], latency: str | Profile, inside_region_ns: int | None) -> int:
    """The slowest round trip between any two servers in these regions or zones; 0 if none is known."""
    try:
        profile = profile_of(latency)
    except UnknownProfile:  # a file's checks report that, and a stored run may come from another installation
        return 0
    servers = Counter(places)
    pairs = ((source, target) for source in servers for target in servers if source != target or servers[source] > 1)
    round_trips_ms = (profile.round_trip_ms(*pair, inside_region_ns) for pair in pairs if profile.has_trip(*pair))
    return round(max(round_trips_ms, default=0) * MS)


def with_election_timeouts[S: Settings](settings: S, written: FileModel | None, round_trip_ns: int) -> S:
    """The settings with a derived timeout for each Raft in them, unless the file or a user's class gives one."""
    if isinstance(settings, RaftSettings):
        return _with_timeout(settings, written.model_fields_set if written else (), round_trip_ns)
    nested = {
        name: with_election_timeouts(inner, getattr(written, name, None), round_trip_ns)
        for name in fields_with_raft(type(settings))
        if (inner := getattr(settings, name)) is not None
    }
    return replace(settings, **nested) if nested else settings


@cache
def fields_with_raft(kind: type[Settings]) -> dict[str, type[Settings]]:
    """The fields that hold Raft's settings, with their classes. They may be optional."""
    return {
        name: inner
        for name, annotation in field_types(kind).items()
        for inner in (annotation, *get_args(annotation))
        if isinstance(inner, type) and issubclass(inner, RaftSettings)
    }


def _with_timeout[S: RaftSettings](settings: S, written: Collection[str], round_trip_ns: int) -> S:
    def is_unset(name: str) -> bool:
        return name not in written and has_built_in_default(type(settings), name)

    if not is_unset("election_timeout_ns"):
        return settings
    steps = math.ceil(ROUND_TRIPS * round_trip_ns / ROUNDED_TO_NS)
    shortest_ns = max(settings.election_timeout_ns[0], steps * ROUNDED_TO_NS)
    is_early = settings.early_election or is_unset("early_election")
    return replace(settings, election_timeout_ns=(shortest_ns, 2 * shortest_ns), early_election=is_early)


def has_built_in_default(kind: type[RaftSettings], name: str) -> bool:
    """Whether no subclass declares a setting anew."""
    return declaring_class(kind, name) is declaring_class(RaftSettings, name)

"""The defaults of a workload that depend on the systems that it meets: `keys` and `read_at`."""

import math
from collections.abc import Collection, Iterable
from typing import Any

import msgspec

from splitbrain.actors.annotations import declaring_class
from splitbrain.actors.routing import routing_of
from splitbrain.actors.settings import Settings, Shards
from splitbrain.actors.workload import MAX_FINAL_READS, Workload
from splitbrain.experiments.define.spec.client_pools import is_inherited

EMPTY_SHARDS = 0.01  # how many shards may be expected to get no key
FEWEST_KEYS = 8  # of a sharded system; with k1 to k6, one of four Dynamo servers happens to get none


def with_defaults(
    workload: Workload, given: Collection[str], *, called: Iterable[Settings], shards: Iterable[Shards], servers: int
) -> Workload:
    """A workload with those defaults.

    Args:
        given: the keys that the file sets, which stay.
        called: the settings of the system that its clients call, and the settings inside those.
        shards: of the systems that may store its keys.
        servers: how many the called system has.
    """
    values: dict[str, Any] = {}
    if "keys" not in given and (default := built_in_keys(workload)):
        values["keys"] = max(default, min(keys_to_reach(shards), most_keys(servers)))
    if "read_at" not in given and any(part._wants_near_reads for part in called) and _may_read_near(workload):
        values["read_at"] = "near"
    return msgspec.structs.replace(workload, **values) if values else workload


def built_in_keys(workload: Workload) -> int:
    """The value of `keys`; 0 if a workload has none, or if a user's class declares it and so chooses its default."""
    kind = type(workload)
    if "keys" not in kind.__struct_fields__ or not workload._follows_key_zipf:
        return 0
    if not declaring_class(kind, "keys").__module__.startswith("splitbrain."):
        return 0
    keys: int = workload.keys  # type: ignore[attr-defined]  # only subclasses have it, as checked above
    return keys


def keys_to_reach(all_shards: Iterable[Shards]) -> int:
    """The fewest keys that almost certainly reach every shard. More would needlessly lower the contention on each.

    A key misses a shard with the probability p = 1 - copies / total, so k keys leave total * p**k shards empty.
    """
    keys = 1
    for total, copies in all_shards:
        if 0 < copies < total:
            needed = math.ceil(math.log(EMPTY_SHARDS / total) / math.log1p(-copies / total))
            keys = max(keys, needed, FEWEST_KEYS)
    return keys


def most_keys(servers: int) -> int:
    """The most keys that a final phase may read from each of these servers."""
    return MAX_FINAL_READS // max(1, servers)


def _may_read_near(workload: Workload) -> bool:
    """Whether it has reads that any server could answer, and the file does not say where requests go."""
    routing = routing_of(workload)
    if not is_inherited(workload, "read_at") or (routing is not None and routing.choose != "auto"):
        return False
    return bool(getattr(workload, "known_before", "read" in workload.functions))  # transactions have the former

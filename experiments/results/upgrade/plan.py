"""Upgrades a stored plan: removed settings go, and one that it lacks gets the value that its run had."""

import re
from typing import Any

import msgspec
from msgspec.structs import replace

from splitbrain.actors.annotations import declaring_class
from splitbrain.actors.removed_settings import ALWAYS, class_name, without_removed
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.text.decoding import decode_json

IF_ABSENT: dict[str, dict[str, Any]] = {
    "actors.routing:ClientModel": {"routing": None, "key_zipf": None, "preload": 0},
    "actors.routing:CallModel": {"routing": None},
    "actors.key_generations:RotatingWorkload": {"rotate_after": "never"},
    "actors.protocols.raft.settings:RaftKeywordSettings": {
        "announce_members": False,
        "like_etcd": False,
        "removal_notices": False,
    },
    "actors.protocols.multi_raft.settings:MultiRaftKeywordSettings": {"scatter": False, "spread": "nodes"},
    "actors.protocols.dynamo.settings:DynamoSettings": {"partitions": 64, "speculative_retry_ns": 0, "tokens": 16},
    "actors.protocols.dynamo.settings:DynamoKeywordSettings": {
        "announce_members": False,
        "avoid_silent": False,
        "exact_each_quorum": False,
        "first_seat": None,
        "forward_lww": True,
        "gossip_settle_ns": 0,
        "shadow_round_ns": 0,
        "small_ring": 0,
    },
    "actors.services.log.settings:BrokerSettings": {"spread": "nodes"},
    "actors.programs.program:ProgramSettings": {"date": "2023-11-14T22:13:20", "java_batch": False},
    "actors.real.server:RealSettings": {
        "disk_size": 0,
        "java_batch": False,
        "keep_files": 0,
        "pause_spares_kernel": False,
        "strict_files": False,
    },
    "actors.real.server:ServerSettings": {"image_stop_signal": False},
    "actors.real.etcd:EtcdSettings": {"announce_members": False},
    "cluster.settings:ClusterSettings": {
        "early_sends": False,
        "private_state": [],
        "strict_sends": False,
        "tcp_segments": False,
    },
    "chaos.faults.kill:Kill": {"refuses": False},
    "chaos.rollout:Rollout": {"stop": "crash"},
    "experiments.measure.workloads.register:Register": {"wrong_compares": False},
}
"""What it means if a plan lacks a setting, by the class that declares it. Any other absent setting has its default."""

REMOVED_KEY = re.compile(f'"({"|".join(ALWAYS)})":'.encode())


def upgraded_plan(plan: Plan, data: bytes) -> Plan:
    """A plan that was decoded from `data`, in today's form. It keeps its revision.

    This may load the user's classes, unless the plan has stand-ins for them.
    """
    if plan.revision == REVISION and not REMOVED_KEY.search(data):
        return plan
    from splitbrain.experiments.define.plan.all_settings import with_changed_settings  # lazy: it imports all systems

    cluster = _filled(decode_json(data, dict)["cluster"], plan.cluster)
    plan = replace(plan, cluster=msgspec.convert(cluster, type(plan.cluster)))
    return with_changed_settings(plan, lambda stored, decoded: _filled(without_removed(stored, type(decoded)), decoded))


def _filled(stored: Any, decoded: Any) -> Any:
    """Stored values with those of `IF_ABSENT` that they lack. `decoded` has the class of each nested value."""
    if isinstance(stored, list) and isinstance(decoded, tuple):
        return [_filled(item, value) for item, value in zip(stored, decoded, strict=False)]
    if not isinstance(stored, dict) or not isinstance(decoded, msgspec.Struct):
        return stored
    filled = dict(stored)
    for field, value in msgspec.structs.asdict(decoded).items():
        if field in stored:
            filled[field] = _filled(stored[field], value)
        elif field in (if_absent := IF_ABSENT.get(class_name(declaring_class(type(decoded), field)), {})):
            filled[field] = if_absent[field]
        elif nested := _filled({}, value):
            filled[field] = nested
    return filled

"""The longest wait of a design's systems, without the settings that the design does not use.

A class can't tell those alone: whether a cache gives leases depends on the services that call it.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import ChosenSystem, placed, systems_of, workloads_of
from splitbrain.experiments.define.spec.scenarios.roles import is_built_in
from splitbrain.experiments.measure.workloads import WORKLOADS

CALL_NOBODY = frozenset(
    (
        "cache",
        "database",
        "event-store",
        "inbox",
        "limiter",
        "lock",
        "monitor",
        "relational",
        "row-store",
        "time-server",
    )
)
CURES_WITH_TOKENS = ("shared-lock", "lease", "stale")
USED_WITH = (  # a system, one of its times, and the values of another setting with which it uses that time
    ("api", "limiter_timeout_ns", "limit", ("central", "both")),
    ("dynamo", "probe_every_ns", "detector", ("swim", "phi", "gossip")),
    ("dynamo", "probe_timeout_ns", "detector", ("swim",)),
    ("intake", "every_ns", "way", ("batches", "behind")),
    ("outbox", "poll_ns", "publish", ("polling",)),
    ("registers", "most_ahead_ns", "stamps", ("hybrid",)),
    ("registers", "most_off_ns", "stamps", ("interval",)),
    *((name, "look_again_ns", "cure", CURES_WITH_TOKENS) for name in ("shop-front", "site", "web")),
)


def longest_wait_in_use_ns(file: ExperimentFile) -> int:
    """The longest `longest_wait_ns` in a valid file."""
    return max(int(system.kind.longest_wait_ns(settings)) for system, settings in settings_in_use(file).values())


def settings_in_use(file: ExperimentFile) -> dict[str, tuple[ChosenSystem, Any]]:
    """Service -> its system, and its settings with each time as it takes effect: 0 or None if it has none."""
    systems, regions = systems_of(file), placed(file)
    has_own_clients = any(workload.name not in WORKLOADS for workload in workloads_of(file))
    is_known = not has_own_clients and all(map(is_built_in, systems.values()))
    found = {}
    for service, system in systems.items():
        changes = dict(_by_itself(system, len(regions[service]))) if is_built_in(system) else {}
        if is_known:  # a user's code may call any function
            changes |= _by_callers(system, list(systems.values()))
        found[service] = system, replace(system.settings, **changes)
    return found


def _by_itself(system: ChosenSystem, servers: int) -> Iterator[tuple[str, Any]]:
    settings: Any = system.settings
    for name, time, choice, values in USED_WITH:
        if system.name == name and getattr(settings, choice) not in values:
            yield time, 0
    if (retry := getattr(settings, "retry", None)) and retry.attempts == 1:
        yield "retry", None
    if system.name in CALL_NOBODY:
        yield from {"timeout_ns": 0, "retry": None, "retry_pause_ns": 0, "routing": None}.items()
    if servers == 1 and hasattr(settings, "raft"):
        yield "raft", None
    if system.name in ("worker", "log-client"):
        group = settings.group
        times = {name: getattr(group, name) // group.faster for name in ("heartbeat_ns", "session_ns")}
        yield "group", replace(group, **times)


def _by_callers(system: ChosenSystem, every: Sequence[ChosenSystem]) -> dict[str, Any]:
    if system.name == "cache" and not any(getattr(one.settings, "cure", "") in CURES_WITH_TOKENS for one in every):
        return {"lease_ns": 0}
    if system.name == "keeper" and not any(map(_has_transactions, every)):
        return {"transaction_ns": 0}
    return {}


def _has_transactions(system: ChosenSystem) -> bool:
    return system.name == "log-client" or (
        system.name == "worker" and getattr(system.settings, "commit", "") == "together"
    )

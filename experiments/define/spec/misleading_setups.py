"""Finds setups that run as written, but whose results answer another question than the file seems to ask.

Each is a warning.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any, TypeAlias

from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import planned_values
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import preload_of
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.models.distributions import median_ns
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import (
    NamedWorkload,
    chosen,
    fault_of_step,
    placed_in_regions,
    stores_of,
    systems_of,
    workloads_of,
)
from splitbrain.experiments.define.spec.problem import Finding
from splitbrain.experiments.define.spec.products import Like
from splitbrain.experiments.define.spec.systems import running_class
from splitbrain.experiments.define.spec.warning_table import Named, Warn
from splitbrain.experiments.define.spec.workload_defaults import keys_to_reach
from splitbrain.experiments.measure import expect
from splitbrain.experiments.text.plurals import counted

Found: TypeAlias = Iterator[tuple[int, Named]]
"""Warnings, each with the index of a file that has it."""

ENOUGH_KEYS = 100  # per server, in the remedy
OF_CLIENTS = ("availability", "uptime", "latency", "throughput", "longest_outage", "recovery", "failed", "unknown")


def misleading_setups(files: Sequence[ExperimentFile], likes: Sequence[Sequence[Like]]) -> Found:
    """The warnings for the valid variants of a file, each with its `likes`."""
    for index, file in enumerate(files):
        yield from ((index, named) for named in Warn.ETCD_MODEL.of(_without_etcd_model(file, likes[index])))
    for index, file in enumerate(files):
        if "hunt" not in file.model_fields_set:
            yield from ((index, named) for named in Warn.FEW_KEYS.of(_few_keys(file)))


def _without_etcd_model(file: ExperimentFile, likes: Sequence[Like]) -> Iterator[Finding]:
    """Find keys that turn off the model that `like` chose, and settings of etcd on a class that lacks the model."""
    for system in systems_of(file).values():
        if not isinstance(settings := system.settings, RaftSettings):
            continue
        asks_for_etcd = any((like.path, like.product) == (system.path, "etcd") for like in likes)
        if asks_for_etcd and (misfits := settings._misfits_with_product()):
            yield from (((*system.path, key), message) for key, message in misfits)
            continue
        kind = running_class(system.name, planned_values(settings)) if system.name in SYSTEMS else system.kind
        if getattr(kind, "_has_etcd_model", None) is False:
            is_measured = system.name in SYSTEMS and "hunt" not in file.model_fields_set
            steps = every_step(schedule_of(file)) if is_measured else ()
            stalls: list[Any] = [fault_of_step(step) for _, step in steps if "slow_fsync" in chosen(step, FAULTS)]
            sync_ns = max((median_ns(stall.time_ns) for stall in stalls), default=0)
            yield from (((*system.path, key), message) for key, message in settings.misfits_without_model(sync_ns))


def _few_keys(file: ExperimentFile) -> Iterator[Finding]:
    """Find so few keys that their placement decides what a fault does, or that the store's settings need more."""
    every, regions = workloads_of(file), placed_in_regions(file)
    for service, system in systems_of(file).items():
        workloads = [workload for workload in every if service in stores_of(workload, every, list(regions))]
        if system.name not in SYSTEMS or not (keys := _key_count(workloads)):
            continue
        path, with_keys = (*workloads[0].path, "keys"), f"with {counted(keys, 'key')}"
        shards, servers = system.settings._shards(regions[service]), len(regions[service])
        if keys < keys_to_reach(shards) and _measures_faults(file):
            problem = "what a fault does depends on where they happen to be stored, which is the same for every seed"
            yield path, f"{with_keys} on {servers:,} servers, {problem}; write keys: {ENOUGH_KEYS * servers}"
        elif hasattr(system.settings, "misfit_of_keys") and (problem := system.settings.misfit_of_keys(keys)):
            yield path, f"{with_keys} {problem}"


def _key_count(workloads: Sequence[NamedWorkload]) -> int:
    """The keys that workloads use together; 0 if one of them does not say."""
    by_keyspace: Counter[str] = Counter()
    for workload in workloads:
        if not isinstance(keys := getattr(workload.settings, "keys", None), int):
            return 0
        by_keyspace |= Counter({workload.effective_keyspace: keys})
    return by_keyspace.total() + sum(preload_of(workload.settings) for workload in workloads)


def _measures_faults(file: ExperimentFile) -> bool:
    """Whether servers are lost, and the effect on clients is the subject, as far as the expectations show that."""
    kinds = (FAULTS[name] for _, step in every_step(schedule_of(file)) for name in chosen(step, FAULTS))
    named = [reference.name for line in file.expect for reference in expect.parse(line).references]
    is_about_clients = not named or any(name.startswith(OF_CLIENTS) for name in named)
    return is_about_clients and any(kind.takes_down or kind.splits_network for kind in kinds)
